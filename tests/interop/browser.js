// Subscribe from a page in headless Chromium, as a web developer would: new WebSocket, JSON.parse, EventSource.
//     node browser.js ws|sse URL COUNT
// Prints the data of each message as one line, the greeting left out; status 1 with the reason on stderr.
// The page itself comes from a server of our own on 127.0.0.1, so that the browser sends that page's Origin.
const { withPage } = require('./chromium');

const [kind, url, count] = [process.argv[2], process.argv[3], Number(process.argv[4])];

// Runs in the page.
function subscribe([how, where, wanted]) {
	return new Promise((resolve, reject) => {
		const got = [];
		const take = (text) => {
			const value = JSON.parse(text);
			if (Array.isArray(value)) {
				got.push({ text, offset: value[0] });
			}
			return got.length === wanted;
		};
		if (how === 'ws') {
			const socket = new WebSocket(where);
			socket.onmessage = (event) => {
				try {
					if (take(event.data)) {
						socket.close(1000);
						resolve(got);
					}
				} catch (error) {
					reject(new Error(`${error}: ${event.data}`));
				}
			};
			socket.onclose = (event) => reject(new Error(`closed ${event.code} ${event.reason}`));
		} else {
			const source = new EventSource(where);
			source.onmessage = (event) => {
				if (take(event.data)) {
					source.close();
					resolve(got);
				}
			};
			source.onerror = () => {
				if (source.readyState === EventSource.CLOSED) {
					reject(new Error('the event source was closed'));
				}
			};
		}
	});
}

withPage(async (page, port) => {
	await page.goto(`http://127.0.0.1:${port}/`);
	for (const { text } of await page.evaluate(subscribe, [kind, url, count])) {
		process.stdout.write(`${text}\n`);
	}
});
