/* kv/error.c: LMDB and system codes as struct sc_err. */
#include <errno.h>

#include "kv/kv_internal.h"

static void advise_on_unreadable(const struct sc_kv *kv, int rc, struct sc_err *err)
{
	/* LMDB reports the header of another version in the same way as a damaged one. */
	bool may_be_other_version = rc == MDB_INVALID || rc == MDB_VERSION_MISMATCH;

	if (!kv->kind)
		sc_err_next(err, "rebuild it with sc-log reindex");
	else if (may_be_other_version)
		sc_err_next(err,
			    "if another version of LMDB wrote it (this is %d.%d), convert it as "
			    "sc-streams(5) describes; otherwise restore it from a backup",
			    MDB_VERSION_MAJOR, MDB_VERSION_MINOR);
	else
		sc_err_next(err, "restore it from a backup");
}

int sc_kv_fail(const struct sc_kv *kv, int rc, const char *tried, struct sc_err *err)
{
	struct sc_err own; /* the code is the same without an error to fill */

	if (!err)
		err = &own;
	if (sc_kv_confirm(kv, 0, err) < 0)
		return SC_E_BUSY;
	switch (rc) {
	case MDB_READERS_FULL:
		sc_err_set(err, SC_E_BUSY, tried, "all its reader slots are in use");
		break;
	case MDB_MAP_FULL:
	case MDB_TXN_FULL:
		sc_err_set(err, SC_E_IO, tried,
			   rc == MDB_MAP_FULL ? "it is full" : "the transaction is too large");
		err->errnum = ENOSPC;
		break;
	case MDB_CORRUPTED:
	case MDB_PAGE_NOTFOUND:
	case MDB_INVALID:
	case MDB_VERSION_MISMATCH:
	case MDB_INCOMPATIBLE:
		sc_err_set(err, SC_E_DATA, tried, "%s", mdb_strerror(rc));
		break;
	case MDB_MAP_RESIZED:
		sc_err_set(err, SC_E_BUSY, tried, "it has outgrown this process's memory map");
		sc_err_next(err, "restart with a higher address space limit (ulimit -v)");
		break;
	case MDB_PANIC:
		sc_err_set(err, SC_E_IO, tried,
			   "an earlier write to it failed; it must be opened again");
		break;
#ifdef MDB_SHORT_WRITE /* since LMDB 1.0; a large transaction also writes before its commit */
	case MDB_SHORT_WRITE:
		sc_err_sys(err, SC_E_IO, ENOSPC, tried);
		break;
#endif
	case ENOMEM:
		sc_err_nomem(err, tried);
		break;
	default:
		if (rc > 0)
			sc_err_sys(err, rc == EACCES || rc == EPERM ? SC_E_NOAUTH : SC_E_IO, rc,
				   tried);
		else
			sc_err_set(err, SC_E_INTERNAL, tried, "%s", mdb_strerror(rc));
	}
	sc_err_on(err, kv->kind ? kv->kind : "index", kv->path);
	if (rc == MDB_CORRUPTED || rc == MDB_PAGE_NOTFOUND || rc == MDB_INVALID ||
	    rc == MDB_VERSION_MISMATCH)
		advise_on_unreadable(kv, rc, err);
	return err->code;
}
