/* base/absolute.c: see base/absolute.h. */
#include "base/absolute.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"

bool sc_absolute_path(const char *path, char ret_path[PATH_MAX])
{
	char joined[PATH_MAX];

	if (*path == '/')
		memcpy(ret_path, "/", 2);
	else if (!getcwd(ret_path, PATH_MAX))
		return false;
	while (*(path += strspn(path, "/"))) {
		struct sc_span part = sc_span(path, strcspn(path, "/"));
		int len = snprintf(joined, sizeof(joined), "%s/%.*s", ret_path[1] ? ret_path : "",
				   (int)part.len, part.data);

		path += part.len;
		if (len >= PATH_MAX) {
			errno = ENAMETOOLONG;
			return false;
		}
		if (sc_span_is(part, "..")) {
			if (!realpath(joined, ret_path))
				return false;
		} else if (!sc_span_is(part, ".")) {
			memcpy(ret_path, joined, (size_t)len + 1);
		}
	}
	return true;
}

const char *sc_absolute_if_usable(const char *path, char buffer[PATH_MAX])
{
	struct stat given, absolute;

	if (path[0] == '/' || stat(path, &given) < 0 || !sc_absolute_path(path, buffer) ||
	    stat(buffer, &absolute) < 0)
		return path;
	return given.st_dev == absolute.st_dev && given.st_ino == absolute.st_ino ? buffer : path;
}
