// A receive from a queue with parts. While it may wait, it goes where the desk sends it. Then it asks each part once,
// and its answer is empty only if all of them had nothing. While one has no leader, it goes on waiting at the others,
// unless CallOptions::skips_partitions lets it end.
#include "system/base/client_limits.h"
#include "system/client/parted_call.h"

namespace quern::client {

namespace {

class PartedReceive final : public PartedCall {
public:
    PartedReceive(PartCalls& calls, uint64_t id, std::shared_ptr<QueueParts> queue, Asked asked)
        : PartedCall(calls, id, std::move(queue), std::move(asked)),
          receive_(std::get<wire::ReceiveRequest>(asked_.request.operation)),
          begun_(now()),
          must_check_wait_(receive_.wait_ms < 0),
          timer_(calls.env().timers) {
        set_wait(must_check_wait_ ? queue_->receive_wait_ms() : receive_.wait_ms);
        receive_.wait_ms = 0;
    }
    ~PartedReceive() override {
        queue_->desk().leave(ticket_);
        tell_desk(ReceiveDesk::Yield::less);
    }

    void go_on() override {
        // The first part comes first: after its answer the client knows all parts that an earlier attempt can have used.
        if (asked_.options.sdk_call && asked_.options.repeats) {
            for (const metadata::Parts::Part& part : queue_->parts().all) {
                if (looked_up_.insert(part.id).second) return offer(part.id, receive_, Token::lookup_expiry);
            }
        }
        if (now() >= wait_ends_) return sweep();
        if (const QueueId part = queue_->desk().choose(receive_.messages_max)) return receive_from(part);
        if (must_check_wait_) return receive_from(queue_->in_turn(now()).front());
        ticket_ = queue_->desk().wait(receive_.messages_max, [this](QueueId part) { receive_from(part); });
        timer_.start(wait_ends_, [this] {
            queue_->desk().leave(ticket_);
            sweep();
        });
    }

private:
    void set_wait(int64_t wait_ms) {
        // The desk asks for others as well, so its questions must be valid.
        if (receive_.messages_max == 0 || receive_.messages_max > limits::receive_entries_max) wait_ms = 0;
        wait_ends_ = begun_ + Duration::milliseconds(std::clamp<int64_t>(wait_ms, 0, limits::poll_wait_ms_max));
        deadline_ = wait_ends_ + timeout_;
    }
    // A partition responds only to a client that has the current list, and with it the queue's receive wait.
    void adopt_queue_wait() {
        if (!std::exchange(must_check_wait_, false)) return;
        set_wait(queue_->receive_wait_ms());
        if (now() < wait_ends_) swept_.clear();
    }
    void sweep() {
        if (swept_.empty()) {
            if (std::exchange(missed_one_, false) && now() >= deadline_) return give_up();
            order_ = queue_->in_turn(now());
            empty_ = {};
        }
        for (const QueueId part : order_) {
            if (queue_->parts().find(part) != nullptr && swept_.insert(part).second) return receive_from(part);
        }
        for (const metadata::Parts::Part& newer : queue_->parts().all) {
            if (swept_.insert(newer.id).second) return receive_from(newer.id);
        }
        const bool has_response =
            empty_.error.code != ErrorCode::ok || std::holds_alternative<wire::ReceiveResponse>(empty_.body);
        if (!missed_one_ || (asked_.options.skips_partitions && has_response)) return respond(std::move(empty_));
        swept_.clear();
        wait_ends_ = next_try();
        go_on();
    }
    void respond(wire::Response response) {
        if (auto* body = std::get_if<wire::ReceiveResponse>(&response.body))
            body->skipped.assign(skipped_.begin(), skipped_.end());
        finish(std::move(response));
    }
    void receive_from(QueueId part) {
        timer_.cancel();
        part_ = part;
        offer(part, receive_);
    }
    void tell_desk(ReceiveDesk::Yield yield) {
        if (part_) queue_->desk().received(std::exchange(part_, {}), yield);
    }

    bool took(QueueId part, wire::Response response) override {
        const auto* body = std::get_if<wire::ReceiveResponse>(&response.body);
        if (body == nullptr) return misunderstood();
        has_changed_something_ = false;
        skipped_.erase(part);
        if (std::exchange(response.error, {}).outcome == Outcome::unknown) asked_.in_doubt = true;
        tell_desk(body->messages.size() >= receive_.messages_max ? ReceiveDesk::Yield::full : ReceiveDesk::Yield::less);
        if (!body->messages.empty()) {
            respond(std::move(response));
            return false;
        }
        if (empty_.error.code == ErrorCode::ok) empty_ = std::move(response);
        adopt_queue_wait();
        return true;
    }
    void lost(QueueId) override { tell_desk(ReceiveDesk::Yield::less); }
    void unanswered(QueueId part) override {
        tell_desk(ReceiveDesk::Yield::refused);
        looked_up_.erase(part);
        swept_.erase(part);
    }
    void leaderless(QueueId part) override {
        skipped_.insert(part);
        tell_desk(ReceiveDesk::Yield::refused);
        adopt_queue_wait();
        missed_one_ = missed_one_ || !swept_.empty();
    }
    // Another part may have room for more leases.
    void failed(QueueId, Result<wire::Response> result) override {
        tell_desk(ReceiveDesk::Yield::refused);
        const bool over_limit =
            result && result->error.code == ErrorCode::over_limit && result->error.outcome == Outcome::not_applied;
        if (!over_limit) return finish(std::move(result));
        adopt_queue_wait();
        if (queue_->parts().all.size() > 1)
            result->error.detail += " in a partition, which has an equal share of the queue's limit";
        if (!swept_.empty()) empty_ = std::move(*result);
        go_on();
    }
    void shorten(wire::Request& request) const override {
        if (must_check_wait_) return;
        std::get<wire::ReceiveRequest>(request.operation).wait_ms =
            std::max<int64_t>(0, (wait_ends_ - now()).to_milliseconds());
    }

    wire::ReceiveRequest receive_;  // what each part is asked
    Instant begun_;
    Instant wait_ends_;
    bool must_check_wait_;  // the wait is the queue's, which may have changed since the client was told
    uint64_t ticket_ = 0;
    QueueId part_;  // that is being asked
    std::vector<QueueId> order_;
    std::set<QueueId> looked_up_;
    std::set<QueueId> swept_;
    std::set<QueueId> skipped_;
    bool missed_one_ = false;  // a partition had no leader in the last sweep
    wire::Response empty_;     // the answer if no part has messages to give
    OwnedTimer timer_;
};

}  // namespace

std::unique_ptr<PartedCall> make_parted_receive(PartCalls& calls, uint64_t id, std::shared_ptr<QueueParts> queue,
                                                Asked asked) {
    return std::make_unique<PartedReceive>(calls, id, std::move(queue), std::move(asked));
}

}  // namespace quern::client
