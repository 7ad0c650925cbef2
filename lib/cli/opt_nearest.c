/* cli/opt_nearest.c: suggestions for misspelled names. */
#include <string.h>
#include <sys/param.h>

#include "cli/opt.h"

/* Edits (insert, delete, replace, swap of neighbours) between two short words. */
static size_t distance(const char *a, const char *b)
{
	size_t row[3][66], *two = row[0], *last = row[1], *now = row[2], *free_row;
	size_t la = strlen(a), lb = strlen(b);

	if (la > 64 || lb > 64)
		return SIZE_MAX;
	for (size_t j = 0; j <= lb; j++)
		last[j] = two[j] = j;
	for (size_t i = 1; i <= la; i++) {
		now[0] = i;
		for (size_t j = 1; j <= lb; j++) {
			now[j] = last[j - 1] + (a[i - 1] != b[j - 1]);
			now[j] = MIN(now[j], MIN(last[j], now[j - 1]) + 1);
			if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
				now[j] = MIN(now[j], two[j - 2] + 1);
		}
		free_row = two;
		two = last;
		last = now;
		now = free_row;
	}
	return last[lb];
}

const char *sc_opt_nearest(const char *word, const char *const *names, size_t count)
{
	size_t best = 1 + strlen(word) / 4;
	const char *near = NULL;

	for (size_t i = 0; i < count; i++) {
		size_t d = distance(word, names[i]);

		/* Of a one-letter word everything short is near. */
		if (d <= best && d < strlen(names[i]) && (!near || d < best)) {
			best = d;
			near = names[i];
		}
	}
	return near;
}
