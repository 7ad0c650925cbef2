/* base/advice.c: see base/advice.h. */
#include "base/advice.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#define FORMAT_SIZE 1024
#define CUT_MARGIN 4 /* a text is cut between characters, so it may not fill its buffer */

struct sc_commands sc_advice_format(sc_advice_printer *print, char *ret_text, size_t size,
				    const char *format, va_list args)
{
	struct sc_commands commands = { .edges = 0 };
	size_t positions[SC_COMMAND_EDGES_MAX], len = 0;
	char unmarked[FORMAT_SIZE] = "";

	if (!strstr(format, SC_CMD)) {
		print(ret_text, size, format, args);
		return commands;
	}
	assert(strlen(format) < sizeof(unmarked));
	for (; *format; format++) {
		if (*format != SC_CMD[0]) {
			unmarked[len++] = *format;
		} else if (commands.edges < SC_COMMAND_EDGES_MAX) {
			va_list copy;

			va_copy(copy, args);
			print(ret_text, size, unmarked, copy);
			va_end(copy);
			positions[commands.edges++] = strlen(ret_text);
		}
	}
	print(ret_text, size, unmarked, args);
	len = strlen(ret_text);
	if (len + CUT_MARGIN >= size)
		commands.edges = 0;
	for (size_t i = 0; i < commands.edges; i++)
		commands.from_end[i] = (uint16_t)(len - positions[i]);
	return commands;
}

void sc_commands_add_quoted(struct sc_commands *commands, const char *text, const char *quote,
			    struct sc_commands quoted)
{
	const char *start = strstr(text, quote);

	if (!start)
		return;
	quoted.edges = (uint16_t)MIN(quoted.edges, SC_COMMAND_EDGES_MAX - commands->edges);
	for (size_t i = 0; i < quoted.edges; i++)
		quoted.from_end[i] += (uint16_t)(strlen(start) - strlen(quote));
	for (size_t i = 0; i < commands->edges; i++)
		quoted.from_end[quoted.edges++] = commands->from_end[i];
	*commands = quoted;
}
