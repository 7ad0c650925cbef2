# An archive whose directory is absent or closed is a warning everywhere, and is never called complete.
# shellcheck disable=SC2154 # common.bash sets port

load ../../lib/common

UNSEEN='the archive cannot be seen from here'

setup() {
	sc_setup
	seq 3 | sc-log append -q --create data/t
	mkdir backup
	sc-seal data/t --archive backup --force
}

teardown() {
	sc_teardown
	chmod -R u+rwX .
}

warns() { # [PREFIX...]
	run -1 "$@" sc-log check data/t --max-unarchived 1h
	[[ $output == "WARNING: "*"$UNSEEN"* && $output != *'all rows are archived'* ]]
}

has_metric() { curl -fsS "http://127.0.0.1:$port/metrics" | grep -qxF "sc_stream_$1"; }

@test "a deleted backup directory is a warning, whose advice gives a new archive" {
	local advice

	rm -r backup
	[[ $(sc-log info data/t --json | jq -r .archive.problem) == "$UNSEEN" ]]
	run -1 python3 -B "$SC_TESTS/lib/terminal.py" 80 sc-log check data/t
	[[ $output == *'backup       ?'* ]]
	warns
	[[ $output == *'a container must mount it'* ]]
	advice=$(sed 's/.*if it is lost, run: //; s/ |.*//' <<<"$output")
	eval "$advice"
	run -0 sc-log check data/t
	[[ $output == *'all rows are archived'* && $(sc-catchup backup/t | wc -l) -eq 3 ]]
}

@test "once sc-seal has found the archive missing, the metrics give it no size, and the check still has the remedy" {
	rm -r backup
	run -66 sc-seal data/t --archive backup
	serve server data/t
	wait_for has_metric 'archive_failing{stream="t"} 1'
	run ! has_metric "size_bytes{stream=\"t\",tier=\"archive\"} $(cat data/t/sealed/*.zst | wc -c)"
	run -2 sc-log check data/t
	[[ $output == *'the archive is missing'* ]]
	eval "$(sed 's/.*if it is lost, run: //; s/ |.*//' <<<"$output")"
	wait_for has_metric "size_bytes{stream=\"t\",tier=\"archive\"} $(cat data/t/sealed/*.zst | wc -c)"
}

@test "a disk that is mounted only at night is a warning by day, also in the metrics" {
	for night in 4 5; do
		mv backup away
		sc-log append -q data/t <<<"$night"
		warns
		serve server data/t
		wait_for has_metric 'finding{stream="t",kind="archive",severity="warning"} 1'
		has_metric 'health{stream="t"} 1'
		has_metric 'archive_failing{stream="t"} 0'
		mv away backup
		sc-seal data/t --archive backup --force
		sc-log check data/t
		wait_for has_metric 'health{stream="t"} 0'
	done
}

@test "an archive that the check may not read is a warning" {
	local plain=()

	((EUID != 0)) || plain=(setpriv '--bounding-set=-dac_override,-dac_read_search')
	for closed in backup/t backup; do
		chmod 0 "$closed"
		warns "${plain[@]}"
		[[ $output == *"/$closed' is closed to this user"*chmod* ]]
		chmod 755 "$closed"
		"${plain[@]}" sc-log check data/t
	done
}

@test "the warning hides nothing critical: an empty mount point, a failed upload, or rows that only the archive had" {
	mv backup away
	mkdir backup
	run -2 sc-log check data/t
	rmdir backup
	sc-log append -q data/t <<<4
	run ! sc-seal data/t --archive backup --force
	run -2 sc-log check data/t
	mv away backup
	sc-seal data/t --archive backup --force --keep-rows 1
	sc-log check data/t
	rm -r backup
	run -2 sc-log check data/t
}

@test "the check passes by day once the archive is on a disk that stays mounted, and is copied to the other at night" {
	cp -a backup always
	sc-seal data/t --archive always
	mv backup away
	sc-log check data/t --max-unarchived 1h

	sc-log append -q data/t <<<4
	mv away backup
	sc-seal data/t --archive always --force
	rsync -a --delete always/ backup/
	mv backup away
	sc-log check data/t --max-unarchived 1h
	sc-log restore --copy --archive away/t restored
	[[ $(sc-log read restored | wc -l) -eq 4 ]]
}

@test "a copy of a log on a machine without its archive passes once its archive.json is removed" {
	mkdir elsewhere
	sc-log backup data/t elsewhere/t
	rm -r backup data
	run -1 sc-log check elsewhere/t
	[[ $output == *"$UNSEEN"* ]]
	rm elsewhere/t/archive.json
	sc-log check elsewhere/t
	[[ $(sc-log read elsewhere/t | wc -l) -eq 3 ]]
}
