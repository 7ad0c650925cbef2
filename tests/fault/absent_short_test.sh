#!/bin/sh
# The sequences of absent_test.sh that begin with a new log and have up to three operations.
# run: tags asan:never
SC_ABSENT_DEPTH=3 exec python3 -B "$(dirname "$0")/absent.py" "${1:-a_new_log}"
