#include "harness/run/message_audit.h"

#include <fmt/format.h>

namespace quern::harness {

namespace {

// Leaves out `relayed`, which a node in between sets, and the bytes of entries, which R15 judges.
uint64_t hash_of(const raft::Message& m) {
    const uint64_t flags =
        uint64_t{m.reject} | uint64_t{m.transfer} << 1 | uint64_t{m.recovering} << 2 | uint64_t{m.successor} << 3;
    uint64_t hash = 0;
    const auto add = [&hash](std::initializer_list<uint64_t> words) {
        for (const uint64_t word : words) hash = hash * 0x100000001b3 + word;
    };
    add({static_cast<uint64_t>(m.kind), m.group.value, m.from.value, m.to.value, m.term.value, m.index.value,
         m.log_term.value, m.commit.value, m.hint_index.value, m.hint_term.value, m.context, flags});
    for (const raft::Entry& entry : m.entries) add({entry.index.value, entry.term.value, entry.payload.size()});
    return mix64(hash);
}

}  // namespace

void MessageAudit::leaves(const raft::Message& message) {
    left_[hash_of(message) % left_.size()] = true;
    if (!watching_) return;
    const char* sign = sign_of_trouble(message);
    if (sign == nullptr) return;
    watching_ = false;
    trouble_ = fmt::format("{} {} at {}", replica_name(message.from, message.group), sign,
                           sim::time_text(cluster_.world().now()));
}

void MessageAudit::arrives(NodeId self, const raft::Message& message) {
    if (message.to == self && left_[hash_of(message) % left_.size()]) return;
    cluster_.found("R19",
                   fmt::format("{} takes a message of kind {} that s{} never sent like that",
                               replica_name(self, message.group), static_cast<int>(message.kind), message.from.value));
}

const char* MessageAudit::sign_of_trouble(const raft::Message& message) {
    if (message.kind == raft::MessageKind::pre_vote_request) return "missed its leader";
    if (message.kind == raft::MessageKind::timeout_now) return "handed its leadership over";
    if (message.kind == raft::MessageKind::append_response && message.reject) return "refused entries";
    if (message.recovering) return "said that its log is damaged";
    if (message.entries.empty()) return nullptr;
    const LogIndex before =
        std::exchange(sent_[{message.group, message.term, message.to}], message.entries.back().index);
    return message.entries.front().index <= before ? "sent entries a second time" : nullptr;
}

}  // namespace quern::harness
