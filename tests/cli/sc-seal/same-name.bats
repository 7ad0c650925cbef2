# Two logs of one name cannot share a location of archives, and the advice does not mix their rows.
# shellcheck disable=SC2154 # bats sets output

load ../../lib/common

setup() {
	sc_setup
	mkdir backup other
	for venue in binance kraken; do echo "\"$venue\"" | sc-log append -q --create data/$venue/trades; done
}

teardown() { sc_teardown; }

rows() { sc-catchup -q "$1" | jq -sr 'map(.[1]) | join(" ")'; }

@test "a run with both backs up the archive's owner, and advises a second location" {
	run -78 sc-seal data/binance/trades data/kraken/trades/ --archive backup
	[[ $output == *"'data/binance/trades' has the same name"*'give each its own --archive'* && $output != *restore* ]]
	echo '"more"' | sc-log append -q data/binance/trades
	run -78 sc-seal data/kraken data/binance --archive backup
	[[ $output == *"'data/binance/trades' has the same name"* && $output != *restore* ]]

	sc-seal data/kraken/trades --archive other
	[[ "$(rows backup/trades), $(rows other/trades)" == 'binance more, kraken' ]]
	sc-log check data/kraken/trades
}

@test "a separate run gives the safe choice first, and the restore only for a lost log" {
	sc-seal data/binance/trades --archive backup --ship
	run -78 sc-seal data/kraken/trades --archive backup
	[[ $output == *'still in use, give each its own --archive'*'only if it is lost'*'run: mv '* ]]

	rm -r data/binance
	eval "$(grep -o 'mv -T [^;]*' <<<"$output")"
	sc-seal data/kraken/trades --archive backup
	[[ $(rows backup/trades) == 'binance kraken' ]]
}
