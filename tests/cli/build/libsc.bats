# libsc as installed: its exports, headers and examples, and the absence of test hooks.

load ../../lib/common

setup_file() {
	export prefix=$BATS_FILE_TMPDIR/prefix
	export PKG_CONFIG_PATH=$prefix/lib/pkgconfig
	make -s -C "$SC_ROOT" OUT="$SC_BUILD" install DESTDIR="$BATS_FILE_TMPDIR/stage" PREFIX="$prefix" >/dev/null
	mv "$BATS_FILE_TMPDIR/stage$prefix" "$prefix"
}

setup() {
	sc_setup
	if nm -u "$prefix/lib/libsc.a" | grep -q '__[at]san_'; then
		skip "a sanitized library needs the sanitizer's runtime"
	fi
	examples=$SC_ROOT/examples/c
	strict=(-pedantic -Wall -Wextra -Werror)
	# With the old tag, which some linkers still write, this path would precede LD_LIBRARY_PATH.
	read -ra shared <<<"$(pkg-config --cflags --libs sc) -Wl,--enable-new-dtags,-rpath,$prefix/lib"
}

teardown() { sc_teardown; }

@test "a failed expectation ends an installed program with status 70" {
	printf '#include "base/sys.h"\nint main(int count, char **args) { SC_EXPECT(count == 1); return !args; }\n' >expect.c
	cc -I"$SC_ROOT/lib" -o expect expect.c "$SC_BUILD/obj/install/lib/base/sys.o"
	./expect
	run -70 ./expect more
	[[ $output == 'expect: internal error: expect.c:2: expected count == 1; '* ]]
	grep -qF 'expected %s; please report' "$prefix/bin/sc-log"
}

# example NAME: build ./NAME with the shared library.
example() { cc -std=c99 "${strict[@]}" -o "$1" "$examples/$1.c" "${shared[@]}"; }

# Each prototype on standard input, without whitespace.
prototypes() { tr -d ' \t\n' | grep -oE '(int|void)sc_\w+\([^)]*\);' | sort; }

@test "the export list, the headers, both libraries and the manual agree" {
	grep -o 'sc_\w*' "$SC_ROOT/lib/sc/libsc.map" | sort >listed
	cat "$prefix"/include/sc/*.h | prototypes >declared
	sed -E 's/^(int|void)//; s/\(.*//' declared | sort | diff listed -
	nm -g --defined-only "$prefix/lib/libsc.a" | awk 'NF == 3 { print $3 }' | sort | diff listed -
	nm -D --defined-only "$prefix/lib/libsc.so" | awk '$2 != "A" { print $3 }' >versioned
	run -1 grep -v @@LIBSC_ versioned
	sed 's/@.*//' versioned | sort | diff listed -
	mandoc -T ascii "$prefix/share/man/man3/libsc.3" | sed 's/.\x08//g' >manual
	prototypes <manual | diff declared -
	constants='\bSC_(ERROR|LOG|STREAMS)_\w+'
	diff <(grep -hoE "$constants" "$prefix"/include/sc/*.h | sort -u) <(grep -oE "$constants" manual | sort -u)
}

@test "the shared library has a soname and few dependencies, and leaves the process alone" {
	objdump -p "$prefix/lib/libsc.so" >dynamic
	grep -q 'SONAME *libsc\.so\.0$' dynamic
	[[ $(sed -n 's/.*NEEDED *lib\([^.]*\).*/\1/p' dynamic | sort | xargs) == 'c crypto lmdb xxhash zstd' ]]
	nm -Du "$prefix/lib/libsc.so" >imports
	run -1 grep -wE 'sc_\w+|std(out|err)|(__)?printf(_chk)?|puts|perror|_?exit|abort' imports
	run -1 grep -wE 'signal|sigaction|fork|setrlimit|(secure_)?getenv' imports
}

@test "each header compiles alone as C99, and C++ programs link" {
	cc -std=c99 "${strict[@]}" -I"$prefix/include" -fsyntax-only -x c "$prefix"/include/sc/*.h
	for name in log streams bucket; do
		c++ -std=c++11 "${strict[@]}" -x c++ "$examples/$name.c" "${shared[@]}"
	done
}

@test "the log example validates, reads sealed rows and follows sc-log" {
	example log
	./log trades '{"price":1.50}'
	run -1 ./log trades '{"price":"high"}'
	[[ $output == "log: "*"log 'trades': column 'price'"* ]]
	sc-seal --force trades
	start follower ./log trades '{"price":2}' -1
	wait_for has follower.out '"price":2'
	sc-log append trades <<<'{"price":3}'
	wait_for has follower.out '"price":3'
	sc-log read trades | diff follower.out -
}

@test "the manual's example runs" {
	sed -n '/^#include/,/^}/{s/\\e/\\/;p}' "$prefix/share/man/man3/libsc.3" >app.c
	cc "${strict[@]}" -o app app.c "${shared[@]}"
	sc-log create trades
	sc-log append trades <<<'{"n":1}'
	run -0 ./app
	[[ $output == '{"n":1}' ]]
}

@test "the streams example stores its order once, in a store that sc-streams serves" {
	example streams
	./streams store
	run -0 ./streams store
	[[ $output == '[{"item":"tea"}]' ]]
	ready server sc-streams serve store --listen 127.0.0.1:0
	[[ $(curl -fsS "http://127.0.0.1:$port/v1/stream/orders") == "$output" ]]
	run -1 ./streams store
	[[ $output == *'has it open'* ]]
}

@test "no directory is created from a URL, but an existing one opens" {
	example streams
	example log
	run -1 ./streams s3://user:secret@bucket/x
	[[ $output == *sc_streams_open_bucket* && $output != *secret* ]]
	run -1 ./log s3://bucket/t '{"price":1}'
	[[ $output == *'sc-log create --store'* && ! -e s3: ]]
	./streams ./s3://bucket/x
	./log ./s3://bucket/t '{"price":1}'
	[[ $(./streams s3://bucket/x) == '[{"item":"tea"}]' ]]
	[[ $(./log s3://bucket/t '{"price":2}') == *'[2,{"price":2}]' ]]
}

@test "the bucket example finds the installed SlateDB, and a directory needs neither that nor the module" {
	example bucket
	mkdir store
	[[ $(env -i ./bucket "file://$PWD/store" cache <<<one) == one ]]

	make -s -C "$SC_ROOT" OUT="$SC_BUILD" install-lib PREFIX="$prefix" LIBDIR="$PWD/lib64" >/dev/null
	[[ $(env -i LD_LIBRARY_PATH=lib64 ./bucket "file://$PWD/store" cache </dev/null) == one ]]
	rm -r lib64/sc
	LD_LIBRARY_PATH=lib64 run -1 ./bucket "file://$PWD/store" cache </dev/null
	[[ $output == *'lib64/sc/libsc-bucket-'* ]]
	example streams
	env -i LD_LIBRARY_PATH=lib64 ./streams local
}

@test "with the static library, only a bucket needs expat and a dynamic C library" {
	released=(-I"$prefix/include" "$prefix/lib/libsc.a" -llmdb -lzstd -lxxhash -lcrypto -lpthread)
	cc -static -o streams "$examples/streams.c" "${released[@]}"
	env -i ./streams local
	mkdir store
	cc -static -o bucket "$examples/bucket.c" "${released[@]}" -lexpat
	run -1 ./bucket "file://$PWD/store" cache <<<one
	[[ $output == *'link it without -static' ]]
	cc -o bucket "$examples/bucket.c" "${released[@]}" -lexpat
	[[ $(SC_SLATEDB=$prefix/lib/sc/libslatedb_uniffi.so ./bucket "file://$PWD/store" cache <<<one) == one ]]
}

@test "the static library links with a program that defines every internal name" {
	nm --defined-only "$prefix/lib/libsc.a" | awk '$2 ~ /[a-z]/ && $3 ~ /^sc_[a-z0-9_]+$/ { print "int " $3 " = 1;" }' |
		sort -u >names.c
	grep -qw sc_malloc names.c
	read -ra static <<<"$(pkg-config --static --cflags --libs sc)"
	cc -static -o log "$examples/log.c" names.c "${static[@]}"
	run -0 ./log trades '{"price":1}'
	[[ $output == '[1,{"price":1}]' ]]
}

@test "an append whose sync fails is an error" {
	read -ra static <<<"$(pkg-config --static --cflags --libs-only-l sc)"
	cc -o log "$examples/log.c" -L"$SC_BUILD/lib" "${static[@]}" # this copy has the hooks
	./log trades '{"price":1}'
	SC_FAULT=fdatasync:1+:EIO run -1 ./log trades '{"price":2}'
	[[ $output == *'Input/output error'* ]]
}

@test "installed programs and libraries have no test hooks" {
	example log
	SC_FAULT=malloc:1+:ENOMEM run -70 sc-log create built
	SC_FAULT=malloc:1+:ENOMEM "$prefix/bin/sc-log" create installed
	SC_FAULT=malloc:1+:ENOMEM ./log trades '{"price":1}'
	for hook in SC_FAULT SC_BOOT_ID sc_clock_set; do
		LC_ALL=C grep -qaP "$hook\x00" "$SC_BUILD/bin/sc-log"
		LC_ALL=C run -1 grep -laP "$hook\x00" "$prefix"/bin/* "$prefix"/lib/libsc.*
	done
}
