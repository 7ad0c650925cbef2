/*
 * Append an order to a stream and print the stream. A second run does not store the order again.
 *
 *     cc -o streams streams.c $(pkg-config --cflags --libs sc)
 *     ./streams store
 */
#include <stdio.h>
#include <string.h>

#include <sc/streams.h>

int main(int argc, char **argv)
{
	const char *path = "/v1/stream/orders", *order = "{\"item\":\"tea\"}";
	struct sc_streams_producer producer = { "checkout", 0, 0 }; /* id, epoch, sequence */
	struct sc_streams_reader *reader = NULL;
	const struct sc_streams_chunk *chunk;
	struct sc_streams *store = NULL;
	struct sc_error error;
	int rc;

	if (argc != 2) {
		fprintf(stderr, "usage: streams DIRECTORY\n");
		return 2;
	}
	rc = sc_streams_open(argv[1], &store, &error);
	if (rc >= 0)
		rc = sc_streams_create(store, path, "application/json", &error);
	if (rc >= 0)
		rc = sc_streams_append(store, path, order, strlen(order), &producer, NULL, &error);
	if (rc >= 0)
		rc = sc_streams_reader_open(store, path, SC_STREAMS_START, &reader, &error);
	while (rc >= 0 && (rc = sc_streams_reader_next(reader, 0, &chunk, &error)) > 0)
		puts(chunk->data);
	if (rc < 0)
		fprintf(stderr, "streams: %s\n", error.message);
	sc_streams_reader_close(reader);
	sc_streams_close(store);
	return rc < 0;
}
