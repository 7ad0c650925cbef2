/* dl/dl.c: load a shared library at run time. */
#include "dl/dl.h"

#include <dlfcn.h>
#include <string.h>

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
