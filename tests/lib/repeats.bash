# For tests/run.sh: find the cases that are the same in the last release and today, so that they run once.
# shellcheck disable=SC2154 # run.sh sets the variables

code_of() { grep -hvE '^(#|$)' "$@"; }

# Whether the recipes of TREE equal today's, apart from comments.
has_current_recipes() { # TREE
	cmp -s <(code_of examples/{feeds,books}/*.options) <(code_of "$1"/examples/{feeds,books}/*.options)
}

# Print the recipes of TREE that a test of the last release can use. interop/feeds uses only those that its mocks name.
recipes_for() { # SUITE/NAME TREE
	local recipe name

	for recipe in "$2"/examples/feeds/*.options; do
		name=$(basename "$recipe" .options)
		[[ $1 != interop/feeds ]] || grep -qiE "${name//-/-?}" "$2"/tests/interop/feeds/*.py || continue
		code_of "$recipe"
	done
}

helpers_of() { sed -En 's|^load ([a-z0-9_-]+)$|tests/cli/\1.bash|p' "$1"; } # SOURCE

# Print each case, function and other statement of a bats file as one line, with \r for its line breaks.
blocks_of() { # SOURCE
	code_of "$1" | awk '
		/^(@test |[a-z0-9_]+\(\) )/ && /\{( #.*)?$/ { is_open = 1 }
		/^}$/ { is_open = 0 }
		{ printf "%s%s", $0, is_open ? "\r" : "\n" }'
}

blocks_only_in() { blocks_of "$1" | grep -avxFf <(blocks_of "$2"); } # SOURCE OTHER

is_case_or_function='^(@test |(?!setup|teardown)\w+\(\) )'

# Print the blocks of a cli file and its helpers that read the manual or the examples, directly or through a function.
# They test something else in the last release's tree. Its examples/systemd is today's; see checkout.sh.
blocks_reading_tree() { # SOURCE
	local paths='SC_ROOT(?!/examples/systemd/)|/lib/guide|/man/|/examples/(?!systemd/)' blocks found known='' callers=''
	local -a files=("$1")

	mapfile -t -O 1 files < <(helpers_of "$1")
	[[ $1 == tests/cli/* ]] && grep -qP "$paths" "${files[@]}" || return 0
	blocks=$(blocks_of <(cat "${files[@]}"))
	while found=$(grep -aP "$paths$callers" <<<"$blocks") && [[ $found != "$known" ]]; do
		known=$found
		callers=$(sed -En 's/^(\w+)\(\) .*/|\\b\1\\b/p' <<<"$found" | tr -d '\n')
	done
	printf %s "$found"
}

# Whether a file is as in the last release, apart from its cases and added functions.
has_same_context() { # FILE
	local released=$work/previous/$1

	! cmp -s "$1" "$released" || return 0
	[[ -f $released ]] || return 1
	! blocks_only_in "$released" "$1" | grep -qv '^@test ' || return 1
	! blocks_only_in "$1" "$released" | grep -qvP "$is_case_or_function"
}

# Print the cases that have the same text and input in the last release.
unchanged_cases() { # SOURCE
	local reading

	reading=$(blocks_reading_tree "$1")
	if [[ -z $reading ]] && cmp -s "$1" "$work/previous/$1"; then # the usual case, without dozens of processes
		cases_of "$1"
		return
	fi
	has_same_context "$1" || return 0
	[[ -z $reading ]] || ! grep -qvP "$is_case_or_function" <<<"$reading" || return 0
	cases_of <(blocks_of "$1" | grep -axFf <(blocks_of "$work/previous/$1") | grep -avxF -e "$reading" | tr '\r' '\n')
}

# Print the cases of the last release's cli file that today's copy covers, before or in this run, with the same code and helpers.
finished_cases() { # cli/NAME
	local source=tests/$1.bats file omitted

	[[ -n $covered_tiers && $1 == cli/* && -f $source ]] || return 0
	tiers_select "$covered_tiers" plain "$1" "$source" || return 0
	for file in $(helpers_of "$source"); do
		has_same_context "$file" || return 0
	done
	unchanged_cases "$source" | grep -vxF -e "$omitted"
}

# Print the job of this run that has the last release's copy of a file, with the same input.
twin_of() { # SUITE/NAME
	local tree=previous

	[[ $1 == interop/feeds && -v omitted_of[previous/$1] ]] || return 1
	[[ ! -v omitted_of[previous/upgraded/$1] ]] || tree=previous/upgraded
	has_current_recipes "$work/$tree" && diff -rq -x __pycache__ {.,"$work/$tree"}/tests/interop/feeds >/dev/null && echo "$tree/$1"
}
