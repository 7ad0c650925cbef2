#!/bin/sh
# Seeds of the operator model that have found faults: about two minutes of CPU.
# run: limit 1800
run=$(dirname "$0")/run
"$run" 417 --without pages,aside || exit
"$run" 50012,50168,50181,900206,900221,74678041,74678086,288974829,370314147,370314192,442449318,442449348,603880368,728662002,875888606,1358983965,1358983987,1471877925,1471877976 || exit
exec "$run" 112,212,407,411,417,430,1014 --without aside
