// Headless Chromium and a loopback server for its pages. Names below .test resolve to loopback, which gives a page a foreign
// origin. Besides them, only localhost resolves. CHROMIUM names the browser if it is not on PATH.
const fs = require('fs');
const http = require('http');
const path = require('path');
const { chromium } = require('playwright-core');

const flags = ['--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking',
	'--disable-component-update', '--disable-sync', '--no-proxy-server',
	'--host-resolver-rules=MAP *.test 127.0.0.1, MAP localhost 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1'];

function executable() {
	const found = process.env.CHROMIUM ||
		process.env.PATH.split(path.delimiter).map((directory) => path.join(directory, 'chromium')).find(fs.existsSync);
	if (!found) {
		throw new Error('chromium is not on PATH; install it or set CHROMIUM');
	}
	return found;
}

function respond(request, response) {
	response.setHeader('Content-Type', 'text/html');
	response.end(request.url.startsWith('/dashboard.html')
		? fs.readFileSync(path.join(__dirname, '../../examples/dashboard.html'))
		: '<!doctype html><title>test</title>');
}

async function run(action) {
	const server = http.createServer(respond).unref();
	await new Promise((listening) => server.listen(0, '127.0.0.1', listening));
	const browser = await chromium.launch({ executablePath: executable(), headless: true, args: flags });
	try {
		const page = await browser.newPage();
		page.setDefaultTimeout(120000);
		await action(page, server.address().port);
	} finally {
		await browser.close();
	}
}

// Runs action(page, port of the page server). A failure is printed and gives exit status 1.
exports.withPage = (action) => run(action).catch((error) => {
	console.error(error.message);
	process.exitCode = 1;
});
