/* files.c: new files and directories of a log, with the log's owner, group and mode. */
#include "base/file.h"
#include "base/owner.h"
#include "log/log_internal.h"

void sc_log_model(const struct sc_log *log, char ret_path[PATH_MAX])
{
	sc_log_file(log, ret_path, "log.json");
}

int sc_log_open_file(const struct sc_log *log, const char *path, int flags)
{
	char model[PATH_MAX];

	sc_log_model(log, model);
	return sc_owner_open(path, flags, 0666, model);
}

int sc_log_mkdir(const struct sc_log *log, const char *path)
{
	char model[PATH_MAX];

	sc_log_model(log, model);
	return sc_owner_mkdir(path, model);
}

int sc_log_replace_file(const struct sc_log *log, const char *path, struct sc_span data,
			struct sc_err *err)
{
	char model[PATH_MAX];

	sc_log_model(log, model);
	return sc_replace_file_like(path, data, model, err);
}

int sc_log_check_owner(const struct sc_log *log, struct sc_err *err)
{
	char model[PATH_MAX];

	sc_log_model(log, model);
	if (sc_owner_keeps_access(model))
		return 0;
	sc_err_set(err, SC_E_NOAUTH, "cannot write to",
		   "its owner could not write to files created by this user");
	sc_log_err(log, err);
	sc_err_next(err, "run as the owner of its log.json, or share the log with a group (chgrp "
			 "-R, chmod -R g+w)");
	return SC_E_NOAUTH;
}
