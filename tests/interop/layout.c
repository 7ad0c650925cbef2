/* Prints the table of log/layout.c: for sc-log(5) with the argument "man", and otherwise for tests. */
#include "log/layout.h"

#include <stdio.h>
#include <string.h>

static const char *const meanings[] = {
	[SC_IF_DAMAGED_UNUSED] = "unused",   [SC_IF_DAMAGED_REBUILT] = "rebuilt",
	[SC_IF_DAMAGED_REFUSED] = "refused", [SC_IF_DAMAGED_REPAIRED] = "repaired",
	[SC_IF_DAMAGED_DELAYS] = "delays",   [SC_IF_DAMAGED_UNKNOWN] = "unknown",
	[SC_IF_DAMAGED_KEPT] = "kept",
};

int main(int argc, char **argv)
{
	const bool for_manual = argc > 1 && !strcmp(argv[1], "man");

	for (const struct sc_layout_file *f = sc_layout_files; f->name; f++) {
		const char flags[] = { f->flags & SC_LAYOUT_SYNCED ? 'S' : '-',
				       f->flags & SC_LAYOUT_BACKED_UP ? 'B' : '-',
				       f->flags & SC_LAYOUT_ARCHIVED ? 'A' : '-', 0 };

		if (for_manual)
			printf(".It Pa %s Ta %s Ta %s Ta %s Ta %s\n", f->name, f->writer, flags,
			       meanings[f->if_damaged], f->deletable);
		else
			printf("%s %s %s\n", f->name, flags, meanings[f->if_damaged]);
	}
	return fflush(stdout) != 0;
}
