# What the tests of imports share. Times are in seconds after 2024-01-01 09:00 UTC.

setup() {
	sc_setup
	set -o pipefail
	export TZ=UTC XDG_CACHE_HOME=$PWD/cache
}
teardown() { sc_teardown; }

import_by() { sc-log append -q --create --time-from "$@"; }
import() { import_by .t "$@"; }

# rows FIRST [STEP] LAST: a message for each of those seconds.
rows() { seq "$@" | awk '{ printf "{\"n\":%d,\"t\":%d}\n", $1, 1704099600 + $1 }'; }

# A message for each word NAME@SECOND, or one without a time for NAME.
words() {
	printf '%s\n' "$@" | awk -F@ '{ printf "{\"m\":\"%s\"%s}\n", $1, (NF > 1 ? ",\"t\":" 1704099600 + $2 : "") }'
}

# The rows of a log as such words, with the times that they have there.
stored() { sc-log read --times "$1" | awk -F'[,"]' '{ print $6 "@" $2 / 1e6 - 1704099600 }' | xargs; }

# Converts messages to lines for --mirror, with their times moved by $1 seconds.
timed() { awk -F'"t":' -v by="${1:-0}" '{ printf "[null,%d,%s]\n", $2 + by, $0 }'; }

holds() { prints "$2" sc-log read "$1" --payload; }
is_empty() { [[ -z $(sc-log read "$1") ]]; }
