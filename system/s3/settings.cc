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

std::string amazon_host(std::string_view service, const std::string& region) {
    return fmt::format("{}.{}.amazonaws.com{}", service, region, region.starts_with("cn-") ? ".cn" : "");
}

// As in the SDKs of AWS, a token travels without TLS only to this machine, or to the agent of ECS or EKS.
bool may_get_container_token(std::string_view url) {
    constexpr std::string_view scheme = "http://";
    if (!url.starts_with(scheme)) return url.starts_with("https://");
    url.remove_prefix(scheme.size());
    std::string_view host = url.substr(0, url.find('/'));
    if (const size_t port = host.find_last_not_of("0123456789"); port != host.npos && host[port] == ':')
        host = host.substr(0, port);
    constexpr std::string_view agents[] = {"localhost", "[::1]", "169.254.170.2", "169.254.170.23", "[fd00:ec2::23]"};
    return std::ranges::count(agents, host) > 0 ||
           (host.starts_with("127.") && host.find_first_not_of("0123456789.") == host.npos);
}

// The order is that of the SDKs.
Result<void> find_credentials(const Host& host, Settings& settings) {
    Credentials& given = settings.credentials;
    given = {first_set(host, {"AWS_ACCESS_KEY_ID"}), first_set(host, {"AWS_SECRET_ACCESS_KEY"}),
             first_set(host, {"AWS_SESSION_TOKEN"})};
    if (given.are_usable()) return {};
    if (given.key_id.empty() != given.secret.empty())
        return wrong_setting("S3 needs the variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, but only one is set");
    if (!given.key_id.empty()) return wrong_setting("AWS_ACCESS_KEY_ID and AWS_SESSION_TOKEN must be one line each");
    CredentialService& service = settings.service;
    service.token_file = first_set(host, {"AWS_WEB_IDENTITY_TOKEN_FILE"});
    if (!service.token_file.empty()) {
        service.role_arn = first_set(host, {"AWS_ROLE_ARN"});
        if (service.role_arn.empty()) return wrong_setting("AWS_WEB_IDENTITY_TOKEN_FILE needs AWS_ROLE_ARN");
        service.session_name = first_set(host, {"AWS_ROLE_SESSION_NAME"});
        if (service.session_name.empty()) service.session_name = "quern-backup";
        service.url = first_set(host, {"AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"});
        if (service.url.empty()) service.url = "https://" + amazon_host("sts", settings.region);
        return {};
    }
    const std::string relative = first_set(host, {"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"});
    service.url =
        relative.empty() ? first_set(host, {"AWS_CONTAINER_CREDENTIALS_FULL_URI"}) : "http://169.254.170.2" + relative;
    service.token_file = first_set(host, {"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"});
    service.token = first_set(host, {"AWS_CONTAINER_AUTHORIZATION_TOKEN"});
    if (service.url.empty())
        return wrong_setting(
            "S3 needs the variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, a web identity, or container "
            "credentials");
    if (may_get_container_token(service.url)) return {};
    return wrong_setting(
        "the URI for container credentials must use HTTPS, a loopback address, or that of the ECS or EKS agent");
}

// Amazon's certificate covers one label before ".s3", so other bucket names go into the path.
void locate_bucket(const std::string& bucket, std::string endpoint, Settings& settings) {
    while (endpoint.ends_with('/')) endpoint.pop_back();
    const std::string amazon = amazon_host("s3", settings.region);
    settings.is_virtual_host =
        endpoint.empty() && bucket.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == bucket.npos;
    settings.bucket_url = settings.is_virtual_host ? fmt::format("https://{}.{}", bucket, amazon)
                          : endpoint.empty()       ? fmt::format("https://{}/{}", amazon, bucket)
                                                   : fmt::format("{}/{}", endpoint, bucket);
}

}  // namespace

std::string Settings::object_url(const std::string& name) const {
    return bucket_url + "/" + percent_encoded(prefix + name, "/");
}

// The query is signed as it is, so the parameters are sorted and encoded as the signature requires.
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
    if (bucket.empty() || !consists_of(bucket, "-_.") || !consists_of(path, "-_./=+,:@!()") ||
        path.find("//") != path.npos || (path + "/").find("./") != path.npos)
        return wrong_setting("write s3://BUCKET/PATH with letters, digits and -_. (in PATH also =+,:@!())");
    Settings settings;
    settings.address = "s3://" + path;
    settings.prefix = (path + "/").substr(bucket.size() + 1);
    settings.region = first_set(host, {"AWS_REGION", "AWS_DEFAULT_REGION"});
    if (settings.region.empty()) settings.region = "us-east-1";
    if (!consists_of(settings.region, "-_.")) return wrong_setting("AWS_REGION must be a name such as eu-west-1");
    if (const Result<void> found = find_credentials(host, settings); !found) return fail(found.error());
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
