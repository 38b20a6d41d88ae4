// One client of the workload. It runs in an environment of its own, and has hands that each make one call after
// another, through the client library or a simulated AWS SDK. Its k-th operation depends only on (seed, client, k) and
// on its earlier operations and their results. If the plan lists operations, the client makes those at their times
// instead.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <vector>

#include "harness/plan/concerns.h"
#include "harness/plan/run_plan.h"
#include "harness/workload/feature_mix.h"
#include "harness/workload/queues.h"
#include "harness/workload/recorder.h"
#include "system/client/client.h"

namespace quern::harness {

class SqsClient;
struct SqsOptions;

// Returns the options of a client with that key that behaves as the plan says.
client::Options client_options(const RunPlan& plan, std::vector<Endpoint> endpoints, std::string key_id,
                               std::string secret);

class WorkClient {
public:
    struct Identity {
        uint32_t number = 1;
        std::string user;  // as operations name it
        std::string key_id;
        std::string secret;
        std::string subject;  // whose permissions this client grants and revokes; empty: nobody's
        ClusterId cluster{};  // if it is known; a client that uses only SQS never learns it
    };
    // All must outlive this object.
    WorkClient(WorkloadHost& host, const RunPlan& plan, Recorder& recorder, const std::vector<Endpoint>& endpoints,
               Identity identity);
    ~WorkClient();

    // Lets the hands work until stop(). Calls under way then end by themselves.
    void start();
    void stop();
    // Sets a callback for each operation that the hands ask from now on, with its time since start(). Null: none.
    using Written = Callback<void(const PlannedOperation&)>;
    void write_down(Written* written) { written_ = written; }
    size_t calls_under_way() const { return under_way_; }

    // Makes one call outside of the workload, for example for the drain.
    using Done = Callback<void(const Operation&)>;
    void perform(Operation operation, wire::Request request, Done done, client::CallOptions options = {});
    // Makes the call of a planned operation. Returns false if it needs a receipt that does not exist; then `done` is
    // not called.
    bool ask(const PlannedOperation& planned, Done done, client::CallOptions options = {});
    // Does the same for an operation that belongs to the drain.
    void ask_for_drain(const PlannedOperation& planned, Done done);
    // Returns the content of a message of this client, which is unique if `size` leaves room for that.
    Buffer content(uint32_t ordinal, size_t part, size_t size) const;
    // True for clients of the administrator, whose permissions never change.
    bool of_administrator() const { return identity_.user.empty(); }
    uint32_t number() const { return identity_.number; }
    const RunPlan& plan() const { return plan_; }
    client::Client& library() { return *client_; }
    // Returns the receipts of the last receive that were not deleted yet, for the drain.
    const std::vector<wire::ReceiptBytes>& last_receipts() const { return last_receipts_; }
    // Returns the transfers that the last native status has shown. Valid during its callback.
    const queue::Transfers& last_transfers() const { return last_transfers_; }

private:
    using ReceiptName = std::pair<uint32_t, uint32_t>;  // ordinal of the receive, part
    struct Held {
        std::string queue;
        wire::ReceiptBytes bytes{};
        ReceiptName name;
    };
    class Dice;

    void schedule(uint32_t slot);
    void act(uint32_t slot);
    void schedule_planned();
    void act_planned(const PlannedOperation& planned);

    // Draws the next operation. Returns false if there is nothing to ask now.
    bool draw_operation(PlannedOperation& planned);
    OpKind choose(Dice& dice) const;
    bool draw_arguments(PlannedOperation& planned, Dice& dice);
    void draw_bodies(PlannedOperation& planned, Dice& dice) const;
    uint32_t draw_size(Dice& dice) const;
    void draw_receive(PlannedOperation& planned, Dice& dice) const;
    bool draw_receipts(PlannedOperation& planned, Dice& dice);
    Held take_receipt(Dice& dice);

    // Turns a planned operation into a call. Returns false if none of its receipts is there.
    bool build(const PlannedOperation& planned, Operation& op, wire::Request& request);
    bool build_arguments(const PlannedOperation& planned, Operation& op, wire::Request& request);
    queue::SendEntry build_message(uint32_t ordinal, uint32_t part, const PlannedBody& body, SentMessage& sent);
    void build_send(const PlannedOperation& planned, Operation& op, wire::Request& request);
    bool build_receipts(const PlannedOperation& planned, Operation& op, wire::Request& request);
    void build_access(Operation& op, wire::Request& request);
    void submit(const PlannedOperation& planned, Operation op, wire::Request request, Done done,
                client::CallOptions options);
    SqsOptions sqs_options(const client::CallOptions& options);
    void perform_over_sqs(Operation op, const wire::Request& request, uint64_t variant, Done done,
                          const client::CallOptions& options);
    void on_answer(size_t index, Result<wire::Response> response, Done done);

    WorkloadHost& host_;
    const RunPlan& plan_;
    Recorder& recorder_;
    Identity identity_;
    Env& env_;
    const std::vector<Endpoint> endpoints_;
    std::unique_ptr<client::Client> client_;
    std::map<std::optional<size_t>, std::unique_ptr<SqsClient>> sdks_;  // by the gateway to which each is confined
    FeatureMix mix_;
    const bool deletes_queues_;
    std::vector<std::unique_ptr<OwnedTimer>> slots_;
    std::vector<uint64_t> planned_;
    Written* written_ = nullptr;
    int64_t began_ns_ = 0;
    bool working_ = false;
    uint32_t next_ordinal_ = 0;
    size_t under_way_ = 0;
    std::deque<Held> held_;                 // newest last
    std::deque<Held> used_;                 // receipts that were used once
    std::map<ReceiptName, Held> received_;  // every receipt by its name
    std::vector<wire::ReceiptBytes> last_receipts_;
    queue::Transfers last_transfers_;
    std::vector<Buffer> contents_;  // of the send being built
};

}  // namespace quern::harness
