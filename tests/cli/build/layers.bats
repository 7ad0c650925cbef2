# tests/layers.py finds each kind of structural fault, in a small tree built for the purpose.
# bats file_tags=quick, asan:never

load ../../lib/common

setup() {
	sc_setup
	mkdir -p bin lib/{base,cast/wire,msg}
	printf '%s\n' 'base zlib.h' cast/wire msg >lib/layers.txt
	touch lib/base/{a,a_internal}.h lib/cast/wire/b.h lib/msg/c.h
}

# define FILE FUNCTION CALLEE: a source and its object.
define() {
	echo "void $3(void); void $2(void) { $3(); }" >"lib/$1.c"
	gcc -c -o "lib/$1.o" "lib/$1.c"
}

layers() { python3 "$SC_ROOT/tests/layers.py" .; }

@test "includes and calls that point down pass" {
	echo '#include "base/a.h"' >lib/cast/wire/b.h
	define base/a sc_a sync
	define msg/c sc_c sc_a
	run -0 layers
}

@test "includes that point up, across protocols, or at a private header fail" {
	echo '#include "msg/c.h"' >lib/base/a.h
	printf '#include %s\n' '"cast/wire/b.h"' '"base/a_internal.h"' '<zlib.h>' >lib/msg/c.h
	run -1 layers
	[[ $output == *'lib/base/a.h:1: lib/base may not include msg/c.h'* ]]
	[[ $output == *'lib/msg/c.h:1: lib/msg may not include cast/wire/b.h'* ]]
	[[ $output == *'lib/msg/c.h:2: base/a_internal.h is internal to lib/base'* ]]
	[[ $output == *'lib/msg/c.h:3: <zlib.h> belongs in lib/base'* ]]
}

@test "an upward call fails without an include, and so does a name without the prefix" {
	define base/a sc_a plain
	define msg/c plain sync
	run -1 layers
	[[ $output == *'lib/base/a.c may not use plain of lib/msg/c.c'* && $output == *'lib/msg/c.c exports plain'* ]]
}

@test "a cycle passes within a directory, and fails between a directory and its subdirectory" {
	define msg/a sc_a sc_b
	define msg/b sc_b sc_a
	run -0 layers
	mkdir lib/msg/server
	echo msg/server >>lib/layers.txt
	mv lib/msg/b.[co] lib/msg/server
	run -1 layers
	[[ $output == 'layers: lib/msg/a.c may not use sc_b of lib/msg/server/b.c' ]]
}

@test "an unlisted directory fails" {
	define msg/0 sc_a sync
	run -0 layers
	touch lib/cast/d.h
	run -1 layers
	[[ $output == *'lib/cast is not in lib/layers.txt'* ]]
}

@test "a read-only module may read a store, and not write to it" {
	mkdir lib/store lib/reader
	printf '%s\n' store 'reader read-only' >>lib/layers.txt
	define store/get sc_store_get sync
	define store/put sc_store_put sync
	define reader/a sc_a sc_store_get
	run -0 layers
	define reader/a sc_a sc_store_put
	run -1 layers
	[[ $output == *'lib/reader/a.c is read-only, and may not use sc_store_put'* ]]
}

pure_module() {
	mkdir -p lib/capture/watch lib/net
	touch lib/capture/{capture_internal,watch/a}.h lib/net/n.h lib/base/{clock,interval}.h
	printf '%s\n' 'capture/watch pure' net capture >>lib/layers.txt
}

@test "a pure module may use memory and strings, in every kind of build" {
	pure_module
	define base/table sc_table_add sync
	define capture/watch/b sc_b sc_table_add
	cat >lib/capture/watch/a.c <<-'END'
		#include <ctype.h>
		#include <stdio.h>
		#include <string.h>
		void sc_b(char *);
		void sc_a(const char *text, int n)
		{
			char copy[20];

			memcpy(copy, text, strlen(text));
			snprintf(copy + 4, n, "%d", tolower(n + 1));
			sc_b(copy);
		}
	END
	for flags in -O0 '-O2 -D_FORTIFY_SOURCE=2 -fstack-protector-all' -fsanitize={address\,undefined,thread}; do
		# shellcheck disable=SC2086 # several flags
		gcc $flags -c -o lib/capture/watch/a.{o,c}
		run -0 layers
	done
}

@test "a pure module may not call a clock, a timer, I/O or net" {
	pure_module
	define base/clock sc_mono_us sync
	define base/sys sc_sys_write sync
	define net/timer sc_timer_start sync
	for name in sc_mono_us sc_sys_write sc_timer_start clock_gettime write __read_chk memfd_create; do
		define capture/watch/a sc_a $name
		run -1 layers
		[[ $output == *"lib/capture/watch/a.c is pure, and may not use $name"* ]]
	done
}

@test "a pure module may not include a clock, net or its parent's internal header" {
	pure_module
	for header in '<time.h>' '"'{base/clock,base/interval,net/n,capture/capture_internal}'.h"'; do
		echo "#include $header" >lib/capture/watch/a.h
		run -1 layers
		[[ $output == *"lib/capture/watch/a.h:1: "*"may not include ${header:1:-1}" ]]
	done
}

@test "a cycle in capture or below it may have four files, but not five" {
	pure_module
	for module in capture capture/watch; do
		for n in 0 1 2 3 4; do define $module/f$n sc_f$n sc_f$(((n + 1) % 4)); done
		run -0 layers
		for n in 3 4; do define $module/f$n sc_f$n sc_f$(((n + 1) % 5)); done
		run -1 layers
		[[ ${lines[0]} == *'5 files of lib/capture form a cycle'* && ${#lines[@]} -eq 6 ]]
		[[ ${lines[5]} == *"lib/$module/f4.c -> lib/$module/f0.c: sc_f0" ]]
		rm lib/$module/f?.[co]
	done
}
