#!/bin/sh
# The sequences of absent_test.sh that have up to three operations on a new log, or two on the others.
SC_ABSENT_DEPTH=3 SC_ABSENT_VARIANT_DEPTH=2 exec python3 -B "$(dirname "$0")/absent.py" "$@"
