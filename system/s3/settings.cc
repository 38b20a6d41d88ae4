#include "system/s3/settings.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/base/percent_encoding.h"
#include "system/base/quantity.h"
#include "system/base/typed_words.h"
#include "system/wire/characters.h"

namespace quern::s3 {

namespace {

// A bundled libcurl knows only Debian's path. The others are those of Red Hat, SUSE and Alpine.
constexpr const char* usual_ca_files[] = {"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt",
                                          "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/etc/ssl/ca-bundle.pem",
                                          "/etc/ssl/cert.pem"};

Failure wrong_setting(std::string why) {
    return fail(Error(ErrorCode::invalid_argument, std::move(why)).with_advice());
}

bool consists_of(std::string_view text, const char* punctuation) {
    return std::ranges::all_of(text, [punctuation](char c) { return wire::is_name_character(c, punctuation); });
}

// A value that comes from a file, as a Kubernetes secret does, often ends with a line break.
std::string first_set(const Host& host, std::initializer_list<const char*> names) {
    for (const char* name : names) {
        const std::string value = host.variable(name);
        if (const std::string_view trimmed = trim_blanks(value); !trimmed.empty()) return std::string(trimmed);
    }
    return {};
}

// Amazon's certificate covers one label before ".s3", so other bucket names go into the path.
void locate_bucket(const std::string& bucket, std::string endpoint, Settings& settings) {
    while (endpoint.ends_with('/')) endpoint.pop_back();
    const std::string amazon =
        fmt::format("s3.{}.amazonaws.com{}", settings.region, settings.region.starts_with("cn-") ? ".cn" : "");
    settings.is_virtual_host =
        endpoint.empty() && bucket.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == bucket.npos;
    settings.bucket_url = settings.is_virtual_host ? fmt::format("https://{}.{}", bucket, amazon)
                          : endpoint.empty()       ? fmt::format("https://{}/{}", amazon, bucket)
                                                   : fmt::format("{}/{}", endpoint, bucket);
}

}  // namespace

// libcurl 7 signs the query as it is, so the parameters are sorted and encoded as the signature requires.
std::string Settings::listing_url(const std::string& start, const std::string& token) const {
    return fmt::format("{}{}?{}list-type=2&prefix={}", bucket_url, is_virtual_host ? "/" : "",
                       token.empty() ? "" : "continuation-token=" + percent_encoded(token) + "&",
                       percent_encoded(prefix + start));
}

Result<Settings> parse_settings(const std::string& address, const Host& host) {
    constexpr std::string_view scheme = "s3://";
    std::string path = address.starts_with(scheme) ? address.substr(scheme.size()) : "";
    while (path.ends_with('/')) path.pop_back();
    const std::string bucket = path.substr(0, path.find('/'));
    if (bucket.empty() || !consists_of(path, "-_./") || path.find("//") != path.npos ||
        (path + "/").find("./") != path.npos)
        return wrong_setting("write s3://BUCKET/PATH with letters, digits, '-', '_' and '.'");
    Settings settings;
    settings.address = "s3://" + path;
    settings.prefix = (path + "/").substr(bucket.size() + 1);
    settings.key_id = first_set(host, {"AWS_ACCESS_KEY_ID"});
    settings.secret = first_set(host, {"AWS_SECRET_ACCESS_KEY"});
    settings.session_token = first_set(host, {"AWS_SESSION_TOKEN"});
    if (settings.key_id.empty() || settings.secret.empty())
        return wrong_setting("S3 needs the variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
    if ((settings.key_id + settings.session_token).find_first_of("\r\n") != std::string::npos)
        return wrong_setting("AWS_ACCESS_KEY_ID and AWS_SESSION_TOKEN must be one line each");
    settings.region = first_set(host, {"AWS_REGION", "AWS_DEFAULT_REGION"});
    if (settings.region.empty()) settings.region = "us-east-1";
    if (!consists_of(settings.region, "-_.")) return wrong_setting("AWS_REGION must be a name such as eu-west-1");
    locate_bucket(bucket, first_set(host, {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"}), settings);
    settings.ca_file = first_set(host, {"AWS_CA_BUNDLE"});
    const std::string openssl_file = first_set(host, {"SSL_CERT_FILE"});
    if (settings.ca_file.empty() && host.has_file(openssl_file.c_str())) settings.ca_file = openssl_file;
    for (const char* file : usual_ca_files) {
        if (settings.ca_file.empty() && host.has_file(file)) settings.ca_file = file;
    }
    if (const std::string attempts = first_set(host, {"AWS_MAX_ATTEMPTS"}); !attempts.empty()) {
        const Result<uint64_t> count = parse_count(attempts, 1);
        if (!count) return wrong_setting("AWS_MAX_ATTEMPTS " + count.error().detail);
        settings.attempts_max = *count;
    }
    return settings;
}

}  // namespace quern::s3
