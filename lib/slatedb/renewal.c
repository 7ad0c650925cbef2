/* slatedb/renewal.c: the credentials endpoint. Its one client sends about a request a second. */
#include "slatedb/renewal.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/thread.h"
#include "crypto/sign.h"
#include "net/listen.h"
#include "store/credentials.h"

#define TRIED "cannot pass credentials to SlateDB"
#define TOKEN_LEN (SC_UUID_TEXT - 1)
#define AUTHORIZATION "\r\nauthorization: "
#define RESPONSE_MAX (64U << 10)
#define REQUEST_WAIT_MS 200
#define ACCEPT_RETRY_US 10000
/* SlateDB asks again 300 s before this. When to run the command is decided by store/credentials. */
#define LIFETIME_US (INT64_C(301) * 1000000)

static struct {
	struct sc_slate_renewal address;
	struct sc_listen_list listener;
	struct sc_aws aws;
	char token[SC_UUID_TEXT];
} service;

/* The client sends its request in one write, and retries after a failure. */
static bool is_authorized(int fd)
{
	char head[2048] = "";
	const char *token;

	if (poll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, REQUEST_WAIT_MS) != 1 ||
	    recv(fd, head, sizeof(head) - TOKEN_LEN, MSG_DONTWAIT) <= 0)
		return false;
	token = strcasestr(head, AUTHORIZATION);
	return token && sc_same_secret(token + strlen(AUTHORIZATION), service.token, TOKEN_LEN);
}

static void put_member(struct sc_bytes *out, const char *name, const char *value)
{
	sc_bytes_putf(out, ",\"%s\":", name);
	sc_bytes_put_json(out, sc_span_str(value ? value : ""));
}

static void respond(int fd)
{
	const struct sc_store_settings settings = { .retry_for_ms = SC_SLATE_COMMAND_MS };
	char text[RESPONSE_MAX], expiration[SC_TIME_TEXT];
	struct sc_bytes out = sc_bytes_fixed(text, sizeof(text));
	struct sc_err err;

	if (sc_credentials_get(&service.aws, &settings, &err) < 0) {
		sc_bytes_putf(&out, "HTTP/1.0 403 Forbidden\r\n\r\n%s", err.reason);
	} else {
		sc_time_text(sc_wall_us() + LIFETIME_US, expiration);
		sc_bytes_putf(&out, "HTTP/1.0 200 OK\r\n\r\n{\"Expiration\":\"%s\"", expiration);
		put_member(&out, "AccessKeyId", service.aws.keys.id);
		put_member(&out, "SecretAccessKey", service.aws.keys.secret);
		put_member(&out, "Token", service.aws.keys.token);
		sc_bytes_putc(&out, '}');
	}
	(void)send(fd, text, out.len, MSG_NOSIGNAL);
	explicit_bzero(text, out.len);
}

static void *serve(void *arg)
{
	struct pollfd listener = { .fd = service.listener.sockets[0].fd, .events = POLLIN };

	/* Keeps silent connections, such as those of a port monitor, out of the queue. */
	(void)setsockopt(listener.fd, IPPROTO_TCP, TCP_DEFER_ACCEPT, &(int){ 30 }, sizeof(int));
	for (;;) {
		int fd = poll(&listener, 1, -1) == 1
				 ? accept4(listener.fd, NULL, NULL, SOCK_CLOEXEC)
				 : -1;

		if (fd < 0)
			usleep(ACCEPT_RETRY_US);
		else if (is_authorized(fd))
			respond(fd);
		sc_close(&fd);
	}
	return arg;
}

static int start(struct sc_err *err)
{
	struct sc_slate_renewal *address = &service.address;
	int fd = memfd_create("credentials-token", MFD_CLOEXEC), rc, failed;
	pthread_t thread;

	if (fd < 0)
		return sc_err_sys(err, SC_E_IO, errno, TRIED);
	sc_uuid(service.token);
	rc = sc_write_all(fd, service.token, TOKEN_LEN, "credentials-token", err);
	if (rc == 0)
		rc = sc_aws_load(false, &service.aws, err);
	if (rc == 0 && !service.aws.process)
		rc = sc_err_set(err, SC_E_CONFIG, TRIED, "the profile has no credential_process");
	if (rc == 0)
		rc = sc_listen_add(&service.listener, SC_SLATE_RENEWAL_HOST ":0", err);
	if (rc == 0) {
		failed = sc_thread_start(&thread, serve, NULL);
		if (!failed) {
			pthread_detach(thread);
			(void)snprintf(address->url, sizeof(address->url),
				       "http://" SC_SLATE_RENEWAL_HOST ":%d",
				       service.listener.sockets[0].port);
			(void)snprintf(address->token_file, sizeof(address->token_file),
				       "/proc/self/fd/%d", fd);
			return 0;
		}
		rc = sc_err_sys(err, SC_E_INTERNAL, failed, TRIED);
	}
	sc_listen_done(&service.listener);
	sc_aws_done(&service.aws);
	sc_close(&fd);
	return rc;
}

int sc_slate_renewal_start(struct sc_slate_renewal *ret_renewal, struct sc_err *err)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	int rc;

	pthread_mutex_lock(&lock);
	rc = *service.address.url ? 0 : start(err);
	*ret_renewal = service.address;
	pthread_mutex_unlock(&lock);
	return rc;
}
