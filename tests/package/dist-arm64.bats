# `make dist ARCH=arm64` on x86-64, run under qemu-user. Emulation does not have ARM's weaker memory order.
# Each architecture reads the other's data.
# shellcheck disable=SC2154,SC2034 # shared with dist.bash
# run: limit 1800
# bats file_tags=release

arch=arm64
load dist

# exchange WRITER READER: each is a prefix for the commands of one architecture, and runs them in home/.
exchange() {
	local name=by-$1 query='SELECT count(*), sum(price::DECIMAL(18, 2)), max(id) FROM log'

	"$1" sc-log append --quiet --create "$name" <rows
	"$1" sc-seal "$name" --archive archive --table --infer --force
	"$1" sc-log append --quiet "$name" <rows
	"$1" sc-log read "$name" >written

	"$2" sc-log read "$name" | cmp - written
	"$2" sc-catchup "archive/$name" | cmp - <(head -n "$(wc -l <rows)" written)
	[[ $("$2" sc-log verify "$name") == "$("$1" sc-log verify "$name")" ]]
	"$2" sc-sql "$name" --infer --format csv "$query" | grep -x '4000,4002000.00,9007199254742992'
	"$2" sc-sql "archive/$name" --infer --format csv "$query" | grep -x '2000,2001000.00,9007199254742992'

	find "home/$name" -name '*.parquet' -exec sha256sum {} + >table.sums
	"$2" sc-log append --quiet "$name" <rows
	"$2" sc-seal "$name" --table --infer
	sha256sum --check table.sums
	[[ $("$1" sc-log tail -n 1 "$name") == '[6000,'* ]]
}

arm() { in_bare_root "$@"; }

# With the same paths, because a log records where its archive is.
x86() {
	bwrap --unshare-user --ro-bind / / --proc /proc --dev /dev --bind home /home --chdir /home --ro-bind "$SC_BUILD" /mnt \
		--tmpfs /tmp --setenv TMPDIR /tmp --unsetenv SC_DUCKDB --setenv PATH /mnt/bin "$@" 3>&-
}

@test "the archive records, maintains, queries and replicates on glibc 2.34" {
	job_in_bare_root
	[[ $(readelf --file-header "$top"/bin/* "$top"/lib/sc/*.so* | grep Machine: | sort -u) == *Machine:+( )AArch64 ]]
	[[ $(stat -c %s "$core") -lt 15000000 ]]
}

@test "the image has the archive's files, and records over TLS" {
	start_mocks
	unpack_image
	tar -xzf "$full"
	diff -r --no-dereference sc-* bundle/rootfs/usr/local
	trust_at bundle/rootfs/etc/ssl/certs/ca-certificates.crt
	"${sandbox[@]}" "${as_init[@]}" sc-capture --options-file /usr/local/share/sc/feeds/mock.options "$FEED_TLS" \
		--log trades --count 5 3>&-
	[[ $("${sandbox[@]}" sh -c 'sc-sql trades "SELECT count(*) > 0 AS found FROM log"' 3>&-) == '{"found":true}' ]]
	[[ $(skopeo inspect oci:layout | jq -r .Architecture) == arm64 ]]
}

@test "each architecture reads and continues the other's log, archive and table" {
	create_bare_root
	unpack "$full"
	mkdir home/archive
	for i in {1..2000}; do
		echo "{\"id\":$((2 ** 53 + i)),\"price\":$i.00,\"text\":\"é \\\"𝄞\\\" $i\"}"
	done >rows
	exchange arm x86
	exchange x86 arm
}

@test "the tests compile, and those of the scanner and of recovery pass" {
	out=$SC_BUILD/dist/arm64/build
	# qemu prefers a path below this prefix, so it must have only the libraries.
	export QEMU_LD_PREFIX=$PWD/prefix
	mkdir -p prefix/usr
	ln -s "$debian/lib" prefix/
	ln -s "$debian/usr/lib" prefix/usr/
	cd "$SC_ROOT"
	units=(tests/unit/json/{scan,scan_portable,line,row}_test.c tests/unit/log/{recover,upkeep}_test.c)
	units=("${units[@]%.c}")
	units=("${units[@]/#tests/$out}")
	make_for_arch cross TARGETS="${units[*]}"
	for unit in "${units[@]}"; do
		"${emulator[@]}" "$unit" 3>&-
	done
	# Only the files that have no object yet.
	mkdir "$BATS_TEST_TMPDIR/syntax"
	cp -a "$out/obj" "$BATS_TEST_TMPDIR/syntax/"
	make_for_arch cross TARGETS="OUT=$BATS_TEST_TMPDIR/syntax CFLAGS=-fsyntax-only EXTRA_CFLAGS=-Qunused-arguments objects"
}
