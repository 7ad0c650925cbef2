/*
 * Append a row to a log, print the log, and follow it for TIMEOUT_MS after its last row.
 *
 *     cc -o log log.c $(pkg-config --cflags --libs sc)
 *     ./log trades '{"price":101.5}'
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sc/log.h>

static const char schema[] = "{\"type\":\"object\",\"required\":[\"price\"],"
			     "\"properties\":{\"price\":{\"type\":\"number\"}}}";

int main(int argc, char **argv)
{
	int rc, timeout_ms = argc > 3 ? (int)strtol(argv[3], NULL, 10) : 0;
	struct sc_log_writer *writer = NULL;
	struct sc_log_reader *reader = NULL;
	const struct sc_log_row *row;
	struct sc_error error;

	if (argc < 3) {
		fprintf(stderr, "usage: log LOG ROW [TIMEOUT_MS]\n");
		return 2;
	}
	rc = sc_log_writer_create(argv[1], schema, &writer, &error);
	if (rc == SC_ERROR_EXISTS)
		rc = sc_log_writer_open(argv[1], &writer, &error);
	if (rc >= 0)
		rc = sc_log_writer_append(writer, argv[2], strlen(argv[2]), NULL, &error);
	if (rc >= 0)
		rc = sc_log_reader_open(argv[1], SC_LOG_START, &reader, &error);
	while (rc >= 0 && (rc = sc_log_reader_next(reader, timeout_ms, &row, &error)) > 0) {
		printf("[%" PRIu64 ",%s]\n", row->offset, row->json);
		fflush(stdout);
	}
	if (rc < 0)
		fprintf(stderr, "log: %s\n", error.message);
	sc_log_reader_close(reader);
	sc_log_writer_close(writer);
	return rc < 0;
}
