#include "harness/workload/sqs_request.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "system/base/mac.h"
#include "system/http/date.h"

namespace quern::harness {

namespace {

std::string hex_text(const Digest& digest) { return fmt::format("{:02x}", fmt::join(digest, "")); }

std::string body_of(const SqsRequest& request) {
    std::string body = request.json ? "" : "Action=" + request.action;
    for (const auto& [name, value] : request.parameters) {
        if (request.json) {
            const bool number = value.find_first_not_of("0123456789") == std::string::npos;
            body += fmt::format(R"({0}"{1}":{2}{3}{2})", body.empty() ? '{' : ',', name, number ? "" : "\"", value);
            continue;
        }
        body += '&' + name + '=';
        for (const char c : value) {
            c == ' ' || c == '#' || c == '+' ? body += fmt::format("%{:02X}", static_cast<int>(c)) : body += c;
        }
    }
    return request.json ? body + '}' : body;
}

std::string authorization_of(const SqsRequest& request, const std::string& date, const std::string& body) {
    const bool with_target = request.json && request.signs_target;
    const std::string names = with_target ? "host;x-amz-date;x-amz-target" : "host;x-amz-date";
    const std::string canonical = fmt::format("POST\n/\n\nhost:door\nx-amz-date:{}\n{}\n{}\n{}", date,
                                              with_target ? "x-amz-target:AmazonSQS." + request.action + '\n' : "",
                                              names, hex_text(sha256_digest(as_bytes(body))));
    const std::string scope = date.substr(0, 8) + "/us-east-1/sqs/aws4_request";
    Digest key = hmac_sha256(as_bytes("AWS4" + request.secret), as_bytes(date.substr(0, 8)));
    for (const std::string_view part : {"us-east-1", "sqs", "aws4_request"}) key = hmac_sha256(key, as_bytes(part));
    const std::string signed_text =
        fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", date, scope, hex_text(sha256_digest(as_bytes(canonical))));
    return fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}", request.key_id, scope,
                       names, hex_text(hmac_sha256(key, as_bytes(signed_text))));
}

}  // namespace

std::string SqsRequest::text() const {
    const std::string body = body_of(*this);
    const std::string date = http::compact_date_text(time);
    std::string head = fmt::format(
        "POST / HTTP/1.1\r\nHost: door\r\nX-Amz-Date: {}\r\nAuthorization: {}\r\namz-sdk-invocation-id: {}\r\n"
        "amz-sdk-request: attempt={}\r\n",
        date, authorization_of(*this, date, body), invocation, attempt);
    if (json) head += "X-Amz-Target: AmazonSQS." + action + "\r\n";
    if (traced) head += fmt::format("X-Amzn-Trace-Id: Root=1-{}-{}\r\n", invocation, attempt);
    if (expects_continue) head += "Expect: 100-continue\r\n";
    if (!chunked) return fmt::format("{}Content-Length: {}\r\n\r\n{}", head, body.size(), body);
    const size_t half = body.size() / 2;
    return fmt::format("{}Transfer-Encoding: chunked\r\n\r\n{:x}\r\n{}\r\n{:x}\r\n{}\r\n0\r\n\r\n", head, half,
                       body.substr(0, half), body.size() - half, body.substr(half));
}

}  // namespace quern::harness
