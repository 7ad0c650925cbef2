/*
 * capture/follow.c: --send-follow sends the messages that a file gains during a connection.
 *
 * It polls the path and compares the file's messages with those that the connection has got from it.
 * That also covers a script that empties and rewrites the file, an editor that replaces it, a symbolic
 * link that moves, and a network file system.
 */
#include <stdio.h>
#include <stdlib.h>

#include "base/file.h"
#include "capture/capture_internal.h"

#define TRIED "cannot follow the message files"
#define POLL_MS 50
#define REWRITE_US 2000000 /* for which missing messages may just not have been written yet */

static bool has_changed(const char *path, const struct stat *before)
{
	struct stat now = { 0 };

	(void)stat(path, &now);
	return now.st_ino != before->st_ino || now.st_size != before->st_size ||
	       now.st_ctim.tv_sec != before->st_ctim.tv_sec ||
	       now.st_ctim.tv_nsec != before->st_ctim.tv_nsec;
}

static size_t count_messages(struct sc_span list)
{
	size_t count = 0;

	for (; list.len; count++)
		sc_span_split(&list, '\0');
	return count;
}

/* Appends the messages of AFTER that BEFORE lacks. Each copy counts, so that one can subscribe again. */
static int compare(struct sc_span before, struct sc_span after, struct sc_bytes *added,
		   size_t *ret_removed)
{
	struct sc_table_entry *entries = sc_calloc(count_messages(before) + 1, sizeof(*entries));
	struct sc_table unmatched = { 0 };
	int rc = 0;

	if (!entries)
		return SC_E_NOMEM;
	for (size_t i = 0; before.len; i++)
		sc_table_insert(&unmatched, &entries[i], sc_span_split(&before, '\0'));
	while (rc == 0 && after.len) {
		struct sc_span message = sc_span_split(&after, '\0');
		struct sc_table_entry *match = sc_table_find(&unmatched, message);

		if (match)
			sc_table_remove(&unmatched, match);
		else
			rc = SC_BYTES_JOIN(added, message, SC_SPAN("\0"));
	}
	if (rc == 0)
		*ret_removed = unmatched.count;
	sc_table_done(&unmatched);
	free(entries);
	return rc;
}

/* A message that stays out of the file was removed on purpose, and is new if it comes back. */
static int forget_removals(struct sc_feed_connection *c, struct sc_feed_file *file)
{
	char text[1200];

	if (!file->removed || sc_mono_us() - file->changed_us < REWRITE_US)
		return 0;
	snprintf(text, sizeof(text),
		 "messages that were removed from '%s' stay in effect until a reconnect; to "
		 "unsubscribe now, append the feed's request for that",
		 file->path);
	sc_pipe_warning(c->pipe, text);
	file->removed = 0;
	sc_bytes_wipe(&file->sent);
	return sc_bytes_put(&file->sent, file->messages.data, file->messages.len);
}

static int queue_additions(struct sc_feed_connection *c, struct sc_feed_file *file)
{
	struct sc_bytes *queue = &c->sender.opening;
	const size_t queued = queue->len;
	int rc;

	sc_feed_sender_reread(c, file);
	file->changed_us = sc_mono_us();
	rc = compare(sc_bytes_span(&file->sent), sc_bytes_span(&file->messages), queue,
		     &file->removed);
	return rc < 0 ? rc : SC_BYTES_JOIN(&file->sent, sc_span_skip(sc_bytes_span(queue), queued));
}

static void poll_files(void *arg)
{
	struct sc_feed_connection *c = arg;
	struct sc_err err;

	sc_timer_start(c->follow_timer, POLL_MS);
	if (!sc_client_is_open(c->client))
		return;
	for (size_t i = 0; i < c->o->send_files.count; i++) {
		struct sc_feed_file *file = &c->sender.files[i];
		const bool changed = !sc_feed_file_is_pipe(file->path) &&
				     has_changed(file->path, &file->version);
		int rc = changed ? queue_additions(c, file) : forget_removals(c, file);

		if (rc < 0) {
			sc_err_nomem(&err, TRIED);
			sc_pipe_give_up(c->pipe, &err);
			return;
		}
		if (changed)
			sc_feed_sender_continue(c);
	}
}

int sc_feed_follow_init(struct sc_feed_connection *c, struct sc_err *err)
{
	bool has_file = false;
	int rc;

	for (size_t i = 0; i < c->o->send_files.count; i++)
		has_file |= !sc_feed_file_is_pipe(c->o->send_files.items[i]);
	if (!has_file)
		return sc_opt_clash(err, "cannot start",
				    "--send-follow requires --send-file with a regular file",
				    "append the messages to a file, and name that");
	rc = sc_timer_new(c->pipe->loop, poll_files, c, &c->follow_timer, err);
	if (rc == 0)
		sc_timer_start(c->follow_timer, POLL_MS);
	return rc;
}
