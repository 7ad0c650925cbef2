/*
 * store/ini.h: the syntax of the AWS config and credentials files.
 *
 * Owns      nothing; values are spans of the text.
 * Errors    none: a line that is not understood is ignored.
 * Safety    pure; any bytes are safe input.
 * Source    AWS SDKs and Tools Reference Guide, "Shared config and credentials files".
 */
#ifndef SC_STORE_INI_H
#define SC_STORE_INI_H

#include "base/bytes.h"

/*
 * The value of KEY in [SECTION], or with SUB that of the key SUB nested below KEY. The last one
 * wins. Keys ignore case. A trailing comment and enclosing quotes are removed, except from
 * credential_process, which is a command line.
 */
bool sc_ini_get(struct sc_span text, const char *section, const char *key, const char *sub,
		struct sc_span *ret_value);

#endif
