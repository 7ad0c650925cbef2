/* durable/wire/fork_query.c: see durable/wire/fork_query.h. */
#include "durable/wire/fork_query.h"

#include "durable/wire/codec.h"

#define VERSION 1
#define FIXED_BYTES 64 /* at most, apart from the texts */

enum { HAS_TYPE = 1, HAS_OFFSET = 2 };

int sc_ds_fork_query_encode(const struct sc_ds_fork_query *query, struct sc_bytes *out)
{
	const struct sc_ds_asked *asked = &query->asked;
	int rc = sc_bytes_reserve(out, FIXED_BYTES + asked->forked_from.len + asked->type.len);

	if (rc < 0)
		return rc;
	sc_ds_put(out, VERSION, 1);
	sc_ds_put(out, query->op, 1);
	sc_ds_put(out, (asked->type.data ? HAS_TYPE : 0) | (asked->has_offset ? HAS_OFFSET : 0), 1);
	sc_ds_put(out, query->shard, 4);
	sc_ds_put(out, query->sid, 8);
	sc_ds_put(out, asked->offset, 8);
	sc_ds_put(out, asked->sub_offset, 8);
	sc_ds_put(out, query->copy_max, 8);
	sc_ds_put(out, query->from, 8);
	sc_ds_put(out, query->to, 8);
	sc_ds_put_text(out, true, asked->forked_from);
	sc_ds_put_text(out, asked->type.data != NULL, asked->type);
	return 0;
}

bool sc_ds_fork_query_decode(struct sc_span bytes, struct sc_ds_fork_query *ret_query)
{
	struct sc_ds_in in = { .rest = bytes };
	uint64_t version = sc_ds_get(&in, 1), op = sc_ds_get(&in, 1), flags = sc_ds_get(&in, 1);
	struct sc_ds_fork_query query = { .asked.has_offset = flags & HAS_OFFSET };

	query.shard = (unsigned)sc_ds_get(&in, 4);
	query.sid = sc_ds_get(&in, 8);
	query.asked.offset = sc_ds_get(&in, 8);
	query.asked.sub_offset = sc_ds_get(&in, 8);
	query.copy_max = sc_ds_get(&in, 8);
	query.from = sc_ds_get(&in, 8);
	query.to = sc_ds_get(&in, 8);
	query.asked.forked_from = sc_ds_get_text(&in, true);
	query.asked.type = sc_ds_get_text(&in, flags & HAS_TYPE);
	if (in.torn || in.rest.len || version != VERSION || op < SC_DS_FORK_REGISTER ||
	    op > SC_DS_FORK_CHECK || flags > (HAS_TYPE | HAS_OFFSET) ||
	    !sc_ds_path_valid(query.asked.forked_from))
		return false;
	query.op = (enum sc_ds_fork_op)op;
	*ret_query = query;
	return true;
}

int sc_ds_fork_grant_encode(const struct sc_ds_fork_grant *grant, struct sc_bytes *out)
{
	int rc = sc_bytes_reserve(out, FIXED_BYTES + grant->prefix.len);

	if (rc < 0)
		return rc;
	sc_ds_put(out, grant->at, 8);
	sc_ds_put_text(out, true, grant->prefix);
	return sc_ds_stream_encode(&grant->source, out);
}

bool sc_ds_fork_grant_decode(struct sc_span bytes, struct sc_ds_fork_grant *ret_grant)
{
	struct sc_ds_in in = { .rest = bytes };
	struct sc_ds_fork_grant grant = { .at = sc_ds_get(&in, 8) };

	grant.prefix = sc_ds_get_text(&in, true);
	if (in.torn || sc_ds_stream_decode(in.rest, &grant.source, NULL) < 0 ||
	    grant.at > grant.source.tail)
		return false;
	*ret_grant = grant;
	return true;
}
