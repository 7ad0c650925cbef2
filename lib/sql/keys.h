/*
 * sql/keys.h: keys that differ only in case. SQL ignores case, so a view calls the key "T" beside "t"
 * something like T_4. If a script may mean such a key, every word with that spelling gets one other
 * name, in the script and in all views. That cannot change what a name refers to.
 */
#ifndef SC_SQL_KEYS_H
#define SC_SQL_KEYS_H

#include "sql/edit.h"

#define SC_SQL_INTERNAL_SIZE 48

struct sc_sql_key {
	const char **names; /* its spelling, and then the generated names that views have for it */
	size_t count, capacity;
	bool plain;     /* some view has it under its own spelling */
	bool ambiguous; /* a file has two columns for it, or one that may only look like it */
	bool keyword, reserved;
	enum {
		SC_KEY_UNCHANGED,
		SC_KEY_GENERATED, /* it has one generated name, so the views can stay as they are */
		SC_KEY_INTERNAL,
	} renaming;
	bool in_labels; /* the current statement selects it by its spelling */
};

/* A column or struct member of a view. */
struct sc_sql_column {
	char *name, *key; /* owned */
	size_t view;
	int field_id; /* 0 in a file */
	bool is_member;
	bool ambiguous;
};

struct sc_sql_keys {
	struct sc_sql_column *columns; /* of all views, depth first */
	size_t column_count, column_capacity;
	struct sc_sql_key *items;
	size_t count, capacity;
	const struct sc_sql_key *renamed; /* one that is not SC_KEY_UNCHANGED, or NULL */
	bool internal;  /* some key is SC_KEY_INTERNAL */
	bool any_keys;  /* some value may accept any key, as JSON and maps do */
	const char *msg_name; /* of a key msg beside rows without a schema, or NULL */
	bool msg_has_keys;    /* that key is not a scalar */
};

/* keys.c: chooses the names for the whole script, and renames the views. */
void sc_sql_keys_plan(struct sc_edit *e);
void sc_sql_keys_done(struct sc_sql_keys *keys);
/*
 * The name that stands for names[VARIANT]. The internal names of one key differ only in case, so
 * they are the same to DuckDB, which keeps their case in results.
 */
const char *sc_sql_keys_name(const struct sc_sql_keys *keys, const struct sc_sql_key *key, size_t variant,
			 char buffer[SC_SQL_INTERNAL_SIZE]);
struct sc_sql_key *sc_sql_keys_find(const struct sc_sql_keys *keys, struct sc_sql_token token);
/* The key whose generated name, names[*RET_VARIANT], the token is. */
struct sc_sql_key *sc_sql_keys_find_generated(const struct sc_sql_keys *keys, struct sc_sql_token token,
					  size_t *ret_variant);
/* Whether the string is in a place where it can name a column or member. */
bool sc_sql_keys_is_name_string(const struct sc_edit *e, size_t at);
/* Whether it is an alias or the member of a new struct. */
bool sc_sql_keys_is_new_string(const struct sc_edit *e, size_t at);

/* keys_view.c */
void sc_sql_keys_read_views(struct sc_edit *e);
void sc_sql_keys_rename_views(struct sc_edit *e);
/* Whether the name of the view itself is such a key. */
bool sc_sql_keys_renames_view(const struct sc_sql_view *view);
/* The name that a column or member of a log has in rewritten statements. */
const char *sc_sql_keys_field_name(const struct sc_sql_view *view, const struct sc_iceberg_field *field,
				   char buffer[SC_SQL_INTERNAL_SIZE]);
/* Appends VALUE, which is all of FIELD, with such names for its members. */
void sc_sql_keys_put_field(const struct sc_sql_view *view, const struct sc_iceberg_field *field,
			   const char *value, struct sc_db_text *text);
/* Renames the columns of the files that the statement itself reads. */
void sc_sql_keys_rename_files(struct sc_edit *e);
/* Gives the file of a COPY statement the names that the user knows, and warns of generated ones. */
void sc_sql_keys_restore_in_copy(struct sc_edit *e);

/* keys_edit.c: the first change of a statement, and the correction once it is otherwise valid. */
void sc_sql_keys_rename(struct sc_edit *e);
void sc_sql_keys_spare_json(struct sc_edit *e);

/* keys_check.c: refuses a statement in which a key may give another value. */
void sc_sql_keys_check(struct sc_edit *e);
/* Before that: renames a generated name at the end of a JSON path into a struct, as in data->>'T_7'. */
void sc_sql_keys_rename_paths(struct sc_edit *e);
void sc_sql_keys_refuse(struct sc_edit *e, const struct sc_sql_key *key);

#endif
