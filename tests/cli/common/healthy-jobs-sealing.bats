#!/usr/bin/env bats
# Ordinary sealing, retention and backups. healthy-jobs.bash explains the entries.
# shellcheck disable=SC2016 # the jobs expand their own variables

load ../../lib/common
load healthy-jobs

@test "cron backs up a directory with an empty log, a retired one and other files" {
	mkdir -p data/lost+found data/scripts
	touch data/README data/scripts/job.sh
	between='sc-log retire -q data/u' cron 'sc-seal data --archive backup; sc-log check -q data/t --max-age 1h --max-unarchived 1h' \
		'sc-catchup -p backup/t' 'cat rows'
}

@test "cron seals every row, and zstd reads the segments" {
	cron 'sc-seal data/t --force --compact' 'zstd -dc data/t/sealed/*.zst | jq -c ".[1]"' 'cat rows'
}

# bats test_tags=release
@test "cron keeps few rows in the log, and verifies both copies" {
	cron 'sc-seal data --force --archive backup --keep-rows 1 --check-archive --scrub 0' 'sc-catchup -p data/t' 'cat rows'
}

@test "cron expires rows that have no archive" {
	cron 'sc-seal data/t --force --keep-rows $count' 'stored data/t --from earliest' 'cat new'
}

@test "cron seals and merges under age limits that no row has reached" {
	cron 'sc-seal data/t --force --compact --archive backup --keep-local 7d --keep-archive 1y' \
		'stored data/t; sc-catchup -p backup/t' 'cat rows rows'
}

# bats test_tags=release
@test "cron keeps a week of an import, with a row a minute and no --age" {
	store=dated cron 'sc-seal data/t --age none --compact --archive backup --keep-local 7d' 'sc-catchup -p data/t' 'cat rows'
}

@test "cron trims what it has archived" {
	cron 'sc-seal data/t --force --archive backup; sc-log trim -q data/t --before $last' 'sc-catchup -p backup/t' 'cat rows'
}

@test "the archive is spelled differently at each run" {
	ln -s backup link
	cron 'names=("" backup "file://$PWD/backup/" link); sc-seal data/t --force --archive "${names[round]}" --keep-rows 1' \
		'sc-catchup -p data/t' 'cat rows'
}

# bats test_tags=release
@test "the log and its archive are copied to new disks" {
	between='for d in data backup; do mv $d old; cp -a old $d; rm -r old; done' \
		cron 'sc-seal data --force --archive backup --keep-rows 1' 'sc-catchup -p data/t' 'cat rows'
}

@test "the archive is moved" {
	mkdir second
	between='sc-seal -q data/t --archive second --move-archive; rm -r backup; ln -s second backup' \
		cron 'sc-seal data/t --force --archive backup --keep-rows 1' 'sc-catchup -p data/t' 'cat rows'
}

@test "a lost log is restored, and the same job continues" {
	between='rm -r data/t; sc-log restore -q data/t --archive backup 2>restore.err' \
		cron 'sc-seal data --archive backup' 'sc-catchup -q -p backup/t' 'cat rows'
}

@test "a log has its own limits, which are later changed" {
	sc-log create data/t
	sc-log migrate -q data/t --keep-rows 100 --keep-archive 30d
	between='sc-log migrate -q data/t --keep-archive forever' cron 'sc-seal data --force --archive backup' 'sc-catchup -p data/t' 'cat rows'
}

@test "a restore drill passes over a NAS's snapshots" {
	cron 'sc-seal data --archive backup
		mkdir -p "backup/#snapshot/$round"; cp -a backup/t "backup/#snapshot/$round"
		rm -rf drill; sc-log restore -q --all --copy --archive backup drill' 'stored drill/t' 'cat rows'
}

# bats test_tags=release
@test "cron seals beside a file system's snapshots, and a log whose own name begins with @" {
	cron 'sc-log read data/t | sc-log append -q --create --source t data/@t
		mkdir -p data/@snapshots/$round; cp -a data/u data/@snapshots/$round
		sc-seal data --archive backup' 'sc-catchup -p backup/@t' 'cat rows'
}

# bats test_tags=release
@test "logs are created beside another program's log.json, and an operator keeps notes in a log's directory" {
	mkdir project
	echo '{"level":"info"}' >project/log.json
	cron 'sc-log append -q --create project/logs/$round <new; mkdir -p project/logs/1/notes; cp project/log.json project/logs/1/notes
		sc-seal project/logs --archive backup' 'for log in backup/*; do sc-catchup -p $log; done' 'cat rows'
}

# bats test_tags=release
@test "cron names a directory and its subdirectory" {
	cron 'sc-log read data/t | sc-log append -q --create --source t more/derived/copy
		sc-log append -q --create more/empty </dev/null; sc-seal more more/derived --archive backup' 'sc-catchup -p backup/copy' 'cat rows'
}

@test "a nightly backup is verified, and the log once returns to it" {
	between='rm -r data/t; sc-log restore -q data/t --backup backup/2/t 2>restore.err' \
		cron 'rm -rf backup/$round; sc-log backup -q data/t backup/$round/t; sc-log verify -q backup/$round/t' \
		'stored backup/$round/t' 'cat rows'
}

@test "a watcher ships rows" {
	service 'sc-seal --watch --ship 50ms data --archive backup' 'sc-catchup -p backup/t' 'cat rows'
}

@test "cron seals beside a watcher" {
	sc-log create data/t
	start watcher sc-seal --watch --interval 200ms data --archive backup
	cron 'sc-seal data --force --archive backup' 'sc-catchup -p backup/t' 'cat rows'
}

@test "cron keeps a table of a feed that gains a key, whose type then changes" {
	message='n < 20 ? "{\"n\":" n "}" : "{\"n\":" n ",\"size\":" (n < 2100 ? 2 : 2.5) "}"' \
		cron 'sc-seal data/t --force --archive backup --table --infer; sc-sql backup/t --infer "SELECT sum(n) n FROM log" >sum' \
		'cat sum' 'echo "{\"n\":$((last * (last + 1) / 2))}"'
}

@test "a cron line still has options that were needed once" {
	cron 'sc-seal -q data/t --archive backup --take-over --accept-loss; sc-seal -q data/t --archive backup --new-archive
		sc-seal -q data/t --archive backup --move-archive' 'sc-catchup -p backup/t' 'cat rows'
}
