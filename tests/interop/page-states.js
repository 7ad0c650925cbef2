// The steps of page-states.bats. Each assertion is made in two tabs: a phone's and a desktop's.
//     node page-states.js SCENARIO PID
// The server has its default port, and its files are in the current directory. SC_SCREENSHOTS names a directory for pictures.
const assert = require('assert/strict');
const { execSync } = require('child_process');
const fs = require('fs');
const { withPage } = require('./chromium');

const [scenario, pid] = [process.argv[2], Number(process.argv[3])];
const HOME = 'http://127.0.0.1:8765/';
const SCREENS = { phone: { width: 360, height: 700 }, desktop: { width: 1280, height: 800 } };
const RECORDED_LINES = ['GET /<b>bold</b>  "quoted"', '{"id":18446744073709551615}', 'caf\\xe9', '{"$text":1}'];
const tabs = {};

const sh = (command) => String(execSync(command));
const each = (action) => Promise.all(Object.values(tabs).map(action));
const open = (url) => each((page) => page.goto(url));
const shows = (selector, hasText) => each((page) => page.locator(selector, { hasText }).first().waitFor());
const hasTitle = (pattern) => each((page) => page.waitForFunction((title) => title.test(document.title), pattern));
const hasRows = (texts, table = '#rows') => each((page) => page.waitForFunction(([cells, wanted]) =>
	JSON.stringify([...document.querySelectorAll(cells)].map((cell) => cell.textContent).reverse()) === wanted,
[`${table} td + td`, JSON.stringify(texts)]));
const hides = (selector) => each(async (page) => assert.ok(await page.isHidden(selector), `${selector} is visible`));

function setTokens(text) {
	fs.writeFileSync('tokens.new', text);
	fs.renameSync('tokens.new', 'tokens');
}

const signIn = (token) => each(async (page) => {
	await page.fill('#token', token);
	await page.press('#token', 'Enter');
});

// The page fits the screen, and no name or reason has become markup: the page's own bold elements have an id or a level.
async function inspect(name) {
	for (const [screen, page] of Object.entries(tabs)) {
		if (process.env.SC_SCREENSHOTS) {
			await page.screenshot({ path: `${process.env.SC_SCREENSHOTS}/${name}-${screen}.png` });
		}
		assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), `${name} is wider than a ${screen}`);
		assert.equal(await page.locator('b:not([id], [class], #events > li > b:first-child)').count(), 0);
	}
}

// Whether each line of each name is inside its cell.
const hasWholeNames = (page) => page.locator('#streams a').evaluateAll((links) => links.every((link) => {
	const cell = link.parentElement.getBoundingClientRect();
	return [...link.getClientRects()].every(({ right, bottom }) => right <= cell.right && bottom <= cell.bottom);
}));

async function checkNames() {
	await open(HOME);
	await shows('#streams a', 'binance-btcusdt-trades');
	await inspect('names');
	await each(async (page) => {
		assert.ok(await hasWholeNames(page), 'a name is cut');
		await page.click('#next');
		const { y } = await page.locator('#streams a').first().boundingBox();
		assert.ok(y >= 0 && y < page.viewportSize().height / 2, `the next page begins at ${y}`);
	});
}

async function checkDeletedBackup() {
	await open(`${HOME}#stream=binance-btcusdt-depth`);
	await shows('#health', 'Warning');
	await shows('#problem', /the archive cannot be seen from here.*--new-archive/);
	await shows('#archive.warn', 'cannot see the archive');
	await tabs.desktop.locator('#streams tr:has([aria-current=true])', { hasText: 'not seen' }).waitFor();
	await shows('#notice code', /sc-seal '\/.*\/data\/<b>000/);
	await inspect('backup');
	await tabs.desktop.selectOption('#sort', 'archive');
	const labels = await tabs.desktop.locator('#streams td:last-child').allTextContents();
	assert.match(labels.join(), /^not seen,not seen,[^,]+ behind,/);
	await tabs.desktop.selectOption('#sort', 'name');
}

// Once the page has drawn a response from after laterMs, the outage is at least that long, and shorter than this script's run.
async function checkOutageLength(stoppedMs, laterMs) {
	await each(async (page) => {
		await page.waitForResponse(async (response) => response.url().endsWith('?overview') && (await response.json()).time_ms > laterMs);
		await page.waitForRequest(/\?overview$/);
		for (const selector of ['#outage', '#events li', '#day-summary']) {
			const seconds = Number(/(\d+) s\b/.exec(await page.locator(selector).first().textContent())?.[1] ?? 0);
			assert.ok(seconds >= Math.floor((laterMs - stoppedMs) / 1000), `${selector} shows only ${seconds} s`);
			assert.ok(seconds <= process.uptime() + 1, `${selector} shows ${seconds} s`);
		}
	});
}

async function checkStoppedCapture() {
	await open(`${HOME}#stream=feed`);
	await shows('#day-summary', 'unknown');
	await hides('#outage');
	fs.writeFileSync('send', '');
	await each((page) => page.locator('#day .recorded').waitFor({ state: 'attached' }));
	await shows('#health.good', 'OK');
	await hides('#outage');
	await each(async (page) => assert.equal(await page.locator('#day .outage').count(), 0));

	process.kill(pid, 'SIGTERM');
	await shows('#outage', 'no capture is listening');
	await shows('#health.warn', 'In outage');
	await checkOutageLength(Date.now(), Date.now() + 4000);
	await inspect('outage');
	await open(HOME);
	await shows('#streams tr:first-child:has([title=feed]) small', 'Outage now');
	await inspect('outage-list');
}

// At no width does a line of the command end inside an option.
async function checkOptionsAreWhole(selector) {
	const lineCounts = await tabs.phone.locator(selector).first().evaluate((command) => {
		const counts = new Set();
		for (let width = 150; width < 340; width += 5) {
			command.style.maxWidth = `${width}px`;
			const texts = document.createTreeWalker(command, NodeFilter.SHOW_TEXT);
			while (texts.nextNode()) {
				for (const { 0: option, index } of texts.currentNode.data.matchAll(/--[a-z-]+/g)) {
					const range = new Range();
					range.setStart(texts.currentNode, index);
					range.setEnd(texts.currentNode, index + option.length);
					counts.add(range.getClientRects().length);
				}
			}
		}
		command.removeAttribute('style');
		return [...counts];
	});
	assert.deepEqual(lineCounts, [1]);
}

// A rate needs two overviews, so the second is held back.
async function checkFirstRate() {
	const { promise: released, resolve: release } = Promise.withResolvers();
	await each((page) => {
		let count = 0;
		return page.route(/\?overview$/, async (route) => {
			if (count++) await released;
			await route.continue();
		});
	});
	await open(HOME);
	await shows('#total-rate', /^–$/);
	release();
	await shows('#total-rate', /^0$/);
	await each((page) => page.unrouteAll({ behavior: 'wait' }));
}

async function checkMissingDetails() {
	await open(`${HOME}#stream=Ba%EF%BF%BDz`);
	await shows('#problem', 'its name is not UTF-8; rename the log');
	await shows('#tail-state', 'not available');
	await shows('#connection', 'Live');
	await inspect('latin-1');
	await tabs.phone.click('#back');
	sh('mv data/Ba*z data/Baez && sc-log create -q data/other');
	await shows('#streams a', 'other');
	await shows('#connection', 'Live');
	await open(`${HOME}#stream=Baez`);
	await shows('#tail', 'singer');
	await each(async (page) => assert.doesNotMatch(await page.textContent('#problem'), /Cannot show/));

	// A log that is deleted between two requests gets this response only once, so the browser substitutes it.
	await each((page) => page.route(/\?detail=/, (route) => route.fulfill({ status: 404 })));
	await shows('#problem', 'it is no longer served');
	await shows('#connection', 'Live');
	await each((page) => page.unrouteAll({ behavior: 'wait' }));
}

// The phone cannot use WebSockets, so it gets its refusals over HTTP.
async function checkPartialReplays(dashboard) {
	const lastTen = (last) => Array.from({ length: 10 }, (_, i) => String(last - 9 + i));
	await tabs.phone.addInitScript(() => {
		window.WebSocket = function () { setTimeout(() => this.onclose({ code: 1006 })); };
	});
	await open(`${dashboard}?127.0.0.1:8766/archived`);
	await hasRows(['local']);
	await shows('#state', /^live; the server withholds older rows/);
	await open(`${dashboard}?127.0.0.1:8765/archived`);
	await shows('#rows tr:first-child', 'local');
	await shows('#state', /^live$/);

	await open(`${dashboard}?127.0.0.1:8765/damaged`);
	await hasRows(['3']);
	await shows('#state', /^live; rows before 3 were skipped/);

	await open(`${dashboard}?127.0.0.1:8765/many`);
	await hasRows(lastTen(200));
	await shows('#state', /^live; earlier rows were skipped, because the server has --max-replay 10$/);
	await inspect('max-replay');
	console.log('restart');
	await hasRows(lastTen(201));
	await shows('#state', /^live; earlier rows were skipped/);
}

const scenarios = {
	async partial(pagePort) {
		await checkFirstRate();
		await open(`${HOME}#stream=access`);
		await hasRows(RECORDED_LINES, '#tail');
		await checkOptionsAreWhole('#command');
		await each((page) => page.locator('#command').scrollIntoViewIfNeeded());
		await inspect('tail');
		await checkMissingDetails();
		await checkPartialReplays(`http://127.0.0.1:${pagePort}/dashboard.html`);
	},

	async meanings(pagePort) {
		const dashboard = `http://127.0.0.1:${pagePort}/dashboard.html?ws://127.0.0.1:8765`;
		await open(`${dashboard}/archived`);
		await shows('#state', /^live; the server withholds older rows/);
		await open(`${dashboard}/a%41`);
		await hasRows(['percent']);
		await shows('#name', /^a%41$/);

		await open(`${HOME}#stream=archived`);
		await shows('#age', /^30 min ago$/);
		await shows('#tail-state', 'only in the archive');
		await inspect('archived');

		await open(`${HOME}#stream=daily`);
		await shows('#consumers', 'report-daily');
		await shows('#health.good', 'OK');
		await each(async (page) => assert.equal(await page.locator('#consumers .warn').count(), 0));
		await open(`${HOME}#stream=late`);
		await shows('#consumers .warn', '30 min');

		await open(HOME);
		await shows('#total-lagging', /^1$/);
		await shows('#total-failing', /^8$/);
		await shows('#notice li', /^Critical z1 \(and 7 more like it\): /);
		await each(async (page) => {
			assert.equal(await page.locator('#notice li', { hasText: 'Critical' }).count(), 1);
			assert.equal((await page.locator('#streams a').allTextContents()).slice(0, 8).join(' '), 'z1 z2 z3 z4 z5 z6 z7 z8');
		});
		await inspect('equal-problems');
	},

	async outsider() {
		await open(`${HOME}#stream=open`);
		await shows('#tail', 'public');
		await shows('#timeline', 'Last 24 hours');

		await open(`${HOME}#stream=j`);
		await shows('#problem', /^cannot show the rows: .* group 'feeds' .* --token-file or --no-auth$/);
		await shows('#tail-state', 'not available');
		await shows('#end-offset', /^2$/);
		await hides('#timeline');
		await each(async (page) => assert.doesNotMatch(await page.content(), /"secret"/));
		await inspect('outsider');

		fs.appendFileSync('group', 'feeds:x:4200:outsider\n');
		await shows('#tail', 'secret');
		await hides('#problem');
	},

	async tokens() {
		await open('http://sc.test/');
		await signIn('first');
		await shows('#streams a', 'café[<b>]');

		setTokens('');
		await shows('#login-error', "the server's token file is unusable");
		await hides('#main');
		await each((page) => page.reload());
		await shows('#login-error', "the server's token file is unusable");
		await inspect('unusable');
		setTokens('read first\n');
		await shows('#connection', 'Live');

		setTokens('prefix nothing. read narrow\nread second\n');
		await shows('#login-error', 'does not accept');
		await signIn('narrow');
		await shows('#empty', /^This token is limited by prefix(?!.*create)/);
		await each((page) => page.click('#logout'));
		await signIn('second');
		for (const [link, text] of [['stats', '"streams":'], ['metrics', 'sc_stream_health{']]) {
			await shows('#connection', 'Live');
			await each((page) => page.getByRole('link', { name: link }).click());
			await shows('pre', text);
			await each((page) => page.goBack());
		}

		await each((page) => page.click('#streams a'));
		await shows('#consumers', '<b>job');
		await inspect('signed-in');
		fs.writeFileSync('TOKEN_FILE', 'second\n');
		const command = (await tabs.phone.textContent('#retire')).replace('NAME', '%3Cb%3Ejob');
		assert.equal(sh(`${command} -sS --resolve sc.test:80:127.0.0.1`), 'retired\n');

		// No refusal of the server has markup, so the browser substitutes one.
		await each((page) => page.route(/stats/, (route) => route.fulfill({ status: 503, contentType: 'text/plain', body: '<b>busy</b>' })));
		await shows('#notice', '503: <b>busy</b>.');
		await inspect('reason');
		await each((page) => page.unroute(/stats/));
		process.kill(pid, 'SIGTERM');
		await shows('#notice', 'HTTP status 502. The figures');
	},

	async states() {
		await checkStoppedCapture();
		await checkDeletedBackup();
		await checkNames();
	},

	// The capture of log27 runs, and no other log has one.
	async overview() {
		await open(HOME);
		await shows('#total-streams', '30');
		await shows('#total-outage', /^0$/);
		await hasTitle(/^sc-serve · /);
		await each(async (page) => assert.equal(await page.locator('#streams [title=log27]').count(), 0));

		process.kill(pid, 'SIGKILL');
		await shows('#total-outage.warn', /^1$/);
		await shows('#streams tr:first-child', /^\s*log27Outage now/);
		await hasTitle(/^1 in outage · sc-serve · /);
		await inspect('overview');
		await open(`${HOME}#stream=log27`);
		await shows('#outage', /^Outage for up to \d+ s:/);
		await shows('#events li', /UTC, up to \d+ s so far/);

		sh(fs.readFileSync('capture.sh', 'utf8'));
		await shows('#events li', /UTC, up to \d+ s No capture was connected/);
		await shows('#day-summary', /outages? \(up to \d+ s\)/);
		await inspect('crash');
	},

	async backup() {
		const archiveSize = '#tiers tr:last-child td:last-child';
		const showsNoArchive = async () => {
			await shows(archiveSize, /^–$/);
			await shows('#verified', /on this disk\.$/);
		};

		await open(`${HOME}#stream=t`);
		await showsNoArchive();
		await inspect('deleted');
		assert.throws(() => sh(`sc-seal data/t --archive "$PWD/my <b>disk/backup" 2>&1`));
		await shows('#archive.bad', 'the archive is missing');
		await tabs.desktop.locator('#streams td:last-child', { hasText: /^missing$/ }).waitFor();
		await showsNoArchive();
		await shows('#problem code', /^mkdir -p /);
		await inspect('missing');
		await checkOptionsAreWhole('#problem code');

		sh(await tabs.phone.textContent('#problem code'));
		await shows('#archive.good', 'Every row is archived');
		await shows(archiveSize, /\d B$/);
		await shows('#verified', 'in the archive');
	},

	async replica() {
		await open('https://localhost:8765/#stream=t');
		await signIn('first');
		await shows('#tail td', /^<b>old$/);
		await shows('#health.good', 'OK');
		await shows('#command', 'sc-sub wss://localhost:8765/t --last 10 --token-file TOKEN_FILE');
		sh(`echo '"<b>new"' | sc-log append -q --store "file://$PWD/bucket" leader/t`);
		await shows('#tail td', /^<b>new$/);
		await shows('#end-offset', /^3$/);
		await inspect('replica');
		fs.writeFileSync('TOKEN_FILE', 'first\n');
		const command = await tabs.phone.textContent('#command');
		assert.equal(sh(`${command} --ca server.pem --until-end`), '[1,"<b>old"]\n[2,"<b>new"]\n');

		process.kill(pid, 'SIGTERM');
		await shows('#problem', 'the replica is not in sync with its store');
		await inspect('stale');
	},

	async text(pagePort) {
		await open(`http://127.0.0.1:${pagePort}/dashboard.html?ws://127.0.0.1:8765/access`);
		await shows('#state.failed', /^refused: the server has no stream “access”; retrying$/);
		await hasTitle(/^Not live · access$/);
		await inspect('no-log');
		sh('mv access data/');
		await hasRows(RECORDED_LINES);
		await hasTitle(/^access$/);
		await inspect('text');

		sh('mv data/access removed');
		await shows('#state.failed', 'has no stream');
		await hasRows([]);
		sh('echo null | sc-log append -q --create data/access');
		await hasRows(['null']);
		await shows('#state:not(.failed)', /^live$/);
	},

	async s3() {
		const seal = 'sc-seal data/t --archive s3://bucket/logs --force';
		const inList = (hasText) => tabs.desktop.locator('#streams td:last-child', { hasText }).waitFor();
		await open(`${HOME}#stream=t`);
		await shows('#archive', '1 row not archived');
		sh(seal);
		await shows('#archive.good', 'Every row is archived');
		await shows('#health.good', 'OK');
		await inList('up to date');

		sh('echo 2 | sc-log append -q data/t');
		await shows('#archive', '1 row not archived');
		await inList('behind');
		assert.throws(() => sh(`AWS_SECRET_ACCESS_KEY=wrong ${seal} 2>&1`));
		await shows('#health', 'Critical');
		await inList('failing');
		sh(seal);
		await shows('#archive.good', 'Every row is archived');
		await shows('#health.good', 'OK');

		fs.rmSync('minio/bucket/logs', { recursive: true });
		assert.throws(() => sh(`${seal} --check-archive 2>&1`));
		await shows('#archive.bad', 'the archive is missing');
		await inspect('s3');
	},

	async dashboard(pagePort) {
		const dashboard = `http://app.test:${pagePort}/dashboard.html`;
		await open(`${dashboard}?ws://[<b>`);
		await shows('#state', 'cannot use the address ws://[<b>');
		await inspect('address');
		await open(`${dashboard}?localhost:8765/<b>#other`);
		await shows('#state', /^refused: the server has no stream “<b>” \(it has café<b>\)/);
		await inspect('refused');
		await open(`http://127.0.0.1:${pagePort}/dashboard.html?127.0.0.1:8765/café<b>`);
		await shows('#state', "refused: a token is needed; append #TOKEN to this page's address");
		for (const address of ['ws://127.0.0.1', 'http://127.0.0.1', '127.0.0.1']) {
			await open(`${dashboard}?${address}:8765/café<b>#first`);
			await shows('#name', 'café<b>');
			await shows('td', /^<b>000/);
			await shows('#state', /^live$/);
		}
		await inspect('dashboard');

		process.kill(pid, 'SIGSTOP');
		await shows('#state.failed', 'the server is not responding');
		await hasTitle(/^Not live · café<b>$/);
		await inspect('frozen');
		process.kill(pid, 'SIGCONT');
		await shows('#state:not(.failed)', /^live$/);
		await hasTitle(/^café<b>$/);

		setTokens('read other\n');
		await shows('#state.failed', 'refused: the token is not known here');
		await hasRows([]);
		await inspect('revoked');
		setTokens('');
		await shows('#state', "refused: the server's token file is unusable");
		setTokens('read other\n');
		await open(`${dashboard}?127.0.0.1:8765/café<b>#other`);
		await shows('#state', /^live$/);
	},
};

withPage(async (first, pagePort) => {
	const problems = [];
	for (const [screen, viewport] of Object.entries(SCREENS)) {
		const page = tabs[screen] = await first.context().browser().newPage({ viewport, ignoreHTTPSErrors: true });
		page.setDefaultTimeout(120000);
		page.on('pageerror', (error) => problems.push(error.message));
	}
	await scenarios[scenario](pagePort);
	assert.deepEqual(problems, []);
});
