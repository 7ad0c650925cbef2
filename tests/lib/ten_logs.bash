# A lost host with ten logs, for the tests of sc-log restore --all.
# shellcheck shell=bash

names=('50%' 'a b' 'a%20b' btc eth journal l2 orders quotes trades)

# lose_host LOCATION: each log has its own rows, some sealed and some only shipped. The logs are then in lost/.
lose_host() {
	local name

	for name in "${names[@]}"; do
		printf '"%s"\n' "$name "{1..20} | sc-log append -q --create "data/$name"
	done
	sc-seal -q data --archive "$1" --force
	for name in "${names[@]}"; do
		sc-log append -q "data/$name" <<<"\"$name shipped\""
	done
	sc-seal -q data --archive "$1" --ship
	mv data lost
}

has_lost_rows() { # DIRECTORY
	local name

	[[ $(ls -A "$1") == "$(ls -A lost)" ]]
	for name in "${names[@]}"; do
		cmp <(sc-log read --times "lost/$name") <(sc-log read --times "$1/$name")
	done
}

# is_recovered LOCATION: the logs in data/ are complete, and own their archives.
is_recovered() {
	local name

	has_lost_rows data
	for name in "${names[@]}"; do
		[[ ! -e data/$name/restore.json ]]
		[[ $(sc-log append "data/$name" <<<0 | tr -d '[' | cut -d , -f 1) -gt 1048576 ]]
	done
	sc-seal -q data --archive "$1" --ship
	sc-log check -q data --max-unarchived 1ms
}
