# Runs sections of sc-cookbook(7).
# shellcheck disable=SC2154 # url and ended come from common.bash

page=$SC_ROOT/man/sc-cookbook.7

# blocks SECTION: print the section's literal blocks.
blocks() {
	sed -n "/^\.Sh $1\$/,/^\.Sh /p" "$page" | sed -n '/^\.Bd/,/^\.Ed/ { /^\./d; s/\\e/\\/g; p; }'
}

# The test starts the section's server itself, on a free port. Crontab entries run once.
check_section() {
	local server

	blocks DESCRIPTION | sh -e
	blocks "$1" >recipes
	if read -ra server < <(sed -n 's/^sc-serve \(.*\) &$/\1/p' recipes); then
		serve server "${server[@]}"
	fi
	sed -E -e '/^(sc-serve .* &|kill \$!|PATH=.*)$/d' -e 's|^([*/0-9]+ ){5}||' \
		-e "s|ws://127.0.0.1:8765|${url-}|" recipes >script
	sed -n 's/^#> //p' recipes >expected
	[[ -s expected ]]
	start recipes sh -eu script
	await recipes
	same /dev/null recipes.err
	same expected recipes.out
	[[ $ended -eq 0 ]]
}
