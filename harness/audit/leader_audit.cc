#include "harness/audit/leader_audit.h"

#include <algorithm>

#include <fmt/format.h>

namespace quern::harness {

void LeaderAudit::check_leader(NodeId self, const raft::Message& message) {
    const bool fresh = cluster_.rules().leads({self, message.group}, message.term);
    sim::Trace& trace = cluster_.world().trace();
    if (fresh && trace.enabled()) {
        trace.line(fmt::format("s{}", self.value), "leader",
                   fmt::format("of group {} in term {}", message.group.value, message.term.value));
    }
    const raft::Raft* raft = cluster_.core(self, message.group);
    if (raft == nullptr) return;
    ReplicaRecord& record = cluster_.record(self, message.group);
    if (record.led >= message.term) return check_commit_rule(self, message, *raft);
    record.led = message.term;
    record.led_from = raft->status().commit;
    check_log(self, message.group, *raft);
}

void LeaderAudit::check_log(NodeId self, GroupId group, const raft::Raft& raft) {
    const raft::Status status = raft.status();
    if (status.role != raft::Role::leader) return;
    cluster_.rules().leader_log({self, group}, status.term,
                                {status.first, status.last, [&raft](LogIndex i) { return raft.term_at(i); }});
}

// R4: a leader counts replicas only to commit entries of its own term (thesis 3.6.2).
void LeaderAudit::check_commit_rule(NodeId self, const raft::Message& message, const raft::Raft& raft) {
    if (raft.role() != raft::Role::leader || raft.term() != message.term) return;
    const raft::Status status = raft.status();
    ReplicaRecord& record = cluster_.record(self, message.group);
    if (status.commit <= record.led_from || raft.term_at(status.commit) >= status.term) return;
    record.led_from = status.commit;  // so that it is reported once
    cluster_.found("R4", fmt::format("{} leads term {} and has committed entry {} of term {} by counting",
                                     replica_name(self, message.group), message.term.value, status.commit.value,
                                     raft.term_at(status.commit).value));
}

// R4: the entry must be committed. It counts as committed before this leader began.
void LeaderAudit::known_committed(NodeId self, GroupId group, const LogPosition& position) {
    if (!position.index) return;
    if (!cluster_.is_truth(group, position)) {
        return cluster_.found("R4", fmt::format("{} is told that entry {} of term {} is committed, which it is not",
                                                replica_name(self, group), position.index.value, position.term.value));
    }
    ReplicaRecord& record = cluster_.record(self, group);
    record.led_from = std::max(record.led_from, position.index);
}

}  // namespace quern::harness
