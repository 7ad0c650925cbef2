/* text/width.c: see text/width.h. */
#include "text/width.h"

#include <stdlib.h>
#include <wchar.h>

#include "base/utf8.h"

size_t sc_width(locale_t utf8, struct sc_span text)
{
	locale_t previous = uselocale(utf8);
	size_t width = 0;

	while (text.len) {
		const int len = sc_utf8_char(text.data, text.len);
		const int columns =
			len > 1 ? wcwidth((wchar_t)sc_utf8_code_point(text.data, (size_t)len)) : 1;

		width += columns < 0 ? 1 : (size_t)columns;
		text = sc_span_skip(text, (size_t)abs(len));
	}
	uselocale(previous);
	return width;
}
