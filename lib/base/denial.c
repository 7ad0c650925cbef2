/* base/denial.c: see base/denial.h. */
#include "base/denial.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/owner.h"

#define GROUP_BYTES 8192 /* of its entry, with the names of its members */

/* The last component of PATH that the caller can reach. False if the caller may read that. */
static bool find_closed(const char *path, char ret_closed[PATH_MAX], struct stat *ret_st)
{
	snprintf(ret_closed, PATH_MAX, "%s", path);
	while (stat(ret_closed, ret_st) < 0) {
		char *slash = strrchr(ret_closed, '/');

		if (errno != EACCES || !slash)
			return false;
		*slash = '\0';
	}
	return faccessat(AT_FDCWD, ret_closed, S_ISDIR(ret_st->st_mode) ? R_OK | X_OK : R_OK,
			 AT_EACCESS) < 0;
}

static bool group_may_read(const char *path, const struct stat *st)
{
	const mode_t needed = S_ISDIR(st->st_mode) ? S_IRGRP | S_IXGRP : S_IRGRP;

	return (st->st_mode & needed) == needed && !sc_owner_has_acl(path);
}

bool sc_denial_name_group(const char *path, struct sc_err *err)
{
	char closed[PATH_MAX], entry[GROUP_BYTES], number[16];
	struct group group, *found = NULL;
	const char *name = number;
	struct stat st;

	if (!find_closed(path, closed, &st) || !group_may_read(closed, &st) ||
	    group_member(st.st_gid))
		return false;
	if (st.st_gid == 0) /* that would open far more than this path */
		return false;
	snprintf(number, sizeof(number), "%u", (unsigned)st.st_gid);
	if (getgrgid_r(st.st_gid, &group, entry, sizeof(entry), &found) == 0 && found)
		name = found->gr_name;
	sc_err_next(err,
		    "the group '%s' may read '%s'; add this user to that group "
		    "with usermod -aG %s USER, and log in again",
		    name, closed, SC_WORD(name));
	return true;
}

void sc_denial_advise(const char *path, struct sc_err *err)
{
	char closed[PATH_MAX];
	struct stat st;

	if (!sc_denial_name_group(path, err) && find_closed(path, closed, &st))
		sc_err_next(err, "'%s' is closed to this user; ask its owner to open it with chmod",
			    closed);
}
