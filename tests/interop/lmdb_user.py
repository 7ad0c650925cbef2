"""Use an LMDB file without sc's workarounds, as earlier releases do: lmdb_user.py FILE."""

import ctypes
import sys

NOSUBDIR, RDONLY = 0x4000, 0x20000

lmdb = ctypes.CDLL("liblmdb.so.0")
env, txn = ctypes.c_void_p(), ctypes.c_void_p()
assert lmdb.mdb_env_create(ctypes.byref(env)) == 0
assert lmdb.mdb_env_open(env, sys.argv[1].encode(), NOSUBDIR | RDONLY, 0o666) == 0
assert lmdb.mdb_txn_begin(env, None, RDONLY, ctypes.byref(txn)) == 0
lmdb.mdb_txn_abort(txn)
lmdb.mdb_env_close(env)
