/* run.c: before and after every run: the connection's options, loss reports, the exit status. */
#include <stdlib.h>

#include "base/jsonw.h"
#include "sc-node.h"

#define DEFAULT_WINDOW 64 /* of the subcommands without --window */

struct node_opts complete_options(const struct node_opts *given)
{
	struct node_opts o = *given;
	struct sc_node_link_options *link = &o.hub.link;
	const char *url = o.url ? o.url : getenv("SC_BROKER_URL");
	const char *token = o.token_file ? NULL : getenv("SC_TOKEN");

	link->connection = SC_CLIENT_OPTIONS_STANDARD;
	link->connection.url = url && *url ? url : "ws://127.0.0.1:1234";
	link->connection.token_file = o.token_file;
	sc_net_way_fill(&o.way, &link->connection);
	link->token = token && *token ? token : NULL;
	link->window = o.window ? (size_t)o.window : DEFAULT_WINDOW;
	o.hub.say = sc_say_fields;
	o.hub.say_err = sc_say_err;
	return o;
}

static void report_lost(uint64_t count, const char *endpoint)
{
	char fields[40];
	struct sc_jsonw w = sc_jsonw_fixed(fields, sizeof(fields));

	sc_jsonw_u64(&w, "lost", count);
	sc_say_fields(SC_ERROR, fields,
		      "%llu %s received at endpoint '%s' but not printed or processed",
		      (unsigned long long)count, count == 1 ? "message was" : "messages were",
		      endpoint);
}

static void report_unpublished(uint64_t count, uint64_t first)
{
	char fields[100], where[50] = "";
	struct sc_jsonw w = sc_jsonw_fixed(fields, sizeof(fields));

	if (first)
		snprintf(where, sizeof(where), ", starting at line %llu",
			 (unsigned long long)first);
	sc_jsonw_u64(&w, "unpublished", count);
	sc_jsonw_u64(&w, "first_line", first);
	sc_say_fields(SC_ERROR, fields, "%llu %s not acknowledged by the broker%s",
		      (unsigned long long)count, count == 1 ? "message was" : "messages were",
		      where);
}

int report_result(int rc, const struct sc_hub_result *result, const struct sc_err *err)
{
	if (result->lost)
		report_lost(result->lost, result->endpoint);
	if (result->unpublished)
		report_unpublished(result->unpublished, result->first_line);
	if (result->signo) {
		if (rc < 0)
			sc_say_err(SC_ERROR, err);
		return 128 + result->signo;
	}
	return rc < 0 ? rc : result->partial || result->lost || result->unpublished;
}
