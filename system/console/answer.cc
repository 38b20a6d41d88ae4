#include "system/console/answer.h"

#include "system/json/answers.h"

namespace quern::console {

namespace {

constexpr const char* content_policy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; "
    "form-action 'none'; frame-ancestors 'none'; base-uri 'none'";

int status_of(const Error& error) {
    switch (error.code) {
        case ErrorCode::unauthenticated: return 401;
        case ErrorCode::access_denied: return 403;
        case ErrorCode::not_found:
        case ErrorCode::queue_does_not_exist:
        case ErrorCode::user_does_not_exist: return 404;
        case ErrorCode::queue_changed: return 409;
        case ErrorCode::overloaded: return 429;
        default: return error_info(error.code).retryable || error.outcome == Outcome::unknown ? 503 : 400;
    }
}

}  // namespace

Answer::~Answer() {
    if (reply_ == nullptr) return;
    refuse(
        Error(ErrorCode::cancelled, "a session ended while the request was in flight; check whether it was applied"));
}

void Answer::give(http::Response response) {
    response.headers.insert(response.headers.end(), {{"Content-Security-Policy", content_policy},
                                                     {"X-Content-Type-Options", "nosniff"},
                                                     {"Referrer-Policy", "same-origin"},
                                                     {"Cross-Origin-Resource-Policy", "same-origin"},
                                                     {"Cache-Control", "no-store"}});
    (*std::exchange(reply_, nullptr))(std::move(response));
}

void Answer::refuse(const Error& error, const std::string& sentence) {
    json::Json body = json::of_error(error);
    if (!sentence.empty()) body["sentence"] = sentence;
    give_json(json::text_of(body), status_of(error));
}

}  // namespace quern::console
