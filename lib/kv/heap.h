/*
 * kv/heap.h: allocator settings for a process that keeps many databases open.
 *
 * LMDB allocates 1 MiB and 2 MiB for each database, and uses little of either. As mappings of their
 * own they cost no memory. In the heap they do, because calloc clears them or they were used before.
 */
#ifndef SC_KV_HEAP_H
#define SC_KV_HEAP_H

/* Call it before threads open databases. Without it, the other two do nothing. */
void sc_kv_tune_heap(void);
/* Between these calls, glibc maps every block of 1 MiB or more that this thread allocates. */
void *sc_kv_heap_begin_mapping(void);
void sc_kv_heap_end_mapping(void *fillers);

#endif
