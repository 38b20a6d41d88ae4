#include "harness/audit/message_audit.h"

#include <fmt/format.h>

namespace quern::harness {

namespace {

// Leaves out `relayed`, which a node in between sets, and the bytes of entries, which R15 judges.
uint64_t hash_of(const raft::Message& m) {
    const uint64_t flags = uint64_t{m.reject} | uint64_t{m.transfer} << 1 | uint64_t{m.recovering} << 2 |
                           uint64_t{m.successor} << 3 | uint64_t{m.joining} << 4 | uint64_t{m.lacks_bodies} << 5;
    uint64_t hash = 0;
    const auto add = [&hash](std::initializer_list<uint64_t> words) {
        for (const uint64_t word : words) hash = hash * 0x100000001b3 + word;
    };
    add({static_cast<uint64_t>(m.kind), m.group.value, m.from.value, m.to.value, m.term.value, m.index.value,
         m.log_term.value, m.commit.value, m.hint_index.value, m.hint_term.value, m.context, flags});
    for (const raft::Entry& entry : m.entries)
        add({entry.index.value, entry.term.value, static_cast<uint64_t>(entry.kind), entry.payload.size()});
    return mix64(hash);
}

}  // namespace

void MessageAudit::watch_for_trouble() {
    watching_ = true;
    trouble_.clear();
    sent_.clear();
}

void MessageAudit::check_append(const raft::Message& message) {
    const Tuning& tuning = cluster_.shape().tuning;
    const auto found = [&](const char* what) {
        cluster_.found("R19", fmt::format("{} sends {}", replica_name(message.from, message.group), what));
    };
    size_t bytes = 0;
    for (const raft::Entry& entry : message.entries) bytes += entry.payload.size();
    if (message.entries.size() > 1 && bytes > tuning.append_bytes_max) found("an append that is too large");
    // No run fills a window of the usual size.
    if (tuning.append_inflight_messages_max == usual_tuning.append_inflight_messages_max) return;
    Burst& burst = bursts_[{message.group, message.from, message.to}];
    const bool goes_on = message.term == burst.term && message.index == burst.last;
    burst = {message.term, message.entries.back().index, goes_on ? burst.appends + 1 : 1};
    // The last answer may have overtaken a window of appends that had been made before it.
    if (burst.appends > 2 * tuning.append_inflight_messages_max + 1) found("more appends than its window holds");
}

void MessageAudit::leaves(const raft::Message& message) {
    left_[hash_of(message) % hashes] = true;
    if (!message.entries.empty()) check_append(message);
    if (message.relayed && message.kind != raft::MessageKind::append_request &&
        message.kind != raft::MessageKind::append_response && message.kind != raft::MessageKind::heartbeat_request &&
        message.kind != raft::MessageKind::heartbeat_response) {
        cluster_.found("R19", replica_name(message.from, message.group) + " takes part in an election through a relay");
    }
    if (!watching_) return;
    const char* sign = sign_of_trouble(message);
    if (sign == nullptr) return;
    watching_ = false;
    trouble_ = fmt::format("{} {} at {}", replica_name(message.from, message.group), sign,
                           sim::time_text(cluster_.world().now()));
}

void MessageAudit::arrives(NodeId self, const raft::Message& message) {
    if (!bursts_.empty()) bursts_.erase({message.group, self, message.from});
    if (watching_ && message.kind == raft::MessageKind::append_response) {
        sent_.try_emplace({message.group, message.term, message.from});
    }
    if (message.to == self && left_[hash_of(message) % hashes]) return;
    cluster_.found("R19",
                   fmt::format("{} takes a message of kind {} that s{} never sent like that",
                               replica_name(self, message.group), static_cast<int>(message.kind), message.from.value));
}

const char* MessageAudit::sign_of_trouble(const raft::Message& message) {
    // A replica with an empty log has just been placed, and has had no leader to miss.
    if (message.kind == raft::MessageKind::pre_vote_request && message.index) return "missed its leader";
    if (message.kind == raft::MessageKind::timeout_now) return "handed its leadership over";
    if (message.kind == raft::MessageKind::append_response && message.reject) return "refused entries";
    if (message.recovering) return "said that its log is damaged";
    if (message.entries.empty()) return nullptr;
    // Until a follower has answered an append, each answer to a heartbeat makes its leader probe again.
    const auto sent = sent_.find({message.group, message.term, message.to});
    if (sent == sent_.end()) return nullptr;
    const LogIndex before = std::exchange(sent->second, message.entries.back().index);
    return message.entries.front().index <= before ? "sent entries a second time" : nullptr;
}

}  // namespace quern::harness
