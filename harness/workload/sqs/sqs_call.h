// One call of the SDK: its attempts, and the outcome that follows from all of them.
//
// attempt → (backoff → attempt)… → done → (pause → attempt → …, as if the response had been lost) → released
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "harness/workload/sqs/api_call.h"

namespace quern::harness::aws {

// A patient call outlasts the 20 s for which a gateway retries, and so sees its errors.
constexpr Duration patient_timeout = Duration::seconds(22);
constexpr Duration late_retry_max = Duration::seconds(40);

// What a call does besides sending its request.
struct Conduct {
    OpKind kind = OpKind::status;
    Duration wait{};  // for messages
    bool is_patient = false;
    bool is_impatient = false;    // it hangs up on its first attempt, which then overlaps the second
    bool loses_response = false;  // it retries after its first success
    Duration pause{};             // before that retry
    bool changes_gateway = false;
    // Other calls have its invocation ID, as in a forked process. A retry could get their result, so it marks every
    // attempt as the first, and makes none after one that is in doubt.
    bool shares_invocation = false;
    int64_t clock_offset_ms = 0;  // of its first signature
};

class SqsCall {
public:
    struct Parts {
        std::unique_ptr<ApiCall> api;
        std::unique_ptr<ApiCall> prelude{};  // is pipelined ahead of each attempt
        Style style;
        Conduct conduct;
        std::string invocation;
        uint64_t seed = 0;
        Callback<void(SqsResult)> done;
        // If it is set, `done` runs before a response counts as lost, and this learns how the retry ends.
        Callback<void(LateRetry)> on_late_retry{};
    };
    // `release` destroys this object.
    SqsCall(Session& session, Parts parts, Callback<void()> release);

    void start() { attempt(); }
    // See SqsClient::settle().
    void settle();

private:
    Instant now() const { return session_.env.clock.now(); }
    bool has_effect() const;
    Duration usual_timeout() const;
    void attempt();
    HttpRequests requests();
    void on_timeout();
    void on_responses(Result<std::vector<HttpResponse>> responses);
    void on_response(ApiCall& api, const Style& style, const HttpResponse& response);
    bool corrects_clock(const HttpResponse& response, const std::optional<ApiError>& error);
    void on_final(SqsResult result);
    void lose_response(SqsResult result);
    void on_retry_after_success(SqsResult result);
    void on_no_response(Error error);
    void retry(Error error);
    void retry_by_choice(Duration pause);
    void add_own_delay(Duration delay);
    void finish(SqsResult result);

    Session& session_;
    Parts parts_;
    Conduct& conduct_;
    Callback<void()> release_;
    Prng random_;
    SqsDetails details_;
    size_t gateway_;
    uint32_t failures_ = 0;
    uint32_t timeouts_ = 0;
    bool has_retried_pause_ = false;
    bool is_pausing_ = false;
    Instant give_up_;  // no attempt begins later
    Instant begun_;    // the present attempt
    ClusterTime signed_at_;
    uint64_t corrupted_before_ = 0;
    std::optional<SqsResult> lost_;  // the success that the call takes for lost
    Instant lost_begun_;
    bool lost_had_rival_ = false;  // an earlier attempt may have been in flight together with it
    std::unique_ptr<HttpConnection> connection_;
    OwnedTimer timer_;
};

}  // namespace quern::harness::aws
