#!/bin/sh
# Captures under failing programs, refused rows, kills, restarts and retention. See capture.py.
exec python3 -B "$(dirname "$0")/capture.py" "${SC_CAPTURE_SEEDS:-1-12}"
