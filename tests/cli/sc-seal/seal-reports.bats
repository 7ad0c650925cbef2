# What sc-seal tells a person: its summary, ignored limits, and dry runs that match the real ones.
# shellcheck disable=SC2154 # bats and damage.bash set the variables

load ../../lib/common
load ../../lib/damage

setup() { damage_setup; }
teardown() { sc_teardown; }

aged() { # LOG: three segments, which are 40, 20 and 2 days old
	local days

	for days in 40 20 2; do
		echo "[null,\"$(date -d "-${days}days" +%s)\",$days]" | sc-log append -q --create --mirror "$1"
		sc-seal "$1" --force
	done
}

on_terminal() { TERM=dumb script -qefc "$*" /dev/null </dev/null | tr -d '\r'; }
count() { sc-catchup -q "$1" | wc -l; }
set_aside() { echo '{"time":"2026-01-01T00:00:00Z","reason":"x","message":1}' >>t/refused.jsonl; }

files() { find t A -type f ! -name '*mdb-lock' -exec cksum {} + | sort; }

# foresees WORDS OPTION...: the dry run prints WORDS, changes no file, and reports the actions of the real run.
foresees() {
	local actions='del(.dry_run, .ms, .held_us, .kept, .shipped.bytes, .taken_over.epoch) | del(..|.file_bytes?)' before

	# Verifying the copies is part of a move, which is listed as one action.
	[[ $* != *--move-archive* ]] || actions+=' | del(.verified, .taken_over.from)'
	before=$(files)
	sc-seal t "${@:2}" --dry-run 2>&1 | tee plan
	sc-seal t "${@:2}" --dry-run --json | jq "$actions" >would
	diff <(files) - <<<"$before"
	sc-seal t "${@:2}" --json | jq "$actions" | diff would -
	grep -q "$1" plan
	[[ $(<plan) != *'cannot repair'* ]]
}

@test "a terminal gets a line for each log, with the limits that deleted; cron and -q get none" {
	for log in t u v; do aged $log; done
	sc-log create idle
	sc-log migrate -q t --keep-archive 30d
	echo 4 | sc-log append -q t
	run -0 on_terminal sc-seal t idle -A A --force --keep-local 7d --keep-local 1G '>stdout'
	[[ ${#lines[@]} == 2 && ! -s stdout ]]
	[[ $output == *"'t': sealed row 4; uploaded rows 1 to 4; deleted the archived copy of row 1 (recorded --keep-archive 30d); "* ]]
	[[ $output == *'deleted the only copy of row 1; deleted the local copy of row 2 (--keep-local 7d)'* ]]
	[[ $output == *"'idle': nothing was sealed, uploaded or deleted"* ]]
	echo 5 | sc-log append -q t
	[[ $(on_terminal sc-seal t -A A --ship) == *"'t': shipped row 5" ]]
	[[ $(on_terminal sc-seal u --keep-rows 2) == *'deleted the only copy of row 1 (--keep-rows 2)' ]]
	equal "$(on_terminal sc-seal u -q --keep-rows 1)" ''
	equal "$(sc-seal v -A A --ship --keep-local 7d --keep-archive 30d 2>&1)" ''
}

@test "the summary tells last copies from archived ones" {
	aged t
	sc-seal t -A A --keep-archive 7d
	echo 4 | sc-log append -q t
	run -0 on_terminal sc-seal t --force --archive none --drop-unarchived --keep-local 1B
	[[ $output == *'only copy of rows 1 to 2; deleted the local copy of row 3; deleted the only copy of row 4 ('* ]]
}

@test "the advised migration repeats the limits as they were typed" {
	sc-log create -q t --keep-local 30d
	for limits in '--keep-local 6mo' '--keep-local 6min --keep-local 20MiB --keep-rows 5'; do
		advice=$(on_terminal sc-seal t "$limits" | grep -o 'sc-log migrate.*')
		equal "$advice" "sc-log migrate t $limits"
	done
	[[ $(on_terminal "$advice") != *warning* ]]
}

@test "a dry run warns of damage that fails the real run" {
	aged t
	rm "$(segment t 2)"
	run -0 sc-seal t -d
	[[ $output == *warning*'offset 2'*--accept-loss* && $output != *'nothing to do'* ]]
	run -65 sc-seal t
	sc-seal t --accept-loss
	[[ $(sc-seal t -d 2>&1) == *'nothing to do' ]]
}

@test "each limit that a log overrides is reported to a person, with the command that records it" {
	aged t
	for limit in --keep-local={90d,1500B} --keep-rows=1 --keep-archive=7d; do
		sc-log migrate -q t --keep-local 60d --keep-archive forever
		equal "$(sc-seal t -A A "$limit" 2>&1)" ''
		[[ $(sc-seal t -A A "$limit" -d 2>&1 >/dev/null) == *"ignoring ${limit/=/ }, because the log records"* ]]
		eval "$(on_terminal sc-seal t -A A "$limit" | grep -o 'sc-log migrate.*')"
		[[ $(sc-seal t -A A "$limit" -d 2>&1) != *ignoring* ]]
	done
	equal "$(count t)" 3
}

@test "a dry run foresees what happens to rows" {
	aged t
	echo 4 | sc-log append -q t
	foresees 'would ship' -A A --ship
	foresees 'from the archive' -A A --force --keep-local 7d --keep-archive 30d
	add 5 6
	foresees 'would compact' -A A --compact
	seq 7 9 | sc-log append -q t
	cp -r t/journal left
	sc-seal t --force --archive none
	cp -n left/* t/journal || :
	touch t/sealed/.seal.tmp
	foresees 'would remove 2 files left'
}

@test "a dry run foresees the seal that keeps trimmed rows out of a new archive" {
	seq 5 | sc-log append -q --create t
	sc-log trim t --before 3
	foresees 'would seal' -A A --ship
}

@test "a dry run foresees what happens to set-aside messages and outages" {
	sc-capture -q --source-cmd 'seq 3' --count 3 --log t
	set_aside
	[[ $(sc-seal t -A A -d 2>&1) == *'would copy set-aside'*'--map removes'* ]]
	foresees 'would copy set-aside' -A A --force
	grep 'would copy the record of outages' plan
	[[ $(sc-seal t -A A -d 2>&1) == *'nothing to do' ]]
	set_aside
	foresees 'would copy set-aside' -A A
	mkdir B C
	foresees 'would copy set-aside' -A B --move-archive
	foresees 'would copy set-aside' -A C --new-archive
	rm t/refused.jsonl
	foresees 'would delete set-aside' -A C
}

@test "a dry run foresees repairs" {
	three
	flip "$(segment t 1001)"
	foresees 'would repair the local copy' -A A --scrub 0
	flip "$(segment A/t 1001)"
	foresees 'would repair the archived copy' -A A --scrub 0
	flip A/t/log.json
	foresees "would repair the archive's log.json" -A A --scrub 0
	flip t/log.json
	foresees 'would repair log.json' -A A
	whole 3000
}

@test "a dry run foresees the repair of shipped rows" {
	seq 100 | sc-log append -q --create t
	sc-seal t -A A --ship
	flip A/t/journal/*.blocks 300
	foresees 'would repair the archived copy' -A A --ship --scrub 0
}

@test "a dry run foresees an accepted loss in the archive" {
	three
	sc-seal t --keep-rows 1
	flip "$(segment A/t 1001)"
	foresees 'would accept the loss' -A A --scrub 0 --accept-loss
}

@test "a dry run foresees an accepted loss" {
	aged t
	flip "$(segment t 2)" 12
	foresees 'would accept the loss' --scrub 0 --accept-loss
}
