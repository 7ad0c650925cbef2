// An event-stream server that gives every event an id, and never replays.
//
//     node better-sse-server.js PORT
//
// POST /publish sends each element of a JSON array to the clients of any other path.
const { createServer } = require("node:http");
const { json } = require("node:stream/consumers");
const { createChannel, createSession } = require("better-sse");

const channel = createChannel();

createServer(async (request, response) => {
  if (request.url !== "/publish") {
    channel.register(await createSession(request, response));
    return;
  }
  for (const message of await json(request)) channel.broadcast(message);
  response.end();
}).listen(Number(process.argv[2]), "127.0.0.1");
