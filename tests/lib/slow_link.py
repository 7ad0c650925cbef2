"""A TCP relay on loopback that passes at most RATE bytes a second in each direction of each connection."""

import argparse
import asyncio
import contextlib
import json
import os


async def pump(reader, writer, rate):
    with contextlib.suppress(OSError):
        while data := await reader.read(4096):
            writer.write(data)
            await writer.drain()
            await asyncio.sleep(len(data) / rate)
    writer.close()


async def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--ready", required=True)
    parser.add_argument("port", type=int)
    parser.add_argument("rate", type=int)
    options = parser.parse_args()

    async def relay(client_reader, client_writer):
        reader, writer = await asyncio.open_connection("127.0.0.1", options.port)
        await asyncio.gather(pump(client_reader, writer, options.rate), pump(reader, client_writer, options.rate))

    server = await asyncio.start_server(relay, "127.0.0.1", 0)
    with open(options.ready + ".new", "w", encoding="utf-8") as ready:
        print(json.dumps({"port": server.sockets[0].getsockname()[1]}), file=ready)
    os.rename(options.ready + ".new", options.ready)
    await server.serve_forever()


asyncio.run(main())
