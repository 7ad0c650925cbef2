# `make dist`: the archives in a root with only glibc 2.34 and BusyBox, and the image under bubblewrap.
# shellcheck disable=SC2154,SC2034 # shared with dist.bash
# run: limit 1800
# bats file_tags=release

arch=$(dpkg --print-architecture || :)
load dist
load ../lib/guide

@test "the archive records, maintains, queries and replicates on glibc 2.34" {
	job_in_bare_root
}

@test "the archive also runs on this system's newer glibc, whatever LD_LIBRARY_PATH has" {
	tar -xzf "$full"
	mkdir other
	echo 'not a library' | tee other/lib{jq.so.1,onig.so.5,stdc++.so.6} >/dev/null
	export LD_LIBRARY_PATH=$PWD/other
	unset SC_DUCKDB
	bin=$(echo sc-*/bin)
	echo '{"a":3}' | "$bin/sc-log" append --create log
	[[ $("$bin/sc-catchup" log --latest 'hypot(.a; 4)') == '[1,{"a":3}]' ]]
	run -65 "$bin/sc-sql" log 'SELECT missing FROM log'
}

@test "an archive has one directory, with the manual, completions, recipes and a notice for each library" {
	for archive in "$core" "$full"; do
		tar -xvzf "$archive" >names
		top=$(basename "$archive" .tar.gz)
		[[ $(cut -d / -f 1 names | sort -u) == "$top" ]]
		[[ $(ls "$top/bin") == "$(ls "$SC_BUILD/install/bin")" ]]
		ls "$top"/share/{man/man7/sc.7,bash-completion/completions/sc-log,zsh/site-functions/_sc-log,sc/feeds/okx.options}
		[[ -z $(find "$top" -xtype l) ]]
		links_work "$top/share/doc/sc"
		# The guide unpacks the directory into /usr/local.
		for unit in "$top"/lib/systemd/system/*.service; do
			program=$(grep -oP '^ExecStart="/usr/local/\K[^"]+' "$unit")
			[[ -x $top/$program && -s $top/lib/sysusers.d/sc.conf ]]
		done
		for library in "$top"/lib/sc/*.so*; do
			[[ $library != */libsc-glibc.so ]] || continue
			read -r _ package version _ < <(grep -E "^$(basename "${library%.so*}" | sed 's/+/\\+/g')[-.]" "$top/share/doc/sc/bundled.txt")
			[[ $version == [0-9]* && -s $top/share/doc/sc/licenses/$package ]]
		done
	done
}

@test "the guide's command installs a tarball, and upgrades it under a running server" {
	unpack=$(guide print 07-service.md 'Or install a tarball' 1)
	[[ $unpack == "$(guide print 07-service.md Upgrade 2)" ]]
	ln -s "$core" sc-1-amd64.tar.gz
	mkdir prefix
	sh -ec "${unpack/\/usr\/local/prefix}"
	sc-log append --create t <<<1
	PATH=$PWD/prefix/bin:$PATH serve server t
	sh -ec "${unpack/\/usr\/local/prefix}"
	# Every file that the server uses was replaced, and none overwritten.
	grep -F "$PWD/prefix/" "/proc/${sc_pids[server]}/maps" >mapped
	run -1 grep -v '(deleted)$' mapped
	[[ $(prefix/bin/sc-sub "$url/t" --from 1 --count 1 --retry 0) == '[1,1]' ]]
}

@test "the core archive is under 15 MB, records, and names the full one for SQL and stores" {
	[[ $(stat -c %s "$core") -lt 15000000 ]]
	start_mocks
	create_bare_root
	unpack "$core"
	in_bare_root sc-capture --options-file "/$top/share/sc/feeds/mock.options" "$FEED" --log trades --count 5
	[[ $(sc-log tail -n 1 home/trades) == '[4,{"event_ts":'* ]] # the first message is no trade
	run -78 in_bare_root sc-sql trades 'SELECT 1'
	[[ $output == *'use the full archive'* ]]
	run -78 in_bare_root sc-log create --store s3://bucket/store replicated
	[[ $output == *'use the full archive'* ]]
}

@test "zone names and local work on a system without time zone files" {
	create_bare_root
	unpack "$core"
	[[ ! -e root/usr/share/zoneinfo ]]
	printf '[null,"2024-07-01T%s:00Z",1]\n' 13:29 13:30 | in_bare_root sc-log append -q --create --mirror t
	[[ $(in_bare_root sc-log read t --since '2024-07-01 09:30 America/New_York') == '[2,1]' ]]
	[[ $(in_bare_root --setenv TZ Asia/Kathmandu sc-catchup t --until '2024-07-01 19:15 local') == '[1,1]' ]]
	[[ $(in_bare_root sc-log read t --since '2024-07-01 13:30 local') == '[2,1]' ]]
	run -64 in_bare_root sc-log read t --since 'today America/NewYork'
	[[ $output == *'check its spelling'* ]]
	rm -r "$top/share/sc/zoneinfo"
	run -64 in_bare_root sc-log read t --since 'today America/New_York'
	[[ $output == *'install tzdata'* ]]
}

@test "TLS trusts the file of each common distribution, and nobody without one" {
	start_mocks
	create_bare_root
	unpack "$full"
	in_bare_root sc-log append --create log <<<1
	capture=(sc-capture "$FEED_TLS" --send '{"event":"bts:subscribe"}' --count 1)
	run -69 in_bare_root "${capture[@]}"
	[[ $output == *'cannot trust'*--ca* ]]
	run -69 in_bare_root sc-seal log --archive s3://bucket/logs --force
	[[ $output == *AWS_CA_BUNDLE* ]]
	cp ca.pem home/
	in_bare_root "${capture[@]}" --ca ca.pem
	in_bare_root --setenv SSL_CERT_FILE ca.pem "${capture[@]}"
	in_bare_root --setenv AWS_CA_BUNDLE ca.pem sc-seal log --archive s3://bucket/logs --force
	in_bare_root --setenv AWS_CA_BUNDLE ca.pem sc-log create --store s3://bucket/store replicated

	for file in ssl/certs/ca-certificates.crt pki/tls/certs/ca-bundle.crt ssl/ca-bundle.pem ssl/cert.pem; do
		trust_at "root/etc/$file"
		in_bare_root "${capture[@]}"
		run -69 in_bare_root --setenv SSL_CERT_FILE /dev/null "${capture[@]}"
		[[ $(in_bare_root sc-catchup s3://bucket/logs/log) == '[1,1]' ]]
		in_bare_root sc-log append --store s3://bucket/store replicated <<<1
		rm "root/etc/$file"
	done
}

@test "the image records, maintains, queries and replicates" {
	start_mocks
	unpack_image
	cat ca.pem >>bundle/rootfs/etc/ssl/certs/ca-certificates.crt
	"${sandbox[@]}" "${as_init[@]}" sh -s /usr/local/share/sc <"$SC_TESTS/package/dist-job.sh" 3>&-
}

@test "the image runs the guide's script for a service, and a sort that spills" {
	unpack_image
	tar -tvzf "layout/$(jq -r '.[0].Layers[0]' layout/manifest.json)" | grep -E '^drwxrwxrwt .*var/tmp/$'
	seq -f '"%0250g"' 300000 | sc-log append -q --create home/big
	script=$(guide print service-tasks.md 'Run a script as a service' | grep -oP -- '--exec "\K[^"]+')
	"${sandbox[@]}" sc-log read big --count 300 --cursor job --exec-rows 100 --exec "$script"
	[[ $(<home/job) -eq 300 && $(wc -l <home/billing.jsonl) -eq 300 ]]

	query=(sc-sql big --memory 96M 'FROM log ORDER BY msg::VARCHAR DESC')
	"${sandbox[@]}" --bind bundle/rootfs/var/tmp /var/tmp "${query[@]}" >sorted
	[[ $(wc -l <sorted) -eq 300000 && $(head -n 1 sorted) == *0300000* ]]
	# With a read-only root, it follows the error's advice.
	run -70 "${sandbox[@]}" "${query[@]}"
	[[ $output == *TMPDIR* ]]
	"${sandbox[@]}" --setenv TMPDIR /data "${query[@]}" | cmp - sorted
}

@test "the image has one volume, which its user owns, and both formats of the file agree" {
	unpack_image
	jq -e '.User == "10001:10001" and .Volumes == {"/data": {}}' config.json
	tar -tvzf "layout/$(jq -r '.[0].Layers[0]' layout/manifest.json)" --numeric-owner | grep -E '^drwx.* 10001/10001 .*/data/$'
	skopeo inspect --config --raw "docker-archive:$image" | jq .config | cmp - config.json
	skopeo inspect --config --raw oci:layout | jq -e '(.history | length) == (.rootfs.diff_ids | length)'
	[[ $(grep -c 'BEGIN CERTIFICATE' bundle/rootfs/etc/ssl/certs/ca-certificates.crt) -gt 100 ]]
	tar -xzf "$full"
	diff -r --no-dereference sc-* bundle/rootfs/usr/local
}

is_healthy() { "${sandbox[@]}" sh -c "$(jq -er '.Healthcheck.Test | select(.[0] == "CMD-SHELL")[1]' config.json)" 3>&-; }
init_of() { pgrep --parent "${sc_pids[$1]}"; }
only_child_is() { [[ $(ps --ppid "$(init_of "$1")" -o comm=) == "$2" ]]; }

@test "the Compose file's services record and serve, are healthy, leave no zombie and stop cleanly" {
	guide print service-tasks.md 'Run in a container' >compose.yml
	"$(find "$SC_INTEROP/compose" -type f -name docker-compose)" -f compose.yml config --format json >compose.json
	start_mocks
	unpack_image
	jq -e '.services.server.command == null and all(.services[]; .volumes[0].target == "/data")' compose.json
	# Docker reads one of these two files, depending on its image store.
	name=$(jq -r '[.services[].image] | unique[]' compose.json):latest
	[[ $name == localhost/* ]]
	[[ $(jq -r '.manifests[].annotations["org.opencontainers.image.ref.name"]' layout/index.json) == "$name" ]]
	[[ $(jq -r '.[].RepoTags[]' layout/manifest.json) == "$name" ]]
	run -1 is_healthy

	mapfile -t command < <(jq -r '.services.trades.command[]' compose.json)
	recipe=$(jq -r '.services.trades.volumes[1].target' compose.json)
	touch "bundle/rootfs$recipe"
	start capture "${sandbox[@]}" --ro-bind "$SC_ROOT/examples/feeds/mock.options" "$recipe" "${as_init[@]}" "${command[@]}" \
		"$FEED" --send-cmd '(true &); touch /data/.orphaned; echo {}'
	# Its port is fixed.
	mapfile -t command < <(jq -r '.Cmd[]' config.json)
	start server "${sandbox[@]}" --unshare-net "${as_init[@]}" "${command[@]}"
	wait_for test -e home/.orphaned
	wait_for init_of server
	wait_for nsenter --target "$(init_of server)" --user --net --preserve-credentials \
		timeout 5 sc-sub ws://127.0.0.1:8765/trades --count 3 || { tail ./*.err && false; }
	wait_for is_healthy
	wait_for only_child_is capture sc-capture

	kill -TERM "$(init_of capture)" "$(init_of server)"
	await capture
	[[ $ended -eq 143 ]]
	await server
	[[ $ended -eq 0 ]]
	sc-log verify home/trades
	rm home/trades/log.json*
	run -1 is_healthy
}

@test "an unknown architecture is refused" {
	arch=riscv64 run -2 make_for_arch dist
	[[ $output == *'use ARCH=amd64 or ARCH=arm64'* ]]
}
