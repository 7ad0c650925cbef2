# sc-serve finds a stream whose name a browser or curl has percent-encoded, and decodes nothing else.
# shellcheck disable=SC2154 # common.bash sets port and url

load ../../lib/common

setup() {
	sc_setup
	for name in café '<b>' '50%é' trades; do
		jq -n --arg name "$name" '$name' | sc-log append -q --create "data/$name"
	done
}

teardown() { sc_teardown; }

# first_row PATH [OPTION...]: each log's row is its name.
first_row() { sc-sub "$url/$1" --from 1 --count 1 --payload --retry 0 "${@:2}" | jq -r .; }

status_of() { curl -sS -o body -w '%{http_code}' "http://127.0.0.1:$port/$1" "${@:2}"; }

@test "the escapes of a browser are decoded, and no others" {
	serve server --dir data
	[[ $(first_row caf%C3%A9) == café && $(first_row caf%c3%a9) == café && $(first_row café) == café ]]
	[[ $(first_row %3Cb%3E) == '<b>' && $(first_row 50%%C3%A9) == '50%é' ]]
	[[ $(status_of 'caf%C3%A9?sc_tail=1' -H 'Accept: text/event-stream') == 200 ]]
	[[ $(status_of caf%C3%A9/consumers/job -X DELETE) == 200 ]]
	for path in tra%64es c%61f%C3%A9 caf%25C3%25A9 caf%C3 caf%C3%A caf%C3%A9%00 ..%2Fdata%2Fcaf%C3%A9 "$(printf %%C3%%A9%.0s {1..200})"; do
		[[ $(status_of "$path") == 404 && $(jq -r .error body) == no_such_stream ]]
	done
}

@test "a stream that has the name as it was sent comes first, even if it is new" {
	serve server --dir data
	echo '"literal"' | sc-log append -q --create data/caf%C3%A9
	[[ $(first_row caf%C3%A9) == literal && $(first_row caf%c3%a9) == café ]]
}

@test "a log that has the name as it was sent is not replaced by another while it is unavailable" {
	mkdir data/caf%C3%A9
	echo '{' >data/caf%C3%A9/log.json
	serve server --dir data
	[[ $(status_of 'caf%C3%A9?sc_tail=1') == 503 ]]
	run ! sc-sub "$url/caf%C3%A9" --from 1 --count 1 --retry 0
	[[ $output == *'the log cannot be read'* ]]
}

@test "a token's prefix applies to the name that is served" {
	printf '%s\n' 'prefix café all decoded' 'prefix caf% all encoded' >tokens
	echo decoded >decoded
	echo encoded >encoded
	serve server --dir data --publish --token-file tokens
	[[ $(first_row caf%C3%A9 -T decoded) == café ]]
	sc-pub -T decoded "$url/caf%C3%A9" <<<'{"n":2}'
	run -77 sc-sub -T encoded "$url/caf%C3%A9" --from 1 --count 1
	run -77 sc-pub -T encoded "$url/caf%C3%A9" <<<'{"n":3}'
	[[ $(status_of 'caf%C3%A9?sc_tail=1' --oauth2-bearer encoded) == 403 ]]
	[[ $(status_of caf%C3%A9/consumers/job -X DELETE --oauth2-bearer encoded) == 403 ]]
	[[ $(status_of caf%C3%A9s --oauth2-bearer decoded) == 404 ]]
	sc-log create data/caf%C3%A9
	run -77 sc-sub -T decoded "$url/caf%C3%A9" --from 1 --count 1
	[[ $(sc-log read data/café | wc -l) -eq 2 ]]
}
