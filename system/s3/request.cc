#include "system/s3/request.h"

#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>

#include "system/backup/manifest.h"
#include "system/base/base64.h"
#include "system/http/date.h"
#include "system/sqs/signature.h"

namespace quern::s3 {

namespace {

// Object Lock requires a checksum header. More stores know Content-MD5 than the others, but FIPS mode lacks MD5.
Headers::value_type checksum_header(std::string_view body) {
    std::array<uint8_t, EVP_MAX_MD_SIZE> md5{};
    unsigned length = 0;
    if (EVP_Digest(body.data(), body.size(), md5.data(), &length, EVP_md5(), nullptr) == 1)
        return {"content-md5", to_base64(as_text({md5.data(), length}))};
    return {"x-amz-checksum-sha256", to_base64(as_text(sha256_digest(as_bytes(body))))};
}

struct UrlParts {
    std::string_view host;
    std::string_view path;
    std::string_view query;
};

// A proxy may drop a default port from Host, which would break the signature.
UrlParts parts_of(std::string_view url) {
    const std::string_view default_port = url.starts_with("https:") ? ":443" : ":80";
    if (const size_t scheme = url.find("://"); scheme != url.npos) url.remove_prefix(scheme + 3);
    const size_t query = std::min(url.find('?'), url.size());
    const size_t path = std::min(url.find('/'), query);
    UrlParts parts{url.substr(0, path), url.substr(path, query - path), url.substr(std::min(query + 1, url.size()))};
    if (parts.host.ends_with(default_port)) parts.host.remove_suffix(default_port.size());
    return parts;
}

}  // namespace

bool Credentials::are_usable() const {
    const auto is_control = [](unsigned char c) { return c < ' '; };
    return !key_id.empty() && !secret.empty() && std::ranges::none_of(key_id + session_token, is_control);
}

Headers signed_headers(const Request& request, const Credentials& credentials, const std::string& region,
                       ClusterTime now) {
    const UrlParts url = parts_of(request.url);
    const std::string time = http::compact_date_text(now);
    const std::string body_sha256 = backup::sha256_text(request.sends_body() ? std::string_view(request.body) : "");
    Headers headers = request.headers;
    headers.insert({{"host", std::string(url.host)}, {"x-amz-date", time}, {"x-amz-content-sha256", body_sha256}});
    if (request.sends_body())
        headers.insert({checksum_header(request.body), {"content-type", "application/octet-stream"}});
    if (!credentials.session_token.empty()) headers["x-amz-security-token"] = credentials.session_token;
    std::string lines;
    std::string names;
    for (const auto& [name, value] : headers) {
        lines += fmt::format("{}:{}\n", name, value);
        names += (names.empty() ? "" : ";") + name;
    }
    const std::string canonical =
        fmt::format("{}\n{}\n{}\n{}\n{}\n{}", request.method, url.path, url.query, lines, names, body_sha256);
    sqs::Signature signature;
    signature.credential = {credentials.key_id, time.substr(0, 8), region, "s3"};
    const std::string scope = fmt::format("{}/{}/s3/aws4_request", signature.credential.date, region);
    signature.string_to_sign = fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", time, scope, backup::sha256_text(canonical));
    headers["authorization"] =
        fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}", credentials.key_id, scope,
                    names, sqs::sign(sqs::signing_key(as_bytes(credentials.secret), signature.credential), signature));
    return headers;
}

}  // namespace quern::s3
