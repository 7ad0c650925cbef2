#!/bin/sh
# The long form of the operator model: about half a minute of CPU.
# run: limit 1800
exec "$(dirname "$0")/run" "${SC_MODEL_SEEDS:-3-8}"
