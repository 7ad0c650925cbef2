/* durable/node/survey.c: see durable/node/survey.h. */
#include "durable/node/survey.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "base/thread.h"
#include "durable/backend.h"
#include "durable/node/bucket.h"
#include "durable/node/placement.h"

#define OPENS_MAX 8 /* at a time; an open mostly waits for the bucket */

struct survey {
	struct sc_bucket bucket;
	void (*warn)(const struct sc_err *err);
	bool verifying;
	struct sc_ds *engines[SC_DESCRIPTOR_SHARDS_MAX]; /* NULL: closed or skipped */
};

struct opening {
	struct survey *survey;
	unsigned shard;
	pthread_t thread;
	bool has_thread;
	int rc;
	struct sc_err err;
};

static void *open_shard(void *arg)
{
	const struct sc_slate_settings slate = { .read_only = true };
	const struct sc_ds_settings engine = { .read_only = true };
	struct opening *o = arg;
	struct sc_kv *kv = NULL;

	o->rc = sc_ds_bucket_open_kv(&o->survey->bucket, o->shard, &slate, &kv, &o->err);
	if (o->rc == 0)
		o->rc = sc_ds_open_on(kv, NULL, &engine, &o->survey->engines[o->shard], &o->err);
	return NULL;
}

/* Skips a shard that does not exist yet. A listing also shows what is left beside a lost one. */
static int handle_absent(struct survey *s, struct opening *o)
{
	struct sc_err why;
	int rc = sc_ds_bucket_check_shard(&s->bucket, o->shard, &why);

	if (rc < 0)
		o->err = why;
	if (s->bucket.descriptor.shards == 1 || (rc < 0 && s->verifying))
		return o->err.code;
	if (rc == 0)
		sc_err_next(&o->err, "skipping it; its first owner creates it");
	s->warn(&o->err);
	return 0;
}

/* Opens up to OPENS_MAX shards, starting at FIRST. */
static int open_shards(struct survey *s, unsigned first, struct sc_err *err)
{
	unsigned shards = s->bucket.descriptor.shards, count = MIN(shards - first, OPENS_MAX);
	struct opening openings[OPENS_MAX];
	int rc = 0;

	for (unsigned i = 0; i < count; i++) {
		struct opening *o = &openings[i];

		*o = (struct opening){ .survey = s, .shard = first + i };
		o->has_thread = sc_thread_start(&o->thread, open_shard, o) == 0;
		if (!o->has_thread)
			open_shard(o);
	}
	for (unsigned i = 0; i < count; i++) {
		struct opening *o = &openings[i];

		if (o->has_thread)
			pthread_join(o->thread, NULL);
		if (o->rc == SC_E_NOLOG)
			o->rc = handle_absent(s, o);
		if (o->rc < 0 && rc == 0) {
			rc = o->rc;
			if (err)
				*err = o->err;
		}
	}
	return rc;
}

static int begin(struct survey *s, const char *url, struct sc_err *err)
{
	int rc = sc_ds_bucket_open(&s->bucket, url, 0, err);

	return rc < 0 ? rc : sc_descriptor_read(s->bucket.store, &s->bucket.descriptor, err);
}

static void end(struct survey *s)
{
	for (unsigned i = 0; i < s->bucket.descriptor.shards; i++)
		sc_ds_close(s->engines[i]);
	sc_bucket_close(&s->bucket);
}

int sc_ds_survey_list(const char *url, struct sc_span prefix,
		      int (*each)(void *arg, const struct sc_ds_stream *stream), void *arg,
		      void (*warn)(const struct sc_err *err), struct sc_err *err)
{
	struct survey s = { .warn = warn };
	int rc = begin(&s, url, err);

	for (unsigned i = 0; rc == 0 && i < s.bucket.descriptor.shards; i += OPENS_MAX)
		rc = open_shards(&s, i, err);
	if (rc == 0)
		rc = sc_ds_list_merged(s.engines, s.bucket.descriptor.shards, prefix, each, arg,
				       err);
	end(&s);
	return rc;
}

struct check {
	void (*fault)(void *arg, const char *what);
	void *arg;
	unsigned shard, shards;
	struct sc_ds_verified total;
};

static void report(void *arg, const char *what)
{
	const struct check *c = arg;
	char text[256];

	snprintf(text, sizeof(text), "shard %u: %s", c->shard, what);
	c->fault(c->arg, c->shards > 1 ? text : what);
}

static int check_placement(void *arg, const struct sc_ds_stream *stream)
{
	struct check *c = arg;
	unsigned shard = sc_ds_place(stream->path, c->shards);
	char text[128];

	if (shard == c->shard)
		return 0;
	snprintf(text, sizeof(text), "stream %" PRIu64 ": its path belongs to shard %u",
		 stream->sid, shard);
	report(c, text);
	c->total.faults++;
	return 0;
}

static int verify_shard(struct check *c, struct sc_ds *ds, struct sc_err *err)
{
	struct sc_ds_verified v;
	int rc = sc_ds_verify(ds, report, c, &v, err);

	if (rc < 0)
		return rc;
	c->total.streams += v.streams;
	c->total.gone += v.gone;
	c->total.messages += v.messages;
	c->total.bytes += v.bytes;
	c->total.producers += v.producers;
	c->total.faults += v.faults;
	c->total.subs += v.subs;
	c->total.links += v.links;
	return c->shards > 1 && !v.faults ? sc_ds_list(ds, SC_SPAN(""), check_placement, c, err)
					  : 0;
}

int sc_ds_survey_verify(const char *url, void (*fault)(void *arg, const char *what), void *arg,
			void (*warn)(const struct sc_err *err), struct sc_ds_verified *ret_verified,
			struct sc_err *err)
{
	struct survey s = { .warn = warn, .verifying = true };
	int rc = begin(&s, url, err);
	struct check c = { .fault = fault, .arg = arg, .shards = s.bucket.descriptor.shards };

	for (; rc == 0 && c.shard < c.shards; c.shard++) {
		if (c.shard % OPENS_MAX == 0)
			rc = open_shards(&s, c.shard, err);
		if (rc == 0 && s.engines[c.shard])
			rc = verify_shard(&c, s.engines[c.shard], err);
		sc_ds_close(s.engines[c.shard]);
		s.engines[c.shard] = NULL;
	}
	end(&s);
	if (rc == 0)
		*ret_verified = c.total;
	return rc;
}
