/*
 * round_test: what a round deletes. The store's watch lets a test change the log's limits or damage an
 * object after any one call to the archive; each test does so after every call in turn.
 */
#include "maintain/round.h"

#include "../archive/archive_help.h"

static struct {
	struct sc_store_watch watch;
	int calls, strike_at;
	void (*strike)(void);
	bool struck;
} meddler;

static void after_call(struct sc_store_watch *watch)
{
	(void)watch;
	if (++meddler.calls != meddler.strike_at)
		return;
	meddler.strike();
	meddler.struck = true;
}

static void on_phase(const struct sc_round *r, const char *name)
{
	(void)r, (void)name;
}

static void on_progress(const struct sc_round *r, uint64_t done, uint64_t total)
{
	(void)r, (void)done, (void)total;
}

static void on_step(const struct sc_round *r, const struct sc_round_step *step)
{
	(void)r, (void)step;
}

static void on_opened(const struct sc_round *r)
{
	(void)r;
}

static void on_error(const struct sc_err *later)
{
	(void)later;
}

/* The limits apply unless the log records its own. */
static int run_round(struct sc_keep local, struct sc_keep archived)
{
	const struct sc_round_hooks hooks = { .phase = on_phase,
					      .progress = on_progress,
					      .step = on_step,
					      .archive_opened = on_opened,
					      .later_error = on_error };
	const struct sc_round_options options = { .archive = archive_url,
						  .target = 4096,
						  .scrub_ms = -1,
						  .keep = local,
						  .keep_archive = archived,
						  .store.watch = &meddler.watch };
	struct sc_round_target target = { .path = log_path };
	struct sc_round r = { .o = &options, .hooks = &hooks, .target = &target, .force = true };
	int rc;

	meddler.watch.resume = after_call;
	meddler.calls = 0;
	rc = sc_round_run(&r, &err);
	sc_round_done(&r);
	sc_round_target_close(&target);
	return rc;
}

static const struct sc_keep all, newest = { .count = 1 }, smallest = { .bytes = 1 };

/* Three archived segments of 200 rows; the next round meets STRIKE after its Nth call. */
static void arrange(void (*strike)(void), int n)
{
	begin(1 << 20);
	meddler.strike_at = 0;
	for (uint64_t first = 1; first < 600; first += 200) {
		CHECK_OK(grow(log_path, first, first + 199, 200), &err);
		CHECK_OK(run_round(all, all), &err);
	}
	meddler.strike = strike;
	meddler.strike_at = n;
	meddler.struck = false;
}

static uint64_t local_first, archived_first; /* when the limits were lifted */

static void lift_limits(void)
{
	const struct sc_log_migration forever = { .retention.tiers = { { .recorded = true },
								       { .recorded = true } } };
	struct sc_log *log = open_log(SC_LOG_APPEND);
	struct sc_log_migrated migrated;

	CHECK_OK(sc_log_migrate(log, &forever, &migrated, &err), &err);
	sc_log_close(log);
	local_first = state_of(log_path).first_offset;
	archived_first = archive_now().first_offset;
}

TEST(limits_that_change_during_any_call_to_the_archive_apply_at_once)
{
	int spared = 0;

	for (int n = 1;; n++) {
		arrange(lift_limits, n);
		CHECK_OK(run_round(newest, smallest), &err);
		if (!meddler.struck)
			break;
		CHECK_INT(state_of(log_path).first_offset, local_first);
		CHECK_INT(archive_now().first_offset, archived_first);
		spared += archived_first == 1;
		log_done();
	}
	CHECK(spared > 3);
	CHECK_INT(state_of(log_path).first_offset, 401);
	CHECK_INT(archive_now().first_offset, 401);
	log_done();
}

static void expect_archived(uint64_t last)
{
	struct sc_bytes rows = { .max = 1 << 20 };

	CHECK_OK(read_archive(0, 0, &rows), &err);
	expect_rows(&rows, 1, last);
	sc_bytes_done(&rows);
}

TEST(a_local_segment_goes_only_after_its_object_was_repaired)
{
	for (size_t i = 0; i < 2; i++) {
		for (int harm = 0; harm < 3; harm++) {
			arrange(NULL, 0);
			if (harm == 0)
				flip(object("sealed", i), 40);
			else
				CHECK((harm == 1 ? truncate(object("sealed", i), 9)
						 : unlink(object("sealed", i))) == 0);
			CHECK_OK(run_round(newest, all), &err);
			CHECK_INT(state_of(log_path).first_offset, 401);
			expect_archived(600);
			log_done();
		}
	}
}

static void unmount(void)
{
	char away[sizeof(shelf) + 8];

	snprintf(away, sizeof(away), "%s.away", shelf);
	CHECK(rename(shelf, away) == 0 && mkdir(shelf, 0777) == 0);
}

TEST(an_archive_that_vanishes_after_any_call_costs_no_unverified_row)
{
	for (int n = 1;; n++) {
		char away[sizeof(shelf) + 8];

		arrange(unmount, n);
		flip(object("sealed", 0), 40);
		(void)run_round(newest, all);
		if (!meddler.struck)
			break;
		snprintf(away, sizeof(away), "%s.away", shelf);
		CHECK(rename(shelf, in_log("../mount-point")) == 0 && rename(away, shelf) == 0);
		meddler.strike_at = 0;
		CHECK_OK(run_round(newest, all), &err);
		CHECK_INT(state_of(log_path).first_offset, 401);
		expect_archived(600);
		log_done();
	}
	log_done();
}
