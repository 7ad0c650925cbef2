# sc-capture --standby against the broadcast of Python's websockets, through a proxy that cuts and freezes connections.
# setup: venv

load ../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

@test "a third-party broadcast is recorded exactly through cuts and freezes" {
	PYTHONPATH=$SC_TESTS/fault "${python_new[@]}" -B "$SC_TESTS/interop/standby_broadcast.py" 3>&-
}
