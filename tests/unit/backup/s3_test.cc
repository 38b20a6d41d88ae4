// The parts of the S3 store that need no network. tests/operation/s3_test.py has the rest.
#include <gtest/gtest.h>

#include "system/s3/response.h"
#include "system/s3/settings.h"

namespace quern::s3 {
namespace {

Result<Settings> settings_with(const std::string& address, std::map<std::string, std::string> variables = {},
                               const std::string& only_file = "/none") {
    variables.insert({{"AWS_ACCESS_KEY_ID", "key"}, {"AWS_SECRET_ACCESS_KEY", "secret"}});
    return parse_settings(address, {[&variables](const char* name) { return variables[name]; },
                                    [&only_file](const char* path) { return path == only_file; }});
}

Response fault_response(long status, const std::string& code, const std::string& more = "") {
    return {.status = status, .body = "<?xml version=\"1.0\"?><Error><Code>" + code + "</Code>" + more + "</Error>"};
}

TEST(S3Settings, a_bucket_that_the_certificate_does_not_cover_goes_into_the_path) {
    EXPECT_EQ(settings_with("s3://a-b/p/")->object_url("x"), "https://a-b.s3.us-east-1.amazonaws.com/p/x");
    EXPECT_EQ(settings_with("s3://a.b/p")->object_url("x"), "https://s3.us-east-1.amazonaws.com/a.b/p/x");
    EXPECT_EQ(settings_with("s3://Old_Name")->object_url("x"), "https://s3.us-east-1.amazonaws.com/Old_Name/x");
    EXPECT_EQ(settings_with("s3://b/v1.2", {{"AWS_REGION", "cn-north-1"}})->object_url("x"),
              "https://b.s3.cn-north-1.amazonaws.com.cn/v1.2/x");
    EXPECT_EQ(settings_with("s3://b", {{"AWS_ENDPOINT_URL", "http://store:9000/"}})->object_url("x"),
              "http://store:9000/b/x");
}

TEST(S3Settings, a_listing_s_query_is_in_canonical_form) {
    EXPECT_EQ(settings_with("s3://b")->listing_url("data/", ""),
              "https://b.s3.us-east-1.amazonaws.com/?list-type=2&prefix=data%2F");
    EXPECT_EQ(settings_with("s3://a.b/p")->listing_url("prune.", "1+/ =~"),
              "https://s3.us-east-1.amazonaws.com/a.b?continuation-token=1%2B%2F%20%3D~&list-type=2&prefix=p%2Fprune.");
}

TEST(S3Settings, variables_are_trimmed_and_checked) {
    EXPECT_EQ(settings_with("s3://b", {{"AWS_SECRET_ACCESS_KEY", "s\r\n"}})->credentials.secret, "s");
    EXPECT_FALSE(settings_with("s3://b", {{"AWS_SESSION_TOKEN", "a\r\nb: c"}}));
    EXPECT_FALSE(settings_with("s3://b", {{"AWS_REGION", "US East"}}));
    EXPECT_FALSE(settings_with("s3://b", {{"AWS_MAX_ATTEMPTS", "0"}}));
    for (const char* address : {"s3://", "s3:///p", "s3://b//p", "s3://b/../c", "s3://b/p?x"})
        EXPECT_FALSE(settings_with(address)) << address;
}

TEST(S3Settings, credentials_are_looked_for_in_the_order_of_the_sdks) {
    std::map<std::string, std::string> variables{{"AWS_ACCESS_KEY_ID", ""}, {"AWS_SECRET_ACCESS_KEY", ""}};
    const auto service_with = [&](const char* name, const std::string& value) {
        variables[name] = value;
        const Result<Settings> settings = settings_with("s3://b", variables);
        return settings ? settings->service.url : "refused";
    };
    for (const char* url : {"", "example.com/c", "http://example.com/", "http://127.0.0.1.example.com/",
                            "http://localhost:80@example.com"})
        EXPECT_EQ(service_with("AWS_CONTAINER_CREDENTIALS_FULL_URI", url), "refused") << url;
    for (const char* url : {"https://example.com/c", "http://[::1]:80/c", "http://[::1]", "http://169.254.170.23/v1"})
        EXPECT_EQ(service_with("AWS_CONTAINER_CREDENTIALS_FULL_URI", url), url);
    EXPECT_EQ(service_with("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "@example.com/"), "refused");
    EXPECT_EQ(service_with("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/v2"), "http://169.254.170.2/v2");
    EXPECT_EQ(service_with("AWS_WEB_IDENTITY_TOKEN_FILE", "token"), "refused");
    EXPECT_EQ(service_with("AWS_ROLE_ARN", "role"), "https://sts.us-east-1.amazonaws.com");
    EXPECT_EQ(service_with("AWS_ACCESS_KEY_ID", "key"), "refused");
    EXPECT_EQ(service_with("AWS_SECRET_ACCESS_KEY", "secret"), "");
}

TEST(S3Settings, the_host_s_ca_certificates_are_found) {
    const std::string red_hat = "/etc/pki/tls/certs/ca-bundle.crt";
    EXPECT_EQ(settings_with("s3://b", {}, red_hat)->ca_file, red_hat);
    EXPECT_EQ(settings_with("s3://b", {{"AWS_CA_BUNDLE", "own.pem"}}, red_hat)->ca_file, "own.pem");
    EXPECT_EQ(settings_with("s3://b", {{"SSL_CERT_FILE", "own.pem"}}, "own.pem")->ca_file, "own.pem");
}

TEST(S3Response, only_a_complete_listing_is_accepted) {
    const std::string entry =
        "<Contents><Key>a&amp;b</Key><LastModified>1970-01-02T00:00:01.500Z</LastModified><Size>7</Size></Contents>";
    const auto listing = [](const std::string& inside) {
        return parse_listing("<ListBucketResult xmlns=\"s3\">" + inside + "</ListBucketResult>");
    };
    const ListingPage page =
        listing("<IsTruncated>true</IsTruncated><NextContinuationToken>t</NextContinuationToken>" + entry).value();
    ASSERT_EQ(page.files.size(), 1u);
    EXPECT_EQ(std::tuple(page.files[0].name, page.files[0].bytes, page.files[0].modified.ms, page.next_token),
              std::tuple("a&b", 7u, 86'401'000, "t"));
    const std::string last = "<IsTruncated>false</IsTruncated>";
    EXPECT_TRUE(listing(last).value().files.empty());
    EXPECT_FALSE(listing(entry));
    EXPECT_FALSE(listing("<IsTruncated>true</IsTruncated>" + entry));
    EXPECT_FALSE(listing(last + entry + "<Contents><Key>c</Key></Contents>"));
    EXPECT_FALSE(parse_listing("<ListBucketResult>" + last + entry));
    EXPECT_FALSE(parse_listing("<html>" + last + "</html>"));
    EXPECT_FALSE(parse_listing("<!DOCTYPE a [<!ENTITY e \"x\">]><ListBucketResult>" + last + "</ListBucketResult>"));
}

TEST(S3Response, a_time_needs_its_zone) {
    for (const char* text : {"1970-01-02T00:00:00Z", "1970-01-02T00:00:00+00:00", "1970-01-02T05:30:00.1+05:30",
                             "1970-01-01T23:00:00-01:00"})
        EXPECT_EQ(parse_time(text), ClusterTime{86'400'000}) << text;
    EXPECT_FALSE(parse_time("1970-01-02T00:00:00"));
}

TEST(S3Response, throttling_and_faults_of_the_store_are_transient) {
    for (const long status : {408, 429, 500, 502, 503, 504, 509}) EXPECT_TRUE(is_transient({status})) << status;
    for (const long status : {200, 301, 400, 403, 404, 501, 507}) EXPECT_FALSE(is_transient({status})) << status;
    for (const char* code : {"RequestTimeout", "BadDigest", "Throttling"})
        EXPECT_TRUE(is_transient(fault_response(400, code))) << code;
    EXPECT_FALSE(is_transient(fault_response(400, "ExpiredToken")));
    EXPECT_FALSE(is_transient(fault_response(200, "SlowDown")));
}

TEST(S3Response, a_refusal_quotes_the_store_safely_and_says_what_to_do) {
    const auto says = [](const Response& response, const std::string& text) {
        const std::string detail = refusal("read x", response, "here").detail;
        EXPECT_NE(detail.find(text), std::string::npos) << detail;
    };
    says(fault_response(400, "InvalidRequest", "<Message>a &lt;b&gt;\nc</Message>"),
         "cannot read x: the store answers 400 InvalidRequest (a <b>\\x0ac)");
    says({.status = 301, .headers = {{"x-amz-bucket-region", "there"}}}, "set AWS_REGION=there");
    says(fault_response(400, "AuthorizationHeaderMalformed", "<Region>there</Region>"), "set AWS_REGION=there");
    says(fault_response(403, "RequestTimeTooSkewed", "<ServerTime>noon</ServerTime>"), "which reads noon");
    says(fault_response(400, "ExpiredToken"), "AWS_SESSION_TOKEN has expired");
    says(fault_response(403, "InvalidObjectState"), "is archived");
    EXPECT_EQ(refusal("read x", {.status = 400, .headers = {{"x-amz-bucket-region", "here"}}}, "here").detail,
              "cannot read x: the store answers 400");
}

}  // namespace
}  // namespace quern::s3
