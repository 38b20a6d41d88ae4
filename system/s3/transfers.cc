#include "system/s3/transfers.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "system/base/assert.h"
#include "system/base/backoff.h"
#include "system/base/number_text.h"
#include "system/base/telemetry/log.h"
#include "system/base/typed_words.h"

namespace quern::s3 {

namespace {

constexpr size_t object_bytes_max = size_t{1} << 30;
constexpr size_t response_headers_max = 200;
constexpr long connections_max = 32;
// An endpoint that has never responded is more likely mistyped than down.
constexpr uint64_t first_contact_attempts_max = 4;
// An agent may hand out the same credentials for a moment longer.
constexpr uint64_t credential_renewals_max = 3;
// A backup point and a prune's lock both outlast this.
constexpr Duration retry_time_max = Duration::seconds(180);
constexpr int64_t retry_after_seconds_max = 60;
constexpr Duration retry_notice_interval = Duration::seconds(10);
constexpr int poll_interval_ms = 50;
// After Ctrl-C, a request that cleans up gets this long.
constexpr Duration interrupted_wait_max = Duration::seconds(2);

size_t take_body(char* bytes, size_t, size_t count, void* response) {
    std::string& body = static_cast<Response*>(response)->body;
    return body.append(bytes, count).size() <= object_bytes_max ? count : 0;
}

size_t take_header(char* bytes, size_t, size_t count, void* response) {
    Headers& headers = static_cast<Response*>(response)->headers;
    const std::string_view line(bytes, count);
    if (const size_t colon = line.find(':'); colon != line.npos && headers.size() < response_headers_max)
        headers[to_lower_ascii(line.substr(0, colon))] = trim_blanks(line.substr(colon + 1));
    return count;
}

bool is_permanent(CURLcode code) {
    return code == CURLE_UNSUPPORTED_PROTOCOL || code == CURLE_URL_MALFORMAT || code == CURLE_WRITE_ERROR ||
           code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE;
}

bool is_unreachable(CURLcode code) {
    return code == CURLE_COULDNT_RESOLVE_PROXY || code == CURLE_COULDNT_RESOLVE_HOST || code == CURLE_COULDNT_CONNECT ||
           code == CURLE_SSL_CONNECT_ERROR;
}

}  // namespace

struct Transfers::Transfer {
    Request request;
    Done done;
    std::unique_ptr<curl_slist, decltype(Curl::slist_free_all)> headers;
    std::unique_ptr<CURL, decltype(Curl::easy_cleanup)> handle;
    Response response{};
    std::array<char, CURL_ERROR_SIZE> error_text{};
    Backoff backoff{Duration::milliseconds(250), Duration::seconds(10), 100};
    uint64_t attempts = 0;
    uint64_t renewals = 0;
    Instant signed_at{};
    Instant due{};            // of the next attempt; never() while one is in flight
    Duration first_failed{};  // in the time of worked_
};

Transfers::Transfers(const Curl& curl, const Settings& settings, const Caller& caller, std::string peer, Sign sign,
                     Renew renew)
    : curl_(curl),
      settings_(settings),
      caller_(caller),
      peer_(std::move(peer)),
      sign_(std::move(sign)),
      renew_(std::move(renew)),
      multi_(curl.multi_init()) {
    QUERN_ASSERT(multi_ != nullptr);
    curl_.multi_setopt(multi_, CURLMOPT_MAXCONNECTS, connections_max);
}

Transfers::~Transfers() {
    for (const Transfer& transfer : transfers_) curl_.multi_remove_handle(multi_, transfer.handle.get());
    transfers_.clear();
    curl_.multi_cleanup(multi_);
}

size_t Transfers::body_bytes() const {
    size_t bytes = 0;
    for (const Transfer& transfer : transfers_) bytes += transfer.request.body.size();
    return bytes;
}

void Transfers::prepare(Transfer& transfer, const Headers& headers) const {
    const auto set = [&](CURLoption option, auto value) { curl_.easy_setopt(transfer.handle.get(), option, value); };
    const Request& request = transfer.request;
    set(CURLOPT_URL, request.url.c_str());
    set(CURLOPT_PROTOCOLS_STR, "http,https");
    if (request.skips_proxy) set(CURLOPT_NOPROXY, "*");
    if (!settings_.ca_file.empty()) set(CURLOPT_CAINFO, settings_.ca_file.c_str());
    set(CURLOPT_CONNECTTIMEOUT, 10L);
    set(CURLOPT_LOW_SPEED_LIMIT, 64L);
    set(CURLOPT_LOW_SPEED_TIME, 30L);
    set(CURLOPT_WRITEFUNCTION, &take_body);
    set(CURLOPT_WRITEDATA, &transfer.response);
    set(CURLOPT_HEADERFUNCTION, &take_header);
    set(CURLOPT_HEADERDATA, &transfer.response);
    set(CURLOPT_ERRORBUFFER, transfer.error_text.data());
    if (request.method == "HEAD") set(CURLOPT_NOBODY, 1L);
    if (request.method == "PUT" || request.method == "DELETE") set(CURLOPT_CUSTOMREQUEST, request.method.c_str());
    if (request.sends_body()) {
        set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
        set(CURLOPT_POSTFIELDS, request.body.data());
    }
    transfer.headers.reset();
    for (const auto& [name, value] : headers)
        transfer.headers.reset(
            curl_.slist_append(transfer.headers.release(), fmt::format("{}: {}", name, value).c_str()));
    set(CURLOPT_HTTPHEADER, transfer.headers.get());
}

void Transfers::start(Request request, Done done) {
    transfers_.push_back({std::move(request),
                          std::move(done),
                          {nullptr, curl_.slist_free_all},
                          {curl_.easy_init(), curl_.easy_cleanup}});
    QUERN_ASSERT(transfers_.back().handle != nullptr);
}

Transfers::Pending Transfers::begin(Request request) {
    Pending pending = std::make_shared<Pending::element_type>();
    start(std::move(request), [pending](const Request&, Result<Response> response) { *pending = std::move(response); });
    return pending;
}

Result<Response> Transfers::wait_for(const Pending& pending) {
    const Result<void> ended = run_until([&pending] { return pending->has_value(); });
    std::optional<Result<Response>> response = std::move(*pending);
    return response ? std::move(*response) : fail(ended.error());
}

void Transfers::end(std::list<Transfer>::iterator transfer, Result<Response> result) {
    curl_.multi_remove_handle(multi_, transfer->handle.get());
    const Done done = std::move(transfer->done);
    Request request = std::move(transfer->request);
    transfers_.erase(transfer);
    done(std::move(request), std::move(result));
}

std::string Transfers::failure_text(const Transfer& transfer, CURLcode code) const {
    if (code == CURLE_OK) return fmt::format("{} responds {}", printable(peer_), status_text(transfer.response));
    const char* why = transfer.error_text[0] != '\0' ? transfer.error_text.data() : curl_.easy_strerror(code);
    return fmt::format("cannot reach {}: {}", printable(peer_), printable(why));
}

// The store's clock or a revocation may end credentials before their stated time. A response to HEAD has no code.
bool Transfers::renews_credentials(Transfer& transfer) {
    const Response& response = transfer.response;
    const bool may_be_expired =
        transfer.request.method == "HEAD" ? response.status == 400 : has_expired_token(response);
    return may_be_expired && transfer.renewals++ < credential_renewals_max && renew_(transfer.signed_at);
}

bool Transfers::schedule_retry(Transfer& transfer, CURLcode code) {
    if (!transfer.request.is_retried) return false;
    if (code == CURLE_OK ? !is_transient(transfer.response) && !renews_credentials(transfer) : is_permanent(code))
        return false;
    if (transfer.attempts == 1) transfer.first_failed = worked_;
    const uint64_t attempts_max = is_unreachable(code) && !has_responded_
                                      ? std::min(settings_.attempts_max, first_contact_attempts_max)
                                      : settings_.attempts_max;
    curl_off_t retry_after = 0;
    curl_.easy_getinfo(transfer.handle.get(), CURLINFO_RETRY_AFTER, &retry_after);
    const Duration pause = transfer.backoff.next(caller_.entropy.next()) +
                           Duration::seconds(std::clamp<int64_t>(retry_after, 0, retry_after_seconds_max));
    if (transfer.attempts >= attempts_max || worked_ + pause > transfer.first_failed + retry_time_max) return false;
    const Instant now = caller_.clock.now();
    transfer.due = now + pause;
    // A single quick retry is normal for S3.
    if (now >= next_notice_ && (transfer.attempts > 1 || retry_after > 0 || code == CURLE_OPERATION_TIMEDOUT)) {
        next_notice_ = now + retry_notice_interval;
        caller_.on_notice(fmt::format("{}; retrying in {} (attempt {} of {})", failure_text(transfer, code),
                                      age_text(pause.to_milliseconds()), transfer.attempts + 1, attempts_max));
    }
    return true;
}

void Transfers::finish_attempt(std::list<Transfer>::iterator transfer, CURLcode code) {
    CURL* const handle = transfer->handle.get();
    curl_off_t length = -1;
    curl_.easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &transfer->response.status);
    curl_.easy_getinfo(handle, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &length);
    transfer->response.length = length;
    has_responded_ = has_responded_ || code == CURLE_OK;
    if (schedule_retry(*transfer, code)) {
        curl_.multi_remove_handle(multi_, handle);
        return;
    }
    if (code == CURLE_OK) return end(transfer, std::move(transfer->response));
    std::string why = failure_text(*transfer, code);
    if (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE)
        why += "; AWS_CA_BUNDLE names the file of CA certificates to trust";
    end(transfer, fail(Error(ErrorCode::io_failed, why).with_outcome(Outcome::not_applied).with_advice()));
}

// Starts the attempts that are due, and handles those that have ended.
Result<void> Transfers::step() {
    CURLMcode code = CURLM_OK;
    for (Transfer& transfer : transfers_) {
        if (code != CURLM_OK || transfer.due > caller_.clock.now()) continue;
        const Result<Headers> headers = sign_(transfer.request);
        if (!headers) return fail(headers.error());
        prepare(transfer, *headers);
        transfer.signed_at = caller_.clock.now();
        transfer.due = Instant::never();
        transfer.response = {};
        ++transfer.attempts;
        code = curl_.multi_add_handle(multi_, transfer.handle.get());
    }
    int left = 0;
    if (code == CURLM_OK) code = curl_.multi_perform(multi_, &left);
    if (code != CURLM_OK) return fail(ErrorCode::io_failed, std::string("libcurl: ") + curl_.multi_strerror(code));
    while (const CURLMsg* message = curl_.multi_info_read(multi_, &left)) {
        const auto transfer =
            std::ranges::find(transfers_, message->easy_handle, [](const Transfer& one) { return one.handle.get(); });
        if (message->msg == CURLMSG_DONE && transfer != transfers_.end())
            finish_attempt(transfer, message->data.result);
    }
    return {};
}

Result<void> Transfers::run_until(const std::function<bool()>& reached) {
    const Instant begun = caller_.clock.now();
    const Duration worked_before = worked_;
    for (;;) {
        const Duration waited = caller_.clock.now() - begun;
        worked_ = worked_before + waited;
        Result<void> done = step();
        if (done && reached()) return {};
        if (done && waited >= interrupted_wait_max && caller_.interrupted())
            done = fail(ErrorCode::cancelled, "interrupted");
        if (!done) {
            while (!transfers_.empty()) end(transfers_.begin(), fail(done.error()));
            return done;
        }
        const bool has_new = std::ranges::any_of(transfers_, [](const Transfer& one) { return one.attempts == 0; });
        if (!has_new) curl_.multi_poll(multi_, nullptr, 0, poll_interval_ms, nullptr);
    }
}

}  // namespace quern::s3
