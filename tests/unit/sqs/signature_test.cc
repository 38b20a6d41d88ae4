// What a signature must have. tests/clients/signatures.py compares the arithmetic with botocore's.
#include "system/sqs/signature.h"

#include "system/http/request_parser.h"
#include "tests/unit/sqs/asking.h"

namespace quern::sqs {
namespace {

const std::string in_header =
    "POST / HTTP/1.1\r\nHost: h\r\nX-Amz-Target: t\r\nX-Amz-Date: 20240229T120000Z\r\nAuthorization: AWS4-HMAC-SHA256 "
    "Credential=k/20240229/r/sqs/aws4_request, SignedHeaders=host;x-amz-date;x-amz-target, Signature=00\r\n\r\n";
const std::string in_url =
    "GET /?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=k%2F20240229%2Fr%2Fsqs%2Faws4_request&X-Amz-Date="
    "20240229T120000Z&X-Amz-Expires=60&X-Amz-SignedHeaders=host&X-Amz-Signature=00 HTTP/1.1\r\nHost: h\r\n\r\n";

Checked<Signature> read_changed(std::string text, std::string_view from = "", std::string_view to = "") {
    text.replace(text.find(from), from.size(), to);
    std::string_view rest = text;
    http::RequestParser parser(100);
    parser.feed(rest);
    return read_signature(parser.take());
}

TEST(Signature, what_is_doubtful_is_refused) {
    ASSERT_TRUE(read_changed(in_header));
    ASSERT_TRUE(read_changed(in_url));
    const std::pair<const char*, const char*> header_changes[] = {
        {"Authorization", "Other"},
        {"SHA256 ", "SHA2560 "},
        {"=host;", "="},
        {";x-amz-target", ""},
        {"host;x-amz-date", "x-amz-date;host"},
        {"host;", "absent;host;"},
        {"X-Amz-Target: t\r\n", "X-Amz-Target: t\r\nX-Amz-Target: u\r\n"},
        {"Host: h\r\n", "Host: h\r\nX-Amz-Date: 20240229T120001Z\r\n"},
        {"=00\r\n", "=00\r\nAuthorization: more\r\n"},
        {"=00", "=00, Signature=11"},
        {", Signature=00", ""},
        {"k/20240229", "k/20240228"},
        {"/sqs/", "/s3/"},
        {"/r/", "/<r>/"},
        {"aws4_request", "aws4_request/"},
        {"120000Z", "250000Z"},
        {"POST /", "POST /?X-Amz-Signature=00"},
    };
    for (const auto& [from, to] : header_changes)
        EXPECT_FALSE(read_changed(in_header, from, to)) << from << " to " << to;
    const std::pair<const char*, const char*> url_changes[] = {
        {"SHA256", "SHA512"}, {"=00", "=00&X-Amz-Signature=11"},         {"=60", "=0"},
        {"=60", "=604801"},   {"Host: h", "Host: h\r\nX-Amz-Target: t"},
    };
    for (const auto& [from, to] : url_changes) EXPECT_FALSE(read_changed(in_url, from, to)) << from << " to " << to;
    EXPECT_TRUE(read_changed(in_url, "=60", "=604800"));
}

TEST(Signature, covers_query_and_body_whatever_the_request_claims) {
    const auto with = [](const std::string& body) {
        const std::string more = "\r\nX-Amz-Content-Sha256: UNSIGNED-PAYLOAD\r\nContent-Length: 1\r\n\r\n" + body;
        return read_changed(in_header, "\r\n\r\n", more)->string_to_sign;
    };
    EXPECT_NE(with("a"), with("b"));
    EXPECT_NE(read_changed(in_url, "?", "?Action=A&")->string_to_sign,
              read_changed(in_url, "?", "?Action=B&")->string_to_sign);
}

TEST(Signature, a_url_counts_until_it_expires) {
    const Signature signature = read_changed(in_url).value();
    EXPECT_TRUE(check_time(signature, signature.time.plus_ms(60'000)));
    EXPECT_TRUE(says(check_time(signature, signature.time.plus_ms(60'001)).error().message,
                     "Signature expired: 20240229T120000Z"));
    EXPECT_TRUE(check_time(signature, signature.time.plus_ms(-clock_skew_ms_max)));
    EXPECT_FALSE(check_time(signature, signature.time.plus_ms(-clock_skew_ms_max - 1)));
}

}  // namespace
}  // namespace quern::sqs
