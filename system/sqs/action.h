// One action of SQS, as steps: it reads its parameters, asks the cluster with native requests, and writes its result.
// It allows nothing by itself, since the balancer judges each of these requests.
#pragma once

#include <memory>
#include <variant>

#include "system/sqs/input.h"
#include "system/sqs/output.h"
#include "system/wire/client_messages.h"

namespace quern::sqs {

// Who has signed a request, and how he has reached this server.
struct Caller {
    UserId user;
    std::string name;
    std::string account;
    std::string region;
    std::string service;  // for which he has signed
    std::string origin;   // "https://host:port", and the path of a public URL
    ClusterId cluster{};
    std::string trace{};            // the header X-Amzn-Trace-Id
    std::string_view own_region{};  // the cluster's; empty: all regions have the same queues
    bool retries = false;           // an earlier attempt of this call may have taken effect
    bool emulator = false;          // this server is `quern dev --emulator`
    bool region_in_urls = false;    // also in those of the cluster's own region
    bool port_has_tls = false;      // this server ended TLS itself, so it has no port without
    uint32_t level = newest_level;  // the cluster's
    int64_t time_lead_ms = 0;       // of cluster time
    bool enforces_policies = true;  // false: only their text is kept

    bool is_abroad() const { return !own_region.empty() && region != own_region; }
    int64_t timestamp_ms(ClusterTime time) const { return std::max<int64_t>(time.ms - time_lead_ms, 0); }

    // A queue of another account is called "ACCOUNT:NAME" here, as in native requests.
    std::string url_of(std::string_view queue) const;
    std::string arn_of(std::string_view queue) const;  // also of a topic, whose name has its mark
    // Returns nothing if that is not the ARN of a queue in the caller's region.
    std::optional<std::string> queue_of(std::string_view arn) const;
    std::string queue_in(std::string_view its_account, std::string_view queue) const;
    // Makes a request whose names have no region one for the caller's.
    void add_region(wire::Request& request) const;
    // Returns a UUID of version 4. Consumers remember ids, so those of another cluster are other ones.
    std::string id_of(queue::MessageId message) const;
};

// What an action works with. All of it outlives the action.
struct Scope {
    const Caller& caller;
    const std::string& queue;  // the one that the request names, if the action is for a queue
    Output& output;
};

class Action {
public:
    struct Done {};
    using Step = std::variant<wire::Request, Done, Fault>;

    explicit Action(const Scope& scope) : caller_(scope.caller), queue_(scope.queue), output_(scope.output) {}
    virtual ~Action() = default;

    // Returns the first step, which does not count if the input has a fault afterwards.
    virtual Step begin(const Input& input) = 0;
    // Each takes what has become of the last request, and returns the next step.
    virtual Step answered(const wire::Response&) { return Done{}; }
    virtual Step refused(const Error& error) { return fault_of(error); }
    // Returns the bytes that the entries of the last request point into, if that is a send.
    virtual BufferChain contents() const { return {}; }

protected:
    static wire::Request ask(std::string_view queue, wire::Operation operation);
    // The step for an answer that is not of the kind that was asked for.
    static Fault misunderstood();

    const Caller& caller_;
    const std::string& queue_;
    Output& output_;
};

struct ActionInfo {
    // What the action is for. One for the account cannot be asked at the URL of a queue. A shared queue may be of
    // another account.
    enum class Target : uint8_t { shared_queue, queue, account, identity };

    std::string_view name;
    Target target;
    bool has_result;
    std::unique_ptr<Action> (*make)(const Scope& scope);
};
// Returns null if neither SQS nor this part of STS has such an action.
const ActionInfo* find_action(std::string_view name);

// The fault for a name that is no action here.
Fault invalid_action(std::string_view name);

bool is_queue_name(std::string_view name);
inline bool is_foreign(std::string_view queue) { return queue.find(':') != std::string_view::npos; }
// Returns the number by which SQS knows a message of a FIFO queue. It has 20 digits.
std::string sequence_number(MessageSeq seq);
Fault no_such_queue();

}  // namespace quern::sqs
