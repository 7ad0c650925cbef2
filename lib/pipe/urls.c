/* pipe/urls.c: see pipe/urls.h. */
#include "pipe/urls.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "cli/program.h"
#include "log/directory.h"
#include "net/url.h"

struct entry {
	struct sc_url url;
	char where[300];
	bool durable;
};

static int refuse_directory(const char *program, const char *path, struct sc_err *err)
{
	const char *reader = sc_log_is_archive(path) ? "sc-catchup" : "sc-log read";

	sc_err_set(err, SC_E_USAGE, "cannot start", "'%s' is a directory, not a server's URL",
		   path);
	return sc_err_next(err, "without a server, use: %s %s",
			   strcmp(program, "sc-pub") == 0 ? "sc-log append" : reader,
			   SC_WORD(path));
}

int sc_urls_from_operands(const char *program, bool reads_rows, char *const *operands,
			  struct sc_urls *ret_urls, struct sc_err *err)
{
	size_t count = 1;

	if (!operands[0]) {
		sc_err_set(err, SC_E_USAGE, "cannot start", "URL is missing");
		return sc_err_next(err, "see '%s -h'", program);
	}
	if (!strchr(operands[0], ':') && access(operands[0], F_OK) == 0 &&
	    sc_log_presence(operands[0]) == SC_LOG_PRESENT)
		return refuse_directory(program, operands[0], err);
	for (; operands[count]; count++) {
		if (strchr(operands[count], ':'))
			continue;
		/* More likely a file name or an option's value than a mistyped URL. */
		sc_err_set(err, SC_E_USAGE, "cannot start", "unexpected argument '%s'",
			   operands[count]);
		return reads_rows ? sc_err_next(err, SC_INPUT_ADVICE)
				  : sc_err_next(err, "see '%s -h'", program);
	}
	*ret_urls = (struct sc_urls){ (const char *const *)operands, count };
	return 0;
}

static const char *protocol_name(const struct entry *e)
{
	return e->durable ? "Durable Streams" : "streamcast";
}

static struct sc_span path_of(const struct entry *e)
{
	return sc_span(e->url.target, strcspn(e->url.target, "?"));
}

/* Compares entry N with those before it. */
static int check_entry(const struct entry *entries, size_t n, struct sc_err *err)
{
	const struct entry *first = &entries[0], *e = &entries[n];
	struct sc_span path = path_of(e), first_path = path_of(first);

	if (e->durable != first->durable) {
		sc_err_set(err, SC_E_USAGE, "", "it is a %s URL, but URL 1 is a %s URL",
			   protocol_name(e), protocol_name(first));
		return sc_err_next(err, "list only servers of one protocol");
	}
	if (!sc_span_equal(path, first_path)) {
		sc_err_set(err, SC_E_USAGE, "", "its path is '%.*s', but that of URL 1 is '%.*s'",
			   (int)path.len, path.data, (int)first_path.len, first_path.data);
		return sc_err_next(err,
				   "the URLs are alternative servers of one stream; run one "
				   "process for each stream, and to feed one script from them, see "
				   "\"Follow several logs\" in sc-guide(7)");
	}
	if (strcmp(e->url.target, first->url.target) != 0) {
		sc_err_set(err, SC_E_USAGE, "", "its query differs from that of URL 1");
		return sc_err_next(err, "give every URL the same query");
	}
	for (size_t i = 0; i < n; i++) {
		if (strcmp(e->where, entries[i].where) != 0)
			continue;
		sc_err_set(err, SC_E_USAGE, "", "URL %zu already names server '%s'", i + 1,
			   e->where);
		return sc_err_next(err, "list each server once");
	}
	return 0;
}

static int read_entry(const char *text, enum sc_protocol said, const char *option, struct entry *e,
		      struct sc_err *err)
{
	int rc = sc_protocol_choose(text, said, option, &e->durable, err);

	if (rc < 0 && option) /* it suits URL 1, so the mistake is the mix of protocols */
		rc = sc_protocol_choose(text, said, NULL, &e->durable, err);
	if (rc == 0)
		rc = sc_url_parse(text, &e->url, err);
	if (rc == 0)
		sc_url_where(&e->url, e->where, sizeof(e->where));
	return rc;
}

int sc_urls_check(const struct sc_urls *urls, enum sc_protocol said, const char *option,
		  bool *ret_durable, struct sc_err *err)
{
	struct entry *entries;
	int rc = sc_protocol_choose(urls->items[0], said, option, ret_durable, err);

	if (rc < 0 || urls->count < 2)
		return rc;
	entries = sc_calloc(urls->count, sizeof(*entries));
	if (!entries)
		return sc_err_nomem(err, "cannot use the URLs");
	for (size_t i = 0; i < urls->count && rc == 0; i++) {
		rc = read_entry(urls->items[i], said, option, &entries[i], err);
		if (rc == 0)
			rc = check_entry(entries, i, err);
		if (rc < 0 && err)
			snprintf(err->tried, sizeof(err->tried), "cannot use URL %zu", i + 1);
	}
	for (size_t i = 0; i < urls->count; i++)
		sc_url_done(&entries[i].url);
	free(entries);
	return rc;
}

void sc_urls_fill(const struct sc_urls *urls, struct sc_client_options *options)
{
	options->url = urls->items[0];
	options->servers = urls->items;
	options->server_count = urls->count;
}
