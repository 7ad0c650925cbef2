/* dl/dl.c: load a shared library at run time. */
#include "dl/dl.h"

#include <dlfcn.h>
#include <link.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"

bool sc_dl_program_directory(char ret_path[PATH_MAX])
{
	char program[PATH_MAX];
	/* Not realpath: the link of a replaced file ends in " (deleted)", and names nothing. */
	ssize_t len = readlink("/proc/self/exe", program, sizeof(program) - 1);

	if (len < 0)
		return false;
	program[len] = 0;
	return sc_path_parent(program, ret_path) >= 0;
}

static struct link_map *own_object(void)
{
	static const char anchor = 1;
	void *map = NULL;
	Dl_info info;

	return dladdr1(&anchor, &info, &map, RTLD_DL_LINKMAP) ? map : NULL;
}

bool sc_dl_is_static(void)
{
	return !own_object();
}

bool sc_dl_beside_library(const char *name, char ret_file[PATH_MAX])
{
	struct link_map *map = own_object();
	char directory[PATH_MAX];

	/* Unlike l_name, the origin is absolute, and so survives a change of directory. */
	return map && map->l_name[0] && dlinfo(map, RTLD_DI_ORIGIN, directory) == 0 &&
	       snprintf(ret_file, PATH_MAX, "%s/%s", directory, name) < PATH_MAX;
}

static bool find_installed(const char *name, char ret_file[PATH_MAX])
{
	char bin[PATH_MAX];

	if (sc_dl_beside_library(name, ret_file) && access(ret_file, F_OK) == 0)
		return true;
	return sc_dl_program_directory(bin) &&
	       snprintf(ret_file, PATH_MAX, "%s/../lib/sc/%s", bin, name) < PATH_MAX &&
	       access(ret_file, F_OK) == 0;
}

bool sc_dl_find(const char *variable, const char *name, char ret_file[PATH_MAX])
{
	const char *file = secure_getenv(variable);
	bool given = file && *file;

	/* dlopen would not look for a bare name in the working directory. */
	if (given ? !realpath(file, ret_file) : !find_installed(name, ret_file))
		(void)snprintf(ret_file, PATH_MAX, "%s", given ? file : name);
	return given;
}

static const char *failure(void)
{
	const char *why = dlerror();

	return why ? why : "a symbol has no address";
}

const char *sc_dl_load(const char *file, const struct sc_dl_symbol *symbols, size_t count)
{
	/* Lazy, because binding every function of a large library takes longer than a short run. */
	void *handle = dlopen(file, RTLD_LAZY | RTLD_LOCAL);

	if (!handle)
		return failure();
	for (size_t i = 0; i < count; i++) {
		void *address = dlsym(handle, symbols[i].name);

		if (!address)
			return failure();
		/* POSIX gives pointers to functions and to objects the same size. */
		memcpy(symbols[i].pointer, &address, sizeof(address));
	}
	return NULL;
}
