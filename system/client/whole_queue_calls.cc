// The operations that cover all partitions of a queue. Each asks the first partition first: after its response the
// client knows all partitions that held messages when the call began.
#include "system/base/planted/planted_bug.h"
#include "system/client/parted_call.h"
#include "system/queue/counter_table.h"
#include "system/queue/explain.h"

namespace quern::client {

namespace {

void add_counts(queue::Counters& counters, queue::Transfers& transfers, const wire::QueueStatusResponse& more) {
    for (const queue::CounterInfo& info : queue::counter_table) counters.*info.member += more.counters.*info.member;
    transfers.leaving += more.transfers.leaving;
    transfers.moved += more.transfers.moved;
    transfers.obstacle = std::max(transfers.obstacle, more.transfers.obstacle);
}

class EveryPart : public PartedCall {
public:
    using PartedCall::PartedCall;

protected:
    // Returns the first partition that is not in `answered_`; 0 if there is none.
    QueueId next_part() const {
        for (const metadata::Parts::Part& part : queue_->parts().all) {
            if (!answered_.contains(part.id)) return part.id;
        }
        return {};
    }
    void lost(QueueId part) override {
        if (part != queue_->id()) answered_.insert(part);
    }

    std::set<QueueId> answered_;
    wire::Response result_;
};

class PartedPurge final : public EveryPart {
public:
    using EveryPart::EveryPart;

    void go_on() override {
        const QueueId part = next_part();
        // A part that came after the first attempt of an SDK's purge holds only later messages.
        const auto* sum = std::get_if<wire::PurgeResponse>(&result_.body);
        const bool is_later = sum != nullptr && sum->record_version && part.value > sum->record_version.value;
        part && !is_later ? ask(part, asked_.request.operation) : finish(std::move(result_));
    }

private:
    bool took(QueueId part, wire::Response response) override {
        const auto* purge = std::get_if<wire::PurgeResponse>(&response.body);
        if (purge == nullptr) return misunderstood();
        if (PLANTED(purge_of_one_part)) {
            finish(std::move(response));
            return false;
        }
        answered_.insert(part);
        if (auto* sum = std::get_if<wire::PurgeResponse>(&result_.body)) {
            sum->purged += purge->purged;
        } else {
            result_ = std::move(response);
        }
        return true;
    }
};

class PartedStatus final : public EveryPart {
public:
    using EveryPart::EveryPart;

    void go_on() override {
        if (!next_part() && misses_totals()) answered_.clear();
        const QueueId part = next_part();
        part ? ask(part, asked_.request.operation) : finish(std::move(result_));
    }

private:
    // The first partition responds with the totals of those that were removed before. One may have been removed since.
    bool misses_totals() const {
        const auto& sum = std::get<wire::QueueStatusResponse>(result_.body);
        return std::ranges::any_of(sum.record.parts.all, [&sum](const metadata::Parts::Part& part) {
            return std::ranges::count(sum.parts, part.id, &wire::QueueStatusResponse::Part::id) == 0;
        });
    }
    bool took(QueueId part, wire::Response response) override {
        const auto* status = std::get_if<wire::QueueStatusResponse>(&response.body);
        if (status == nullptr) return misunderstood();
        answered_.insert(part);
        if (part == queue_->id()) result_ = response;
        auto& sum = std::get<wire::QueueStatusResponse>(result_.body);
        if (part != queue_->id()) add_counts(sum.counters, sum.transfers, *status);
        sum.oldest_sent = std::min(sum.oldest_sent, status->oldest_sent);
        sum.parts.push_back({part, response.group, response.index, queue_->parts().is_closing(part), status->counters});
        return true;
    }
};

// Ends at the first partition that has something to show.
class PartedPeek final : public EveryPart {
public:
    using EveryPart::EveryPart;

    void go_on() override {
        wire::PeekRequest peek = std::get<wire::PeekRequest>(asked_.request.operation);
        const QueueId part = next_part();
        if (!part) return finish(std::move(result_));
        if (peek.from_partition && part != peek.from_partition)
            peek.from = MessageSeq{part < peek.from_partition ? UINT64_MAX : 0};
        ask(part, peek);
    }

private:
    bool took(QueueId part, wire::Response response) override {
        const auto* peek = std::get_if<wire::PeekResponse>(&response.body);
        if (peek == nullptr) return misunderstood();
        if (!peek->messages.empty()) {
            finish(std::move(response));
            return false;
        }
        if (part == queue_->id()) result_ = std::move(response);
        answered_.insert(part);
        const QueueId from = std::get<wire::PeekRequest>(asked_.request.operation).from_partition;
        for (const metadata::Parts::Part& earlier : queue_->parts().all) {
            if (earlier.id < from) answered_.insert(earlier.id);
        }
        return true;
    }
};

// Asks each partition for its findings, and then for its counts. One without a leader becomes a finding.
class PartedExplain final : public EveryPart {
public:
    using EveryPart::EveryPart;

    void go_on() override {
        if (const QueueId part = next_part())
            return part == explained_ ? offer(part, wire::QueueStatusRequest{}) : offer(part, asked_.request.operation);
        if (all_.leased_messages_max == 0) return give_up();
        result_.body = wire::ExplainResponse{queue::explain_partitions(all_)};
        finish(std::move(result_));
    }

private:
    bool took(QueueId part, wire::Response response) override {
        if (const auto* status = std::get_if<wire::QueueStatusResponse>(&response.body)) {
            add_counts(all_.counters, all_.transfers, *status);
            all_.leased_messages_max = status->record.attributes.leased_messages_max;
            answered_.insert(part);
            return true;
        }
        const auto* explanation = std::get_if<wire::ExplainResponse>(&response.body);
        if (explanation == nullptr || part == explained_) return misunderstood();
        all_.findings.insert(all_.findings.end(), explanation->findings.begin(), explanation->findings.end());
        if (!std::exchange(explained_, part)) result_ = std::move(response);
        return true;
    }
    void leaderless(QueueId part) override {
        answered_.insert(part);
        all_.leaderless.push_back(part);
    }

    QueueId explained_;  // the last one that has given its findings
    queue::PartitionFindings all_;
};

// Asks each partition what it holds, and then starts the redrive at the first, which sees to all of it.
class PartedRedrive final : public EveryPart {
public:
    using EveryPart::EveryPart;

    void go_on() override {
        wire::StartRedriveRequest start = std::get<wire::StartRedriveRequest>(asked_.request.operation);
        const QueueId part = next_part();
        surveys_ = start.surveys = static_cast<bool>(part);
        if (!surveys_) start.redrive.shares = shares_;
        ask(surveys_ ? part : queue_->id(), std::move(start));
    }

private:
    bool took(QueueId part, wire::Response response) override {
        if (!surveys_) {
            finish(std::move(response));
            return false;
        }
        has_changed_something_ = false;
        const auto* survey = std::get_if<wire::RedriveResponse>(&response.body);
        if (survey == nullptr) return misunderstood();
        if (part != queue_->id() && survey->share.partition) shares_.push_back(survey->share);
        answered_.insert(part);
        return true;
    }

    bool surveys_ = false;  // the request in flight
    std::vector<queue::RedriveShare> shares_;
};

}  // namespace

std::unique_ptr<PartedCall> make_whole_queue_call(PartCalls& calls, uint64_t id, std::shared_ptr<QueueParts> queue,
                                                  Asked asked) {
    const auto make = [&]<typename Kind>(std::type_identity<Kind>) -> std::unique_ptr<PartedCall> {
        return std::make_unique<Kind>(calls, id, std::move(queue), std::move(asked));
    };
    const wire::Operation& operation = asked.request.operation;
    if (std::holds_alternative<wire::PurgeRequest>(operation)) return make(std::type_identity<PartedPurge>());
    if (std::holds_alternative<wire::PeekRequest>(operation)) return make(std::type_identity<PartedPeek>());
    if (std::holds_alternative<wire::ExplainRequest>(operation)) return make(std::type_identity<PartedExplain>());
    if (std::holds_alternative<wire::StartRedriveRequest>(operation)) return make(std::type_identity<PartedRedrive>());
    return make(std::type_identity<PartedStatus>());
}

}  // namespace quern::client
