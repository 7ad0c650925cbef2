# Requests to the server that was started last. Load it after common.
# shellcheck disable=SC2154 # common.bash sets port

# request STATUS PATH [CURL OPTION...]: expect STATUS; the response is in the files headers and body.
request() {
	local code

	code=$(curl -sS -m "$SC_WAIT_S" -D headers -o body -w '%{http_code}' "${@:3}" "http://127.0.0.1:$port$2")
	echo "request $*: $code"
	[[ $code == "$1" ]]
}

# header NAME: its value in the last response.
header() {
	tr -d '\r' <headers | sed -n "s/^$1: //ip"
}

# handshake STATUS PATH [HEADER...]: request a WebSocket and expect STATUS. The descriptor $socket stays open, and nothing after
# the response headers is read from it.
handshake() {
	local line

	exec {socket}<>"/dev/tcp/127.0.0.1/$port"
	printf '%s\r\n' "GET $2 HTTP/1.1" "Host: server.test:$port" 'Upgrade: websocket' 'Connection: Upgrade' \
		'Sec-WebSocket-Version: 13' 'Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==' "${@:3}" '' >&"$socket"
	while read -r -t "$SC_WAIT_S" -u "$socket" line && [[ $line != $'\r' ]]; do
		echo "$line"
	done >headers
	echo "handshake $*: $(head -n 1 headers)"
	grep -q "^HTTP/1.1 $1 " headers
}

# metric LINE: /metrics has this line; for wait_for.
metric() {
	curl -fsS "http://127.0.0.1:$port/metrics" | grep -xF -- "$1"
}

# each_server FUNCTION: call it with the command line of each server; the log t must exist.
each_server() {
	"$1" sc-serve t
	"$1" sc-broker --no-state
	"$1" sc-streams d
}
