/* capture/watch/difference.h: explains why the messages of two connections do not pair. */
#ifndef SC_CAPTURE_WATCH_DIFFERENCE_H
#define SC_CAPTURE_WATCH_DIFFERENCE_H

#include "capture/watch/pairing.h"

#define SC_DIFFERENCE_SIZE 200

/* The jq paths at which the most similar unpaired messages differ, or "" if they are not JSON. */
void sc_difference_find(const struct sc_pairing *p, char ret_paths[SC_DIFFERENCE_SIZE]);

#endif
