#include "system/client/parted_call.h"

#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"

namespace quern::client {

constexpr const char* kept_changing = "the queue's partitions kept changing, or did not all answer in time";

PartedCall::PartedCall(PartCalls& calls, uint64_t id, std::shared_ptr<QueueParts> queue, Asked asked)
    : calls_(calls), queue_(std::move(queue)), asked_(std::move(asked)), id_(id) {
    timeout_ = asked_.options.timeout > Duration::zero() ? asked_.options.timeout : calls.options().request_timeout;
    timeout_ = std::max(timeout_, Duration::milliseconds(1));
    deadline_ = now() + timeout_;
    if (PLANTED(partitions_lose_sdk_token)) asked_.options.sdk_call = asked_.options.repeats = false;
}

void PartedCall::ask(QueueId part, wire::Operation operation, ClusterTime expires) {
    start_part_call(part, std::move(operation), expires, Duration::zero());
}

// Without a leader, the first partition cannot confirm the list of partitions. But a list that a balancer has known for
// longer than any cache may lag is known to all balancers, and that serves the same purpose.
void PartedCall::offer(QueueId part, wire::Operation operation, ClusterTime expires) {
    const bool sends = std::holds_alternative<wire::SendRequest>(operation);
    if (!sends && PLANTED(receive_waits_for_its_partition)) return ask(part, std::move(operation), expires);
    const bool confirms = sends && part == queue_->id() && !queue_->is_confirmed();
    confirms_if_leaderless_ = confirms ? queue_->parts().version : CatalogueVersion{};
    const Duration patience = confirms ? usual_tuning.cache_lease * 5 / 4 : calls_.env().tuning.leaderless_patience;
    const size_t choices = sends ? queue_->parts().open_count() : queue_->parts().all.size();
    if (sends && PLANTED(send_waits_for_its_partition)) return ask(part, std::move(operation), expires);
    start_part_call(part, std::move(operation), expires, choices > 1 ? patience : Duration::zero());
}

void PartedCall::start_part_call(QueueId part, wire::Operation operation, ClusterTime expires, Duration patience) {
    Asked asked{asked_.request, asked_.contents, {}, asked_.options};
    asked.request.leader_patience_ms = static_cast<uint32_t>(patience.to_milliseconds());
    is_offer_ = asked.request.leader_patience_ms > 0;
    asked.request.queue = part;
    asked.request.parts_known = queue_->parts().version;
    asked.request.operation = std::move(operation);
    asked.options.timeout = time_left();
    asked.options.expires = expires;
    looks_up_ = expires.ms != 0;
    // Two parts may be in one group, where only an SDK call can have a reply for each.
    if (!asked.options.sdk_call) asked.options.session = {};
    asked.options.repeats = asked.options.sdk_call && (asked.options.repeats || looks_up_);
    if (PLANTED(doubt_tries_another_part)) asked.options.token = false;
    asked.done = guard_.wrap([this, part](Result<wire::Response> result) { answered(part, std::move(result)); });
    part_call_ = calls_.call_part(std::move(asked));
}

void PartedCall::answered(QueueId part, Result<wire::Response> result) {
    part_call_ = 0;
    Error& error = result ? result->error : result.error();
    const bool may_leave =
        error.outcome == Outcome::not_applied || std::holds_alternative<wire::ReceiveRequest>(asked_.request.operation);
    if (is_offer_ && result && error.code == ErrorCode::not_leader && may_leave) {
        asked_.in_doubt = asked_.in_doubt || error.outcome == Outcome::unknown;
        return pass_over(part);
    }
    const bool gone = error.code == ErrorCode::queue_does_not_exist;
    const bool did_nothing = error.outcome == Outcome::not_applied || looks_up_;
    const bool sends = std::holds_alternative<wire::SendRequest>(asked_.request.operation);
    const bool not_there =
        looks_up_ ? error.code == ErrorCode::not_found : sends && error.code == ErrorCode::already_exists;
    if (gone && did_nothing && part != queue_->id() && queue_->parts().find(part) != nullptr) {
        if (!PLANTED(refusal_hides_partition)) return ask_for_list(part);
        std::erase(const_cast<metadata::Parts&>(queue_->parts()).all,
                   metadata::Parts::Part(*queue_->parts().find(part)));
        queue_->desk().parts_changed();
    }
    if (error.code == ErrorCode::ok) {
        has_changed_something_ = wire::mutates(asked_.request.operation);
        if (!took(part, std::move(*result))) return;
    } else if (gone && did_nothing && part == queue_->id() && !has_changed_something_ && !asked_.in_doubt &&
               now() < deadline_) {
        PartCalls& calls = calls_;
        const std::unique_ptr<PartedCall> self = calls.end_parted(id_);
        asked_.options.timeout = time_left();
        shorten(asked_.request);
        return calls.call_by_name(id_, std::move(asked_));
    } else if (did_nothing && ((gone && part != queue_->id()) || error.code == ErrorCode::parts_changed || not_there)) {
        lost(part);
        if (now() >= deadline_) return give_up(kept_changing);
    } else if (PLANTED(doubt_tries_another_part) && !did_nothing && now() < deadline_) {
        lost(part);
    } else {
        if (gone && part != queue_->id())
            error = Error(ErrorCode::outcome_unknown, "the requested partition no longer exists");
        return failed(part, std::move(result));
    }
    go_on();
}

// A partition also "does not exist" if the request is refused to another account, or the whole queue is deleted. Only a
// newer list shows that it was removed. The call's own request asks for that, since the user may be allowed no other.
void PartedCall::ask_for_list(QueueId missing) {
    Asked asked{asked_.request, asked_.contents, {}, {time_left(), asked_.options.endpoint}};
    asked.request.queue = queue_->id();
    asked.request.parts_known = outdated_list;
    if (auto* receive = std::get_if<wire::ReceiveRequest>(&asked.request.operation)) receive->wait_ms = 0;
    asked.done = guard_.wrap([this, missing](Result<wire::Response> result) {
        part_call_ = 0;
        Error& error = result ? result->error : result.error();
        if (error.code == ErrorCode::ok) return void(misunderstood());
        const bool is_refused = error.code == ErrorCode::queue_does_not_exist || error.code == ErrorCode::access_denied;
        error.outcome = asked_.options.repeats && !is_refused ? Outcome::unknown : Outcome::not_applied;
        if (error.code == ErrorCode::queue_does_not_exist) return answered(queue_->id(), std::move(result));
        if (error.code != ErrorCode::parts_changed) return finish(std::move(result));
        const bool is_listed = queue_->parts().find(missing) != nullptr;
        const Duration pause = is_listed ? calls_.env().tuning.call_backoff_max : Duration::zero();
        list_timer_.start(std::min(deadline_, now() + pause), [this, missing, is_listed] {
            is_listed ? unanswered(missing) : lost(missing);
            now() < deadline_ ? go_on() : give_up(kept_changing);
        });
    });
    part_call_ = calls_.call_part(std::move(asked));
}

void PartedCall::pass_over(QueueId part) {
    queue_->confirm(confirms_if_leaderless_);
    queue_->avoid(part, now() + calls_.env().tuning.avoided_part_time);
    leaderless(part);
    now() < deadline_ ? go_on() : give_up();
}

Instant PartedCall::next_try() const { return std::min(deadline_, now() + calls_.env().tuning.avoided_part_time); }

void PartedCall::give_up(const char* why) {
    Error error(ErrorCode::unavailable, why);
    finish(fail(std::move(error).with_outcome(asked_.options.repeats ? Outcome::unknown : Outcome::not_applied)));
}

void PartedCall::finish(Result<wire::Response> result) {
    Error& error = result ? result->error : result.error();
    if (error.code != ErrorCode::ok && (has_changed_something_ || asked_.in_doubt)) error.outcome = Outcome::unknown;
    Asked::Done done = std::move(asked_.done);
    // The client may be destroyed in `done`, so this object goes first.
    calls_.end_parted(id_).reset();
    done(std::move(result));
}

bool PartedCall::misunderstood() {
    finish(fail(ErrorCode::protocol_error, "the response is of an unexpected type"));
    return false;
}

}  // namespace quern::client
