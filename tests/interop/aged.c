/*
 * aged LOG COUNT: creates a log as COUNT sealing runs, five minutes apart and ending now, would leave
 * it. Each segment has one row. Seal it with --target 4K, or they are compacted.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <fcntl.h>

#include "base/file.h"
#include "log/log_internal.h"

#define STEP_US INT64_C(300000000)
#define PADDING 2100

static struct sc_err err;

static void require(bool succeeded, const char *step)
{
	if (succeeded)
		return;
	fprintf(stderr, "aged: cannot %s: %s\n", step, err.reason);
	exit(1);
}

/* The writer syncs its file, so that is in memory, and is then copied. */
static void add_segment(struct sc_log *log, struct sc_state *state, int memory_fd)
{
	const uint64_t offset = state->next;
	const struct sc_segment_begin begin = { .fd = memory_fd,
						.name = "segment",
						.stream_id = sc_log_stream_id(log),
						.level = SC_SEGMENT_LEVEL_FAST };
	const struct sc_segment_tie tie = { .before = state->hash,
					    .after = state->hash,
					    .rows_before = state->rows,
					    .bytes_before = state->bytes,
					    .next = offset + 1,
					    .commit = offset,
					    .journal = offset,
					    .journal_end = SC_JOURNAL_MIN };
	char line[PADDING + 64], path[PATH_MAX];
	int len = snprintf(line, sizeof(line), "[%" PRIu64 ",{\"pad\":\"%0*d\"}]\n", offset,
			   PADDING, 0);
	const struct sc_run run = { .lines = sc_span(line, (size_t)len),
				    .first = offset,
				    .last = offset,
				    .rows = 1,
				    .appended_us = state->last_us + STEP_US };
	struct sc_segment_writer *writer = NULL;
	struct sc_segment_info info;
	int fd;

	require(sc_segment_write_begin(&begin, &writer, &err) == 0, "begin a segment");
	require(sc_segment_write_add(writer, &run, &err) == 0, "add a row");
	require(sc_segment_write_finish(writer, &tie, &info, &err) == 0, "finish a segment");
	sc_segment_write_free(writer);
	sc_tier_path(log, offset, offset, path);
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0666);
	require(sendfile(fd, memory_fd, &(off_t){ 0 }, info.file_bytes) == (ssize_t)info.file_bytes,
		"copy a segment");
	sc_close(&fd);
	state->last = state->rows = state->commit = state->journal = offset;
	state->next = tie.next;
	state->end = tie.journal_end;
	state->bytes += run.lines.len;
	state->last_us = run.appended_us;
}

int main(int argc, char **argv)
{
	struct sc_state state = { .next = 1 };
	struct sc_log *log = NULL;
	char path[PATH_MAX];
	uint64_t count = 0;
	int memory_fd = memfd_create("segment", MFD_CLOEXEC);

	require(argc == 3 && sc_u64_parse(sc_span_str(argv[2]), &count), "run without LOG COUNT");
	require(sc_log_create(argv[1], &(struct sc_log_settings){ 0 }, &err) == 0,
		"create the log");
	require(sc_log_open(argv[1], SC_LOG_APPEND, &log, &err) == 0, "open the log");
	sc_log_file(log, path, SC_SEALED_DIR);
	require(sc_log_mkdir(log, path) == 0, "create its directory of segments");
	state.hash = sc_block_genesis(sc_log_stream_id(log));
	state.last_us = sc_wall_us() - (int64_t)count * STEP_US;
	while (state.rows < count)
		add_segment(log, &state, memory_fd);
	require(sc_journal_remove(log, 1, &err) == 0, "remove the first journal");
	require(sc_journal_begin(log, &state, sc_span(NULL, 0), &err) == 0, "begin a journal");
	require(sc_index_redo(log, &err) == 0, "build the index");
	sc_log_close(log);
	return 0;
}
