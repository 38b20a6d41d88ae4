#include "harness/workload/sqs/http_request.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "harness/workload/sqs/encoding.h"
#include "system/base/assert.h"
#include "system/http/date.h"

namespace quern::harness::aws {

namespace {

constexpr size_t query_bytes_max = 4096;  // the whole head may have 8 KiB

struct Unsigned {
    std::string_view method = "POST";
    std::string path = "/";
    FormFields query;
    // All are signed, so that the gateway notices a corrupted one. The names are in lower case.
    std::vector<std::pair<std::string_view, std::string>> headers;
    std::string body;
};

std::string joined(const FormFields& fields) {
    std::string text;
    for (const auto& [name, value] : fields)
        text.append(text.empty() ? "" : "&").append(name).append("=").append(value);
    return text;
}

void replace_first(std::string& text, std::string_view from, std::string_view to) {
    const size_t at = text.find(from);
    QUERN_ASSERT(at != std::string::npos);
    text.replace(at, from.size(), to);
}

std::string with_plus_for_space(std::string_view form) {
    std::string text;
    for (size_t at = 0; (at = form.find("%20")) != std::string_view::npos; form.remove_prefix(at + 3))
        text.append(form.substr(0, at)).append("+");
    return text.append(form);
}

void add_parameters(const ApiRequest& request, const Style& style, const Session& session, Unsigned& http) {
    std::string url;
    if (!request.queue.empty()) {
        const std::string path = fmt::format("/{}/{}", account_id, request.queue);
        if (style.url == Style::Url::path || style.url == Style::Url::both) http.path = path;
        if (style.url != Style::Url::path) url = session.queue_url(request.queue);
        if (style.url == Style::Url::other_host) url = "https://sqs.us-east-1.amazonaws.com" + path;
    }
    if (style.json) {
        http.headers.emplace_back("content-type", "application/x-amz-json-1.0");
        http.headers.emplace_back("x-amz-target", "AmazonSQS." + request.action);
        http.body = request.raw_body ? *request.raw_body : to_json(request.parameters);
        if (!url.empty()) http.body.insert(1, fmt::format(R"("QueueUrl":"{}"{})", url, http.body == "{}" ? "" : ","));
        return;
    }
    FormFields fields = to_form(request.action, request.parameters);
    fields.emplace_back("Action", request.action);
    fields.emplace_back("Version", request.service == "sts"   ? "2011-06-15"
                                   : request.service == "sns" ? "2010-03-31"
                                                              : "2012-11-05");
    if (!url.empty()) fields.emplace_back("QueueUrl", percent_encoded(url));
    http.body = request.raw_body ? *request.raw_body : joined(fields);
    if (style.get && !request.raw_body && http.body.size() <= query_bytes_max) {
        http.method = "GET";
        http.query = std::move(fields);
        http.body.clear();
        return;
    }
    http.headers.emplace_back("content-type", "application/x-www-form-urlencoded; charset=utf-8");
    if (style.plus_for_space) http.body = with_plus_for_space(http.body);
}

void add_sdk_headers(const ApiRequest& request, const Style& style, const Attempt& attempt, Unsigned& http) {
    if (style.traced && (!request.stores_trace || attempt.is_stored)) {
        http.headers.emplace_back("x-amzn-trace-id", fmt::format("Root=1-{}-{}", attempt.number, attempt.invocation));
    } else if (!request.trace.empty()) {
        http.headers.emplace_back("x-amzn-trace-id", request.trace);
    }
    if (attempt.invocation.empty()) return;
    const bool php = style.counter == Style::Counter::php;
    http.headers.emplace_back(php ? "aws-sdk-invocation-id" : "amz-sdk-invocation-id", attempt.invocation);
    if (php) http.headers.emplace_back("aws-sdk-retry", fmt::format("{}/0", attempt.number - 1));
    if (style.counter == Style::Counter::standard)
        http.headers.emplace_back("amz-sdk-request", fmt::format("attempt={}; max=100", attempt.number));
}

// Signature Version 4. Returns the Authorization header, or nothing if the signature went into the query.
std::string sign(const ApiRequest& request, const Style& style, ClusterTime time, Session& session, Unsigned& http) {
    const std::string date = http::compact_date_text({std::max<int64_t>(0, time.ms)});
    const std::string scope = fmt::format("{:.8}/{}/{}/aws4_request", date, session.region, request.service);
    const std::string credential =
        (request.forgery == Forgery::unknown_key ? "QKNOBODY" : session.options.key_id) + '/' + scope;
    const std::string body_hash = sha256_hex(http.body);
    if (!style.presigned) http.headers.emplace_back("x-amz-date", date);
    if (request.forgery == Forgery::altered_body) http.headers.emplace_back("x-amz-content-sha256", body_hash);
    std::ranges::sort(http.headers);
    std::string names;
    std::string lines;
    for (const auto& [name, value] : http.headers) {
        if (request.forgery == Forgery::unsigned_target && name == "x-amz-target") continue;
        if (request.forgery == Forgery::unsigned_host && name == "host") continue;
        names.append(names.empty() ? "" : ";").append(name);
        lines.append(name).append(":").append(value).append("\n");
    }
    if (style.presigned) {
        http.query.insert(http.query.end(),
                          {{"X-Amz-Algorithm", "AWS4-HMAC-SHA256"},
                           {"X-Amz-Credential", percent_encoded(credential)},
                           {"X-Amz-Date", date},
                           {"X-Amz-Expires", request.forgery == Forgery::expired_url ? "300" : "604800"},
                           {"X-Amz-SignedHeaders", percent_encoded(names)}});
    }
    FormFields sorted = http.query;
    std::ranges::sort(sorted);
    const std::string canonical =
        fmt::format("{}\n{}\n{}\n{}\n{}\n{}", http.method, http.path, joined(sorted), lines, names, body_hash);
    // An unknown key has the empty secret, which is what a gateway falls back to.
    const Digest key = request.forgery == Forgery::wrong_secret  ? derive_signing_key("guessed", scope)
                       : request.forgery == Forgery::unknown_key ? derive_signing_key("", scope)
                                                                 : session.signing_key(scope);
    const std::string text = fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", date, scope, sha256_hex(canonical));
    const std::string signature = to_hex(hmac_sha256(key, as_bytes(text)));
    if (!style.presigned) {
        return fmt::format("Authorization: AWS4-HMAC-SHA256 Credential={}, SignedHeaders={}, Signature={}\r\n",
                           credential, names, signature);
    }
    http.query.emplace_back("X-Amz-Signature", signature);
    return {};
}

std::string in_chunks(std::string_view body) {
    std::string text;
    for (const std::string_view chunk : {body.substr(0, body.size() / 2), body.substr(body.size() / 2)}) {
        if (!chunk.empty()) fmt::format_to(std::back_inserter(text), "{:x}\r\n{}\r\n", chunk.size(), chunk);
    }
    return text + "0\r\n\r\n";
}

}  // namespace

Style Style::draw(bool json, Prng& random) {
    Style style;
    style.json = json;
    if (random.chance(1, 3)) style.url = static_cast<Url>(random.below(4));
    if (random.chance(1, 4)) style.counter = static_cast<Counter>(random.below(3));
    style.get = random.chance(1, 6);
    style.presigned = random.chance(1, 8);
    style.plus_for_space = random.chance(1, 2);
    style.traced = random.chance(1, 2);
    style.chunked = random.chance(1, 6);
    style.expects_continue = random.chance(1, 12);
    style.closes = random.chance(1, 32);
    return style;
}

HttpRequests write_request(const ApiRequest& request, const Style& style, const Attempt& attempt, Session& session) {
    Unsigned http;
    // The errors that forgeries must get depend on the exact request, so they go directly.
    const SqsRoute direct;
    const SqsRoute& route = request.forgery == Forgery::none ? session.options.route : direct;
    add_parameters(request, style, session, http);
    // Some SDKs end an endpoint's path with a slash.
    if (http.path == "/" && !route.prefix().empty() && style.plus_for_space) http.path.clear();
    http.path.insert(0, route.prefix());
    http.headers.emplace_back("host", route.signed_host());
    add_sdk_headers(request, style, attempt, http);
    const std::string authorization = sign(request, style, attempt.time, session, http);
    if (request.forgery == Forgery::altered_body) replace_first(http.body, "genuine", "altered");

    const SqsRoute::Forwarded sent = route.forward(http.path, route.is_shared && style.traced);
    std::string text = fmt::format("{} {}{}{} HTTP/1.1\r\n{}", http.method, sent.path, http.query.empty() ? "" : "?",
                                   joined(http.query), authorization);
    for (const auto& [name, value] : http.headers)
        text.append(name).append(": ").append(name == "host" ? sent.host : value).append("\r\n");
    text += sent.header_lines;
    if (style.closes) text += "Connection: close\r\n";
    const bool waits = style.expects_continue && !http.body.empty();
    if (waits) text += "Expect: 100-continue\r\n";
    if (style.chunked && !http.body.empty()) {
        text += "Transfer-Encoding: chunked\r\n";
        http.body = in_chunks(http.body);
    } else if (http.method == "POST") {
        text.append("Content-Length: ").append(std::to_string(http.body.size())).append("\r\n");
    }
    text += "\r\n";
    if (waits) return {{std::move(text), std::move(http.body)}, true};
    text += http.body;
    if (request.forgery == Forgery::edited) replace_first(text, request.edit.first, request.edit.second);
    if (request.forgery == Forgery::smuggled) {
        // A proxy that goes by the length sees one request here, and one that goes by the chunks sees two.
        text = fmt::format(
            "POST / HTTP/1.1\r\nHost: {}\r\nContent-Length: {}\r\n"
            "Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n{}",
            sqs_host_name, text.size() + 5, text);
    }
    return {{std::move(text)}};
}

}  // namespace quern::harness::aws
