/*
 * Append each line of standard input to a stream in an S3 bucket, then print the whole stream.
 * A line that is reported as stored survives the loss of this process and its machine.
 *
 *     cc -o bucket bucket.c $(pkg-config --cflags --libs sc)
 *     export AWS_ACCESS_KEY_ID=... AWS_SECRET_ACCESS_KEY=... AWS_REGION=...
 *     echo hello | ./bucket s3://my-bucket/my-app/streams cache
 *
 * The bucket must exist. For a provider other than Amazon, also set AWS_ENDPOINT_URL.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sc/streams.h>

#define NOTES "/v1/stream/notes"

static int append_lines(struct sc_streams *store, struct sc_error *error)
{
	char line[4096];

	while (fgets(line, sizeof(line), stdin)) {
		int rc = sc_streams_append(store, NOTES, line, strlen(line), NULL, NULL, error);

		if (rc < 0)
			return rc;
		(void)fprintf(stderr, "stored %s", line);
	}
	return 0;
}

static int print_stream(struct sc_streams *store, struct sc_error *error)
{
	struct sc_streams_reader *reader = NULL;
	const struct sc_streams_chunk *chunk;
	int rc = sc_streams_reader_open(store, NOTES, SC_STREAMS_START, &reader, error);

	while (rc >= 0 && (rc = sc_streams_reader_next(reader, 0, &chunk, error)) > 0)
		printf("%s", chunk->data);
	sc_streams_reader_close(reader);
	return rc;
}

int main(int argc, char **argv)
{
	struct sc_streams_bucket_options options = { 0, 0, 0, 0 }; /* the defaults */
	struct sc_streams *store = NULL;
	struct sc_error error;
	int rc;

	if (argc < 3 || argc > 4) {
		(void)fprintf(stderr, "usage: bucket URL CACHE_DIRECTORY [LEASE_TTL_MS]\n");
		return 2;
	}
	if (argc == 4)
		options.lease_ttl_ms = (uint32_t)strtoul(argv[3], NULL, 10);
	rc = sc_streams_open_bucket(argv[1], argv[2], &options, &store, &error);
	if (rc >= 0)
		rc = sc_streams_create(store, NOTES, "text/plain", &error);
	if (rc >= 0)
		rc = append_lines(store, &error);
	if (rc >= 0)
		rc = print_stream(store, &error);
	if (rc < 0)
		(void)fprintf(stderr, "bucket: %s\n", error.message);
	sc_streams_close(store);
	return rc < 0;
}
