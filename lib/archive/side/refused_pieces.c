/* archive/side/refused_pieces.c: see archive/side/refused_internal.h. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <xxhash.h>

#include "archive/side/refused_internal.h"
#include "base/file.h"
#include "base/owner.h"

#define LIST "refused.json"
#define FORMAT 1
#define FIELDS (sizeof(struct sc_side_piece) / sizeof(uint64_t))

int sc_pieces_add(struct sc_pieces *list, struct sc_side_piece piece, struct sc_err *err)
{
	if (SC_ARRAY_RESERVE(list->items, list->cap, list->count + 1) < 0)
		return sc_err_nomem(err, SC_PIECES_TRIED);
	list->items[list->count++] = piece;
	return 0;
}

bool sc_pieces_have(const struct sc_pieces *list, uint64_t hash)
{
	for (size_t i = 0; i < list->count; i++)
		if (list->items[i].hash == hash)
			return true;
	return false;
}

static void warn_of_damage(const struct sc_archive *archive, const char *key)
{
	struct sc_err warning;

	sc_err_set(&warning, SC_E_DATA, "cannot read the set-aside messages in",
		   "'%s' is damaged or missing", key + strlen(archive->prefix));
	sc_err_on(&warning, "archive", archive->url);
	sc_err_next(&warning, "a log that still has them uploads them again; a restored log gets "
			      "what can be read, so check its refused.jsonl before you recover it; "
			      "to give up an unreadable object, delete it");
	archive->warn(&warning);
}

/* 1; 0 if there is no such object. */
static int get(struct sc_archive *archive, const char *key, struct sc_bytes *text,
	       struct sc_err *err)
{
	struct sc_err why;
	int rc = sc_store_get(archive->store, key, text, NULL, &why);

	if (rc == 0)
		return 1;
	sc_bytes_clear(text);
	if (rc == SC_E_NOLOG || rc == SC_E_DATA || sc_err_is_bad_sector(&why))
		return rc != SC_E_NOLOG;
	return sc_archive_pass(rc, &why, err);
}

static int parse(struct sc_span text, struct sc_pieces *list, struct sc_err *err)
{
	struct sc_json root, pieces, item;
	struct sc_json_walk walk;
	uint64_t n[FIELDS];

	if (sc_json_scan(text, &root, NULL) < 0 || !sc_meta_has_checksum(&root) ||
	    !sc_meta_is_intact(text, &root) || !sc_json_get(&root, "pieces", &pieces) ||
	    pieces.kind != SC_JSON_ARRAY)
		return SC_STORED_DAMAGED;
	sc_json_get_u64(&root, "recovered", &list->recovered);
	sc_json_walk_init(&walk, &pieces);
	while (sc_json_walk_next(&walk, NULL, &item)) {
		struct sc_side_piece piece;

		if (sc_meta_numbers(&item, n, FIELDS) != FIELDS)
			return SC_STORED_DAMAGED;
		memcpy(&piece, n, sizeof(piece));
		if (sc_pieces_add(list, piece, err) < 0)
			return SC_E_NOMEM;
	}
	return SC_STORED_VALID;
}

int sc_pieces_read(struct sc_archive *archive, struct sc_pieces *list, struct sc_err *err)
{
	struct sc_bytes text = { .max = SC_ARCHIVE_JSON_MAX };
	const char *key = SC_NAME_KEY(archive, LIST);
	int rc;

	list->recovered = UINT64_MAX;
	rc = get(archive, key, &text, err);
	if (rc >= 0)
		rc = rc ? parse(sc_bytes_span(&text), list, err) : SC_STORED_ABSENT;
	if (rc == SC_STORED_DAMAGED) {
		list->count = 0;
		warn_of_damage(archive, key);
	}
	sc_bytes_done(&text);
	return rc;
}

static const char *key_of(const struct sc_archive *archive, uint64_t hash, char key[SC_ARCHIVE_KEY])
{
	char name[40];

	snprintf(name, sizeof(name), "refused/%016" PRIx64 ".jsonl", hash);
	sc_archive_name(archive, name, key);
	return key;
}

static int add_listed(void *list, const struct sc_store_item *item, struct sc_err *err)
{
	struct sc_side_piece piece = { .bytes = item->size };
	char *suffix;

	piece.hash = strtoull(strrchr(item->key, '/') + 1, &suffix, 16);
	return strcmp(suffix, ".jsonl") == 0 ? sc_pieces_add(list, piece, err) : 0;
}

int sc_pieces_find(struct sc_archive *archive, struct sc_pieces *list, struct sc_err *err)
{
	return sc_archive_each(archive, "refused/", add_listed, list, err);
}

/* No list names the object, so a failure only wastes space. */
static void delete_piece(struct sc_archiver *archiver, uint64_t hash)
{
	struct sc_archive *archive = &archiver->archive;
	char key[SC_ARCHIVE_KEY];
	struct sc_err why;

	if (sc_store_delete(sc_archive_writable(archiver), key_of(archive, hash, key), &why) < 0)
		archive->warn(&why);
}

int sc_pieces_write(struct sc_archiver *archiver, const struct sc_pieces *old,
		    const struct sc_pieces *list, struct sc_err *err)
{
	struct sc_bytes text = { .max = SC_ARCHIVE_JSON_MAX };
	struct sc_jsonw w = sc_meta_begin(&text, FORMAT, archiver->archive.stream_id);
	uint64_t n[FIELDS];
	int rc;

	sc_jsonw_u64(&w, "recovered", list->recovered);
	sc_jsonw_array(sc_jsonw_newline(&w), "pieces");
	for (size_t i = 0; i < list->count; i++) {
		memcpy(n, &list->items[i], sizeof(n));
		sc_meta_put_tuple(sc_jsonw_newline(&w), n, FIELDS);
	}
	sc_jsonw_end(&w);
	sc_meta_put_checksum(&w, &text);
	rc = sc_jsonw_finish_line(&w) < 0 ? sc_err_nomem(err, SC_PIECES_TRIED)
					  : sc_archive_put(archiver, LIST, &text, err);
	sc_bytes_done(&text);
	for (size_t i = 0; rc == 0 && i < old->count; i++)
		if (!sc_pieces_have(list, old->items[i].hash))
			delete_piece(archiver, old->items[i].hash);
	return rc;
}

int sc_piece_get(struct sc_archive *archive, uint64_t hash, struct sc_bytes *text,
		 struct sc_err *err)
{
	char key[SC_ARCHIVE_KEY];
	int rc = get(archive, key_of(archive, hash, key), text, err);

	/* A private piece must not keep another user from restoring the rows. */
	if (rc == SC_E_NOAUTH && sc_store_folder(archive->store) && err) {
		sc_err_next(err, "its set-aside messages stay in the archive; to get them too, "
				 "ask its owner for read permission");
		archive->warn(err);
		return SC_STORED_DAMAGED;
	}
	if (rc < 0)
		return rc;
	if (text->len && XXH3_64bits(text->data, text->len) == hash)
		return SC_STORED_VALID;
	warn_of_damage(archive, key);
	return rc ? SC_STORED_DAMAGED : SC_STORED_ABSENT;
}

int sc_piece_put(struct sc_archiver *archiver, uint64_t hash, struct sc_span text,
		 const struct stat *original, struct sc_err *err)
{
	char key[SC_ARCHIVE_KEY];

	return sc_store_put_private(sc_archive_writable(archiver),
				    key_of(&archiver->archive, hash, key), text, original, err);
}

void sc_piece_restrict_file(const struct sc_archive *archive, uint64_t hash, const char *name)
{
	const char *directory = sc_store_folder(archive->store);
	char key[SC_ARCHIVE_KEY], path[PATH_MAX];
	struct stat piece;
	int fd;

	if (!directory)
		return;
	snprintf(path, sizeof(path), "%s/%s", directory, key_of(archive, hash, key));
	if (stat(path, &piece) < 0 || (piece.st_mode & S_IROTH))
		return;
	sc_log_file(archive->log, path, name);
	fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	if (fd >= 0)
		sc_owner_restrict(fd, &piece);
	sc_close(&fd);
}

void sc_pieces_restrict(struct sc_archiver *archiver, const struct sc_pieces *list, size_t first,
			const struct stat *original)
{
	char key[SC_ARCHIVE_KEY];

	for (size_t i = first; i < list->count; i++)
		sc_store_restrict(sc_archive_writable(archiver),
				  key_of(&archiver->archive, list->items[i].hash, key), original);
}
