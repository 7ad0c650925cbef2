#!/usr/bin/env bats
# Runs every example of -h, --help and the reference pages, each in a new directory and a network with only loopback.
# cli/guide runs those of the guide. A new example may need a line in manual/situation.bash, or in effect() of manual/run.
# setup: python

load ../lib/common

setup_file() {
	local script

	mkdir -p "$BATS_FILE_TMPDIR"/files/{mnt/backup,tmp}
	cd "$BATS_FILE_TMPDIR/files" || return
	jq -nc 'range(1; 1201) | (1700000000000000 + .) as $us |
		{event_ts: $us, at: $us, price: ., amount: ., side: "buy", arg: {instId: "X"}, _deleted: false}' >rows.ndjson
	head -n 3 rows.ndjson | tee {sample,feed}.ndjson >orders.ndjson
	echo '["jobs","new",1]' >jobs.ndjson
	printf 'side,fee\nbuy,1\n' | tee fees.csv | gzip >old.csv.gz
	printf 'time,side\n2024-01-01 09:00:00,buy\n2024-01-01 09:00:01,sell\n' >old.csv
	echo '::1 - - [01/Jan/2024:09:00:00 +0000] "GET / HTTP/1.1" 200 9' >access.log
	for script in work.sh handle serve.sh maintenance; do
		ln -s /bin/cat "$script"
	done
	printf '#!/bin/sh\necho login\n' | install /dev/stdin sign-login
	openssl rand -hex 24 | install -m 600 /dev/stdin tokens
	printf '%s\n' '127.0.0.1 localhost a host node1 ws.example feed.example' '127.0.0.2 b' '127.0.0.3 sse.example' >hosts
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj /CN=example -keyout key.pem -out cert.pem \
		-addext subjectAltName=DNS:ws.example,DNS:feed.example,DNS:sse.example,DNS:node1
	tee node1.pem <cert.pem >ca.pem
	cp key.pem node1.key
}

setup() {
	sc_setup
	isolated=(unshare --net --pid --fork --kill-child --mount-proc)
	[[ $EUID -eq 0 ]] || isolated+=(--map-root-user)
	"${isolated[@]}" true || skip "cannot create network and PID namespaces"
	export SC_TESTS PATH=$SC_INTEROP/venv/bin:$PATH SSL_CERT_FILE=cert.pem
	export AWS_ENDPOINT_URL=http://127.0.0.1:9000 AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=secret/of+test AWS_REGION=us-east-1
}

# examples_work PROGRAM|PAGE...
examples_work() {
	local file directory failed=0

	python3 -B "$SC_TESTS/interop/manual/extract.py" "$@"
	for file in "$PWD"/*.example; do
		directory=${file%.example}
		cp -a "$BATS_FILE_TMPDIR/files" "$directory"
		env -C "$directory" HOME="$directory" "${isolated[@]}" "$SC_TESTS/interop/manual/run" "$file" </dev/null 3>&- && continue
		failed=1
		env -C "$directory" tail -n 8 example prepare.out err || :
	done
	return "$failed"
}

program_works() { examples_work "$1" "$SC_ROOT/man/$1.1"; }

@test "sc-broker" { program_works sc-broker; }

@test "sc-capture" { program_works sc-capture; }

@test "sc-catchup" { program_works sc-catchup; }

@test "sc-log" { program_works sc-log; }

@test "sc-node" { program_works sc-node; }

@test "sc-pub" { program_works sc-pub; }

@test "sc-seal" { program_works sc-seal; }

@test "sc-serve" { program_works sc-serve; }

@test "sc-sql" { program_works sc-sql; }

@test "sc-streams" { program_works sc-streams; }

@test "sc-sub" { program_works sc-sub; }

@test "the other pages" { examples_work "$SC_ROOT"/man/*.[357]; }

@test "an example that fails, warns or stops early is noticed" {
	for example in "sc-sql data/trades 'SELECT max(misspelt) FROM log'" 'sc-serve missing' 'sc-capture --insecure wss://ws.example --count 1'; do
		echo ".Dl $example" >page
		run -1 examples_work ./page
		[[ $output == *$'\nsc-'*': '* ]]
		rm -r 000
	done
}
