// The official Yjs server and its clients; see ../yjs.bats.
//
//     node editors.mjs STREAMS_URL [LIVE_MODE]
//
// After printing "restart", it waits for a line on standard input.
import assert from "node:assert/strict"
import { randomBytes } from "node:crypto"
import { once } from "node:events"
import { setTimeout as sleep } from "node:timers/promises"
import { YjsProvider } from "@durable-streams/y-durable-streams"
import { YjsServer } from "@durable-streams/y-durable-streams/server"
import * as Y from "yjs"

const EDIT_BYTES = 128 * 1024
const EDITS_PER_MIB = 8
const WAIT_MS = 1000 * (process.env.SC_WAIT_S ?? 60)

const server = new YjsServer({ dsServerUrl: process.argv[2] })
const baseUrl = `${await server.start()}/v1/yjs/test`
const compaction = () => server.getDocumentState("test", "doc")
let expected = ""

async function waitFor(what, condition) {
	const deadline = Date.now() + WAIT_MS
	while (!condition()) {
		assert(Date.now() < deadline, `timed out waiting for ${what}`)
		await sleep(10)
	}
}

function agree(clients) {
	return waitFor(`a text of ${expected.length} bytes`, () => clients.every((client) => client.doc.getText().toString() === expected))
}

async function open() {
	const client = new YjsProvider({ doc: new Y.Doc(), baseUrl, docId: "doc", liveMode: process.argv[3] })
	client.on("error", console.error)
	await waitFor("the document to open", () => client.synced)
	await agree([client])
	return client
}

// The clients take turns.
async function edit(clients, mebibytes) {
	for (let i = 0; i < mebibytes * EDITS_PER_MIB; i++) {
		const client = clients[i % clients.length]
		const text = randomBytes(EDIT_BYTES / 2).toString("hex")
		client.doc.getText().insert(0, text)
		expected = text + expected
		await client.flush()
		await agree(clients)
		await waitFor("the snapshot", () => !compaction().compacting)
	}
}

const first = await open()
await edit([first], 1)
assert(compaction().snapshotOffset, "the second client must open from a snapshot")
const second = await open()
await edit([first, second], 4)

const snapshot = compaction().snapshotOffset
console.log("restart")
await once(process.stdin, "data")
await edit([first, second], 1.25)
assert(compaction().snapshotOffset > snapshot, "snapshots must continue after the restart")
await open()
console.log(`agreed on ${expected.length} bytes`)
process.exit()
