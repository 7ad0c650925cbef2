#!/bin/sh
# The short form of the operator model: about 10 s of CPU.
exec "$(dirname "$0")/run" 1-2
