# Helpers for the tests of sc-seal on several logs.

seal_setup() {
	sc_setup
	mkdir data ar
}

add() { seq "$2" "$3" | sc-log append -q "data/$1"; } # NAME FIRST LAST

new_logs() { # NAME...: with rows 1 to 3
	local name

	for name; do
		sc-log append -q --create "data/$name" <<<$'1\n2\n3'
	done
}

sealed() { compgen -G "data/$1/sealed/*-$(printf %020d "$2").*"; } # NAME LAST
archived() { [[ $(sc-catchup "${3:-ar}/$1" | wc -l) == "$2" ]]; }  # NAME ROWS [DIRECTORY]
gauge() { grep -E "^sc_seal_$1\{.*log=\"data/$2\".* $3\$" m.prom; } # METRIC NAME VALUE
get() { curl -s -m "$SC_WAIT_S" "http://127.0.0.1:${port:?}/$1"; }
failing() { get stats | jq -e ".maintenance.failing == $1"; }

# gives_up COMMAND...: it exits with 75, under a clock that makes its wait short. It needs interop/clock.
# shellcheck disable=SC2154 # the helpers set with_clock, pid and ended
gives_up() {
	stop_clock
	start waiting "${with_clock[@]}" "$@"
	wait_for ticking 61 sc_gone "$pid"
	await waiting
	[[ $ended -eq 75 ]]
}
