# Helpers for the tests of sc-log copy.

# add FIRST LAST: row N of the log a has the message {"n":N}, and is from N hours after the start of 2024.
add() { seq "$1" "$2" | awk '{ printf "[null,%d,{\"n\":%d}]\n", 1704067200 + $1 * 3600, $1 }' | append_whole -q --create --mirror a; }
hour() { echo "@$((1704067200 + $1 * 3600))"; }
copy() { sc-log copy -q "$@"; }
numbers_are() { [[ $(sc-log read -q "$1" --payload --filter '.n? // .' | xargs) == "$2" ]]; } # LOG NUMBERS
timed() { sc-catchup -q "$@" --times | cut -d, -f2-; }

# Runs the command at the end of the last message.
# shellcheck disable=SC2154 # run sets output
follow_advice() { eval "${output##*run: }"; }
