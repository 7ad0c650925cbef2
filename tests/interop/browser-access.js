// The browser's side of browser-access.bats.
//     node browser-access.js SCENARIO ADDRESS...
const assert = require('assert/strict');
const { withPage } = require('./chromium');

const TOKEN = 'a/b+c=';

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

	async origins(page, home, serve, streams) {
		assert.equal(await page.evaluate(handshake, [`ws://${serve}/t`, []]), 'open');
		assert.equal(await page.evaluate(handshake, [`ws://${serve}/t?publish`, []]), 'refused');
		assert.equal(await page.evaluate(status, [`http://${serve}/stats`, {}]), 'blocked');
		await page.evaluate(status, [`http://${streams}/v1/stream/text`, { method: 'POST', body: 'more' }]);
		await page.goto(`http://${streams}/v1/stream/html`);
		assert.equal(await page.title(), 'stored');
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
	},
};

withPage(async (page, port) => {
	const home = `http://app.test:${port}/`;
	await page.goto(home);
	await scenarios[process.argv[2]](page, home, ...process.argv.slice(3));
});
