/*
 * store/decay.h: objects that have decayed on the disks of an S3 server.
 *
 * Such a server still reports the size and checksums of the upload. It withholds the bad bytes: MinIO
 * ends its response before them, and others respond with status 500.
 *
 * Safety    as store/store.h.
 * Source    man/sc-s3.7, "VERIFICATION".
 */
#ifndef SC_STORE_DECAY_H
#define SC_STORE_DECAY_H

#include "store/store.h"

/* Whether an object is intact if its stored checksum is right. Only Amazon S3 is known to repair decay. */
bool sc_store_repairs_decay(const struct sc_store *store);
/*
 * From now on, a read gives SC_E_DATA with the cause DAMAGED if the server describes the object, but ends
 * every response at the same byte, or with COUNTS_500, fails with that status. It must still serve another
 * object, CONTROL or SPARE. Such a read sets *RET_INFO, so that the object can be replaced.
 */
void sc_store_report_decay(struct sc_store *store, const char *control, const char *spare, bool counts_500);

#endif
