# A log t with an archive in the directory ar, and the accidents of an operator's year.
# shellcheck disable=SC2154 # bats sets output

history_setup() {
	sc_setup
	mkdir ar
	sc-log create t
}

# Rows of different keys have the same length, so that sizes prove nothing.
add() { # FIRST LAST [KEY] [LOG]
	seq "$1" "$2" | sed "s/.*/{\"${3:-old}\":&}/" | sc-log append -q "${4:-t}"
}

# shellcheck disable=SC2120 # the options come from the test files
job() { # OPTION...: the cron line, with a limit that acts at once
	sc-seal t --force --archive ar --keep-rows 1 "$@"
}

rounds() { # KEY HUNDREDS...: each appends a hundred rows, and archives them
	local n

	for n in "${@:2}"; do
		add $((n * 100 - 99)) $((n * 100)) "$1"
		job
	done
}

count() { # [LOG] [KEY]: of the rows in its history
	sc-catchup -q "${1:-t}" >history
	grep -c "${2:-}" history || :
}

files() { # DIRECTORY
	find "$1" -type f -print0 | sort -z | xargs -0 -r md5sum
}

# The command exits with STATUS and this "why", and neither changes the archives nor deletes a row.
refuses() { # STATUS WHY COMMAND...
	local before first

	before=$(files ar) first=$(sc-log info --json "${log:-t}" | jq .first)
	run "-$1" --separate-stderr "${@:3}" --json
	[[ $(tail -n 1 <<<"$stderr" | jq -r .why) == "$2" ]]
	advice=$(tail -n 1 <<<"$stderr" | jq -r .next)
	[[ $(files ar) == "$before" && $(sc-log info --json "${log:-t}" | jq .first) == "$first" ]]
}

follow_advice() { # runs the command that the last refusal named
	local command=${advice#*run: }

	[[ $advice == *'run: '* ]]
	eval "${command%%; *}"
}

critical() { # TEXT [LOG]
	run -2 sc-log check "${2:-t}"
	[[ $output == *"$1"* ]]
}
