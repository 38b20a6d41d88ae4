// Sends to a queue with parts, and the operations on receipts.
#include "system/base/planted/planted_bug.h"
#include "system/client/parted_call.h"

namespace quern::client {

namespace {

class OnePartSend : public PartedCall {
public:
    using PartedCall::PartedCall;

protected:
    // Goes on later, since no open partition has a leader.
    void await_leader() {
        timer_.start(next_try(), [this] { now() < deadline_ ? go_on() : give_up(); });
    }

private:
    bool took(QueueId, wire::Response response) override {
        finish(std::move(response));
        return false;
    }

    OwnedTimer timer_{calls_.env().timers};
};

class PartedSend final : public OnePartSend {
public:
    using OnePartSend::OnePartSend;
    ~PartedSend() override { leave_part(); }

    void go_on() override {
        leave_part();
        part_ = queue_->begin_send(now());
        part_ ? offer(part_, asked_.request.operation) : await_leader();
    }

private:
    void leave_part() {
        if (part_) queue_->end_send(std::exchange(part_, {}));
    }

    QueueId part_;  // where it is in flight
};

// The first attempt of an SDK's send goes to the part that its session names. A retry asks each further part for its
// reply, which fences the call there if there is none, and then goes to the first part. So all retries meet in one place,
// and a first attempt that is still in flight is either found or refused.
// That holds wherever the first attempt goes, so it may pass over a partition without a leader. It always tries the
// partitions in the session's order, so that calls which share an invocation ID meet.
class PartedSdkSend final : public OnePartSend {
public:
    using OnePartSend::OnePartSend;

    void go_on() override {
        if (!asked_.options.repeats && !is_diverted_) return try_first_attempt();
        const QueueId chosen = queue_->part_for(asked_.options.session);
        const wire::Operation& send = asked_.request.operation;
        const auto needs_fence = [this](QueueId part) { return part != queue_->id() && fenced_.insert(part).second; };
        if (needs_fence(chosen)) return ask(chosen, send, Token::fence_expiry);
        for (const metadata::Parts::Part& part : queue_->parts().all) {
            if (needs_fence(part.id)) return ask(part.id, send, Token::fence_expiry);
        }
        ask(queue_->id(), send);
    }

private:
    void try_first_attempt() {
        const QueueId chosen = queue_->part_for(asked_.options.session, leaderless_);
        if (!chosen) {
            leaderless_.clear();
            return await_leader();
        }
        offered_with_ = queue_->parts();
        if (queue_->is_confirmed() || chosen == queue_->id()) return offer(chosen, asked_.request.operation);
        // Once the first part knows of the others, it refuses a retry that does not.
        confirms_ = queue_->parts().version;
        offer(queue_->id(), asked_.request.operation, Token::lookup_expiry);
    }
    void leaderless(QueueId part) override {
        confirms_ = {};
        leaderless_.insert(part);
    }
    void unanswered(QueueId part) override { fenced_.erase(part); }
    void lost(QueueId) override {
        // The same partitions can get a new version (metadata::Parts).
        const bool is_same_list =
            queue_->parts().version > offered_with_.version && queue_->parts().all == offered_with_.all;
        is_diverted_ = is_diverted_ || (!confirms_ && !is_same_list);
        queue_->confirm(std::exchange(confirms_, {}));
    }

    bool is_diverted_ = false;   // the chosen part has refused a first attempt, which goes on as a retry does
    CatalogueVersion confirms_;  // the version of the parts with which the first one is being asked
    metadata::Parts offered_with_;
    std::set<QueueId> fenced_;
    std::set<QueueId> leaderless_;
};

const wire::ReceiptBytes& receipt_of(const wire::ReceiptBytes& entry) { return entry; }
const wire::ReceiptBytes& receipt_of(const wire::ChangeVisibilityRequest::Entry& entry) { return entry.receipt; }
auto& entries_of(wire::DeleteRequest& request) { return request.receipts; }
auto& entries_of(wire::ChangeVisibilityRequest& request) { return request.entries; }
wire::DeleteRequest without_entries(const wire::DeleteRequest&) { return {}; }
wire::ChangeVisibilityRequest without_entries(const wire::ChangeVisibilityRequest& request) {
    return {{}, request.renews_expired};
}

// Receipts of no known part go to the first one. Either that refuses them, or the client learns of new parts there.
template <typename Request, typename Response>
class PartedReceipts final : public PartedCall {
public:
    using PartedCall::PartedCall;

    void go_on() override {
        const auto& entries = entries_of(std::get<Request>(asked_.request.operation));
        results_.resize(entries.size());
        Request some = without_entries(std::get<Request>(asked_.request.operation));
        QueueId part;
        under_way_.clear();
        for (size_t i = 0; i < entries.size(); ++i) {
            const QueueId known = known_part(i);
            if (results_[i] || (!under_way_.empty() && known != part)) continue;
            part = known;
            under_way_.push_back(i);
            entries_of(some).push_back(entries[i]);
        }
        if (!under_way_.empty() || entries.empty()) return ask(part ? part : queue_->id(), std::move(some));
        Response all;
        for (const std::optional<ErrorCode>& result : results_) all.results.push_back(*result);
        last_.body = std::move(all);
        finish(std::move(last_));
    }

private:
    // Returns the part of an entry; 0 if it is none that is known.
    QueueId known_part(size_t entry) {
        const auto& entries = entries_of(std::get<Request>(asked_.request.operation));
        const QueueId named = queue::queue_of_receipt(receipt_of(entries[entry]));
        return queue_->parts().find(named) != nullptr ? named : QueueId{};
    }
    bool took(QueueId part, wire::Response response) override {
        const auto* body = std::get_if<Response>(&response.body);
        if (body == nullptr || body->results.size() != under_way_.size()) return misunderstood();
        for (size_t i = 0; i < under_way_.size(); ++i) {
            const QueueId known = known_part(under_way_[i]);
            if (!known || known == part) results_[under_way_[i]] = body->results[i];
        }
        last_ = std::move(response);
        return true;
    }

    std::vector<std::optional<ErrorCode>> results_;
    std::vector<size_t> under_way_;  // places in the request
    wire::Response last_;
};

}  // namespace

std::unique_ptr<PartedCall> make_parted_call(PartCalls& calls, uint64_t id, std::shared_ptr<QueueParts> queue,
                                             Asked asked) {
    const auto make = [&]<typename Kind>(std::type_identity<Kind>) -> std::unique_ptr<PartedCall> {
        return std::make_unique<Kind>(calls, id, std::move(queue), std::move(asked));
    };
    const wire::Operation& operation = asked.request.operation;
    if (std::holds_alternative<wire::SendRequest>(operation)) {
        return asked.options.sdk_call ? make(std::type_identity<PartedSdkSend>())
                                      : make(std::type_identity<PartedSend>());
    }
    if (std::holds_alternative<wire::ReceiveRequest>(operation)) {
        return make_parted_receive(calls, id, std::move(queue), std::move(asked));
    }
    if (std::holds_alternative<wire::DeleteRequest>(operation)) {
        return make(std::type_identity<PartedReceipts<wire::DeleteRequest, wire::DeleteResponse>>());
    }
    if (std::holds_alternative<wire::ChangeVisibilityRequest>(operation)) {
        return make(
            std::type_identity<PartedReceipts<wire::ChangeVisibilityRequest, wire::ChangeVisibilityResponse>>());
    }
    return make_whole_queue_call(calls, id, std::move(queue), std::move(asked));
}

}  // namespace quern::client
