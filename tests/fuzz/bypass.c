/* tests/fuzz/bypass.c: a client whose blocks bypass libwebsockets has the same events as one that
 * passes everything through it. Blocks may be tiny here, so that a short input holds many. */
#include <stdint.h>
#include <sys/param.h>

#include "../unit/net/ws/twins.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void run(struct sc_span input, size_t step, bool compress)
{
	struct twins t;

	twins_open(&t, (struct sc_ws_options){ 300, compress }, 2);
	for (size_t at = 0; at < input.len; at += step)
		twins_feed(&t, sc_span(input.data + at, MIN(step, input.len - at)));
	twins_close(&t);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct sc_span input;
	size_t step;

	if (size < 1)
		return 0;
	input = sc_span((const char *)data + 1, size - 1);
	step = 1 + data[0] % (2 * SC_WS_PONGS_MAX); /* a Ping has two bytes or more */
	for (int compress = 0; compress <= sc_ws_can_compress(); compress++)
		run(input, step, compress);
	return 0;
}
