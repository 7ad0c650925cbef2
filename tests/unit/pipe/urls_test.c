/*
 * Goal    a list of URLs names one stream in one protocol, or is refused with the number of the URL
 *         at fault and without its secrets.
 * Method  lists that agree, and lists that differ in one respect.
 */
#include "../check.h"
#include "pipe/urls.h"

static struct sc_err err;

/* 1 for Durable Streams, 0 for streamcast, or an error. */
static int check(const char *a, const char *b, enum sc_protocol said, const char *option)
{
	const char *const items[] = { a, b };
	bool durable = false;
	int rc = sc_urls_check(&(struct sc_urls){ items, 2 }, said, option, &durable, &err);

	return rc < 0 ? rc : durable;
}

TEST(servers_may_differ_in_everything_but_the_target)
{
	CHECK_INT(check("ws://a/t?offset=5", "wss://u:p@a/t?offset=5", SC_PROTOCOL_AUTO, NULL), 0);
	CHECK_INT(check("http://a:1/t", "ws+unix:/s:/t", SC_PROTOCOL_AUTO, NULL), 0);
	CHECK_INT(check("ws://a", "ws://b/", SC_PROTOCOL_AUTO, NULL), 0);
	CHECK_INT(check("http://a/v1/stream/t", "https://b/v1/stream/t", SC_PROTOCOL_AUTO, NULL),
		  1);
	CHECK_INT(check("http://a/t", "http://b/t", SC_PROTOCOL_AUTO, "--create"), 1);
	CHECK_INT(check("http://a/t", "ws+unix:/s:/t", SC_PROTOCOL_DURABLE, "--create"), 1);
}

TEST(contradictions_are_refused)
{
	static const struct {
		const char *a, *b, *option, *reason;
	} lists[] = {
		{ "ws://a/t", "http://b/v1/stream/t", NULL,
		  "it is a Durable Streams URL, but URL 1 is a streamcast URL" },
		{ "http://a/t", "ws://b/t", "--create",
		  "it is a streamcast URL, but URL 1 is a Durable Streams URL" },
		{ "ws://a/t?key=1", "ws://u:p@b/u?key=1", NULL,
		  "its path is '/u', but that of URL 1 is '/t'" },
		{ "ws://a/t?offset=5", "ws://b/t", NULL, "its query differs from that of URL 1" },
		{ "ws://a/t", "ws://u:p@A:80/t", NULL, "URL 1 already names server 'a:80'" },
		{ "ws://a/t", "ws://b:0/t", NULL, "the port must be a number from 1 to 65535" },
	};

	for (size_t i = 0; i < SC_COUNT(lists); i++) {
		CHECK_INT(check(lists[i].a, lists[i].b, SC_PROTOCOL_AUTO, lists[i].option),
			  SC_E_USAGE);
		CHECK_STR(err.tried, "cannot use URL 2");
		CHECK_STR(err.reason, lists[i].reason);
	}
}
