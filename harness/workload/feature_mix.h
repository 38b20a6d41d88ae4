// Adds a plan's protocols and queue features to the operations that one client generates. It has random numbers of its
// own, so a plan without features runs as if this did not exist.
//
// A run has only a few thousand operations, so features would seldom meet by chance. The mix therefore favours a few
// queues, groups and tags, and follows up on its own operations: it reads a change back, undoes it, or turns the page.
#pragma once

#include <initializer_list>
#include <map>
#include <set>
#include <vector>

#include "harness/plan/run_plan.h"
#include "system/base/prng.h"

namespace quern::harness {

// True for the kinds that the native protocol lacks.
constexpr bool is_sqs_only(OpKind kind) {
    return kind == OpKind::add_permission || kind == OpKind::remove_permission || kind == OpKind::bad_request;
}

class FeatureMix {
public:
    // `plan` must outlive this object.
    explicit FeatureMix(const RunPlan& plan);
    bool is_on() const { return on_; }

    // Starts an operation that has its client, ordinal and time. Returns true if it was made a follow-up, which is
    // complete. Otherwise the caller chooses its kind and calls the next two.
    bool begin(PlannedOperation& planned);
    // Chooses the queue and the protocol.
    void choose_target(PlannedOperation& planned);
    // Adds the features to the basic arguments.
    void add_features(PlannedOperation& planned);

    // Learns from an operation's result. Returns false if the client is to abandon the messages that it has received.
    bool observe(const Operation& op);

private:
    template <typename T>
    T one_of(std::initializer_list<T> values) {
        return values.begin()[random_.below(values.size())];
    }
    Protocol choose_protocol(OpKind kind);
    uint64_t choose_queue(const PlannedOperation& planned);
    uint64_t choose_source(bool fifo);
    void set_protocol(PlannedOperation& planned, Protocol protocol);
    void unblock_dead_letter_queues();
    // Schedules an operation on the same queue among the client's next few. Returns null if the plan has none of its kind.
    PlannedOperation* follow_up(const PlannedOperation& cause, OpKind kind, uint32_t soonest, uint32_t latest);

    // feature_mix_messages.cc
    bool can_outlast_retention(const PlannedOperation& planned) const;
    void add_to_send(PlannedOperation& planned);
    void add_batch_limits(PlannedOperation& planned);
    void add_to_fifo_message(const PlannedOperation& planned, bool by_content, PlannedBody& body);
    void add_to_standard_message(PlannedOperation& planned, PlannedBody& body);
    void add_to_receive(PlannedOperation& planned);
    void add_to_receipts(PlannedOperation& planned);

    // feature_mix_queues.cc
    void add_to_creation(PlannedOperation& planned);
    void add_to_deletion(const PlannedOperation& planned);
    void add_to_change(PlannedOperation& planned);
    PlannedSettings feature_change(uint64_t queue);
    PlannedSettings basic_change(const PlannedOperation& planned);
    PlannedSettings dead_letter_change(uint64_t queue);
    void add_tags(PlannedOperation& planned);
    void add_to_redrive(PlannedOperation& planned);

    const RunPlan& plan_;
    const bool on_;
    int64_t blocked_ns_;               // see dead_letters_blocked_ms()
    std::vector<Protocol> protocols_;  // the native one first
    Prng random_{0};                   // of the present operation
    uint32_t ordinal_ = 0;
    std::multimap<uint32_t, PlannedOperation> follow_ups_;  // by the ordinal at which each is due
    std::map<std::string, uint64_t> last_redrives_;         // by queue
    std::set<std::string> long_leases_;                     // the queues in which this client has abandoned a message
};

}  // namespace quern::harness
