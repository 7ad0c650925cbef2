/*
 * store/aws.h: who asks S3, and where it is: environment and profile files.
 *
 * Owns      struct sc_aws owns its texts until sc_aws_done, which wipes the secrets.
 * Errors    SC_E_CONFIG: settings that contradict each other or cannot be used; SC_E_NOAUTH: no
 *           credentials. No secret is in an error.
 * Safety    reads the environment: not while another thread changes it.
 * Source    AWS SDKs and Tools Reference Guide, "Shared config and credentials files", "Credential
 *           provider chain"; man/sc-s3.7 lists the settings and their precedence.
 */
#ifndef SC_STORE_AWS_H
#define SC_STORE_AWS_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/err.h"
#include "store/keys.h"

enum sc_aws_style { SC_AWS_AUTO, SC_AWS_PATH, SC_AWS_VIRTUAL };

struct sc_aws {
	struct sc_keys keys;           /* empty: anonymous, or not yet fetched from the process */
	char *process, *profile;       /* credential_process and its profile, or NULL */
	char *region;
	char *endpoint;                /* no trailing slash; NULL: Amazon's */
	char *ca_file;                 /* or NULL */
	enum sc_aws_style style;
	bool send_md5;                 /* uploads carry an MD5 instead of a SHA-256 */
};

/* ANONYMOUS asks for no credentials. A credential_process is not run here: store/credentials.h. */
int sc_aws_load(bool anonymous, struct sc_aws *ret_aws, struct sc_err *err);
void sc_aws_done(struct sc_aws *aws);
/* The URL of BUCKET's root: https://BUCKET.s3.REGION.amazonaws.com or ENDPOINT/BUCKET; no trailing
 * slash. */
int sc_aws_bucket_url(const struct sc_aws *aws, const char *bucket, struct sc_bytes *out,
		struct sc_err *err);

#endif
