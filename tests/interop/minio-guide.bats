# What the guide and sc-s3(7) say about archives in a bucket, on a real MinIO, and with the system's rclone.
# setup: minio
# shellcheck disable=SC2154,SC2034 # the loaded files set and use the variables

load ../lib/common
load ../lib/guide
load places
load ../lib/damage

servers_options=(--minio)
recipe='Copy an archive to B2 or Google'

setup() {
	places_setup
	archive=$shelf
	unset "${!RCLONE_@}"
	export RCLONE_CONFIG=$PWD/rclone.conf
	printf '%s\n' '[minio]' type=s3 provider=Minio "endpoint=$AWS_ENDPOINT_URL" \
		"access_key_id=$AWS_ACCESS_KEY_ID" "secret_access_key=$AWS_SECRET_ACCESS_KEY" >rclone.conf
}

teardown() { sc_teardown; }

@test "chapter 5 works with a bucket in place of the directory" {
	sed -E "/^mkdir backup/d; s,(file:///home/you/try/|.PWD/)?\bbackup\b,$shelf,g" "$SC_ROOT/man/guide/05-backup.md" |
		install -D /dev/stdin man/guide/bucket.md
	export examples=$SC_ROOT/examples
	SC_ROOT=$PWD guide run bucket.md
	echo '{"price":1}' | sc-log append data/trades >appended
	mkdir .aws
	printf '%s\n' '[default]' "endpoint_url=$AWS_ENDPOINT_URL" "aws_access_key_id=$AWS_ACCESS_KEY_ID" \
		"aws_secret_access_key=$AWS_SECRET_ACCESS_KEY" >.aws/config
	start_monitor
	run -0 cron_jobs '*/5 * * * *' HOME="$PWD" AWS_ENDPOINT_URL="$AWS_ENDPOINT_URL"
	equal "$output" ''
	prints appended sc-catchup "$shelf/trades" --last 1
}

@test "info lists the archives below a URL as it does those in a directory" {
	for name in a a-b; do
		echo 1 | sc-log append -q --create data/$name
	done
	sc-seal data --archive "$shelf" --ship
	rclone -q copy rclone.conf "minio:${shelf#s3://}/other"
	rclone -q copy "minio:${shelf#s3://}" A
	equal "$(sc-log info "$shelf")" "$(sc-log info A | sed "s,^A,$shelf,")"
	for url in "$shelf/" "file://$PWD/A"; do
		equal "$(sc-log info "$url" --json | jq -r .name | xargs)" 'a a-b'
	done
	run -66 sc-log info "$shelf/other"
}

@test "a replay that is under way, a restore and --retry-for outlast more than five retries" {
	local name pids=()

	for name in replay restore timed counted; do
		seq 3 | sc-log append -q --create data/$name
	done
	sc-seal data --archive "$shelf" --force
	through "${AWS_ENDPOINT_URL##*:}" '6 GET /restore/log.json status 503' '6 GET /timed/log.json status 503' \
		'3 GET /replay/epoch.json reset' '4 GET /replay/epoch.json status 503' '* GET /counted/sealed/ status 503'
	has_rows "$shelf/replay" 3 3>&- &
	pids+=($!)
	sc-log restore new/restore --archive "$shelf" --copy 3>&- &
	pids+=($!)
	sc-catchup "$shelf/timed" --retry-for 10m >timed 3>&- &
	pids+=($!)
	run -69 --separate-stderr sc-catchup "$shelf/counted" --retry 1 --retry-for 10m --json
	reported '.tries == 2'
	echo '* GET /wrong/ reset' >>plan
	run -69 --separate-stderr sc-log restore wrong --archive "$shelf/wrong" --json
	reported '.tries == 6'
	for pid in "${pids[@]}"; do
		wait "$pid"
	done
	has_rows new/restore 3
	prints timed sc-catchup data/timed
}

# request METHOD TARGET [BODY]
request() {
	curl -fsS -X "$1" --aws-sigv4 aws:amz:us-east-1:s3 -u "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" \
		-H "x-amz-content-sha256: $(printf %s "${3:-}" | sha256sum | cut -c-64)" \
		-H 'Content-Type: text/plain' --data-binary "${3:-}" "$AWS_ENDPOINT_URL/$2"
}

ship_and_seal() {
	printf '"%04000d"\n' 0 | sc-log append -q --create t
	sc-seal t --archive "$archive" --ship
	sc-seal t --archive "$archive" --force --target 4K
}

@test "under a policy without DeleteObject, shipments stay, and an idle run reads no old segment" {
	archive=s3://undeletable
	request PUT undeletable
	request PUT 'undeletable?policy=' '{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": "*",
		"Action": ["s3:ListBucket", "s3:GetObject", "s3:PutObject"],
		"Resource": ["arn:aws:s3:::undeletable", "arn:aws:s3:::undeletable/*"]}]}'
	export SC_S3_ANONYMOUS=1
	for _ in 1 2 3; do
		ship_and_seal
	done
	equal "$(rclone lsf minio:undeletable/t/journal | wc -l)" 3
	through "${AWS_ENDPOINT_URL##*:}"
	sc-seal t --archive "$archive" --ship --target 4K
	grep -q ^DELETE log
	run -1 grep 'sealed/0*[12]-' log
}

@test "a versioned bucket keeps a deleted shipment, and a marker" {
	archive=s3://versioned
	request PUT versioned
	request PUT 'versioned?versioning=' '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'
	ship_and_seal
	equal "$(request GET 'versioned?prefix=t%2Fjournal&versions=' | grep -oE '<(Version|DeleteMarker)>' | sort | xargs)" \
		'<DeleteMarker> <Version>'
}

@test "the recipe for rclone prints what it shows" {
	follow_guide recipes.md 'More recipes' "$recipe"
}

# Seals the shipped row, which deletes its piece, and ships another row and a set-aside message.
advance() {
	sc-seal t --archive A --force
	echo $(($(sc-log tail -n 1 t --payload) + 1)) | sc-log append -q t
	printf '{"time":"2026-01-01T00:00:00Z","reason":"x","message":%d}\n' $RANDOM >>t/refused.jsonl
	sc-seal t --archive A --ship
}

# Makes a first copy, of the rows 1 and 2. The script runs in bash, so that functions can replace its commands.
copy_setup() {
	mkdir A
	remote=minio:${shelf#s3://}/t
	cp "$SC_ROOT/examples/copy-archive" .
	export -f advance
	echo 1 | sc-log append -q --create t
	advance
	bash copy-archive A/t "$remote"
}

# restores ROWS: the log new/t gets these from the copy.
restores() {
	rm -rf new downloaded
	rclone -q copy "$remote" downloaded/t
	sc-log restore new/t --archive downloaded
	has_rows new/t "$1"
}

# shellcheck disable=SC2317,SC2032 # the script calls the functions
@test "a copy that was made during sealing restores every row that was shipped before it" {
	copy_setup
	advance
	# The first snapshot has the segments from before a seal, and the pieces from after it.
	cp() {
		command cp "$@"
		[[ $3 == */1 ]] || return 0
		advance
		rm -r "$3/journal"
		command cp -al A/t/journal "$3"
	}
	rclone() { advance && command rclone "$@"; }
	export -f cp rclone
	bash copy-archive A/t "$remote"
	unset -f cp rclone
	restores 4
	head -n 3 t/refused.jsonl | cmp - new/t/refused.jsonl
	equal "$(find downloaded -name '*.blocks' | wc -l)$(find A -path '*/.copy*/*')" 1
	echo 5 | sc-log append -q new/t
	sc-seal new/t --archive downloaded --force
	sh copy-archive downloaded/t "$remote"
	restores 5
}

@test "a copy whose upload failed keeps the rows of the last complete one" {
	copy_setup
	for _ in 1 2 3; do
		advance
	done
	faults "${AWS_ENDPOINT_URL##*:}" '* PUT /sealed/0*3- status 403:AccessDenied'
	RCLONE_CONFIG_MINIO_ENDPOINT=http://127.0.0.1:$port run ! sh copy-archive A/t "$remote"
	rclone -q copy "$remote" downloaded/t
	run -65 sc-log restore new/t --archive downloaded
	sc-log restore new/t --archive downloaded --partial
	equal "$(sc-catchup new/t --to 2 --payload)" "$(seq 2)"
	sh copy-archive A/t "$remote"
	restores 5
}
