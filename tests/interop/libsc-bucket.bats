# examples/c/bucket.c, linked with libsc.so, on a real MinIO: kills, a paused owner, and sharing a store with sc-streams.
# setup: minio
# shellcheck disable=SC2154,SC2034 # the loaded files set and use the variables

load ../lib/common
load places

servers_options=(--minio)

setup() {
	places_setup
	ln -s "$SC_BUILD"/install/lib/libsc.so.0.* libsc.so.0
	ln -s "$SC_BUILD/install/lib/sc" sc
	cc -I"$SC_ROOT/lib" -o notes "$SC_ROOT/examples/c/bucket.c" libsc.so.0 -Wl,-rpath,"$PWD"
}

teardown() { sc_teardown; }

ttl_ms=5000
hour_ms=3600000

node() { ready node sc-streams --store "$shelf" --listen 127.0.0.1:0 --advertise http://127.0.0.1:1 --lease-ttl 5s "$@" node; }

# Returns while the writer is appending NAME-1, NAME-2 and so on.
writer() { # NAME CACHE TTL_MS
	seq -f "$1-%g" 99999 >"$1.in"
	start "$1" ./notes "$shelf" "$2" "$3"
	wait_for has "$1.err" "stored $1-20"
}

# The file "all" has the writer's acknowledged lines, once and in order, and at most the one that was under way.
survived() { # NAME
	local acknowledged stored

	acknowledged=$(grep -c '^stored ' "$1.err")
	stored=$(grep -c "^$1-" all)
	((stored == acknowledged || stored == acknowledged + 1))
	grep "^$1-" all | diff - <(head -n "$stored" "$1.in")
}

@test "acknowledged messages survive kills, and only a new cache directory waits for the lease" {
	for name in a b c; do
		writer $name cache $hour_ms
		stop $name KILL
	done
	writer d cache $ttl_ms
	stop d KILL
	./notes "$shelf" elsewhere </dev/null >all
	for name in a b c d; do
		survived $name
	done
}

# bats test_tags=release
@test "paused owners of several shards neither acknowledge nor read after a takeover" {
	node --shards 3
	stop node
	writer busy one $ttl_ms
	stop busy STOP
	hold idle
	start idle ./notes "$shelf" two $ttl_ms
	say idle second
	wait_for has idle.err 'stored second'
	stop idle STOP
	./notes "$shelf" three <<<third >before
	close_input idle
	for name in busy idle; do
		stop $name CONT
		await $name
		[[ $ended == 1 && ! -s $name.out ]]
		grep 'lost the lease.*open it again' $name.err
	done
	./notes "$shelf" one </dev/null >all
	cmp before all
	survived busy
	[[ $(tail -n 2 all | xargs) == 'second third' ]]
	sc-streams verify "$shelf"
}

@test "the open names a running owner, and sc-streams serves the store in between" {
	hold owner
	start owner ./notes "$shelf" one $ttl_ms
	say owner first
	wait_for has owner.err 'stored first'
	run -1 ./notes "$shelf" two </dev/null
	[[ $output == *"shard 0 is owned by process $pid on "* ]]
	close_input owner
	await owner
	[[ $ended == 0 ]]

	node
	stream=http://127.0.0.1:$port/v1/stream/notes
	wait_for curl -fsS "$stream"
	[[ $(curl -fsS "$stream") == first ]]
	run -1 ./notes "$shelf" two </dev/null
	[[ $output == *'shard 0 is owned by http://127.0.0.1:1;'* ]]
	curl -fsS -H 'Content-Type: text/plain' -d second "$stream"
	stop node
	[[ $(./notes "$shelf" two </dev/null | xargs) == 'first second' ]]
}

@test "wrong credentials and a missing bucket are errors" {
	AWS_SECRET_ACCESS_KEY=wrong run -1 ./notes "$shelf" cache </dev/null
	[[ $output == *SignatureDoesNotMatch* ]]
	run -1 ./notes s3://absent/x cache </dev/null
	[[ $output == *NoSuchBucket* ]]
}

# bats test_tags=release
@test "an outage fails the append that is under way, and the store opens again afterwards" {
	direct=$AWS_ENDPOINT_URL
	through "${direct##*:}"
	writer cut cache $ttl_ms
	stop proxy KILL
	await cut
	[[ $ended == 1 ]]
	AWS_ENDPOINT_URL=$direct ./notes "$shelf" cache </dev/null >all
	survived cut
}

@test "too few file descriptors for the shards are an error, whose limit is enough" {
	node --shards 8
	stop node
	run -1 prlimit --nofile=32 ./notes "$shelf" cache </dev/null
	[[ $output =~ 'raise RLIMIT_NOFILE (ulimit -n) to at least '([0-9]+) ]]
	[[ $(prlimit --nofile="${BASH_REMATCH[1]}" ./notes "$shelf" cache <<<first) == first ]]
}

# Older releases of libcurl raise SIGPIPE when they use or close a broken TLS connection.
@test "the connections raise no SIGPIPE in the program, and its children do not inherit them" {
	cat >sockets.c <<-'END'
		#include <fcntl.h>
		#include <signal.h>
		#include <stdio.h>
		#include <sys/socket.h>
		#include <sys/syscall.h>
		#include <unistd.h>

		int close(int fd)
		{
			struct sockaddr peer;
			socklen_t len = sizeof(peer);

			if (getpeername(fd, &peer, &len) == 0 && peer.sa_family == AF_INET) {
				fputs(fcntl(fd, F_GETFD) & FD_CLOEXEC ? "private\n" : "inherited\n", stderr);
				raise(SIGPIPE);
			}
			return syscall(SYS_close, fd);
		}
	END
	cc -shared -fPIC -o sockets.so sockets.c
	run -0 env --default-signal=PIPE LD_PRELOAD="$PWD/sockets.so" ./notes "$shelf" cache <<<first
	[[ $output == *private* && $output != *inherited* ]]
}
