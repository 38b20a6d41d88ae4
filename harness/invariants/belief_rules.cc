#include "harness/invariants/belief_rules.h"

#include <fmt/format.h>

#include "system/base/checksum.h"

namespace quern::harness {

void BeliefRules::applied(ClusterTime time, const queue::Command& command, const queue::Reply& reply) {
    if (reply.repeated) return;
    if (const auto* send = std::get_if<queue::SendReply>(&reply.result)) {
        const auto& entries = std::get<queue::Send>(command.operation).entries;
        for (size_t i = 0; i < entries.size(); ++i) {
            if (send->results[i].error == ErrorCode::ok) stored(send->results[i].seq, hash64(entries[i].content));
        }
    } else if (const auto* receive = std::get_if<queue::ReceiveReply>(&reply.result)) {
        for (const queue::Delivery& one : receive->deliveries) ends_[{one.seq, one.epoch}] = one.leased_until;
    } else if (const auto* change = std::get_if<queue::ChangeVisibilityReply>(&reply.result)) {
        const auto& changes = std::get<queue::ChangeVisibility>(command.operation).changes;
        for (size_t i = 0; i < changes.size(); ++i) {
            if (change->results[i] != ErrorCode::ok) continue;
            ends_[{changes[i].receipt.seq, changes[i].receipt.epoch}] = time.plus_ms(changes[i].visibility_ms);
        }
    } else if (const auto* deletion = std::get_if<queue::DeleteReply>(&reply.result)) {
        auto result = deletion->results.begin();
        for (const queue::Receipt& receipt : std::get<queue::Delete>(command.operation).receipts) {
            if (*result++ == ErrorCode::ok) deletes_.insert(receipt.seq);
            if (may_delete({receipt.seq, receipt.epoch})) continue;
            found_("C3", fmt::format("message {} was deleted by lease {}, which no program had finished",
                                     receipt.seq.value, receipt.epoch.value));
        }
    }
}

// A program finishes a message, not a lease. Its consumer may have a newer lease by then, of which it has not told yet.
bool BeliefRules::may_delete(const Lease& lease) const {
    if (finished_.contains(lease)) return true;
    const auto earlier = finished_.lower_bound({lease.first, LeaseEpoch{}});
    return !received_.contains(lease) && earlier != finished_.end() && *earlier < lease;
}

void BeliefRules::stored(MessageSeq seq, uint64_t hash) {
    if (refused_.contains(hash)) found_("C1", fmt::format("message {} was stored after its refusal", seq.value));
    if (!stored_.emplace(hash, seq).second) found_("C1", fmt::format("message {} is a second copy", seq.value));
}

void BeliefRules::sent(uint64_t hash, const Result<queue::MessageId>& result) {
    const auto there = stored_.find(hash);
    if (result) {
        if (there != stored_.end() && there->second == result->seq) return;
        found_("C1", fmt::format("a producer calls a message number {}, which it is not", result->seq.value));
    } else if (result.error().outcome == Outcome::not_applied) {
        refused_.insert(hash);
        if (there == stored_.end()) return;
        found_("C1", fmt::format("message {} is stored, and its producer says: {}", there->second.value,
                                 result.error().to_string()));
    }
}

void BeliefRules::received(const Lease& lease, uint64_t hash) {
    received_.insert(lease);
    const auto there = stored_.find(hash);
    if (there != stored_.end() && there->second == lease.first && ends_.contains(lease)) return;
    found_("C2", fmt::format("a consumer got message {} with a content or a lease that is not in the log",
                             lease.first.value));
}

void BeliefRules::held(const Lease& lease, ClusterTime now) {
    const auto end = ends_.find(lease);
    if (end == ends_.end() || now <= end->second.plus_ms(slack_ms)) return;
    found_("C2", fmt::format("a consumer believes that it holds message {}, but lease {} ended {} ms ago",
                             lease.first.value, lease.second.value, now.ms - end->second.ms));
}

void BeliefRules::deleted(MessageSeq seq) {
    if (!deletes_.contains(seq))
        found_("C3", fmt::format("message {} is called deleted, and the log has no delete", seq.value));
}

}  // namespace quern::harness
