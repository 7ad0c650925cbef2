/* log/replica/status.c: see log/replica/status.h. */
#include "log/replica/status.h"

#include <sys/param.h>

#include "log/log_internal.h"
#include "log/stored.h"

#define FILE_NAME "replica.state"

enum { SYNCED, LEADS, LAG_MAX, WAL_FILE, NUMBERS };

struct sc_replica_status sc_replica_status_read(const struct sc_log *log)
{
	uint64_t n[NUMBERS];

	sc_stored_read_numbers(log, FILE_NAME, log->settings.replica.store_id, n, NUMBERS);
	return (struct sc_replica_status){ (int64_t)n[SYNCED], (int64_t)n[LEADS],
					   (int64_t)n[LAG_MAX], n[WAL_FILE] };
}

void sc_replica_status_write(const struct sc_log *log, const struct sc_replica_status *status)
{
	const uint64_t n[NUMBERS] = { (uint64_t)status->synced_us, (uint64_t)status->leads_us,
				      (uint64_t)status->lag_max_us, status->wal_file };

	sc_stored_write_numbers(log, FILE_NAME, log->settings.replica.store_id, n, NUMBERS);
}

int64_t sc_replica_lag_us(const struct sc_replica_status *status)
{
	int64_t lag_us = sc_wall_us() - status->synced_us;

	return MAX(lag_us, -lag_us); /* a clock that was set back must not hide a lag */
}

bool sc_replica_is_stale(const struct sc_replica_status *status)
{
	return sc_replica_lag_us(status) > status->lag_max_us;
}

bool sc_replica_seems_leader(const struct sc_replica_status *status)
{
	return sc_wall_us() < status->leads_us;
}
