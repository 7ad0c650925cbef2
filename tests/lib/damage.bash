# shellcheck shell=bash
# For the tests of damaged copies: the log t, with segments of 1,000 rows, and its archive.
# shellcheck disable=SC2154 # bats sets output and stderr

damage_setup() {
	sc_setup
	mkdir A
	archive=A
	objects=A/t
}

# use_s3: the archive is in the S3 mock from now on, which treats a damaged object as MinIO does.
use_s3() {
	mkdir -p s3/bucket/p
	s3_mock
	s3_rules '{"decay":"cut"}'
	archive=s3://bucket/p
	objects=s3/bucket/p/t
}

add() { # FIRST LAST [OPTION...]
	seq "$1" "$2" | sc-log append -q --create t
	sc-seal t --force --archive "$archive" "${@:3}"
}

three() {
	add 1 1000
	add 1001 2000
	add 2001 3000
}

equal() {
	[[ $1 == "$2" ]] && return
	echo "'${1:0:300}' is not '${2:0:300}'" >&2
	return 1
}

segment() { echo "$1/sealed/$(printf %020d "$2")"-*; } # DIRECTORY FIRST

# flip FILE [BYTE]: invert one byte; a negative BYTE counts from the end.
flip() {
	python3 -c 'import sys
with open(sys.argv[1], "r+b") as file:
    at = file.seek(int(sys.argv[2]), 2 if int(sys.argv[2]) < 0 else 0)
    byte = file.read(1)[0]
    file.seek(at)
    file.write(bytes([byte ^ 255]))' "$1" "${2:-40}"
}

# has_rows PLACE COUNT: sc-catchup prints the rows 1 to COUNT, with status 0.
has_rows() {
	sc-catchup "$1" --payload >rows
	seq "$2" | cmp - rows
}

# whole COUNT: both copies are intact and have all their rows, and nothing is reported.
whole() {
	sc-log verify t
	sc-catchup "$archive/t" --verify
	has_rows t "$1" 2>warnings
	has_rows "$archive/t" "$1" 2>>warnings
	sc-seal t --archive "$archive" --scrub 0 2>>warnings
	equal "$(cat warnings)" ''
	sc-log check t
}

# fails_check NAME: sc-log check lists that failure.
fails_check() {
	run -2 sc-log check t --no-levels --json
	jq -e --arg name "$1" '.failed | index($name)' <<<"$output"
}

# reported FILTER: the last JSON message satisfies it.
reported() { jq -se ".[-1] | $1" <<<"$stderr"; }

# follow PATTERN [SED]: run the command that the last JSON error advises, from PATTERN on.
follow() {
	local command

	command=$(jq -sr '.[-1].next' <<<"$stderr" | grep -o "$1.*" | sed "${2:-}")
	eval "$command"
}

# with_bad_sector FILE BYTE COMMAND...: reading that byte fails with EIO.
with_bad_sector() {
	SC_FAIL=sector:$2+:5:$PWD/$1:$PWD/fired LD_PRELOAD=$SC_BUILD/fault/fail.so \
		ASAN_OPTIONS=${ASAN_OPTIONS:+$ASAN_OPTIONS:}verify_asan_link_order=0 "${@:3}"
}
