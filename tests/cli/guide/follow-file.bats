# examples/feeds/file.options and its script: each line once, and an outage at each loss. interop/logrotate.bats has real rotations.
# shellcheck disable=SC2154 # follow-file.bash sets record, and common.bash pid

load ../../lib/common
load ../../lib/follow-file

setup() { sc_setup; }
teardown() { sc_teardown; }

rotate() {
	local n

	for n in 3 2 1; do
		[[ ! -e app.log.$n ]] || mv app.log.$n app.log.$((n + 1))
	done
	mv app.log app.log.1
	backdate app.log.1
}

@test "a restart neither loses nor repeats a line, and is confirmed without a new one" {
	write app.log same same
	record_rows 2
	write app.log same c
	record_rows 2
	has_lines same same same c
	follow
	is_confirmed() { sc-log info --json t | jq -e '[.outages[] | select(.confirmed)] | length == 2'; }
	wait_for is_confirmed
	[[ -z $(losses) && ! -s capture.err ]]
	sc-log check t
}

@test "files with the same lines are distinguished, even if their times are equal" {
	write app.log started 'done'
	record_rows 2
	rotate
	write app.log started 'done'
	rotate
	touch -r app.log.2 app.log.1
	write app.log started 'done'
	record_rows 2
	record_rows 2
	has_lines started 'done' started 'done' started 'done'
	[[ -z $(losses) ]]
}

@test "the first run starts at the oldest rotated file, and ignores other files" {
	local n=0 name

	for name in app.log.1-2027010518.backup app.log-20240131 app.log.2024-02-01_10 app.log.{4,3,2,1}; do
		write "$name" $((++n))
		touch -d "2024-01-0$n" "$name"
	done
	bzip2 app.log.4
	xz app.log.3
	gzip app.log.2
	head -c 10 app.log.2.gz >app.log.1.gz # as while it is written
	write app.log.lock no
	write app.log-errors no
	write app.log 8
	record_rows 8
	has_lines {1..8}
	[[ -z $(losses) ]]
}

@test "an empty rotated file is no loss when it is compressed later" {
	write app.log a b
	rotate
	touch app.log
	rotate
	write app.log c
	record_rows 3
	gzip app.log.1
	write app.log d
	record_rows 1
	has_lines a b c d
	[[ -z $(losses) ]]
}

@test "lines that are added to the renamed file come before those of the new one" {
	write app.log a b
	follow
	await_lines a b
	touch app.log
	mv app.log app.log.1
	write app.log d
	write app.log.1 c
	await_lines a b c d
	[[ -z $(losses) && ! -s capture.err ]]
}

@test "a later write to a rotated file leaves an outage, and repeats nothing" {
	write app.log a
	rotate
	write app.log b
	follow
	await_lines a b
	write app.log.1 late
	wait_for has capture.err "lines of 'app.log' may be missing: 'app.log.1' was changed"
	write app.log c
	await_lines a b c
	stop capture
	write app.log d
	record_rows 1
	has_lines a b c d
	[[ $(losses) == 3 ]]
}

@test "if the file of the last row is gone, the next rotated file follows an outage" {
	write app.log a b lost
	record_rows 2
	rotate
	write app.log c
	rotate
	write app.log d
	rm app.log.2
	run -0 record_rows 2
	[[ $output == *'the last recorded line is in no file'* ]]
	has_lines a b c d
	[[ $(losses) == 3 ]]
}

@test "a numbered file that is missing leaves an outage in its place" {
	write app.log a b c
	record_rows 2
	rotate
	write app.log lost
	rotate
	write app.log d
	rotate
	write app.log e
	rm app.log.2
	run -0 record_rows 3
	[[ $output == *"'app.log.2' does not exist"* ]]
	has_lines a b c d e
	[[ $(losses) == 4 ]]
}

# As Python's RotatingFileHandler does in a burst, with two backups.
rotate_at_once() {
	[[ ! -e app.log.1 ]] || mv app.log.1 app.log.2
	mv app.log app.log.1
	write app.log "$1"
}

@test "a file that is two rotations old is finished, however recent it is" {
	write app.log a
	rotate_at_once b
	rotate_at_once c
	cp -r "$SC_ROOT"/examples/{follow-file,logfile} .
	sed -i 's/^SETTLE_S = [0-9]*/SETTLE_S = 3600/' logfile/follower.py
	has logfile/follower.py 'SETTLE_S = 3600'
	start script ./follow-file app.log
	wait_for has script.out '"b"'
	[[ $(jq -r '."$text"' script.out | xargs) == 'a b' ]]
}

@test "files that come and go while the script is held up leave an outage" {
	local script line

	write app.log a
	follow
	await_lines a
	script=$(pgrep -P "$pid" -f follow-file)
	kill -STOP "$script"
	write app.log b
	for line in lost c d e; do
		rotate_at_once $line
	done
	kill -CONT "$script"
	await_lines a b c d e
	[[ $(losses) == 3 ]]
}

@test "a truncation without a copy leaves an outage, and lines that recur are stored" {
	write app.log started 'done'
	follow
	await_lines started 'done'
	: >app.log
	wait_for has capture.err 'may be missing'
	write app.log started 'done'
	await_lines started 'done' started 'done'
	[[ $(losses) == 3 ]]
}

@test "a file that is deleted, moved away or compressed while it is written is read to its end" {
	local removal expected=(a b) file

	write app.log a b
	follow
	mkdir old
	for removal in 'rm app.log' 'mv app.log old/' 'mv app.log app.log.1; gzip app.log.1'; do
		await_lines "${expected[@]}"
		exec {file}>>app.log
		eval "$removal"
		echo last >&"$file"
		expected+=(last)
		await_lines "${expected[@]}"
		exec {file}>&-
		write app.log "new${#expected[@]}"
		expected+=("new${#expected[@]}")
	done
	await_lines "${expected[@]}"
	[[ -z $(losses) && ! -s capture.err ]]
}

# bats test_tags=release
@test "a file is not repeated when it is compressed, even if it has the time of the one before" {
	write app.log a
	rotate
	write app.log b
	touch -r app.log.1 app.log
	follow
	await_lines a b
	mv app.log.1 app.log.2
	mv app.log app.log.1
	gzip app.log.1
	write app.log c
	await_lines a b c
}

@test "a copy is not read before the truncation, and the writer's hole is skipped" {
	local file

	exec {file}>app.log
	seq -f %01000.0f 4500 | tee expected >&"$file"
	record_rows 4000
	cp app.log app.log.1
	touch -d '-6 seconds' app.log.1
	follow
	has_opened() { sc-log info --json t | jq -e '.outages | length > 1'; }
	wait_for has_opened
	: >app.log
	echo next | tee -a expected >&"$file"
	await_text expected
	[[ -z $(losses) && ! -s capture.err ]]
}

@test "a truncation during a long read loses and repeats nothing" {
	seq -f 'first %.0f' 100000 >app.log
	seq -f 'second %.0f' 100000 >second
	cat app.log second >expected
	mkfifo rows
	start script sh -c 'exec "$0" app.log >rows' "$SC_ROOT/examples/follow-file"
	exec {rows}<rows
	read -r -u "$rows" first # the pipe is now full
	cp app.log app.log.1
	backdate app.log.1
	cp second app.log
	{ echo "$first" && timeout "$SC_WAIT_S" head -n 199999 <&"$rows"; } | jq -r '."$text"' | cmp - expected
}

@test "a line without a newline waits for it, or for the next file" {
	printf 'a\nb\nc' >app.log
	follow
	await_lines a b
	printf 'd\ne' >>app.log
	await_lines a b cd
	rotate
	write app.log f
	await_lines a b cd e f
}

@test "every line keeps its bytes and has a position, and objects stay objects" {
	python3 - <<-'END'
		objects = [rb'{"k":12345678901234567890,"p":0.10}', rb'{ "k" : "\u00e9\ud83d" }', rb'{"k":1e999,"k":2}',
		           b'{"k":[%s]}' % b",".join([b'{"s":"[["}'] * 600), b'{"k":%s}' % (b"[" * 400 + b"]" * 400), b'{"k":%s}' % (b"7" * 5000)]
		others = [b"", b" ", b"{}", b"{", b"{}{}", b'{"a":1}{"b":2}', b"[1,2]", b"7", b'"s"', b"null", b'{"a":NaN}', b'{"a":01}', b'{"a":1} ',
		          b'{"a":\r1}', b'{"sc_at":[1,2,3]}', b'{"$text":"t"}', b'{"$base64":"AA=="}', b'{"\\u0024text":"t"}', b"\tat f", b"a\rb",
		          b"\x1b[31m", b"caf\xe9", b"\0\0a\0", b'{"a":"\xff"}', b"\xef\xbb\xbfa", b'{"a":%s}' % (b"[" * 600 + b"]" * 600), b'{"a":' * 100000]
		open("app.log", "wb").write(b"".join(line + b"\n" for line in objects + others))
	END
	run -0 record_rows "$(wc -l <app.log)"
	[[ -z $output ]]
	has_text app.log
	[[ $(sc-log read t --payload | grep -ac '^{"sc_at":\[0,[0-9]*,[0-9]*\], *"k"') -eq 6 ]]
	[[ $(sc-log read t --payload | grep -ac '^{"sc_at":\[0,') -eq $(wc -l <app.log) ]]
}

@test "objects from Windows can be selected" {
	printf '\xef\xbb\xbf{"n":1}\r\n{"n":2}\r\ntext\r\n' >app.log
	record_rows 3
	has_lines '{"n":1}' '{"n":2}' text
	[[ $(sc-log read t --where '.n > 0' | wc -l) -eq 2 ]]
}

@test "a line that is not UTF-8 is found by searches, and keeps its bytes across a restart" {
	printf 'ERROR r\xe9sum\xe9.pdf\nERROR disk full\n{"level":"error","user":"Jos\xe9"}\n' >app.log
	record_rows 3
	write app.log next
	record_rows 1
	has_text app.log
	[[ -z $(losses) ]]
	sc-log read -q -r t --where '.. | strings | test("error"; "i")' | cmp - <(head -n 3 app.log)
	[[ $(sc-log read -q -r t --filter 'select(.level == "error").user') == Jos$'\xef\xbf\xbd' ]]
}

@test "with --evolve, plain lines are printed as they were, whatever columns the log has" {
	printf '{"n":1}\nplain\ncaf\xe9\n{"n":2,"user":"Jos\xe9"}\nlast\n' >app.log
	record_rows 5 --evolve
	write app.log next
	record_rows 1 --evolve
	has_text app.log
	[[ -z $(losses) ]]
}

@test "a log continues after a row that has only the bytes of such a line" {
	printf 'a\ncaf\xe9\n' >app.log
	printf '%s\n' '{"sc_at":[0,0,3723141383],"$text":"a"}' '{"sc_at":[0,2,3088678095],"$base64":"Y2Fm6Q=="}' >rows
	"${record[@]}" --source-cmd 'cat rows; exec sleep 600' --count 2
	printf 'th\xe9\n' >>app.log
	record_rows 1
	has_text app.log
	[[ -z $(losses) ]]
}

# bats test_tags=release
@test "a long line that is not UTF-8 has only its bytes" {
	{ head -c 11000000 /dev/zero | tr '\0' '\351' && echo; } >app.log
	record_rows 1
	has_text app.log
}

@test "a map that drops the position is refused before a row is stored, and the advice works" {
	printf '{"level":"info","n":%d}\n' 1 2 3 >app.log
	run -78 record_rows 3 --map '{n}'
	[[ $output == *"--map '{sc_at} + (PROGRAM)'"* && -z $(sc-log read -q t) ]]
	record_rows 2 --map '{sc_at} + ({n})'
	record_rows 1 --map '{sc_at} + ({n})'
	run -78 record_rows 1 --map '{n}'
	has_lines '{"n":1}' '{"n":2}' '{"n":3}'
	[[ -z $(losses) ]]
}

@test "such a map is refused with --resume-from too, but not without a log" {
	local unstored=(timeout "$SC_WAIT_S" env FILE=app.log sc-capture -q --options-file "$SC_ROOT/examples/feeds/file.options")

	write app.log 'GET /a'
	run -0 "${unstored[@]}" --count 1 --map '."$text" | capture("GET (?<path>.*)")'
	[[ $output == '{"path":"/a"}' ]]
	run -78 "${unstored[@]}" --count 1 --map '."$text" | capture("GET (?<path>.*)")' --resume-from t
}

# bats test_tags=release
@test "a long line is divided, whatever its bytes cost in JSON" {
	{
		head -c 13000000 /dev/zero | tr '\0' '\1'
		printf '\nnext\n'
	} >app.log
	record_rows 1
	record_rows 2
	sc-log read -q -r t >text
	[[ $(wc -l <text) -eq 3 ]]
	cmp <(tr -d '\n' <text) <(tr -d '\n' <app.log)
}

@test "memory does not grow with the file" {
	seq -f '%0100.0f' 300000 >app.log
	start script "$SC_ROOT/examples/follow-file" app.log
	wait_for has script.out 0300000
	[[ $(awk '/^VmHWM/ { print $2 }' "/proc/$pid/status") -lt 30000 ]]
}

@test "a wrong name fails the capture and its check, until the file exists" {
	follow
	wait_for has capture.err "cannot read 'app.log': No such file or directory; check FILE"
	run ! sc-log check t --max-age 1ms
	write app.log a
	await_lines a
	run -1 "$SC_ROOT/examples/follow-file" t
	[[ $output == *"'t' is not a regular file"* ]]
}

@test "a damaged rotated file stops the recording until it is moved away" {
	write app.log a b
	record_rows 2
	rotate
	mv app.log.1 app.log.2
	echo lost | gzip | head -c 15 >app.log.1.gz
	write app.log c
	follow
	wait_for has capture.err "cannot read 'app.log.1.gz'"
	has capture.err 'move it to another directory'
	mkdir damaged
	mv app.log.1.gz damaged/
	await_lines a b c
	[[ $(losses) == 3 ]]
}

@test "sc-capture names the recipe when it is given a log file" {
	for line in 'GET /' '{"level":"info"}' '#Fields: date time'; do
		echo "$line" >app.log
		run -65 sc-capture app.log --log t
		[[ $output == *'set FILE to its name'*feeds/file.options* && $(<app.log) == "$line" ]]
	done
	record_rows 1
	has_text app.log
}

@test "the installed recipe works for another user, who is told of a file that it cannot read" {
	local user=() script

	install -D -t 'my prefix/bin' "$SC_BUILD/bin/sc-capture"
	install -D -t 'my prefix/share/sc' "$SC_ROOT/examples/follow-file"
	install -D -t 'my prefix/share/sc/logfile' "$SC_ROOT"/examples/logfile/*.py
	install -D -t 'my prefix/share/sc/feeds' "$SC_ROOT/examples/feeds/file.options"
	if [[ $EUID -eq 0 ]]; then
		user=(setpriv --reuid 65534 --regid 65534 --clear-groups)
		chmod o+x "$BATS_RUN_TMPDIR" "${PWD%/*}"
		chmod 777 .
	fi
	write app.log a b
	chmod 0 app.log
	start capture "${user[@]}" env -i PATH=/usr/bin:/bin FILE=app.log 'my prefix/bin/sc-capture' \
		--options-file 'my prefix/share/sc/feeds/file.options' --log t --retry-wait 50ms
	wait_for has capture.err "cannot read 'app.log': permission denied"
	chmod 644 app.log
	await_lines a b

	# A rotator creates the next file first, and sets its permissions afterwards.
	script=$(pgrep -P "$pid" -f follow-file)
	mv app.log app.log.1
	install -m 0 /dev/null app.log
	write app.log.1 c
	await_lines a b c
	backdate app.log.1
	chmod 644 app.log
	write app.log d
	await_lines a b c d
	kill -0 "$script"
}
