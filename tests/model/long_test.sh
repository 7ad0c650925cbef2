#!/bin/sh
# The long form of the operator model: about a minute of CPU.
# run: limit 1800
exec "$(dirname "$0")/run" 3-20
