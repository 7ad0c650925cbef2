/* Goal: requests are signed as the AWS SDKs sign them. Method: signatures computed by botocore. */
#include "store/sigv4.h"

#include "../check.h"

#define PAYLOAD "x-amz-content-sha256: UNSIGNED-PAYLOAD"
#define DATE_AND_SCOPE \
	"x-amz-date: 20231114T221320Z\n" \
	"Authorization: AWS4-HMAC-SHA256 Credential=ID/20231114/eu-west-1/s3/aws4_request, "

static void check_headers(struct sc_request request, const char *expected)
{
	const struct sc_aws aws = { .keys = { .id = "ID", .secret = "secret/+" },
				    .region = "eu-west-1" };
	struct sc_bytes out;

	request.sign = &aws;
	sc_bytes_init(&out, 4096);
	CHECK_INT(sc_sigv4_sign(&request, INT64_C(1700000000000000), &out), 0);
	for (size_t i = 0; i < out.len; i++)
		if (out.data[i] == 0)
			out.data[i] = '\n';
	CHECK_MEM(out.data, out.len, expected);
	sc_bytes_done(&out);
}

TEST(query_with_default_port_and_no_path)
{
	struct sc_request request = {
		.method = "GET",
		.url = "https://b.s3.example:443?list-type=2&prefix=a%20b%2Bc%2F",
		.headers = { PAYLOAD }
	};

	check_headers(request,
		      "Host: b.s3.example\n" DATE_AND_SCOPE
		      "SignedHeaders=host;x-amz-content-sha256;x-amz-date, Signature="
		      "c93be7d78264643bde962207209378281fe357dc9eabc4d8fcf62ab1ab88a440\n");
}

TEST(headers_are_sorted_and_normalized)
{
	struct sc_request request = { .method = "PUT",
				      .url = "http://[::1]:9000/b/a%2Bb%C3%A9~",
				      .headers = { "x-amz-security-token:  a  b ",
						   "If-Match: \"e\"", PAYLOAD,
						   "Content-Type: text/plain" } };

	check_headers(request,
		      "Host: [::1]:9000\n" DATE_AND_SCOPE
		      "SignedHeaders=content-type;host;if-match;x-amz-content-sha256;"
		      "x-amz-date;x-amz-security-token, Signature="
		      "a61efdad171a3f354dc0a093fc4c62842335d0c08687e3b66d13100fcc2b68fc\n");
}
