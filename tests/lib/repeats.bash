# For tests/run.sh: find the cases that are the same in the last release and today, so that they run once.
# shellcheck disable=SC2154 # run.sh sets the variables

code_of() { grep -hvE '^(#|$)' "$@"; }

# Whether the recipes of TREE equal today's, apart from comments.
has_current_recipes() { # TREE
	cmp -s <(code_of examples/{feeds,books}/*.options) <(code_of "$1"/examples/{feeds,books}/*.options)
}

helpers_of() { sed -En 's|^load ([a-z0-9_-]+)$|tests/cli/\1.bash|p' "$1"; } # SOURCE

# A cli file that reads the manual or the examples tests something else in the last release's tree.
reads_its_tree() { helpers_of "$1" | xargs grep -qE 'SC_ROOT|/lib/guide|/man/|/examples/' "$1"; } # SOURCE

# Print each case, function and other statement of a bats file as one line, with \r for its line breaks.
blocks_of() { # SOURCE
	code_of "$1" | awk '
		/^(@test |[a-z0-9_]+\(\) )/ && /\{( #.*)?$/ { is_open = 1 }
		/^}$/ { is_open = 0 }
		{ printf "%s%s", $0, is_open ? "\r" : "\n" }'
}

blocks_only_in() { blocks_of "$1" | grep -avxFf <(blocks_of "$2"); } # SOURCE OTHER

# Print the cases that have the same text in the last release. The rest of the file may only have gained functions.
unchanged_cases() { # SOURCE
	local released=$work/previous/$1

	! blocks_only_in "$released" "$1" | grep -qv '^@test ' || return 0
	! blocks_only_in "$1" "$released" | grep -qvP '^(@test |(?!setup|teardown)\w+\(\) )' || return 0
	cases_of <(blocks_of "$1" | grep -axFf <(blocks_of "$released") | tr '\r' '\n')
}

# Print the cases of the last release's cli file that --after's tier has run, with the same code and helpers.
finished_cases() { # cli/NAME
	local source=tests/$1.bats file omitted

	[[ -n $finished_tier && $1 == cli/* && -f $source ]] || return 0
	tiers_select "$finished_tier" plain "$1" "$source" && ! reads_its_tree "$source" || return 0
	for file in $(helpers_of "$source"); do
		cmp -s "$file" "$work/previous/$file" || return 0
	done
	unchanged_cases "$source" | grep -vxF -e "$omitted"
}

# Print the job of this run that has the last release's copy of a file, with the same input.
twin_of() { # SUITE/NAME SOURCE
	local tree=previous

	[[ -v omitted_of[previous/$1] ]] || return 1
	case $1 in
	cli/*) ! reads_its_tree "$2" ;;
	interop/feeds)
		[[ ! -v omitted_of[previous/upgraded/$1] ]] || tree=previous/upgraded
		has_current_recipes "$work/$tree" && diff -rq -x __pycache__ {.,"$work/$tree"}/tests/interop/feeds >/dev/null
		;;
	*) false ;;
	esac && echo "$tree/$1"
}
