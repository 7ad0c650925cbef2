# Programs that disagree about the boot share a log, as in containers. unit/log/boot_test has the power cuts.
# shellcheck disable=SC2154 # serve sets url

load ../../lib/common

setup() {
	sc_setup
	sc-log create t
}

teardown() { sc_teardown; }

read_only=(unshare --map-root-user --mount sh -ec 'mount --bind -o ro t t; exec "$@"' sh)

needs_mounts() { "${read_only[@]}" true || skip "cannot create a mount namespace"; }

rows() { seq "$1" | sed 's/.*/[&,&]/'; }

# The open file loses its last link at the next rebuild.
hold_index() { exec 7<t/index.mdb; }
was_rebuilt() { [[ $(stat -L -c %h /dev/fd/7) -eq 0 ]]; }

# as ROLE: sets the array `as` to the start of that role's command.
as() {
	as=(env)
	[[ $1 != "$odd_role" ]] || as+=(SC_BOOT_ID=another)
}

# record FROM TO: the feed sends these rows, and every reader gets them. Sets rebuilds.
record() {
	local n name

	rebuilds=0
	for n in $(seq "$1" "$2"); do
		hold_index
		echo "$n" >>feed
		wait_for lines follower.out "$n"
		if was_rebuilt; then rebuilds=$((rebuilds + 1)); fi
	done
	for name in consumer subscriber; do
		wait_for lines $name.out "$2"
	done
}

share_log() {
	local odd_role=$1 name began rebuilds

	needs_mounts
	mkdir archive
	touch feed
	as capture
	start capture "${as[@]}" sc-capture --log t --source-cmd 'exec tail -n +1 -s 0.01 -f feed'
	as server
	ready server "${as[@]}" sc-serve --listen 127.0.0.1:0 t
	start subscriber sc-sub "ws://127.0.0.1:$port/t" --from 1
	as sealer
	start sealer "${as[@]}" sc-seal t --watch --interval 100ms --age 100ms --archive archive --ship 100ms
	as consumer
	start consumer "${as[@]}" sc-log read t --follow --name job --cursor cursor --exec cat
	as follower
	start follower "${read_only[@]}" "${as[@]}" sc-log read t --follow
	record 1 5
	rows 5 >all
	wait_for prints all sc-catchup archive/t

	# Every program has opened the log by now. Only the server opens it again, to examine it every 30 seconds.
	began=$SECONDS
	record 6 60
	[[ $rebuilds -le $((1 + (SECONDS - began) / 30)) ]]
	wait_for compgen -G 't/sealed/*060.*'
	for name in capture server sealer; do
		running $name
	done
	for name in consumer subscriber follower; do
		rows 60 | same - $name.out
	done
	rows 60 >all
	wait_for prints all sc-catchup archive/t
	sc-log check t --levels
}

@test "a capture has another boot id" { share_log capture; }

# bats test_tags=release
@test "a server has another boot id" { share_log server; }

# bats test_tags=release
@test "sc-seal has another boot id" { share_log sealer; }

# bats test_tags=release
@test "a consumer has another boot id" { share_log consumer; }

@test "a read-only follower has another boot id" { share_log follower; }

@test "a read-only follower gets the rows of short writers that each have their own id" {
	needs_mounts
	echo 1 | sc-log append -q t
	start follower "${read_only[@]}" env SC_BOOT_ID=another sc-log read t --follow
	wait_for lines follower.out 1
	for n in {2..8}; do
		echo "$n" | SC_BOOT_ID=$n sc-log append -q t
		wait_for lines follower.out "$n"
	done
	rows 8 | same - follower.out
}

@test "a reader that cannot see the boot id does not stop a writer" {
	local hidden=(unshare --map-root-user --mount --pid --fork --kill-child sh -ec 'mount -t proc -o subset=pid proc /proc; exec "$@"' sh)

	"${hidden[@]}" true || skip "cannot mount /proc"
	hold writer
	start writer sc-log append -q t
	start follower "${hidden[@]}" sc-log read t --follow
	say writer 1
	wait_for lines follower.out 1
	hold_index
	for n in {2..50}; do
		say writer "$n"
		wait_for lines follower.out "$n"
	done
	run ! was_rebuilt
	rows 50 | same - follower.out
}

@test "after a power cut, a read-only reader does not trust the old record" {
	needs_mounts
	seq 3 | SC_BOOT_ID=before sc-log append -q t
	cp t/index.state old
	seq 4 6 | SC_BOOT_ID=before sc-log append -q t
	cat old >t/index.state
	prints <(rows 6) "${read_only[@]}" sc-log read t
}

@test "a trim on a full disk by a program with another id does not stall a follower" {
	mkdir disk
	unshare --map-root-user --mount mount -t tmpfs none disk || skip "cannot mount a tmpfs"
	cat >steps <<-'END'
		mount -t tmpfs -o size=24m none disk
		cd disk
		for _ in 1 2 3; do
			seq 100 | sc-log append -q --create t
			sc-seal -q t --force
		done
		exec 4> >(exec sc-log append -q t)
		echo 301 >&4
		sc-log read t --from 301 --follow --count 1
		cat /dev/zero >filler || :
		SC_BOOT_ID=another sc-log trim t --before 201
		rm filler
		unshare --mount sh -ec 'mount --bind -o ro t t; exec sc-log read t --from 301 --follow --count 2 --payload' |
			{ read -r _ && echo 302 >&4 && cat; } >../last
	END
	timeout "$SC_WAIT_S" unshare --map-root-user --mount --pid --fork --kill-child --mount-proc bash -e steps 3>&-
	[[ $(<last) == 302 ]]
}
