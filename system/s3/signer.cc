#include "system/s3/signer.h"

#include <fmt/format.h>

#include "system/base/percent_encoding.h"
#include "system/base/telemetry/log.h"
#include "system/base/typed_words.h"
#include "system/os/text_file.h"

namespace quern::s3 {

namespace {

constexpr size_t token_bytes_max = size_t{64} << 10;
constexpr int64_t renewal_interval_ms_min = 1000;

Result<Request> request_to(const CredentialService& service) {
    const Result<std::string> text =
        service.token_file.empty() ? service.token : os::read_text_file(service.token_file, token_bytes_max);
    // Not not_found, which callers of the store take for a missing object.
    if (!text) return fail(ErrorCode::invalid_argument, text.error().detail);
    const std::string token(trim_blanks(*text));
    if (token.find_first_of("\r\n") != token.npos)
        return fail(ErrorCode::invalid_argument, "the token must be one line");
    if (!service.role_arn.empty()) {
        return Request{
            "POST", service.url,
            fmt::format(
                "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn={}&RoleSessionName={}&WebIdentityToken={}",
                percent_encoded(service.role_arn), percent_encoded(service.session_name), percent_encoded(token))};
    }
    Request request{.method = "GET", .url = service.url, .skips_proxy = service.url.starts_with("http:")};
    if (!token.empty()) request.headers["authorization"] = token;
    return request;
}

// The path of a container agent's URL is a secret.
std::string without_path(const std::string& url) {
    return url.substr(0, url.find('/', std::string_view("https://").size()));
}

}  // namespace

Signer::Signer(const Curl& curl, const Settings& settings, const Caller& caller)
    : settings_(settings),
      caller_(caller),
      transfers_(curl, settings, caller, without_path(settings.service.url),
                 [](const Request& request) { return request.headers; }),
      credentials_(settings.credentials),
      renewal_(settings.service.url.empty() ? ClusterTime::never() : ClusterTime{}) {}

Result<Credentials> Signer::fetch() {
    Result<Request> request = request_to(settings_.service);
    if (!request) return fail(request.error());
    request->is_retried = !has_valid_credentials();  // all transfers wait meanwhile
    const Result<Response> response = transfers_.wait_for(transfers_.begin(std::move(*request)));
    if (!response) return fail(response.error());
    if (response->status != 200) {
        const std::string message = parse_fault(response->body).message;
        return fail(is_transient(*response) ? ErrorCode::io_failed : ErrorCode::permission_denied,
                    fmt::format("the response is {}{}", status_text(*response),
                                message.empty() ? "" : " (" + printable(message, 400) + ")"));
    }
    if (std::optional<Credentials> found = parse_credentials(response->body)) return std::move(*found);
    return fail(ErrorCode::io_failed, "the response has no valid credentials");
}

bool Signer::give_up(Instant signed_at) {
    if (settings_.service.url.empty()) return false;
    // Of the requests that were in flight together, only the first causes a renewal.
    if (signed_at >= fetched_) renewal_ = credentials_.expires = {};
    return true;
}

Result<Headers> Signer::sign(const Request& request) {
    if (now() >= renewal_) {
        Result<Credentials> fresh = fetch();
        if (fresh) {
            credentials_ = std::move(*fresh);
            fetched_ = caller_.clock.now();
            margin_ms_ = std::max<int64_t>(credentials_.expires.ms - now().ms, 0) / 10;
        } else {
            const std::string why = fmt::format("cannot get credentials from {}: {}",
                                                printable(without_path(settings_.service.url)), fresh.error().detail);
            if (!has_valid_credentials())
                return fail(Error(fresh.error().code, why).with_outcome(Outcome::not_applied).with_advice());
            caller_.on_notice("warning: " + why + "; using the previous ones");
        }
        renewal_ = now().plus_ms(std::max(renewal_interval_ms_min, (credentials_.expires.ms - now().ms) / 2));
    }
    return signed_headers(request, credentials_, settings_.region, now());
}

}  // namespace quern::s3
