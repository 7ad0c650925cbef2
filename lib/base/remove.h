/*
 * base/remove.h: deletes a directory that this process has created, with all that is in it.
 *
 * Owns      nothing.
 * Errors    none. What cannot be deleted stays.
 * Safety    any thread. It follows no link, and enters no other file system.
 * Source    nftw(3).
 */
#ifndef SC_BASE_REMOVE_H
#define SC_BASE_REMOVE_H

void sc_remove_tree(const char *path);

#endif
