// The official suite against DS_URL; DS_SUBSCRIPTIONS=1 for its subscription tests as well.
import { runConformanceTests } from "@durable-streams/server-conformance-tests"

// longPollTimeoutMs only sets the time limit of the long-poll tests.
const options = { baseUrl: process.env.DS_URL, longPollTimeoutMs: 30000 }
if (process.env.DS_SUBSCRIPTIONS === "1") {
	options.subscriptions = true
}
runConformanceTests(options)
