/* cast/client/subscription_internal.h: the state of a subscription, and the phases of its connection. */
#ifndef SC_CAST_CLIENT_SUBSCRIPTION_INTERNAL_H
#define SC_CAST_CLIENT_SUBSCRIPTION_INTERNAL_H

#include "cast/client/blocks.h"
#include "cast/client/catchup.h"
#include "cast/client/quiet.h"
#include "cast/client/reporter.h"
#include "cast/client/subscription.h"
#include "cast/client/lookback.h"

/*
 * What the connection is for. Only a greeting shows a stream's id and archive, so a refusal that
 * leads to the archive may first need an inquiry: a connection that is closed after its greeting.
 */
enum phase {
	LIVE,
	RECONNECT, /* being replaced, which is no event; then LIVE */
	INQUIRE,   /* where is the archive, or the start of an unresolved query? */
	INQUIRED,  /* that connection is being closed */
	VERIFY_ID, /* an inquiry only for the stream id, which is no event */
	VERIFIED,  /* that connection is being closed */
	CATCH_UP,  /* until a connection is accepted, a refusal needs no further inquiry */
	REJOIN,    /* as RECONNECT; then CATCH_UP */
	LOOK_BACK, /* being closed; then VERIFY_ID looks up the window of --unique, or --until */
};

struct subscription {
	struct sc_pipe pipe; /* first */
	const struct sc_subscription_options *o;
	struct sc_subscription_result *result;
	struct sc_session *session;
	struct sc_query query;
	struct sc_lookback window;
	bool positioned; /* an option, the URL or a cursor specifies the start */
	enum phase phase;
	struct sc_delivery *delivery;
	struct sc_catchup *catchup; /* NULL: not asked for */
	struct sc_reporter reporter;
	uint64_t unfinished;   /* every row below is finished; 0 until the first row is delivered */
	struct sc_quiet quiet; /* runs while rows below the end are awaited */
	struct sc_timer *until_timer;
	struct sc_span origin; /* the URL up to the target */
	struct sc_bytes target, full;
	struct sc_client_blocks blocks;
	bool answered;    /* a connection was greeted or has ended */
	bool served;      /* a greeting, or another valid reply, has come */
	bool exhausted;   /* the server has no more rows below the end */
	uint64_t sparse_from; /* of the server or archive that the rows come from; see struct sc_greeting */
	uint64_t outages; /* reconnections to a stream without a log */
	struct {          /* the outages of the log's capture */
		bool are_offered;      /* by this connection */
		struct sc_bytes early; /* the lines before its greeting */
		uint64_t first_end;    /* of the log, at the first greeting */
		bool has_warned_of_absence, has_warned_of_damage;
	} missed;
};

/* complete.c. ARG is the subscription. */
uint64_t sc_subscription_first_unfinished(void *arg);
uint64_t sc_subscription_restart_offset(void *arg);
/* After it has stopped by itself, without an error. */
int sc_subscription_check_complete(struct subscription *s, struct sc_err *err);

/* outages.c, in the order of their calls. ARG is the subscription. */
void sc_subscription_outages_opened(struct subscription *s, const struct sc_client_opened *opened);
/* False if the text MESSAGE is not about outages. */
bool sc_subscription_outages_message(struct subscription *s, struct sc_span message);
int sc_subscription_outages_greeted(struct subscription *s, struct sc_err *err);
int sc_subscription_outages_archived(void *arg, const struct sc_feed_info *archive, struct sc_err *err);
/* Only the first known offset counts. */
void sc_subscription_outages_begin(struct subscription *s, uint64_t first);
/* Instead, if --since was in the future. FIRST is the first row after that time, or UINT64_MAX. */
void sc_subscription_outages_reach_since(struct subscription *s, uint64_t first);
void sc_subscription_outage_passed(void *arg, const struct sc_outage *outage);
void sc_subscription_outages_end(struct subscription *s); /* of the requested range */
void sc_subscription_outages_report(struct subscription *s);

static inline bool inquiring(const struct subscription *s)
{
	return s->phase == INQUIRE || s->phase == VERIFY_ID;
}

static inline bool inquired(const struct subscription *s)
{
	return s->phase == INQUIRED || s->phase == VERIFIED;
}

static inline bool replacing(const struct subscription *s)
{
	return s->phase == RECONNECT || s->phase == REJOIN;
}

#endif
