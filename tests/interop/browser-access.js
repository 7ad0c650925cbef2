// The browser's side of browser-access.bats.
//     node browser-access.js SCENARIO ADDRESS...
const assert = require('assert/strict');
const path = require('path');
const { pathToFileURL } = require('url');
const { withPage } = require('./chromium');

const TOKEN = 'a/b+c-of-the-test=';
const DASHBOARD_FILE = pathToFileURL(path.join(__dirname, '../../examples/dashboard.html')).href;

// In the page: 'open', or 'refused' if the handshake fails.
const handshake = ([url, protocols]) => new Promise((resolve) => {
	const socket = new WebSocket(url, protocols);
	socket.onopen = () => resolve('open');
	socket.onerror = () => resolve('refused');
});

// In the page: the status, or 'blocked' if the page may not read the response.
const status = ([url, options]) => fetch(url, options).then((response) => response.status, () => 'blocked');

// In the page: the data of the first row.
const firstEvent = (url) => new Promise((resolve, reject) => {
	const source = new EventSource(url);
	source.addEventListener('greeting', () => console.info('greeted'));
	source.onmessage = (event) => resolve(event.data);
	source.onerror = () => source.readyState === EventSource.CLOSED && reject(new Error('the event source was closed'));
});

// In the page: logs the data of each event of that type, until one ends with the row 5.
const followWithPolyfill = ([url, type, token]) => new Promise((resolve) => {
	const source = new EventSourcePolyfill(url, { headers: { Authorization: `Bearer ${token}` } });
	source.addEventListener(type, (event) => {
		console.info(event.data);
		if (JSON.parse(event.data).at(-1) === 5) {
			resolve();
		}
	});
});

// In the page: whether the script at URL has run.
const runsScript = ([url, crossOrigin]) => new Promise((resolve) => {
	const done = () => resolve(window.secret === 1);
	document.head.append(Object.assign(document.createElement('script'), { crossOrigin, src: url, onload: done, onerror: done }));
});

// Tries each kind of access to the three servers on their default ports. ALLOWED: all must succeed; otherwise none may.
async function tryServers(frame, host, allowed) {
	for (const url of [`ws://${host}:8765/trades`, `ws://${host}:8765/trades?publish`, `ws://${host}:1234/worker`]) {
		assert.equal(await frame.evaluate(handshake, [url, []]), allowed ? 'open' : 'refused', `${frame.url()}: ${url}`);
	}
	const text = `http://${host}:4437/v1/stream/text`;
	const requests = [[`http://${host}:8765/trades?offset=1`], [`http://${host}:8765/stats`], [`http://${host}:1234/stats`], [text],
		[text, { method: 'POST', body: 'more' }], [text.replace('text', allowed ? 'html' : 'text'), { method: 'DELETE' }]];
	for (const request of requests) {
		const result = await frame.evaluate(status, request);
		assert.ok((allowed ? [200, 204] : [403, 'blocked']).includes(result), `${frame.url()}: ${request[0]}: ${result}`);
	}
	const script = `http://${host}:4437/v1/stream/script`;
	assert.equal(await frame.evaluate(runsScript, [script, null]), false, frame.url());
	assert.equal(await frame.evaluate(runsScript, [script, 'anonymous']), allowed, frame.url());
}

const scenarios = {
	async tokens(page, home, serve, broker) {
		const offer = `sc.bearer.${encodeURIComponent(TOKEN)}`;
		for (const url of [`ws://${serve}/t`, `ws://${serve}/t?publish`, `ws://${broker}/e`]) {
			assert.equal(await page.evaluate(handshake, [url, [offer]]), 'open', url);
			assert.equal(await page.evaluate(handshake, [url, ['wsmsg', offer]]), 'open', url);
			assert.equal(await page.evaluate(handshake, [url, ['sc.bearer.wrong']]), 'refused', url);
		}
		for (const url of [`http://${serve}/t`, `http://${broker}/stats`]) {
			const headers = { Authorization: `Bearer ${TOKEN}`, 'Last-Event-ID': '1' };
			assert.equal(await page.evaluate(status, [url, { headers }]), 200, url);
			assert.equal(await page.evaluate(status, [url, {}]), 401, url);
		}
	},

	async strangers(page, home) {
		await tryServers(page, '127.0.0.1', false);
		const reason = await page.evaluate(() => fetch('http://127.0.0.1:4437/v1/stream/text', { method: 'DELETE' }).then((r) => r.text()));
		assert.match(reason, /--cors/);

		await page.goto(home.replace('app.test', '127.0.0.1'));
		await page.setContent('<iframe sandbox="allow-scripts" srcdoc="frame"></iframe>');
		await tryServers(page.frames()[1], '127.0.0.1', false);

		// After DNS rebinding, a site's page has the server's own origin. The health check stands in for that page, without the
		// sandbox that sc-streams would give it.
		const session = await page.context().newCDPSession(page);
		await session.send('Page.enable');
		await session.send('Page.setBypassCSP', { enabled: true });
		for (const port of [8765, 1234, 4437]) {
			await page.goto(`http://rebound.test:${port}/healthz`);
			assert.equal(await page.evaluate(() => window.origin), `http://rebound.test:${port}`);
			await tryServers(page, 'rebound.test', false);
			assert.equal(await page.evaluate(status, ['/metrics']), 403);
		}
	},

	async neighbours(page, home, dashboard) {
		await page.goto('http://127.0.0.1:4437/v1/stream/html');
		assert.equal(await page.title(), 'stored');

		await page.goto('http://127.0.0.1:8765/');
		await page.getByRole('link', { name: 'trades' }).first().waitFor();
		assert.equal(await page.evaluate(handshake, ['ws://127.0.0.1:8765/trades', []]), 'open');

		await page.goto(DASHBOARD_FILE);
		await page.getByText('serve its directory with python3 -m http.server').waitFor();
		await page.goto(dashboard);
		await page.waitForFunction(() => document.getElementById('rows').rows.length === 3);

		await page.goto(home.replace('app.test', 'localhost'));
		await tryServers(page, '127.0.0.1', true);
	},

	async reconnect(page, home, serve) {
		page.on('console', (message) => message.type() === 'info' && console.log(message.text()));
		console.log(await page.evaluate(firstEvent, `http://${serve}/t`));
	},

	async polyfill(page, home, url, type) {
		page.on('console', (message) => message.type() === 'info' && console.log(message.text()));
		await page.addScriptTag({ path: require.resolve('event-source-polyfill') });
		await page.evaluate(followWithPolyfill, [url, type, TOKEN]);
	},

	async dashboard(page, home, serve) {
		await page.goto(`${home}dashboard.html?ws://${serve}/t#${TOKEN}`);
		await page.waitForFunction(() => document.getElementById('rows').rows.length === 3);
		assert.equal(await page.textContent('#state'), 'live');
		assert.deepEqual(await page.locator('tr:first-child td').allTextContents(), ['3', '3']);
		await page.goto(`${home}dashboard.html?ws://${serve}/input#${TOKEN}`);
		await page.getByText('this stream has no log').waitFor();
		await page.goto(`${DASHBOARD_FILE}?ws://${serve}/t#${TOKEN}`);
		await page.waitForFunction(() => document.getElementById('rows').rows.length === 3);
	},
};

withPage(async (page, port) => {
	const home = `http://app.test:${port}/`;
	await page.goto(home);
	await scenarios[process.argv[2]](page, home, ...process.argv.slice(3));
});
