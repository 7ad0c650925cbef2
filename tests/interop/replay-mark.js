// Subscribes with npm's ws, offers streamcast.control.1, and prints one word for each event as it happens.
//     node replay-mark.js URL [--offer NAME,NAME] [--header NAME=VALUE] [--ca FILE] [--pause] [--builtin]
// The first word is "control", "none" or another selected subprotocol, with "+deflate" if the messages are compressed.
// Then G is a greeting that announces the mark, g any other, M(N) the mark, O an outage, a number the row with that
// offset, and close(CODE) the end. With --pause, it reads nothing until the file "resume" exists. --builtin uses Node's own client.
const fs = require('fs');
const { setTimeout } = require('timers/promises');
const { parseArgs } = require('util');
const Ws = require('ws');

const CONTROL = 'streamcast.control.1';
const { values: options, positionals: [url] } = parseArgs({
	allowPositionals: true,
	options: {
		offer: { type: 'string', default: CONTROL },
		header: { type: 'string', multiple: true, default: [] },
		ca: { type: 'string' },
		pause: { type: 'boolean' },
		builtin: { type: 'boolean' },
	},
});

function describe(text) {
	const value = JSON.parse(text);
	if (Array.isArray(value)) {
		return String(value[0]);
	}
	if ('streamcast' in value) {
		return 'control' in value ? (text.includes('"control":["replay_end"]') ? 'G' : text) : 'g';
	}
	return 'sc_outage' in value ? 'O' : text.replace(/^\{"control":"replay_end","end_offset":(\d+|null)\}$/, 'M($1)');
}

// ws fails a handshake that selects none of its offers, as a browser does.
const offers = options.offer.split(',').filter(Boolean);
const socket = options.builtin ? new WebSocket(url, offers) : new Ws(url, offers, {
	headers: Object.fromEntries(options.header.map((header) => header.split('='))),
	ca: options.ca && fs.readFileSync(options.ca),
});
socket.onerror = ({ message }) => console.log(message === 'Server sent no subprotocol' ? 'none' : `error(${message})`);
socket.onmessage = ({ data }) => console.log(describe(data));
socket.onclose = ({ code }) => console.log(`close(${code})`);
socket.onopen = async () => {
	console.log(`${socket.protocol === CONTROL ? 'control' : socket.protocol || 'none'}${socket.extensions ? '+deflate' : ''}`);
	if (options.pause) {
		socket.pause();
		while (!fs.existsSync('resume') && socket.readyState === Ws.OPEN) {
			await setTimeout(20);
		}
		socket.resume();
	}
};
