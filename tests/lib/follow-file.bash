# For tests of examples/feeds/file.options, which records app.log into the log t.

record=(env FILE=app.log sc-capture -q --options-file "$SC_ROOT/examples/feeds/file.options" --log t --retry-wait 50ms)

write() { printf '%s\n' "${@:2}" >>"$1"; }
follow() { start capture "${record[@]}"; }

# record_rows COUNT [OPTION]...: runs a capture until it has stored so many more.
record_rows() { timeout "$SC_WAIT_S" "${record[@]}" --count "$@" 3>&-; }

# The script waits until a rotated file has been quiet for some seconds. These files seem older, and keep their order.
backdate() {
	local file

	for file; do
		touch -r "$file" -d '-1 minute' "$file"
	done
}

has_text() { sc-log read -q -r t | cmp - "$1"; }
await_text() { wait_for has_text "$1" || { sc-log read -q -r t | diff "$1" - | head -n 20 && false; }; }
has_lines() { [[ $(sc-log read -q -r t | paste -sd ' ') == "$*" ]]; }
await_lines() { wait_for has_lines "$@" || { sc-log read -q -r t && false; }; }

# The offsets of the rows that follow a possible loss. No capture has listened before the first row, or since the last run.
losses() {
	sc-log info --json t | jq -r '[.outages[] | select(.ended and (.confirmed | not)) | .next_offset | select(. > 1)] | unique | join(" ")'
}
