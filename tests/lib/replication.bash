# Replicated logs, with a directory as the bucket. Node NAME has its replica in NAME/t.

replication_setup() {
	sc_setup
	[[ -f ${SC_SLATEDB:-} ]] || skip "SlateDB is missing; run make slatedb"
	mkdir bucket
	store=file://$PWD/bucket
}

rows() { # FIRST LAST
	seq "$1" "$2" | sed 's/.*/{"n":&}/'
}

lead() { # NODE OPTION...: appends standard input as the leader
	sc-log append --quiet --store "$store" --poll 50ms "${@:2}" "$1/t"
}

update() { # NODE OPTION...
	sc-log replicate --once --store "$store" "${@:2}" "$1/t"
}

node() { # NODE OPTION...: a candidate; sets url to its stream
	serve "$1" --publish --store "$store" --poll 50ms "${@:2}" "$1/t"
	url=$url/t
}

healthy() { # URL [QUERY]
	local origin=${1/ws:/http:}

	curl -fsS -m "$SC_WAIT_S" "${origin%/t}/healthz${2:-}"
}

field() { # NODE FILTER
	sc-log info --json "$1/t" | jq -c "$2"
}

# What every replica must agree on: offsets, times, bytes, schemas, sources and the end.
contents() { # NODE
	sc-log read --times "$1/t"
	field "$1" '{stream_id, next, message_max, schemas, sources, retired}'
}

agree() { # NODE NODE
	cmp <(contents "$1") <(contents "$2")
}

refused() { # STATUS TEXT COMMAND...
	run "-$1" timeout "$SC_WAIT_S" "${@:3}" </dev/null
	[[ ${#lines[@]} == 1 && $output == *"$2"* ]]
}

schema() { # FILE COLUMN...: optional integers beside n
	jq -n '{type: "object", required: ["n"], properties: (["n"] + $ARGS.positional | map({(.): {type: "integer"}}) | add)}' \
		--args "${@:2}" >"$1"
}
