# sc-capture against the scripted server peer.py.

# server NAME STEP...: sets url.
server() {
	start "$1" "$SC_TESTS/lib/peer.py" "${@:2}"
	wait_for lines "$1.out" 1
	url=http://127.0.0.1:$(head -n 1 "$1.out")
}

feed() { server feed "$@"; }
capture() { sc-capture --url "$url" --retry-wait 10ms --for 30s "$@"; }

# saw PREFIX VALUE...: the feed logged exactly these values after PREFIX.
saw() { same <(printf '%s\n' "${@:2}") <(sed -n "s/^$1 //p" feed.out); }

events() { # EVENT FILTER: those in the file `events`
	jq -c --arg event "$1" "select(.event == \$event) | $2" events
}
