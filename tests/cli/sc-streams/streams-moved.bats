# sc-streams acknowledges no append that a restart would not find, because its store was deleted, moved or replaced.
# shellcheck disable=SC2154 # bats and common.bash set the variables

load ../../lib/common

setup() {
	sc_setup
	serve_store st
	request PUT -d 1,
}

teardown() { sc_teardown; }

serve_store() { ready server sc-streams "$1" --listen 127.0.0.1:0; }

request() { curl -fsS -X "$1" -H 'Content-Type: text/plain' "${@:2}" "http://127.0.0.1:$port/v1/stream/a"; }

refuses_appends() {
	run -22 request POST -d 2,
	[[ $output == *503* ]]
	run -22 request POST -d 3,
	# A reader must not get a refused message, whose offset the next server gives to another.
	[[ $(request GET) == 1, ]]
	run -22 curl -sS --fail-with-body "http://127.0.0.1:$port/health"
	[[ $output == *store* ]]
	has server.err 'it was deleted, moved or replaced'
}

# continues_in DIR: after the restart that the message advises.
continues_in() {
	serve_store "$1"
	request POST -d 4,
	[[ $(request GET) == 1,4, ]]
}

@test "the store is deleted" {
	rm -r st
	refuses_appends
}

@test "the store is deleted, but a snapshot has a hard link to its file" {
	cp -al st snapshot
	rm -r st
	refuses_appends
}

@test "the store is moved as to another disk, and a link takes its place" {
	cp -a st elsewhere
	rm -r st
	ln -s elsewhere st
	refuses_appends
	continues_in st
}

@test "a copy is renamed into its place" {
	cp -a st copy
	mv st old
	mv copy st
	refuses_appends
	continues_in st
}

@test "its data file is replaced, as by rsync" {
	cp st/streams.mdb st/.new
	mv st/.new st/streams.mdb
	refuses_appends
	continues_in st
}

@test "a rename of the directory loses nothing" {
	mv st renamed
	request POST -d 2,
	ln -s renamed st
	request POST -d 3,
	curl -fsS "http://127.0.0.1:$port/health"
	serve_store renamed
	[[ $(request GET) == 1,2,3, ]]
}
