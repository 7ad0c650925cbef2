/* text/width.h: the columns that text occupies on a terminal. */
#ifndef SC_TEXT_WIDTH_H
#define SC_TEXT_WIDTH_H

#include <locale.h>

#include "base/bytes.h"

/* UTF8 is a UTF-8 locale; if it is 0, or a character is invalid or unprintable, that counts as one column. */
size_t sc_width(locale_t utf8, struct sc_span text);

#endif
