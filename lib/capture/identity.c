/*
 * capture/identity.c: keeps apart the cursors and sequence numbers of several feeds in one log.
 *
 * A lone capture uses the log's usual notes whatever its URL, which may change with a token or a host,
 * and notes which feed they belong to. A capture of another feed that starts beside it gets notes of its
 * own, whose names depend on its request. It finds them again in whichever order the two start later.
 */
#include <inttypes.h>
#include <xxhash.h>

#include "capture/capture_internal.h"
#include "log/format/block.h"

#define USUAL_FEED "feed"  /* its value is an identity */
#define OTHER_FEED "feed " /* an identity follows in the name */

struct search {
	char identity[17];
	bool is_usual, is_other;
	bool has_usual, has_other, has_cursor;
};

static uint64_t hash_text(uint64_t seed, const char *text)
{
	return text ? XXH3_64bits_withSeed(text, strlen(text), seed) : seed;
}

/* Only 32 bits, because the request may contain a secret. Never 0. */
static uint32_t identity_of(const struct sc_capture_options *o)
{
	const char *const texts[] = { o->connection.url, o->url_command, o->send_command, o->data };
	uint64_t hash = 0;

	for (size_t i = 0; i < SC_COUNT(texts); i++)
		hash = hash_text(hash, texts[i]);
	for (size_t i = 0; i < o->sends.count; i++)
		hash = hash_text(hash, o->sends.items[i]);
	for (size_t i = 0; i < o->send_files.count; i++)
		hash = hash_text(hash, o->send_files.items[i]);
	return (uint32_t)hash | 1;
}

static int read_note(void *arg, const struct sc_note *note, struct sc_err *err)
{
	struct search *s = arg;

	(void)err;
	if (sc_span_is(note->name, USUAL_FEED)) {
		s->has_usual = true;
		s->is_usual = sc_span_is(note->value, s->identity);
	} else if (sc_span_starts(note->name, SC_SPAN(OTHER_FEED))) {
		s->has_other = true;
		s->is_other |= sc_span_is(note->value, s->identity);
	}
	s->has_cursor |= sc_span_starts(note->name, SC_SPAN(SC_NOTE_CURSOR));
	return 0;
}

static bool needs_own_notes(const struct sc_capture *c, const struct search *s)
{
	/* An older release notes no feed. A capture that starts beside it is taken to replace it. */
	const bool replaces_older = s->has_cursor && !s->has_usual && !s->has_other;

	return !s->is_usual && (s->is_other || (c->report.is_second && !replaces_older));
}

int sc_feed_identify(struct sc_capture *c, struct sc_err *err)
{
	const struct sc_capture_options *o = c->o;
	const uint32_t identity = identity_of(o);
	struct search s = { .is_usual = false };
	char name[sizeof(OTHER_FEED) + sizeof(s.identity)] = USUAL_FEED;
	struct sc_log *log = NULL;
	int rc;

	if (o->store.store || (!o->resume.program && !o->sequences.count))
		return 0;
	snprintf(s.identity, sizeof(s.identity), "%08" PRIx32, identity);
	rc = sc_log_open(o->store.path, SC_LOG_READ, &log, err);
	if (rc == 0)
		rc = sc_log_notes(log, read_note, &s, err);
	sc_log_close(log);
	if (rc < 0)
		return rc;
	if (needs_own_notes(c, &s)) {
		c->note_seed = identity;
		snprintf(name, sizeof(name), OTHER_FEED "%s", s.identity);
	}
	c->is_duplicate = c->report.is_second && !c->note_seed && !s.has_other;
	if ((c->note_seed || s.has_other) && o->resume.program &&
	    (!o->resume.log || !strcmp(o->resume.log, o->store.path)))
		sc_resume_share_log(&c->resume, c->note_seed);
	sc_feed_mark(c, sc_mark_note(&c->marks, 0, sc_span_str(name), sc_span_str(s.identity)));
	return 0;
}
