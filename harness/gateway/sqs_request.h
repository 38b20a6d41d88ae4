// A caller's SQS or SNS request, as far as rules and delivery need to know it. The gateway may change it, and signs it
// again with simulated time, for the same service. The caller's own signature is ignored.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "harness/consumer/rule.h"
#include "system/sqs/envelope.h"
#include "system/sqs/parameters.h"

namespace quern::harness::gateway {

class SqsRequest {
public:
    // A call that is not a batch has one entry, without an ID. A poll has none.
    struct Entry {
        std::string member{};  // its name among the parameters
        std::string id{};
        std::string receipt{};
        std::optional<int64_t> visibility_s{};
        std::string body{};
    };
    struct Poll {
        int64_t messages_max = 1;
        std::optional<int64_t> wait_s{};
        std::optional<int64_t> visibility_s{};
        bool has_attempt_id = false;
        bool is_valid = true;  // false: the cluster will refuse its numbers
    };

    // Fails only if the parameters cannot be parsed or the request is for another service. The cluster checks the rest.
    static sqs::Checked<SqsRequest> read(const http::Request& request);

    void set(const std::string& parameter, int64_t value);
    // Makes the cluster reject this entry of a batch and apply the others.
    void spoil(size_t entry);
    // Returns a POST request in the caller's protocol, signed by the cluster's administrator.
    std::string signed_text(ClusterTime now) const;

    bool is_sns() const { return envelope.api != nullptr; }
    // Returns the fault with the code and status that the caller's service gives it.
    sqs::FaultInfo fault_info(sqs::FaultKind kind) const;

    sqs::Envelope envelope;
    std::string action{};
    std::optional<consumer::EventKind> event{};  // nothing unless the action concerns messages
    bool is_batch = false;
    std::string queue{};  // or the topic of a publish
    std::vector<Entry> entries{};
    Poll poll{};

    std::string access_key{};
    std::string invocation{};  // the same for all attempts of an SDK's call; may be empty
    std::string digest{};      // of the action and the parameters, if there is no invocation
    int64_t attempt = 1;       // counts from 1
    int64_t attempts_max = 0;  // 0: not stated

private:
    explicit SqsRequest(const http::Request& request);
    void read_headers(const http::Request& request);
    void read_action(const http::Request& request);
    void read_sns_action();
    void read_poll();
    void read_entries();
    sqs::Parameter* find_entries();
    std::string body() const;

    sqs::Parameter parameters_;
    std::string path_ = "/";
    std::string host_;
    std::optional<std::string> target_;
    std::string region_;
    std::string service_;
    std::string passed_headers_;
};

}  // namespace quern::harness::gateway
