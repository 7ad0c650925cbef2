#!/bin/sh
# One cell of units_test.sh for each way in which a unit could stay down.
# run: tags asan:never
exec python3 -B "$(dirname "$0")/units.py" CaptureStore-credentials-start SubBackup-credentials-start \
	Capture-permission-later Streams-disk-first
