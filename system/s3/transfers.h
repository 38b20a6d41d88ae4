// HTTP requests that run side by side on the caller's thread, each retried with backoff. They make progress only
// inside run_until().
#pragma once

#include <list>

#include "system/s3/curl_library.h"
#include "system/s3/response.h"
#include "system/s3/settings.h"
#include "system/s3/store.h"

namespace quern::s3 {

class Transfers {
public:
    // Gets the request back, with the last response or the reason why there was none. It may start other requests.
    using Done = std::function<void(Request, Result<Response>)>;

    // Returns the headers for one attempt of a request.
    using Sign = std::function<Result<Headers>(const Request&)>;

    // Is told that credentials may have expired, and when they were used. Returns true if another attempt gets new ones.
    using Renew = std::function<bool(Instant signed_at)>;

    // `settings` and `caller` outlive this object. `peer` is the URL by which errors name the other side.
    Transfers(
        const Curl& curl, const Settings& settings, const Caller& caller, std::string peer, Sign sign,
        Renew renew = [](Instant) { return false; });
    // Abandons the requests in flight.
    ~Transfers();
    Transfers(const Transfers&) = delete;
    Transfers& operator=(const Transfers&) = delete;

    void start(Request request, Done done);
    // Works at least once, and until `reached` holds. After an error, such as cancelled, all requests have ended with it.
    Result<void> run_until(const std::function<bool()>& reached);

    // The same for a caller that waits for one response.
    using Pending = std::shared_ptr<std::optional<Result<Response>>>;
    Pending begin(Request request);
    Result<Response> wait_for(const Pending& pending);

    size_t body_bytes() const;

private:
    struct Transfer;

    void prepare(Transfer& transfer, const Headers& headers) const;
    Result<void> step();
    void finish_attempt(std::list<Transfer>::iterator transfer, CURLcode code);
    bool renews_credentials(Transfer& transfer);
    bool schedule_retry(Transfer& transfer, CURLcode code);
    void end(std::list<Transfer>::iterator transfer, Result<Response> result);
    std::string failure_text(const Transfer& transfer, CURLcode code) const;

    const Curl curl_;
    const Settings& settings_;
    const Caller& caller_;
    const std::string peer_;
    const Sign sign_;
    const Renew renew_;
    CURLM* const multi_;
    std::list<Transfer> transfers_;
    Duration worked_;  // the time spent in run_until(); retries do not age outside it
    Instant next_notice_;
    bool has_responded_ = false;
};

}  // namespace quern::s3
