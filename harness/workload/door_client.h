// A client of the port for SQS. Mostly it is an SDK: it sends, receives and deletes in both protocols, several requests
// ahead on one connection, and repeats them at any door when that breaks. Some responses it takes for lost, and repeats
// their sends up to 40 s later. Now and then it forges or smuggles a send,
// which must be refused. It reports to the ledger.
#pragma once

#include <deque>
#include <functional>
#include <map>

#include "harness/invariants/message_ledger.h"
#include "harness/workload/sqs_request.h"
#include "system/base/prng.h"
#include "system/io/env.h"

namespace quern::harness {

class DoorClient {
public:
    static constexpr const char* queue = "f-http";
    // The queue's maximum. Some traced messages have exactly this size.
    static constexpr size_t message_bytes_max = 6000;

    struct Options {
        std::vector<Endpoint> doors;
        std::string key_id;
        std::string secret;
        // A repetition is recognised only while its group has room for the session. If this is false, each attempt is a
        // call of its own.
        bool repeats_invocation_ids = true;
        // Counts the segments that were changed on their way here. HTTP has no checksum, so the client hangs up after
        // one, as TLS would.
        std::function<uint64_t()> corrupted{};
    };
    // `ledger` and `found` must outlive this object.
    DoorClient(Env& env, Options options, uint64_t seed, MessageLedger& ledger, MessageLedger::Found& found);
    void start() { pause(); }
    // Hangs up, whatever is under way.
    void stop();
    size_t messages_received() const { return messages_received_; }

private:
    struct Call {
        SqsRequest request;
        std::string body{};     // of a send
        std::string forgery{};  // the bytes that are sent in the request's place
    };

    void pause();
    void act();
    Call& add_call(const char* action);
    Call& add_send();
    void add_forgery();
    SqsRequest signed_now(SqsRequest request) const;
    void attempt();
    void write();
    void read();
    void take_answers();
    void take(const Call& call, int status, std::string_view body);
    void hang_up();
    void give_up_attempt();

    Env& env_;
    const Options options_;
    Prng random_;
    MessageLedger& ledger_;
    MessageLedger::Found& found_;
    std::deque<Call> calls_;             // the first `written_` have left on this connection
    std::multimap<Instant, Call> lost_;  // by the time of their retry
    size_t written_ = 0;
    bool writing_ = false;
    uint64_t corrupted_before_ = 0;  // what that count was when this connection was made
    uint64_t last_call_ = 0;
    size_t messages_received_ = 0;
    std::string received_;
    std::array<uint8_t, 4096> space_{};
    OwnedTimer timer_;
    std::unique_ptr<Connection> connection_;
    std::unique_ptr<LifeGuard> of_connection_ = std::make_unique<LifeGuard>();
};

}  // namespace quern::harness
