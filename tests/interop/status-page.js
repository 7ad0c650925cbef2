// The status page of sc-serve and the example dashboard, in headless Chromium.
//     node status-page.js SCENARIO PORT
// status-page.bats starts the server, whose logs are in the current directory.
// SC_SCREENSHOTS names a directory for pictures of the timeline.
const assert = require('assert/strict');
const { execFileSync } = require('child_process');
const http = require('http');
const { withPage } = require('./chromium');

const [scenario, port] = process.argv.slice(2);
const home = `http://127.0.0.1:${port}/`;

const append = (log, input) => execFileSync('sc-log', ['append', '-q', log], { input });
const shows = (page, selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
const fits = (page) => page.evaluate(() => document.documentElement.scrollWidth <= innerWidth);
const names = (page) => page.locator('#streams a').allTextContents();

// What is drawn on top, at each of these times before the end of a strip of the given length.
const drawn = (page, id, length, times) => page.locator(id).evaluate((strip, shares) => {
	strip.scrollIntoView({ block: 'center' });
	const { right, width, top, height } = strip.getBoundingClientRect();
	return shares.map((share) => document.elementFromPoint(right - share * width + 1, top + height / 2).className);
}, times.map((time) => time / length));

// A reverse proxy that serves sc-serve below /prefix, without WebSockets. Set `down` to drop requests.
async function startProxy() {
	const proxy = http.createServer((request, response) => {
		if (proxy.down || request.headers.upgrade || !request.url.startsWith('/prefix')) {
			return response.destroy();
		}
		const target = home + request.url.replace(/^\/prefix\/?/, '');
		const upstream = http.get(target, { headers: request.headers }, (reply) => {
			reply.pipe(response.writeHead(reply.statusCode, reply.headers));
		}).on('error', () => response.destroy());
		response.on('close', () => upstream.destroy());
	}).unref();
	await new Promise((listening) => proxy.listen(0, '127.0.0.1', listening));
	return Object.assign(proxy, { prefix: `127.0.0.1:${proxy.address().port}/prefix` });
}

const scenarios = {
	async stream(page) {
		await page.goto(`${home}#stream=t`);
		await shows(page, '#archive', 'Every row is archived');
		await shows(page, '#peers', 'live');
		await shows(page, '#tail', '9007199254740993');

		const row = '{"html":"<b>bold</b>","n":18446744073709551615,"x":1.0}';
		append('t', `${row}\n`);
		await shows(page, '#tail', row);
		assert.equal(await page.locator('#tail b').count(), 0);
		await shows(page, '#archive', '1 row not archived');

		await page.click('#pause');
		const paused = await page.textContent('#tail');
		append('t', '0\n'.repeat(100000));
		await shows(page, '#end-offset', '9007199254840995');
		assert.equal(await page.textContent('#tail'), paused);
		await shows(page, '#peak', /Peak [\d.]+K/);
		await page.click('#pause');
		await shows(page, '#tail', /[\d,]+ rows not shown/);

		await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
		await page.getByRole('link', { name: "it's&<i>$x" }).click();
		await shows(page, '#tail', 'quoted');
		await page.click('#copy');
		await shows(page, '#copy', 'Copied');
		const command = await page.evaluate(() => navigator.clipboard.readText());
		assert.equal(String(execFileSync('sh', ['-c', `${command} --until-end`])), '[1,"quoted"]\n');
	},

	async tokens(page) {
		const proxy = await startProxy();
		const signIn = async (token) => {
			await page.fill('#token', token);
			await page.keyboard.press('Enter');
		};
		await page.goto(`http://${proxy.prefix}`);
		await signIn('wrong');
		await shows(page, '#login-error', 'does not accept');
		await signIn('writer');
		await shows(page, '#login-error', 'no read permission');
		await signIn('a/b+c=');
		await shows(page, '#command', `sc-sub ws://${proxy.prefix}/t --last 10 --token-file TOKEN_FILE`);
		await page.reload();
		await shows(page, '#tail-state', 'waiting for a row');

		proxy.down = true;
		await shows(page, '#notice', 'The figures below are from');
		proxy.down = false;
		await shows(page, '#connection', 'Live');
		await page.click('#logout');
		await page.locator('#login').waitFor();
		assert.ok(await page.isHidden('#main'));
	},

	async many(page) {
		const background = () => page.evaluate(() => getComputedStyle(document.body).backgroundColor);
		await page.setViewportSize({ width: 360, height: 700 });
		const [request] = await Promise.all([page.waitForRequest(/timelines=/), page.goto(home)]);
		await shows(page, '#range', '1–20 of 200');
		assert.equal(new URL(request.url()).searchParams.get('timelines'), `${await names(page)},`);
		assert.ok(await fits(page));
		await page.click('#next');
		assert.equal((await names(page))[0], 's21');
		await page.selectOption('#sort', 'age');
		assert.equal((await names(page))[0], 'wide');

		await page.keyboard.type('/nothing');
		await shows(page, '#empty', 'No stream matches');
		await page.fill('#filter', 'WID');
		await page.keyboard.press('ArrowDown');
		await page.keyboard.press('Enter');
		await shows(page, '#tail', 'KiB more');
		assert.ok(await page.isHidden('#list'));
		assert.ok(await fits(page));
		await page.keyboard.press('Escape');
		assert.equal(await page.textContent(':focus'), 'wide');

		const light = await background();
		await page.emulateMedia({ colorScheme: 'dark' });
		assert.notEqual(await background(), light);
	},

	async directory(page) {
		await page.goto(`${home}#stream=new`);
		await shows(page, '#empty', 'No streams yet');
		await shows(page, '#notice', 'not served');
		execFileSync('sc-log', ['create', 'data/new']);
		append('data/new', '"first"\n');
		await shows(page, '#tail', 'first');
		execFileSync('sc-log', ['retire', 'data/new']);
		await shows(page, '#age', 'retired');
	},

	async problems(page) {
		await page.goto(`${home}#stream=a`);
		await shows(page, '#notice', /corrupt cannot be served: .*log\.json/);
		await shows(page, '#notice', /a: (maintenance: |sc-seal could not use the archive)/);
		await shows(page, '#problem', 'maintenance: ');
		await shows(page, '#archive', '5 rows not archived');
		await shows(page, '#streams tr:has(a.bad)', 'failing');
		await shows(page, '#total-lagging', '0');
		assert.deepEqual((await page.locator('#consumers td').allTextContents()).slice(0, 3), ['<b>job</b>', 'disconnected', '3']);
		await shows(page, '#retire', `curl -X DELETE ${home}a/consumers/NAME`);
		await page.addInitScript(() => { Date.now = () => new Date().getTime() - 7300000; });
		await page.reload();
		await shows(page, '#notice', "The server's clock is 2 h ahead");
	},

	// tests/lib/timeline.bash describes the log.
	async timeline(page) {
		await page.goto(`${home}#stream=month`);
		await shows(page, '#day-summary', /^1 outage \(up to 3(\.1)? h\), 1 gap$/);
		await shows(page, '#month-summary', /^2 outages \(up to 2\.2 d\), 1 gap, 1 loss, \d+ d unknown$/);
		assert.deepEqual(await page.locator('#events b').allTextContents(), ['Gap', 'Outage', 'Outage', 'Loss']);
		await shows(page, '#events li', /UTC, up to 3(\.1)? h No capture was connected, before offset 8/);
		await shows(page, '#health', 'Critical');
		await shows(page, '#notice li:first-child', /^Critical month: /);
		await shows(page, '#notice li:last-child', /^Warning late: /);
		await shows(page, '#total-warning', '1');
		await shows(page, '#events li', 'Offset 3: ');
		await shows(page, '#problem code', /^sc-seal \S*month( --\S+( 0)?)*$/);
		await shows(page, '#total-free', /^[\d.]+ [KMGTP]iB$/);
		assert.match(await page.title(), /^Critical · /);

		for (const [width, colorScheme, forcedColors] of [[1400, 'light', 'none'], [390, 'dark', 'none'], [390, 'light', 'active']]) {
			await page.setViewportSize({ width, height: 900 });
			await page.emulateMedia({ colorScheme, forcedColors });
			assert.deepEqual(await drawn(page, '#day', 24, [20, 10, 6, 3]), ['recorded', 'outage', 'recorded', 'gap']);
			assert.deepEqual(await drawn(page, '#month', 30, [25, 18, 14.4, 9]), ['unknown', 'recorded', 'loss', 'outage']);
			assert.ok(await fits(page));
			const nameLines = await page.evaluate(() => {
				const range = new Range();
				range.selectNodeContents(document.querySelector('#consumers td'));
				return range.getClientRects().length;
			});
			assert.equal(nameLines, 1);
			if (process.env.SC_SCREENSHOTS) {
				await page.screenshot({ path: `${process.env.SC_SCREENSHOTS}/${width}-${colorScheme}.png`, fullPage: true });
			}
		}

		await page.goto(`${home}#stream=late`);
		await shows(page, '#day-summary', /^24 h unknown$/);
		assert.deepEqual(await drawn(page, '#day', 24, [23, 1]), ['unknown', 'unknown']);
		await shows(page, '#timeline-note', 'sc-capture --log');

		// The list also has the day of a log that is not selected.
		await page.goto(home);
		const strip = page.getByTitle(/^Last 24 hours: 1 outage \(up to 3(\.1)? h\), 1 gap$/);
		await strip.waitFor();
		assert.equal(await strip.evaluate((day) => Math.round(24 * day.querySelector('.outage').offsetLeft / day.offsetWidth)), 12);
		assert.ok(await fits(page));
	},

	async restart(page) {
		await page.goto(`${home}#stream=month`);
		await shows(page, '#events li', /^Outage .* up to 6(\.1)? h No capture was connected.*9 follows 1/);
		assert.ok(!(await page.locator('#events b').allTextContents()).includes('Gap'));
		assert.deepEqual(await drawn(page, '#day', 24, [11, 7]), ['outage', 'outage']);
	},

	async replays(page) {
		await page.goto(`${home}#stream=replayed`);
		await shows(page, '#events li', /^Resumed outage .* before offset 2$/);
		await shows(page, '#events li', /^Unconfirmed outage .* before offset 3.*requested but not confirmed/);
	},

	async dashboard(page, pagePort) {
		const proxy = await startProxy();
		for (const address of [`127.0.0.1:${port}`, proxy.prefix]) {
			await page.goto(`http://127.0.0.1:${pagePort}/dashboard.html?ws://${address}/t`);
			await shows(page, 'tr:first-child', '9007199254741998');
			assert.equal(await page.locator('tr').count(), 50);
			assert.equal(await page.textContent('#state'), 'live');
		}
	},
};

withPage(async (page, pagePort) => {
	const problems = [];
	page.on('pageerror', (error) => problems.push(error.message));
	page.on('console', (message) => /Content.Security.Policy/.test(message.text()) && problems.push(message.text()));
	page.on('request', (request) => request.url().startsWith('http://127.0.0.1:') || problems.push(request.url()));
	await scenarios[scenario](page, pagePort);
	assert.deepEqual(problems, []);
});
