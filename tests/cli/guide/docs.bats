# The documents: pages that are named exist, flags that are named exist, commands that are shown can be run as they are
# shown (their options parse), headers name sections that are there. `make check-docs` compares the generated parts.

load ../../lib/common
load ../../lib/guide

programs=(sc-broker sc-capture sc-catchup sc-log sc-node sc-pub sc-seal sc-serve sc-sql sc-streams sc-sub)

setup() {
	sc_setup
	pages=("$SC_ROOT"/man/*.[1-8])
}

teardown() { sc_teardown; }

# flags PROGRAM: every option that its help (that of all verbs) lists.
flags() {
	local verb

	{
		"$1" --help
		for verb in $("$1" --help | awk '/^Subcommands:/{on=1;next} /^$/{on=0} on && /^  [a-z]/{print $1}'); do
			"$1" "$verb" --help
		done
	} | sed -nE '/^Examples:/,/^$/d; s/^  (-[a-zA-Z], |    )(--[a-z-]+).*/\2/p' | sort -u
}

# regenerate LINE...: sc-pub's block of options, if its list had these lines and sc(7) described --idle and --ping.
regenerate() {
	sc-pub --print-man-options >table
	: >known
	awk -v known=known -v label=shared -v names='idle ping' -v old=/dev/null -f "$SC_TESTS/docs.awk" table >/dev/null
	printf '%s\n' '.Bl -tag -width Ds' "$@" .El >old
	awk -v known=known -v old=old -v page=page -f "$SC_TESTS/docs.awk" table
}

@test "make docs keeps the explanation of an option, and renews its generated lines" {
	explanation=$'.Pp\nMine.\n.Bl -tag -width Ds\n.It Fl \\-bare\nNested.\n.El\nLast.'
	run -0 regenerate '.It Fl \-idle' .Pp 'Shared.' '.It Fl \-producer Ar OLD' 'Stale help.' "$explanation"
	[[ $output == *"$(grep -A1 '^\.It.*-producer ' table)"$'\n'"$explanation"$'\n.It '* ]]
	[[ $output == *"$(grep -A1 '^\.It.*-idle ' table)"$'\n.Pp\nShared.\n'* ]]
	[[ $output == *$'.It shared\n.Fl \\-ping\n.El' && $output != *Stale* ]]
}

@test "make docs fails rather than drop an explanation" {
	run -1 regenerate '.It Fl \-gone' 'Help.' .Pp 'Mine.'
	[[ $output == *'--gone is explained, but its block has no such option'* ]]
	run -1 regenerate '.It Fl \-bare' 'Help.' 'Mine.'
	[[ $output == *'the explanation of --bare must begin with .Pp'* ]]
	run -1 regenerate 'Mine.'
	[[ $output == *'move this line under an option or out of the block: Mine.'* ]]
}

@test "the check of the manual's rules finds statuses, sizes, durations and releases in the wrong section" {
	for line in 'It exits with status 65.' 'The status is 1.' 'It exits with 128+n.' 'It waits 1.5 seconds.' 'It waits for a minute.' \
		'It waits five seconds.' 'It holds 64 MiB.' 'An earlier release did not.'; do
		printf '%s\n' '.Sh OPTIONS' '.It Fl \-bare' 'Help.' .Pp "$line" >page
		run -1 awk -f "$SC_TESTS/docs-plain.awk" page
		[[ $output == "page:5: "*": $line" ]]
	done
}

@test "the check of the manual's rules accepts generated lines, examples and HTTP statuses" {
	printf '%s\n' '.Sh OPTIONS' '.It Fl \-contiguous' 'Exit with status 79.' .Pp 'A second capture gets status 404.' \
		'.Ql 10 minutes ago' '.Bd -literal' 'slept 5 seconds' .Ed \
		'.Sh LIMITS' 'A row has at most 64 MiB.' '.Sh EXIT STATUS' 'Otherwise the status is 1.' >page
	run -0 awk -f "$SC_TESTS/docs-plain.awk" page
}

@test "every page that a page refers to exists" {
	for page in "${pages[@]}" "$SC_ROOT"/man/guide/*.md; do
		grep -hoP '^\.Xr \Ksc[a-z-]* [1-8]|\bsc(-[a-z0-9]+)?\([1-8](?=\))' "$page" | while IFS=' (' read -r name section; do
			[[ -f $SC_ROOT/man/$name.$section ]] || grep -q "^GUIDE_LINKS .* $name.$section" "$SC_ROOT/Makefile" ||
				{ echo "$page: $name($section) is missing"; exit 1; }
		done
	done
}

@test "every page has the parts that a page has, and mandoc has nothing against it" {
	for page in "${pages[@]}"; do
		for part in NAME DESCRIPTION 'SEE ALSO'; do
			grep -qix "\.Sh $part" "$page" || { echo "$page: no $part"; false; }
		done
		if [[ $page == *.1 ]]; then
			for part in SYNOPSIS OPTIONS FILES 'EXIT STATUS' EXAMPLES; do
				grep -qx "\.Sh $part" "$page" || { echo "$page: no $part"; false; }
			done
		fi
		run -0 mandoc -T lint -W error "$page"
	done
}

@test "every section that a header names is on its page" {
	bad=0
	while IFS=: read -r file line; do
		page=$(grep -oE 'man/[a-z-]+\.[1-8]' <<<"$line" | head -n 1)
		[[ -f $SC_ROOT/$page ]] || { echo "$file: $page is missing"; bad=1; continue; }
		while IFS= read -r section; do
			[[ -z $section ]] && continue
			grep -qiE "^\.S[hs] (\"?)(sc-[a-z]+ )?$section( LOG.*)?\1$" "$SC_ROOT/$page" || { echo "$file: $page has no section \"$section\""; bad=1; }
		done < <(sed "s|.*$page||" <<<"$line" | grep -oE '"[A-Za-z -]+"' | tr -d '"')
	done < <(cd "$SC_ROOT" && grep -rnoE 'Source .*man/[a-z-]+\.[1-8].*' lib --include='*.h' | sed -E 's/^([^:]*):[0-9]+:/\1:/')
	[[ $bad -eq 0 ]]
}

@test "every flag that a page names in its own words exists" {
	bad=0
	for program in "${programs[@]}"; do flags "$program" >"$program.flags"; done
	sort -u ./*.flags >all.flags
	for page in "${pages[@]}" "$SC_ROOT"/man/guide/*.md; do
		name=$(basename "$page")
		# .Fl \-name of this program, or of one that the sentence names: any program's is good
		{
			grep -oE 'Fl \\-[a-z\\-]+' "$page" | sed -E 's/^Fl \\-/--/; s/\\-/-/g'
			grep -oE '(^|[ (`])--[a-z][a-z-]+' "$page" | tr -d ' (`'
		} | sort -u | grep -vxFf all.flags | while read -r flag; do
			[[ $flag == --no-* ]] && flag=--${flag#--no-}
			[[ $flag == @(--name|--unbuffered|--profile|--icsv|--ojsonl|--cflags|--libs|--static|--now|--address|--port) ]] && continue # a placeholder; flags of jq, aws, mlr, pkg-config, systemctl and websocketd
			[[ $flag == @(--python|--obscure|--include|--exclude|--delete-after|--pager|--tail|--after-cursor|--strip-components) ]] && continue # of protoc, rclone, journalctl and tar
			[[ $flag == @(--foreground|--block-signal|--rm|--line-buffered) ]] && continue # of timeout, env, docker and grep
			[[ $flag == @(--failed|--user|--crlf|--mail-from|--mail-rcpt) ]] && continue # of systemctl and curl
			[[ $flag == @(--append|--delete|--modify-window) ]] && continue # of rsync
			grep -qx -- "$flag" all.flags || echo "$name: $flag"
		done >found
		[[ -s found ]] && { cat found; bad=1; }
	done
	[[ $bad -eq 0 ]]
}

@test "every flag that the README names exists" {
	for program in "${programs[@]}"; do flags "$program"; done | sort -u >all.flags
	grep -oE '(^|[ `(])--[a-z][a-z-]+' "$SC_ROOT/README.md" | tr -d ' `(' | sort -u | while read -r flag; do
		grep -qx -- "$flag" all.flags || { echo "README.md: $flag"; exit 1; }
	done
}

@test "every path that the README names exists" {
	grep -hoE '`(bin|lib|man|completions|examples|tests|\.ci)/[A-Za-z0-9_./@-]*`' "$SC_ROOT"/{README,tests/{README,harnesses,releases}}.md |
		tr -d '`' | sort -u |
		while read -r path; do
			[[ -e $SC_ROOT/$path ]] || { echo "README.md: $path"; exit 1; }
		done
	grep -oE '^make [a-z-]+' "$SC_ROOT/README.md" | sort -u | while read -r _ target; do
		grep -q "^$target:" "$SC_ROOT/Makefile" || { echo "README.md: make $target"; exit 1; }
	done
}

# Every command of the README's blocks, one a line, continuations joined.
readme_commands() {
	awk '/^```sh$/ { on = 1; next } /^```$/ { on = 0 } on && !/^(#|$)/' "$SC_ROOT/README.md" |
		awk '{ line = line $0 } /\\$/ { sub(/\\$/, "", line); next } /\|$/ { line = line " "; next } { print line; line = "" }'
}

@test "the README's commands begin with programs that exist" {
	readme_commands >commands
	[[ $(wc -l <commands) -gt 10 ]]
	while IFS= read -r line; do
		bash -n -c "$line" || { echo "not shell: $line"; false; }
		word=${line%% *}
		[[ $word == tests/* ]] && { [[ -x $SC_ROOT/$word ]]; continue; }
		type "$word" >/dev/null 2>&1 || { echo "no such command: $line"; false; }
	done <commands
}

# Commands that a document shows: each of our programs in them is asked to parse what it is given, and stops there,
# since --help is added behind its options.
parses() {
	local line

	mkdir -p shim
	for program in "${programs[@]}"; do
		cat >"shim/$program" <<-S
		#!/bin/bash
		# what stands behind -- is no option: --help goes in front of it
		for ((n = 1; n <= \$#; n++)); do [[ \${!n} != -- ]] || break; done
		"$SC_BUILD/bin/$program" "\${@:1:n-1}" --help "\${@:n}" >/dev/null 2>>"$PWD/refused" || echo "$program \$*" >>"$PWD/refused"
		echo "$program" >>"$PWD/ran"
		[[ \$1 != source && " \$* " != *' --last '* ]] || echo 7
		S
		chmod +x "shim/$program"
	done
	: >refused
	: >ran
	while IFS= read -r line; do
		(
			PATH=$PWD/shim:$PATH
			make() { :; }
			curl() { :; }
			python3() { :; }
			eval "$line"
			wait
		) </dev/null >/dev/null 2>>shell.err 3>ready-fd 4>&- || :
	done
	cat refused
	[[ ! -s refused && -s ran ]]
}

@test "--help is set line by line, and no limit is the machine's own" {
	local program

	for program in sc-broker sc-capture sc-catchup sc-log sc-node sc-pub sc-seal sc-serve sc-sql sc-streams sc-sub; do
		"$program" --help >help
		run ! grep -E '[1-9][0-9]{15}' help
		# of two lines of a paragraph the first has no room for the second's first word
		run -0 --separate-stderr awk '
			/^[A-Za-z].*[^:]$/ && before != "" { split($0, w, " "); if (length(before) + 1 + length(w[1]) <= 79) print NR ": " before }
			{ before = /^[A-Za-z[].*[^:.]$/ && NR > 3 ? $0 : "" }' help
		[[ -z $output ]]
	done
}

@test "the README's commands parse" {
	readme_commands | grep -E 'sc-(broker|log|node|pub|seal|serve|streams|sub|capture|catchup)' | grep -v '^export' >shown
	parses <shown
}

# offered WORD...: what bash offers for the last word
offered() {
	local -

	set +T # without bats' trap on every command
	COMP_WORDS=("$@") COMP_CWORD=$(($# - 1)) COMPREPLY=()
	"_${1//-/_}"
	echo "${COMPREPLY[*]}"
}

@test "bash completes every option, verbs, and the values that can be told" {
	for program in "${programs[@]}"; do
		# shellcheck source=/dev/null
		source "$SC_ROOT/completions/$program.bash"
		for verb in '' $("$program" --help | awk '/^Subcommands:/{on=1;next} /^$/{on=0} on && /^  [a-z]/{print $1}'); do
			all=" $(offered "$program" $verb --) "
			for flag in $("$program" $verb --help | sed -nE '/^Examples:/,/^$/d; s/^  (-[a-zA-Z], |    )(--[a-z-]+).*/\2/p'); do
				[[ $all == *" $flag "* ]] || { echo "$program $verb: $flag is not offered"; false; }
			done
		done
	done
	touch file.pem
	[[ $(offered sc-log re) == 'read retire revive restore replicate reindex' ]]
	[[ $(offered sc-log -v read --fro) == '--from' ]]
	[[ $(offered sc-log read --from '') == 'earliest' && $(offered sc-log read --from = '') == 'earliest' ]]
	[[ $(offered sc-log read file) == 'file.pem' && -z $(offered sc-log read --count '') ]]
	[[ $(offered sc-serve --wire '') == '1 2 4 5' && $(offered sc-serve --cert f) == 'file.pem' ]]
	[[ $(offered sc-serve name = f) == 'file.pem' && $(offered sc-streams f) == 'file.pem' ]]
	[[ $(offered sc-sub --live '') == 'long-poll sse' && $(offered sc-node sub --ack m) == 'manual' ]]
	[[ $(offered sc-seal t --archive f) == 'file.pem' && $(offered sc-sub -A f) == 'file.pem' ]]
	[[ $(offered sc-sub --exec ./f) == './file.pem' && $(offered sc-catchup --fill f) == 'file.pem' ]]
	[[ -z $(offered sc-streams --prefix f) ]]
	grep -q -- '--exec=.*:CMD:_files' "$SC_ROOT/completions/_sc-sub"
}

@test "installed: programs, pages and completions, and gone again" {
	command -v make >/dev/null || skip "no make"
	# In folders with a blank in their names, and others may read them whatever the umask is.
	umask 077
	make -s --no-print-directory -C "$SC_ROOT" OUT="$SC_BUILD" -o all install DESTDIR="$PWD/to here" PREFIX='/usr of us' >/dev/null
	to="to here/usr of us"
	for program in "${programs[@]}"; do
		[[ -x $to/bin/$program && -f $to/share/man/man1/$program.1 ]]
		[[ -f $to/share/bash-completion/completions/$program && -f $to/share/zsh/site-functions/_$program ]]
	done
	[[ -f $to/share/man/man7/sc.7 && -f $to/share/man/man5/sc-log.5 ]]
	links_work "$to/share/doc/sc"
	# The script finds its modules, and leaves no bytecode that uninstall would miss.
	[[ $(env -u PYTHONDONTWRITEBYTECODE "$to/share/sc/follow-file" --help 2>&1) == 'follow-file FILE:'* ]]
	[[ -z $(find "to here" -not -perm -004) ]]
	make -s --no-print-directory -C "$SC_ROOT" OUT="$SC_BUILD" uninstall DESTDIR="$PWD/to here" PREFIX='/usr of us' >/dev/null
	[[ -z $(find "to here" -not -type d) && -z $(find . -name usr -type f) ]]
}

@test "sc-s3(7) documents every S3 variable, and the programs that use S3 refer to it" {
	for name in $(grep -ohE '"(AWS|SC_S3)_[A-Z0-9_]+"' "$SC_ROOT"/lib/store/*.c | tr -d '"' | sort -u); do
		echo "$name"
		grep -qw "$name" "$SC_ROOT/man/sc-s3.7"
	done
	for page in sc-catchup sc-log sc-seal sc-serve sc-sub; do
		grep -q '^\.Xr sc-s3 7' "$SC_ROOT/man/$page.1"
	done
}

@test "the README's first four commands work" {
	sed -n '/^```sh$/,/^```$/ { /^```$/q; /^```/!p }' "$SC_ROOT/README.md" >first.sh
	[[ $(wc -l <first.sh) == 4 && $(sh -e first.sh | xargs) == '[4,4] [5,5]' ]]
	prints seen sc-log read nas/numbers
	[[ $(wc -l <seen) == 5 ]]
}
