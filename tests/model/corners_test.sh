#!/bin/sh
# Seeds of the operator model that have found rare faults: about five seconds of CPU each.
# run: limit 1800
run=$(dirname "$0")/run
"$run" 50288,50293,50325,50328,50331,50343,50356,50373,50380 || exit
"$run" 50300,50322,50352,50376 || exit
"$run" 50528,50540,50599,50790,50827,50846,50956,51044 || exit
"$run" 50491,50555,50572,50605,50673 || exit
"$run" 50628,50679,50408,51060,50993,50955,50854,50809 || exit
"$run" 50796,50808,50811,50832,50847,50868,50894,50994,51011 || exit
