/* tests/unit/log/forge.h: changes that leave a file well-formed, so that only one checksum shows them. */
#ifndef SC_TESTS_LOG_FORGE_H
#define SC_TESTS_LOG_FORGE_H

#include "help.h"
#include "log/format/block.h"
#include "log/format/segment_internal.h"

/* Reads PATH into FILE, and returns the first TEXT in it. */
static inline char *forge_find(const char *path, const char *text, struct sc_bytes *file)
{
	char *found;

	sc_bytes_init(file, 1U << 24);
	CHECK_OK(sc_read_file(path, file, &err), &err);
	found = memmem(file->data, file->len, text, strlen(text));
	if (!found)
		FAIL("'%s' is not in %s", text, path);
	return found;
}

/* Overwrites PATH in place, and frees FILE. */
static inline void forge_save(const char *path, struct sc_bytes *file)
{
	const int fd = open(path, O_WRONLY);

	CHECK_OK(sc_write_all(fd, file->data, file->len, path, &err), &err);
	close(fd);
	sc_bytes_done(file);
}

static inline void forge_next_digit(char *at)
{
	while (*at < '0' || *at > '9')
		at++;
	*at = *at == '7' ? '8' : '7';
}

/* Changes the first digit after TEXT. */
static inline void forge_digit(const char *path, const char *text)
{
	struct sc_bytes file;

	forge_next_digit(forge_find(path, text, &file) + strlen(text));
	forge_save(path, &file);
}

/* The block that contains TEXT becomes an intact block of another chain, or with FORKS, its first. */
static inline void forge_block(const char *path, const char *text, bool forks)
{
	struct sc_bytes file;
	struct sc_block block;
	char *found = forge_find(path, text, &file), *head = found;

	while (!sc_block_parse(head, &block))
		head--;
	if (forks)
		forge_next_digit(found + strlen(text));
	else
		block.prev.bytes[0] ^= 1;
	sc_block_seal(head, &block);
	forge_save(path, &file);
}

/* Changes the first digit after TEXT in a segment's index, and corrects the checksum of that. */
static inline void forge_index(const char *path, const char *text)
{
	struct sc_bytes file;
	char *found = forge_find(path, text, &file);
	char *tag = memmem(file.data, file.len, sc_segment_tag, SC_INDEX_TAG_LEN);
	char *hash = tag + SC_INDEX_TAG_LEN;
	const size_t json_len = sc_get_le32(tag - 4) - SC_INDEX_TAG_LEN - SC_HASH_LEN;

	forge_next_digit(found + strlen(text));
	memcpy(hash, sc_hash_of(hash + SC_HASH_LEN, json_len).bytes, SC_HASH_LEN);
	forge_save(path, &file);
}

#endif
