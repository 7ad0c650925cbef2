/* kv/heap.h: allocator settings for a process that keeps many databases open. */
#ifndef SC_KV_HEAP_H
#define SC_KV_HEAP_H

#include <malloc.h>

/*
 * LMDB allocates 2 MiB with calloc for each database, and uses little of it. As a mapping of its
 * own that costs no memory, but glibc stops mapping blocks of a size once it has freed one.
 */
static inline void sc_kv_tune_heap(void)
{
#ifdef M_MMAP_THRESHOLD
	mallopt(M_MMAP_THRESHOLD, 2 << 20);
	mallopt(M_TRIM_THRESHOLD, 4 << 20); /* twice that, as glibc would choose */
#endif
}

#endif
