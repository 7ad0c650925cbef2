// follow.mjs MODE URL [OFFSET]: print each message of a JSON stream until it is closed, and save the offset in the file "offset".
// The modes "default" and "sse" use the official client, and "EventSource" that class of Node.
import { writeFileSync } from "node:fs"
import { stream } from "@durable-streams/client"

const [mode, url, offset] = process.argv.slice(2)
const print = (items) => items.length && console.log(items.map((item) => JSON.stringify(item)).join("\n"))

if (mode === "EventSource") {
	const source = new EventSource(`${url}?offset=-1&live=sse`)
	const keepAlive = setInterval(() => {}, 1000)
	source.addEventListener("data", (event) => print(JSON.parse(event.data)))
	source.addEventListener("control", (event) => {
		if (JSON.parse(event.data).streamClosed) {
			source.close()
			clearInterval(keepAlive)
		}
	})
} else {
	const response = await stream(mode === "sse" ? { url, offset, live: "sse" } : { url, offset })
	response.subscribeJson((batch) => {
		writeFileSync("offset", batch.offset)
		print(batch.items)
	})
	await response.closed
}
