/*
 * base/absolute.h: absolute paths that keep the user's symbolic links.
 *
 * Owns      nothing; the macro's result lasts until the end of its block.
 * Safety    any thread.
 */
#ifndef SC_BASE_ABSOLUTE_H
#define SC_BASE_ABSOLUTE_H

#include <limits.h>

/* PATH need not exist. A link is resolved only if ".." follows it. False sets errno. */
bool sc_absolute_path(const char *path, char ret_path[PATH_MAX]);

/*
 * For advice that is followed in another directory. It returns PATH itself if the absolute path does not
 * lead to that file, as when this user may not search a parent of the working directory.
 */
const char *sc_absolute_if_usable(const char *path, char buffer[PATH_MAX]);
#define SC_ABSOLUTE(path) sc_absolute_if_usable(path, (char[PATH_MAX]){})

#endif
