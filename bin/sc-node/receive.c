/* receive.c: the command lines of sub, node and reply. */
#include <stdlib.h>
#include <unistd.h>

#include "base/file.h"
#include "base/jsonw.h"
#include "cli/words.h"
#include "sc-node.h"

static int announce_ready(void *ready_fd, const char *endpoint, struct sc_err *err)
{
	char line[SC_HUB_JSON_FACTOR * SC_MSG_NAME_MAX + 80];
	struct sc_jsonw w = sc_jsonw_fixed(line, sizeof(line));
	int fd = *(int *)ready_fd, rc;

	if (fd < 0)
		return 0;
	sc_jsonw_object(&w, NULL);
	sc_jsonw_str(&w, "event", "ready");
	sc_jsonw_str(&w, "endpoint", endpoint);
	sc_jsonw_i64(&w, "pid", getpid());
	sc_jsonw_finish_line(&w);
	rc = sc_write_all(fd, line, w.fixed.len, "--ready-fd", err);
	if (fd > STDERR_FILENO) /* no command shall have it */
		close(fd);
	return rc;
}

/* Parses "CHANNEL [SUBJECT]", quoted as in a shell. STANDARD is the default subject, or NULL if one
 * is required. The topic borrows from *ret_words, which the caller frees. */
static int split_pair(const char *option, const char *text, const char *standard, char ***ret_words,
		      struct sc_hub_topic *ret_topic, struct sc_err *err)
{
	char **words;
	size_t count;
	int rc = sc_words_split(sc_span_str(text), &words, &count, err);

	if (rc < 0)
		return rc;
	if (count < (standard ? 1 : 2) || count > 2) {
		sc_words_free(words);
		sc_err_set(err, SC_E_USAGE, "cannot start", "%s expects '%s', not '%s'", option,
			   standard ? "CHANNEL [SUBJECT]" : "CHANNEL SUBJECT", text);
		return sc_err_next(err, "quote names that contain spaces, as in a shell");
	}
	*ret_words = words;
	*ret_topic = (struct sc_hub_topic){ words[0], count == 2 ? words[1] : standard };
	return 0;
}

static int check(struct node_opts *o, struct sc_err *err)
{
	if (o->listener.exec && !o->ack_given)
		o->hub.ack = SC_HUB_ACK_EXEC;
	if (o->listener.exec && o->hub.ack != SC_HUB_ACK_EXEC)
		return sc_opt_clash(err, "cannot use --exec",
				    "it acknowledges each message when the command exits",
				    "omit --ack, or specify --ack exec");
	if (o->hub.ack == SC_HUB_ACK_EXEC && !o->listener.exec)
		return sc_opt_clash(err, "cannot use --ack exec", "there is no command",
				    "specify one with --exec");
	if (o->on_fail && !o->listener.exec)
		return sc_opt_clash(err, "cannot use --on-fail",
				    "there is no command that could fail",
				    "specify one with --exec");
	if (o->listener.publishes && o->window < 2)
		o->hub.link.window = 2; /* one for lines, one for --on-fail */
	return 0;
}

static void report_discarded(uint64_t count)
{
	sc_say(SC_ERROR, "%llu %s lost because --exec failed without --on-fail",
	       (unsigned long long)count, count == 1 ? "message was" : "messages were");
}

static int run_listener(const void *given, bool publishes, char *const *operands,
			struct sc_err *err)
{
	struct node_opts o = complete_options(given);
	struct sc_hub_topic *topics = sc_calloc(o.also.count + 1, sizeof(*topics));
	char ***words = sc_calloc(o.also.count + 1,
				  sizeof(*words)); /* --on-fail, then each --also */
	struct sc_hub_result result;
	int rc;

	if (!topics || !words) {
		rc = sc_err_nomem(err, "cannot subscribe");
		goto out;
	}
	o.listener.publishes = publishes;
	o.hub.topics = topics;
	o.hub.ready = announce_ready;
	o.hub.arg = &o.ready_fd;
	rc = check(&o, err);
	if (rc == 0 && o.on_fail)
		rc = split_pair("--on-fail", o.on_fail, NULL, &words[0], &o.listener.on_fail, err);
	if (operands[0])
		topics[o.hub.topic_count++] =
			(struct sc_hub_topic){ operands[0], operands[1] ? operands[1] : "*" };
	for (size_t i = 0; rc == 0 && i < o.also.count; i++)
		rc = split_pair("--also", o.also.items[i], "*", &words[i + 1],
				&topics[o.hub.topic_count++], err);
	if (rc == 0) {
		rc = report_result(sc_hub_listen(&o.hub, &o.listener, &result, err), &result, err);
		sc_say(SC_INFO, "%lld messages finished", (long long)result.finished);
		if (result.discarded)
			report_discarded(result.discarded);
	}
	for (size_t i = 0; i <= o.also.count; i++)
		sc_words_free(words[i]);
out:
	free(words);
	free(topics);
	return rc;
}

int run_sub(const void *given, char *const *operands, struct sc_err *err)
{
	return run_listener(given, false, operands, err);
}

int run_node(const void *given, char *const *operands, struct sc_err *err)
{
	return run_listener(given, true, operands, err);
}

int run_reply(const void *given, char *const *operands, struct sc_err *err)
{
	struct node_opts o = complete_options(given);
	struct sc_hub_topic topic = { operands[0], operands[1] };
	struct sc_hub_result result;
	int rc;

	o.hub.topics = &topic;
	o.hub.topic_count = 1;
	o.hub.ready = announce_ready;
	o.hub.arg = &o.ready_fd;
	rc = report_result(sc_hub_reply(&o.hub, operands + 2, o.raw, &result, err), &result, err);
	sc_say(SC_INFO, "%lld requests finished", (long long)result.finished);
	return rc;
}
