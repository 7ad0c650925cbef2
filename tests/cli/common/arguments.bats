#!/usr/bin/env bats
# Argument checks that all programs share: URLs in place of local paths, and repeated options.

load ../../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

refuses_url() {
	local status=0

	timeout "$SC_WAIT_S" "$@" </dev/null 2>err || status=$?
	[[ $status -eq 64 ]]
	has err 'takes a local path, not the URL'
	[[ ! -e s3: && ! -e file: ]]
}

# Every program, or each of its subcommands.
commands() {
	local program

	for program in "$SC_BUILD"/bin/sc-*; do
		program=${program##*/}
		"$program" --help | sed -nE "/^Subcommands:/,/^\$/ s/^  ([a-z-]+).*/$program \1/p" | grep . || echo "$program"
	done
}

@test "every option for a local path refuses a URL" {
	local option checked=0

	while read -ra words; do
		for option in $("${words[@]}" --help | grep -oP '^ +(-., )?\K--[a-z-]+(?= (FILE|DIR|(NAME=)?LOG)( |$))'); do
			refuses_url "${words[@]}" "$option" s3://bucket/c --version
			checked=$((checked + 1))
		done
	done < <(commands)
	[[ $checked -ge 100 ]]
}

@test "every operand refuses a URL, unless it accepts one or is known to be no path" {
	local checked=0

	while read -ra words; do
		read -ra operands < <("${words[@]}" --help | sed -n '1s/.*\[OPTION\]//p' | tr -d '[].')
		for i in "${!operands[@]}"; do
			case ${words[0]}:${operands[i]} in
			sc-node:* | *URL | *ARCHIVE* | *:FROM | *:NAME | *:QUERY | *:PREFIX | *:OFFSET | *:GROUP | sc-streams:PATH) continue ;;
			esac
			[[ ${words[*]} != 'sc-log check' ]] || continue # it has its own statuses
			refuses_url "${words[@]}" "${operands[@]:0:i}" s3://bucket/t "${operands[@]:i+1}"
			checked=$((checked + 1))
		done
	done < <(commands)
	[[ $checked -ge 20 ]]
}

@test "the check of a URL is UNKNOWN, even if a directory is spelled like it" {
	sc-log append -q --create ./s3:/bucket/t <<<1
	for url in s3://bucket/t s3://bucket s3://absent/t; do
		run -3 --separate-stderr sc-log check --levels "$url"
		[[ $output == "UNKNOWN: $url: "*'specify a log directory'* ]]
	done
	sc-log check --levels ./s3:/bucket/t
}

@test "backup refuses a URL, and its advice copies the rows there" {
	sc-log append -q --create t <<<1
	mkdir remote
	refuses_url sc-log backup t "file://$PWD/remote"
	has err 'sc-seal LOG --archive URL'
	sc-seal t --archive "file://$PWD/remote" --ship
	[[ $(sc-catchup remote/t) == '[1,1]' ]]
}

@test "backup warns of a destination that looks like another host" {
	sc-log append -q --create t <<<1
	for dest in user@host:dir host:/dir s3:/bucket/t; do
		run -0 sc-log backup t "$dest"
		[[ $output == *"warning: '$dest' is a directory on this machine"* ]]
		sc-log verify "$dest"
	done
	run -0 sc-log backup -q t user@host:quiet
	[[ -z $output ]]
	for dest in ./user@host:local t@2026-01-01T09:30 BTC:USD btcusdt@trade; do
		run -0 sc-log backup t "$dest"
		[[ -z $output ]]
	done
}

@test "a directory that is spelled like a URL does not hide what is at the URL" {
	local url=file://$PWD/remote

	read_all() {
		sc-log verify "$url/t"
		sc-log info --json "$url/t" | jq .rows
		sc-log info --json "$url" | jq .rows
		sc-catchup "$url/t"
		sc-catchup t --archive "$url/t"
		sc-log read t --archive "$url/t"
		sc-log restore "$1/t" --copy --archive "$url" >/dev/null
		sc-log read "$1/t"
	}

	mkdir remote
	seq 2 | sc-log append -q --create t
	sc-seal t --force --archive "$url"
	sc-log trim t --before 2
	read_all first >before
	sc-log append -q --create "./$url/t" <<<7
	read_all second >after
	same before after
	[[ $(sc-log read "./$url/t") == '[1,7]' ]]
	rm -r remote
	run -66 sc-log verify "$url/t"
	run -66 sc-log info "$url"
}

@test "log and directory arguments refuse a URL" {
	sc-log create t
	refuses_url sc-log create s3://bucket/t
	refuses_url sc-log append file:/t
	refuses_url sc-log source s3://bucket/t name
	refuses_url sc-seal t s3://bucket/t
	refuses_url sc-serve -l 127.0.0.1:0 t name=s3://bucket/t
	refuses_url sc-streams -l 127.0.0.1:0 s3://bucket/d
	refuses_url sc-streams -l 127.0.0.1:0 d --log name=s3://bucket/t
	SC_LOG_OPTIONS='--skip-bad s3://bucket/bad' refuses_url sc-log append t
}

@test "a refused URL is shown without its secrets" {
	refuses_url sc-log create s3://key:secret@bucket/t
	run -1 has err secret
	refuses_url sc-log create 's3://bucket/t?token=secret'
	run -1 has err secret
}

@test "paths with colons and URLs as names are accepted" {
	mkdir s3:
	sc-log create ./s3://t
	sc-log create 09:30
	echo '[7,{}]' | sc-log append -q 09:30 --source ws://host/t
	run -0 sc-log source 09:30 ws://host/t
	[[ $output == 7 ]]
}

@test "a repeated number uses its last value, which -v reports" {
	sc-log create t
	seq 3 | sc-log append -q t
	sc-log read t -v --count 1 --count 2 >out 2>err
	[[ $(wc -l <out) -eq 2 ]]
	has err 'repeats --count'
}

@test "overriding a default or repeating the same value is not reported" {
	sc-log create t
	SC_LOG_OPTIONS='--where false' sc-log read t --where true --where=true 2>err
	[[ ! -s err ]]
}
