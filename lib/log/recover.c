/*
 * recover.c: what the files say, when there is no index that can be trusted.
 *
 * Each segment's index and each journal's anchor name what came before them, so only the journal in
 * use is read whole. Its tail is taken up to the last whole commit whose blocks chain; what follows
 * was never acknowledged. It is damage, and not a torn end, when a sound block of a later commit
 * than the next one stands behind: a commit is written only after the one before was synced.
 *
 * The last anchor has all that an append needs, so files that are lost before it only leave holes.
 * After damage behind it a new journal is started, whose anchor counts the lost rows, and they become
 * such a hole too. Only if the log's end or its sources are unknown does that wait for reindex.
 */
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "base/advice.h"
#include "base/file.h"
#include "log/breaks.h"
#include "log/log_internal.h"
#include "log/record.h"

#define CHUNK (256u << 10)

/* The first damage after the last intact anchor. */
struct damage {
	uint64_t journal, pos;
	uint64_t rows, next;  /* of the intact part before it */
	uint64_t first, last; /* the first lost rows; 0: none */
	uint64_t beyond;      /* above every offset that follows it */
};
struct scan {
	struct sc_log *log;
	struct sc_recovery *r;
	struct sc_state known;  /* from index.state: a lower bound, whatever boot it is from */
	bool known_is_exact;    /* it is from this boot, so no power cut has undone its writes */
	struct sc_state sealed; /* after the last segment, or at the floor */
	uint64_t sealed_first;  /* of that segment */
	struct damage damage;
	uint64_t unread_end;       /* where a failed read has last stopped scan_commits, or 0 */
	uint64_t unread_anchor;    /* the last journal whose anchor could not be read, or 0 */
	struct sc_bytes exts;      /* of the commit that is not whole yet */
	struct sc_bytes places;    /* its look-up entries */
	struct sc_state pending;   /* the state once it is whole */
	struct sc_pair_list holes; /* found and accepted */
	struct sc_err *err;
};

/* The rows between the counts FROM and TO are lost. Only reindex accepts more of them than before. */
static int note_hole(struct scan *s, uint64_t from, uint64_t to)
{
	const struct sc_pair_list *old = &s->log->settings.holes;
	int rc = 0;

	from = MAX(from, s->r->state.floor_rows);
	if (from >= to)
		return 0;
	if (s->log->accepts_loss && sc_log_forgives(s->log))
		return sc_pair_list_add(&s->holes, from, to, s->err);
	for (size_t i = 0; rc == 0 && i < old->count; i++)
		if (MAX(from, old->items[i][0]) < MIN(to, old->items[i][1]))
			rc = sc_pair_list_add(&s->holes, MAX(from, old->items[i][0]),
					      MIN(to, old->items[i][1]), s->err);
	return rc;
}

/* After sc_err_set. The log cannot be opened, so sc-seal cannot come first. */
static int refuse(struct scan *s, const char *kind, const char *path)
{
	sc_err_on(s->err, kind, path);
	sc_err_next(s->err,
		    "restore the file; or give its lost rows up, except those that maintenance "
		    "finds in the archive, and run: " SC_CMD "sc-log reindex %s" SC_CMD_END,
		    SC_WORD(s->log->path));
	return sc_log_or_gone(s->log, SC_E_DATA, s->err);
}

/* The file at PATH has ROWS rows before it, and the hash PREV if that is known. It follows s->sealed. */
static int check_join(struct scan *s, uint64_t rows, const struct sc_hash *prev, const char *kind,
		      const char *path)
{
	const struct sc_state *before = &s->sealed;

	if (rows > before->rows || !before->segments)
		return note_hole(s, before->rows, rows);
	if (!prev || (rows == before->rows && sc_breaks_follows(s->log, rows, prev, &before->hash)))
		return 0;
	/* No row is missing, so one of the two files is from another copy of the log. */
	if (sc_log_forgives(s->log) || sc_hole_accepted(s->log, before->rows, rows))
		return sc_pair_list_add(&s->holes, before->rows, rows, s->err);
	sc_err_set(s->err, SC_E_DATA, "cannot open the log",
		   "it does not follow the segment before it");
	sc_err_field_str(s->err, "file", path);
	return refuse(s, kind, path);
}

static int put_place(struct scan *s, uint64_t first, const struct sc_place *place)
{
	if (!s->r->txn)
		return 0;
	return sc_index_put(s->r->txn, SC_T_BLOCKS, first, place, sizeof(*place), s->err);
}

static int put_journal(struct scan *s, uint64_t name, const struct sc_journal_entry *entry)
{
	if (!s->r->txn)
		return 0;
	return sc_index_put(s->r->txn, SC_T_JOURNALS, name, entry, sizeof(*entry), s->err);
}

/* A schema that log.json does not know yet: it is older than the journals (a copy, a backup). */
static int learn_schema(struct scan *s, const struct sc_schema_mark *mark)
{
	struct sc_settings *settings = &s->log->settings;
	struct sc_schema_mark last = sc_settings_schema(settings);

	if (mark->version <= last.version || mark->from < last.from)
		return 0;
	s->r->settings_changed = true;
	return sc_settings_add(settings, mark, s->err);
}

static int learn_schemas(struct scan *s, struct sc_span exts)
{
	struct sc_ext ext;
	int rc = 0;

	while (rc == 0 && sc_ext_next(&exts, &ext))
		if (ext.kind == SC_EXT_SCHEMA)
			rc = learn_schema(s, &ext.schema);
	return rc;
}

static int keep_exts(struct scan *s, struct sc_span exts)
{
	if (s->r->exts && sc_bytes_put(s->r->exts, exts.data, exts.len) < 0)
		return sc_err_nomem(s->err, "cannot list the sources");
	return learn_schemas(s, exts);
}

static int apply_exts(struct scan *s, struct sc_span exts)
{
	struct sc_ext ext;
	int rc = keep_exts(s, exts);

	while (s->r->txn && rc == 0 && sc_ext_next(&exts, &ext))
		rc = sc_source_apply(s->r->txn, &ext, s->err);
	return rc;
}

/* A commit is whole: its state becomes the log's. */
static int take_commit(struct scan *s)
{
	int rc = keep_exts(s, sc_span(s->exts.data, s->exts.len));

	if (rc == 0 && s->r->txn)
		rc = sc_index_put_commit(s->r->txn, &s->places, &s->exts, s->err);
	sc_bytes_clear(&s->exts);
	sc_bytes_clear(&s->places);
	s->r->tail = s->r->state.end;
	s->r->state = s->pending;
	return rc;
}

static bool chains(const struct sc_state *now, const struct sc_state *whole,
		   const struct sc_block *block)
{
	return sc_hash_same(&block->prev, &now->hash) && block->first >= now->next &&
	       block->commit == whole->commit + 1 && block->rows > 0;
}

static int take_block(struct scan *s, uint64_t at, const struct sc_block *block, const char *data)
{
	struct sc_state *p = &s->pending;

	if (sc_index_note_block(p, block, &s->places) < 0 ||
	    sc_bytes_put(&s->exts, data + SC_BLOCK_HEAD, block->ext_len) < 0)
		return sc_err_nomem(s->err, "cannot rebuild the index");
	p->next = block->last + 1;
	p->last = block->last;
	p->rows += block->rows;
	p->bytes += block->body_len;
	p->last_us = block->appended_us;
	p->hash = block->hash;
	p->end = at + sc_block_size(block);
	p->commit = block->commit;
	return block->more ? 0 : take_commit(s);
}

/* The active journal from the end of the state on: every block checked, up to the offset BELOW. */
static int scan_commits(struct scan *s, uint64_t below)
{
	struct sc_state *state = &s->r->state;
	struct sc_walk walk;
	struct sc_block block;
	const char *data;
	int rc = sc_walk_open(&walk, s->log, state->journal, state->end, INT64_MAX, CHUNK, s->err);

	s->pending = *state;
	while (rc >= 0) {
		uint64_t at = walk.pos;

		rc = sc_walk_next(&walk, SC_WALK_CHECK, &block, &data, s->err);
		if (rc != 1 || !chains(&s->pending, state, &block) || block.last >= below)
			break;
		rc = take_block(s, at, &block, data);
	}
	s->unread_end = walk.met_bad_sector ? state->end : 0;
	sc_walk_close(&walk);
	sc_bytes_clear(&s->exts);
	sc_bytes_clear(&s->places);
	return rc < 0 && rc != SC_E_DATA ? rc : 0;
}

/* The state stands before damage in JOURNAL. If FIRST is not 0, the rows up to LAST are lost. */
static void note_damage(struct scan *s, uint64_t journal, uint64_t first, uint64_t last)
{
	const struct sc_state *state = &s->r->state;
	struct damage *d = &s->damage;

	if (!d->journal) {
		d->journal = journal;
		d->pos = journal == state->journal ? state->end : 0;
		d->rows = state->rows;
		d->next = state->next;
	}
	if (!d->first) {
		d->first = first;
		d->last = last;
	}
}

/* Moves the state through a damaged part of the active journal, to END and the offset NEXT. */
static int pass_damage(struct scan *s, uint64_t end, uint64_t next)
{
	struct sc_state *state = &s->r->state;
	const struct sc_bounds bounds = { .end = end, .next.offset = next, .joined = true };
	struct sc_measure m = { .at = *state, .exts = &s->exts };
	int rc = sc_walk_measure(s->log, state->journal, &bounds, &m, s->err);

	note_damage(s, state->journal, m.first, m.last);
	*state = m.at;
	state->end = end;
	if (rc == 0)
		rc = apply_exts(s, sc_bytes_span(&s->exts));
	sc_bytes_clear(&s->exts);
	return rc;
}

/* Were more rows acknowledged than the files have shown so far? */
static bool is_behind(const struct scan *s)
{
	const struct sc_state *state = &s->r->state;

	if (s->damage.first && s->known.last >= state->next)
		return true; /* whatever the count of the rows is, which may be an estimate */
	return s->known.next >= state->next && s->known.rows > state->rows;
}

/* The state becomes the known one, whose counts are exact. */
static void adopt_known(struct scan *s)
{
	struct sc_state *state = &s->r->state;

	if (state->rows != s->known.rows)
		note_damage(s, s->known.journal, MIN(state->next, s->known.last), s->known.last);
	state->next = s->known.last + 1;
	state->last = s->known.last;
	state->rows = s->known.rows;
	state->bytes = s->known.bytes;
	state->commit = s->known.commit;
	state->journal = s->known.journal;
	state->end = s->known.end;
	state->hash = s->known.hash;
	state->last_us = s->known.last_us;
}

/* 0 if it is missing. */
static uint64_t journal_size(const struct sc_log *log, uint64_t name)
{
	char path[PATH_MAX];
	struct stat st;

	sc_journal_path(log, name, path);
	return stat(path, &st) == 0 ? (uint64_t)st.st_size : 0;
}

/* May journal NAME have acknowledged rows that index.state lacks? A replica's would be in its store. */
static bool may_have_unknown_rows(const struct scan *s, uint64_t name)
{
	return !s->known_is_exact && s->known.journal <= name && !sc_log_store(s->log);
}

/* A bad sector is no torn write. As many rows as fit after the state count as lost. */
static int pass_unreadable_end(struct scan *s)
{
	const struct sc_state *state = &s->r->state;
	const uint64_t size = journal_size(s->log, state->journal);
	const uint64_t next = MAX(state->next, s->log->settings.next);

	if (size > state->end && may_have_unknown_rows(s, state->journal))
		return pass_damage(s, size, next + howmany(size - state->end, SC_SHORTEST_LINE));
	if (state->next > state->journal)
		note_damage(s, state->journal, 0, 0);
	return 0;
}

/* The scan reads parts of journal NAME repeatedly. If only some reads fail, rows can pass for a torn write. */
static int refuse_unsteady(struct scan *s, uint64_t name)
{
	char path[PATH_MAX];

	sc_journal_path(s->log, name, path);
	sc_err_set(s->err, SC_E_IO, "cannot read", "its reads fail intermittently");
	sc_err_on(s->err, "journal", path);
	sc_err_next(s->err, "retry, and check the disk");
	return SC_E_IO;
}

/* The rest of the active journal. */
static int scan_tail(struct scan *s)
{
	struct sc_state *state = &s->r->state, found;
	const uint64_t below = s->known.journal > state->journal ? s->known.journal : UINT64_MAX;
	int rc = scan_commits(s, below);
	bool has_failed_here;

	if (rc == 0 && s->known.journal == state->journal && is_behind(s)) {
		/* Another writer may have appended to an older copy. Its rows stay. */
		s->known.end = MAX(s->known.end, state->end + SC_BLOCK_HEAD);
		rc = pass_damage(s, s->known.end, s->known.last + 1);
		adopt_known(s);
		if (rc == 0)
			rc = scan_commits(s, below);
	}
	found = *state;
	if (rc == 0)
		rc = sc_walk_end(s->log, state->journal, below, &found, &s->damage.beyond, s->err);
	if (rc == 0 && found.end > state->end)
		rc = pass_damage(s, found.end, found.next);
	if (rc == 0 && sc_walk_ends_unreadable(s->log, state->journal, state->end))
		return pass_unreadable_end(s);
	has_failed_here = state->end ? s->unread_end == state->end
				     : s->unread_anchor == state->journal;
	return rc == 0 && has_failed_here ? refuse_unsteady(s, state->journal) : rc;
}

/* As sc_walk_anchor; one that does not fit the journal's name is none. */
static int read_anchor(struct scan *s, uint64_t name, struct sc_block *ret_block,
		       struct sc_anchor *ret_anchor, struct sc_walk *walk, struct sc_span *ret_exts)
{
	int rc = sc_walk_anchor(walk, s->log, name, ret_block, ret_anchor, ret_exts, s->err);

	return rc == 1 ? !ret_block->rows && ret_block->first == name : rc;
}

static int foreign(struct scan *s, uint64_t name)
{
	char path[PATH_MAX];

	sc_journal_path(s->log, name, path);
	sc_err_set(s->err, SC_E_DATA, "cannot open the log",
		   "it belongs to another stream, not the one in log.json");
	sc_err_on(s->err, "journal", path);
	sc_err_next(s->err, "move it elsewhere, or restore the matching log.json");
	return sc_log_or_gone(s->log, SC_E_DATA, s->err);
}

/* One segment: what its index says, which fits what came before it. */
static int take_segment(void *arg, const struct sc_segment_info *info, struct sc_err *err)
{
	struct scan *s = arg;
	struct sc_state *state = &s->sealed;
	struct sc_sealed entry;
	char path[PATH_MAX];
	int rc;

	sc_tier_note(info, &entry);
	sc_tier_remember(s->log, &entry);
	sc_log_segment_path(s->log, &entry, path);
	rc = check_join(s, entry.rows_before, &info->tie.before, "segment", path);
	if (rc < 0)
		return rc;
	s->sealed_first = entry.first;
	state->segments++;
	state->sealed_next = state->next = entry.next;
	state->sealed_rows += entry.rows;
	state->sealed_bytes += entry.bytes;
	state->sealed_file_bytes += entry.file_bytes;
	state->rows = entry.rows_before + entry.rows;
	state->bytes = entry.bytes_before + entry.bytes;
	state->last = entry.last;
	state->last_us = entry.last_us;
	state->hash = info->tie.after;
	state->commit = info->tie.commit;
	state->journal = info->tie.journal;
	state->end = info->tie.journal_end;
	if (!s->r->txn)
		return 0;
	return sc_index_put(s->r->txn, SC_T_SEGMENTS, entry.first, &entry, sizeof(entry), err);
}

/* Without an intact anchor, the last segment has the sources and producers. */
static int take_checkpoint(struct scan *s)
{
	struct sc_tier *tier = NULL;
	int rc;

	if (!s->sealed.segments)
		return 0;
	rc = sc_tier_open(s->log, s->sealed_first, s->sealed.last, &tier, s->err);
	if (rc == 0)
		rc = apply_exts(s, sc_segment_info(tier->segment)->tie.checkpoint);
	sc_tier_close(tier);
	return rc;
}

/* 1: journal NAME has an intact anchor; 0. If it is the ACTIVE one, the state moves there. */
static int take_anchor(struct scan *s, uint64_t name, bool active)
{
	struct sc_state *state = &s->r->state;
	struct sc_block block = { .first = 0 };
	struct sc_anchor anchor = { .rows = 0 };
	struct sc_span exts = { NULL, 0 };
	struct sc_walk walk;
	int intact = read_anchor(s, name, &block, &anchor, &walk, &exts), rc = intact;

	if (intact == 1 && !sc_span_is(anchor.stream_id, s->log->settings.stream_id))
		rc = foreign(s, name);
	else if (intact == 1)
		rc = active ? apply_exts(s, exts) : learn_schemas(s, exts);
	if (walk.met_bad_sector)
		s->unread_anchor = name;
	sc_walk_close(&walk);
	if (intact == 0 && active && s->unread_anchor == name)
		return refuse_unsteady(s, name);
	if (intact == 1 && active) {
		state->next = state->journal = name;
		state->last = name - 1; /* or lower, where offsets have a gap */
		state->rows = anchor.rows;
		state->bytes = anchor.bytes;
		state->end = sc_block_size(&block);
		state->hash = block.hash;
		state->last_us = block.appended_us;
		state->commit = block.commit;
	}
	return rc < 0 ? rc : intact;
}

/* A journal after the last intact anchor. Without rows, it was being made when the machine stopped. */
static int scan_unanchored(struct scan *s, uint64_t name)
{
	struct sc_state *state = &s->r->state, found = { .next = name };
	int rc = sc_walk_end(s->log, name, UINT64_MAX, &found, NULL, s->err);
	const bool is_unreadable = sc_walk_ends_unreadable(s->log, name, 0);
	bool has_rows;

	if (s->unread_anchor == name && !is_unreadable)
		return refuse_unsteady(s, name);
	if (s->known.journal < name && is_behind(s))
		adopt_known(s);
	has_rows = found.next != name || (s->known.journal == name && is_behind(s)) ||
		   (may_have_unknown_rows(s, name) && is_unreadable);
	if (rc < 0 || !has_rows) {
		s->r->torn = name;
		return rc;
	}
	note_damage(s, name, state->next < name ? state->next : 0, name - 1);
	if (state->next < name && s->known.journal < name)
		state->rows += name - state->next; /* at most so many are lost before it */
	state->journal = state->next = name;
	state->end = 0;
	return scan_tail(s);
}

static int refuse_damage(struct scan *s)
{
	const struct damage *d = &s->damage;
	char path[PATH_MAX];

	sc_journal_path(s->log, d->journal, path);
	if (d->first && d->last == s->known.last) {
		sc_err_set(s->err, SC_E_DATA, "cannot open",
			   "rows up to offset %llu were acknowledged, but the journals end at %llu",
			   (unsigned long long)d->last, (unsigned long long)d->first - 1);
		sc_err_field_u64(s->err, "last_good", d->first - 1);
	} else {
		sc_walk_damage(s->log, d->journal, d->pos, d->next - 1, s->err);
	}
	if (d->first)
		sc_err_range(s->err, d->first, d->last);
	return refuse(s, "journal", path);
}

/* The rows below NEXT that the files lack are lost, but their offsets are not used again. */
static void give_up(struct scan *s, uint64_t next)
{
	if (s->log->settings.next < next) {
		s->log->settings.next = next;
		s->r->settings_changed = true;
	}
}

/* The end of the log is damaged. HAS_CHECKPOINT: a file before that had the sources and producers. */
static int accept_damage(struct scan *s, bool has_checkpoint)
{
	const struct damage *d = &s->damage;
	struct sc_settings *settings = &s->log->settings;
	const uint64_t next = MAX(s->r->state.next, d->beyond);
	/* An older reindex recorded the damage as an empty hole, and started no journal. */
	const bool was_accepted = next <= settings->next &&
				  sc_hole_accepted(s->log, d->rows, d->rows);
	/* Only the anchor that counted these rows is damaged now. */
	const bool is_known_loss = d->rows < s->r->state.rows && d->beyond <= s->r->state.next &&
				   sc_hole_accepted(s->log, d->rows, s->r->state.rows);
	/* Nothing bounds the offsets that the missing part of a file has assigned. */
	const bool lacks_end = may_have_unknown_rows(s, s->r->state.journal) &&
			       journal_size(s->log, s->r->state.journal) < s->r->state.end;

	s->r->needs_journal = true;
	/* The hash of a lost anchor continues no other file, so it would look like a fork. */
	if (s->known.last < s->known.journal && sc_hash_same(&s->r->state.hash, &s->known.hash))
		s->r->state.hash = sc_block_genesis(settings->stream_id);
	if (has_checkpoint && (!d->first || is_known_loss))
		return 0;
	/* A copy on a read-only disk may have an index.state that is newer than its journal. */
	if (!s->r->txn && s->log->mode == SC_LOG_READ && d->last == s->known.last && d->last)
		return 0;
	if ((lacks_end || !has_checkpoint) && !s->log->tolerant && !was_accepted)
		return refuse_damage(s);
	give_up(s, next);
	if (!was_accepted)
		return 0;
	s->r->settings_changed = true;
	return sc_pair_list_add(&settings->holes, d->rows, s->r->state.rows, s->err);
}

/* No journal has an anchor or a row. A new one is safe only if the old one is known to be empty. */
static int accept_no_journal(struct scan *s, bool has_checkpoint)
{
	struct sc_state *state = &s->r->state;
	const bool was_empty = s->known.next && s->known.rows == state->rows;
	/* It still has its preallocated zeros. */
	const bool looks_empty = s->r->torn == state->next &&
				 journal_size(s->log, s->r->torn) >= SC_JOURNAL_MIN;

	s->r->needs_journal = true;
	if (was_empty && !has_checkpoint) /* later rows must not get earlier times */
		state->last_us = s->known.last_us;
	if ((was_empty && has_checkpoint) || ((was_empty || looks_empty) && s->log->tolerant))
		return 0;
	sc_err_set(s->err, SC_E_DATA, "cannot open", "it has no %sjournal%s",
		   s->r->torn ? "intact " : "", state->segments ? " after its segments" : "");
	if (was_empty || looks_empty)
		return refuse(s, "log", s->log->path);
	sc_log_err(s->log, s->err);
	sc_err_next(s->err, "restore the files in its journal/ directory");
	return sc_log_or_gone(s->log, SC_E_DATA, s->err);
}

/* Finds the end of the log in the COUNT journals that are not sealed. */
static int scan_end(struct scan *s, const uint64_t *names, size_t count)
{
	size_t anchored = 0; /* the journals up to the last intact anchor */
	bool has_checkpoint;
	int rc = 0;

	for (size_t i = 0; rc >= 0 && i < count; i++)
		if ((rc = take_anchor(s, names[i], false)) == 1)
			anchored = i + 1;
	has_checkpoint = anchored || s->sealed.segments || !s->sealed.rows;
	if (rc >= 0)
		rc = anchored ? take_anchor(s, names[anchored - 1], true) : take_checkpoint(s);
	if (rc >= 0 && anchored)
		rc = scan_tail(s);
	for (size_t i = anchored; rc >= 0 && i < count; i++)
		rc = scan_unanchored(s, names[i]);
	if (rc < 0)
		return rc;
	if (is_behind(s))
		adopt_known(s);
	if (s->damage.journal)
		rc = accept_damage(s, has_checkpoint);
	else
		rc = anchored ? 0 : accept_no_journal(s, has_checkpoint);
	if (rc == SC_E_DATA && !has_checkpoint && s->err) {
		const size_t len = strlen(s->err->reason);

		snprintf(s->err->reason + len, sizeof(s->err->reason) - len,
			 "; its sources are lost too, so rows sent again would be stored twice");
	}
	return rc;
}

/*
 * Reads a finished journal, which begins at START, if its holes must be accepted or confirmed, or if
 * it has the log's last row.
 */
static int inspect_journal(struct scan *s, const struct sc_place *start,
			   const struct sc_bounds *bounds)
{
	struct sc_state *state = &s->r->state;
	struct sc_measure m = { .at = { .next = start->journal, .rows = start->rows } };
	const bool has_last = bounds->next.rows == state->rows && start->rows < state->rows;
	uint64_t to;
	int rc;

	if (!s->log->tolerant && !has_last &&
	    !sc_hole_overlaps(s->log, start->rows, bounds->next.rows))
		return 0;
	rc = sc_walk_measure(s->log, start->journal, bounds, &m, s->err);
	if (rc == 0 && has_last && m.at.last)
		state->last = m.at.last;
	if (rc < 0 || !m.lost_to)
		return rc;
	/* The rows after the last damage are counted, but those in it are estimates. */
	to = bounds->next.rows - MIN(m.at.rows - m.lost_to, bounds->next.rows);
	/* So is the count at the end, if the next anchor is damaged too. */
	return note_hole(s, m.lost_from, bounds->joined ? to : MAX(to, m.lost_from + 1));
}

/* The first journal follows the last segment, or is partly in it. */
static int check_first(struct scan *s, const struct sc_place *start)
{
	char path[PATH_MAX];
	struct sc_block block;
	struct sc_anchor anchor;
	struct sc_walk walk;
	struct sc_span exts;
	int rc = read_anchor(s, start->journal, &block, &anchor, &walk, &exts);

	sc_walk_close(&walk);
	if (rc < 0 || start->journal < s->sealed.sealed_next)
		return MIN(rc, 0);
	sc_journal_path(s->log, start->journal, path);
	return check_join(s, start->rows, rc == 1 ? &block.prev : NULL, "journal", path);
}

/* The entries of the journals up to the active one, and the holes between them. */
static int index_journals(struct scan *s, const uint64_t *names, size_t count)
{
	struct sc_state *state = &s->r->state;
	struct sc_place start, next;
	struct sc_anchor anchor;
	int rc = sc_find_start(s->log, state, names[0], &start, NULL, s->err);

	if (rc == 0)
		rc = check_first(s, &start);
	if (state->segments && state->rows == s->sealed.rows)
		state->last = s->sealed.last;
	for (size_t i = 0; rc == 0; i++, start = next) {
		struct sc_journal_entry entry = { 0, start.rows, start.bytes };
		const uint64_t name = names[i];
		struct sc_bounds b = { .following = i + 1 < count ? names[i + 1] : 0 };

		state->journals++;
		rc = put_place(s, name, &start);
		if (rc == 0 && name < state->journal && b.following)
			rc = sc_find_end(s->log, name, b.following, &entry.end, s->err);
		if (rc == 0)
			rc = put_journal(s, name, &entry);
		if (rc < 0 || name == state->journal || !b.following)
			break;
		rc = sc_find_start(s->log, state, b.following, &next, &anchor, s->err);
		if (rc < 0)
			break;
		b.end = entry.end;
		b.next = (struct sc_log_point){ b.following, next.rows, next.bytes, 0 };
		b.joined = anchor.prev_journal == name;
		rc = inspect_journal(s, &start, &b);
		if (rc == 0)
			rc = sc_breaks_list_accepted(s->log, &start, &b, &s->holes, s->err);
	}
	return rc;
}

/* The journals in order; those that were sealed, or that the floor has passed, are left out. */
static int scan_journals(struct scan *s, const struct sc_names *names)
{
	struct sc_state *state = &s->r->state;
	const uint64_t *items = names->items;
	size_t from = 0, count = names->count;
	int rc;

	while (from < count && s->sealed.segments && items[from] <= s->sealed.last)
		from++;
	/* A damaged journal is sealed in several parts. */
	if (from && from < count && items[from - 1] == s->sealed.journal &&
	    s->sealed.next < items[from])
		from--;
	rc = scan_end(s, from < count ? items + from : NULL, count - from);
	if (rc == 0 && s->known.next > state->next)
		give_up(s, s->known.next);
	if (rc < 0 || (s->r->needs_journal && s->r->txn))
		return rc;
	if (s->r->needs_journal && !s->damage.journal) {
		state->journal = state->next;
		state->end = 0;
	}
	s->log->active = state->journal;
	while (from + 1 < count && items[from + 1] <= MIN(state->floor, state->journal))
		from++;
	return from < count && items[from] <= state->journal
		       ? index_journals(s, items + from, count - from)
		       : 0;
}

/* The holes that were found replace those of log.json, so a healed one is forgotten. */
static void note_holes(struct scan *s)
{
	struct sc_pair_list old = s->log->settings.holes;

	s->r->settings_changed |= old.count != s->holes.count ||
				  (old.count && memcmp(old.items, s->holes.items,
						       old.count * sizeof(*old.items)));
	s->log->settings.holes = s->holes;
	s->holes = old;
}

static void read_known(struct scan *s)
{
	struct sc_record record;

	if (sc_record_fetch(s->log, &record, NULL)) {
		s->known = record.state;
		s->known_is_exact = sc_record_ours(s->log, &record);
		s->r->has_record = true;
		s->r->is_original = sc_record_is_original(s->log, &record);
	}
	if (sc_record_has_gone_back(s->log, &s->known)) {
		s->known = s->log->acknowledged;
		s->known_is_exact = true;
	}
}

int sc_recover(struct sc_log *log, struct sc_recovery *r, struct sc_err *err)
{
	struct sc_floor floor;
	struct scan s = { .log = log, .r = r, .err = err };
	struct sc_names names = { NULL, 0 };
	int rc;

	read_known(&s);
	rc = sc_journal_list(log, &names, NULL, err);
	if (rc == 0)
		rc = sc_hole_correct_floor(log, names.count ? names.items[0] : 0, err);
	if (rc < 0) {
		sc_journal_list_done(&names);
		return rc;
	}
	r->settings_changed |= rc == 1;
	floor = log->settings.floor;
	sc_bytes_init(&s.exts, SC_JOURNAL_MAX);
	sc_bytes_init(&s.places, 64u << 20);
	log->active = r->tail = r->torn = 0;
	r->needs_journal = false;
	r->state = s.sealed = (struct sc_state){
		.next = floor.offset,
		.rows = floor.rows,
		.bytes = floor.bytes,
		.floor = floor.offset,
		.floor_rows = floor.rows,
		.floor_bytes = floor.bytes,
		.hash = sc_block_genesis(log->settings.stream_id),
	};
	rc = sc_tier_each(log, take_segment, &s, err);
	r->state = s.sealed;
	if (rc == 0)
		rc = scan_journals(&s, &names);
	if (rc == 0 && r->state.next < log->settings.next)
		r->state.next = log->settings.next; /* what was left out and never given */
	if (rc == 0 && !(r->needs_journal && r->txn)) {
		note_holes(&s);
		if (r->state.rows > r->state.floor_rows && r->state.floor < r->state.next)
			rc = sc_find_first(log, &r->state, err);
	}
	free(s.holes.items);
	sc_bytes_done(&s.exts);
	sc_bytes_done(&s.places);
	sc_journal_list_done(&names);
	return rc;
}
