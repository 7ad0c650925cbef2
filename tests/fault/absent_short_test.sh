#!/bin/sh
# The sequences of absent_test.sh that have up to three operations.
SC_ABSENT_DEPTH=3 exec python3 -B "$(dirname "$0")/absent.py" "$@"
