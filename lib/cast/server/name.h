/*
 * cast/server/name.h: which stream the path of a request names.
 *
 * Owns      nothing.
 * Errors    none: any bytes are a name.
 * Safety    the loop's thread.
 * Source    the URL standard, "path percent-encode set"; man/sc-wire.7, "CONNECTING".
 */
#ifndef SC_CAST_SERVER_NAME_H
#define SC_CAST_SERVER_NAME_H

#include "cast/server/app.h"

/*
 * SENT, if a stream has that name. Otherwise SENT without the escapes that a browser adds, which may be
 * in BUFFER. Permissions must be tested against the result, which need not name a stream.
 */
struct sc_span sc_name_resolve(const struct sc_app *app, struct sc_span sent,
			       char buffer[SC_HOST_NAME_MAX]);

#endif
