/*
 * dist/glibc.c: the functions of glibc 2.35 and 2.36 that Debian 12's builds of the bundled libraries call.
 *
 * `archives` makes such a library depend on this one instead of libc and libm, so that the loader
 * accepts it on glibc 2.34. Every other symbol still resolves to the system's C library.
 */
#include <complex.h>
#include <dlfcn.h>
#include <errno.h>
#include <link.h>
#include <math.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/random.h>

/* It cannot report a failure, so glibc's also ends the process. */
void arc4random_buf(void *buffer, size_t size)
{
	char *at = buffer;

	while (size > 0) {
		ssize_t got = getrandom(at, size, 0);

		if (got < 0 && errno == EINTR)
			continue;
		if (got <= 0)
			abort();
		at += got;
		size -= (size_t)got;
	}
}

uint32_t arc4random(void)
{
	uint32_t value;

	arc4random_buf(&value, sizeof(value));
	return value;
}

/* The same function under another name, because a call of hypot would come back here. */
double hypot(double x, double y)
{
	return cabs(__builtin_complex(x, y));
}

struct search {
	uintptr_t address;
	struct dl_find_object *found;
};

/* NOLINTBEGIN(performance-no-int-to-ptr): the loader gives addresses as integers */
static int examine_object(struct dl_phdr_info *object, size_t size, void *arg)
{
	const struct search *search = arg;
	uintptr_t start = UINTPTR_MAX, end = 0, frames = 0;

	(void)size;
	for (size_t i = 0; i < object->dlpi_phnum; i++) {
		const ElfW(Phdr) *segment = &object->dlpi_phdr[i];
		uintptr_t at = object->dlpi_addr + segment->p_vaddr;

		if (segment->p_type == PT_GNU_EH_FRAME)
			frames = at;
		if (segment->p_type != PT_LOAD)
			continue;
		if (at < start)
			start = at;
		if (at + segment->p_memsz > end)
			end = at + segment->p_memsz;
	}
	if (search->address < start || search->address >= end)
		return 0;
	*search->found = (struct dl_find_object){ .dlfo_map_start = (void *)start,
						  .dlfo_map_end = (void *)end,
						  .dlfo_eh_frame = (void *)frames };
	return 1;
}
/* NOLINTEND(performance-no-int-to-ptr) */

/* For libgcc's unwinder, which does not read dlfo_link_map. */
int _dl_find_object(void *address, struct dl_find_object *result)
{
	struct search search = { (uintptr_t)address, result };

	return dl_iterate_phdr(examine_object, &search) ? 0 : -1;
}
