#include "harness/scenarios/staged_moves.h"

#include <fmt/format.h>

#include <algorithm>

#include "harness/settle/bare_quorum.h"
#include "harness/testbed/disturbance_log.h"
#include "harness/testbed/rot.h"
#include "system/replica/host/registry/catalogue_calls.h"

namespace quern::harness {

namespace {

constexpr const char* staged_queue = "staged-move";
constexpr Duration staged_step_within = Duration::seconds(5);

class StagedMoves : Script {
public:
    explicit StagedMoves(const Script& script) : Script(script) {}

    void run() {
        bed_.disturbances().open("staged_moves", Excuse::service | Excuse::storage);
        if (!administrator_.create_queue(staged_queue) || !send(body_, 1)) return;
        depose_a_removed_leader();
        if (bed_.verdict().good()) copy_a_lost_body();
    }

private:
    // Notes the queue's group.
    bool send(const std::string& body, size_t count) {
        const queue::SendEntry entry{as_bytes(body), static_cast<uint32_t>(body.size())};
        const auto sent =
            administrator_.ask(request_by_name(staged_queue, wire::SendRequest{std::vector(count, entry)}));
        if (sent) group_ = sent->group;
        return sent.has_value();
    }
    sim::Machine& machine(NodeId node) { return *bed_.cluster().machine_of(node); }
    // Returns null unless the node runs, and has started its replica of the group.
    replica::GroupReplica* replica_on(NodeId node) {
        const sim::Machine* on = bed_.cluster().machine_of(node);
        const replica::ReplicaHost* host = on == nullptr ? nullptr : bed_.cluster().host_on(*on);
        if (host == nullptr || host->self() != node || !host->groups().contains(group_)) return nullptr;
        replica::GroupReplica* replica = host->groups().at(group_).get();
        return replica->started() ? replica : nullptr;
    }
    raft::Status status(NodeId node) {
        return replica_on(node) == nullptr ? raft::Status{} : replica_on(node)->status();
    }
    void silence(NodeId node, bool silent) {
        machine(node).fault_points().set_cut_groups(silent ? std::set{group_} : std::set<GroupId>{});
    }

    // Notes the group's record, its leader and a node that can join it. Returns false unless the group is at rest.
    bool look() {
        const replica::ReplicaHost* planner = bed_.cluster().leader_of(metadata_group);
        const replica::ReplicaHost* leader = bed_.cluster().leader_of(group_);
        if (planner == nullptr || leader == nullptr) return false;
        leader_ = leader->self();
        for (const metadata::GroupRecord& record : planner->catalogue().groups()) {
            if (record.id == group_) record_ = record;
        }
        newcomer_ = {};
        for (const metadata::NodeRecord& node : planner->catalogue().nodes()) {
            if (!node.storage || node.state != metadata::NodeStateKind::active) continue;
            if (metadata::has(record_.replicas, node.id) || bed_.cluster().machine_of(node.id) == nullptr) continue;
            if (!newcomer_ || faults_.damaged(machine(newcomer_))) newcomer_ = node.id;
        }
        return record_.id == group_ && record_.target.empty() && record_.leaving.empty();
    }
    bool await_rest() {
        return supervisor_.poll([this] { return look(); }, staged_step_within) && newcomer_;
    }

    // Sets the target as the planner would, and returns it.
    metadata::Nodes replace(NodeId voter) {
        metadata::Nodes target = record_.replicas;
        std::ranges::replace(target, voter, newcomer_);
        std::ranges::sort(target);
        bed_.tell("operator", fmt::format("group {} is to move from node {} to node {}", group_.value, voter.value,
                                          newcomer_.value));
        if (replica::ReplicaHost* planner = bed_.cluster().leader_of(metadata_group)) {
            planner->catalogue_calls().change(metadata::SetTarget{group_, target, record_.version},
                                              [](const Result<void>&) {});
        }
        return target;
    }

    // The successor falls silent, so the leader makes the change itself. Only its own log gets the last configuration.
    // The others need its vote then, and it cannot give that to a shorter log.
    void depose_a_removed_leader() {
        if (!await_rest()) return;
        const metadata::Nodes target = replace(leader_);
        if (!supervisor_.await([this] { return static_cast<bool>(status(leader_).transfer_to); }, staged_step_within))
            return;
        const NodeId successor = status(leader_).transfer_to;
        silence(successor, true);
        const auto is_joint = [&](NodeId node) {
            return node == successor || bed_.auditor().decisions().configuration({node, group_}).joint();
        };
        if (supervisor_.await([&] { return std::ranges::all_of(target, is_joint); }, staged_step_within)) {
            bed_.tell("operator", fmt::format("node {} loses office while it leaves", leader_.value));
            ++bed_.tallies()["staged_moves.leaders_deposed"];
            silence(leader_, true);
            supervisor_.await([this] { return status(leader_).role != raft::Role::leader; }, staged_step_within);
            silence(leader_, false);
            check_progress_without(bed_, faults_, supervisor_, group_, machine(successor));
        }
        silence(successor, false);
    }

    // The audit of members sees whether the newcomer becomes a voter without the body.
    void copy_a_lost_body() {
        const std::string filler(16U << 10U, 'x');
        const sim::ClusterShape& shape = bed_.cluster().shape();
        const uint64_t cached = shape.payload_cache_bytes != 0 ? shape.payload_cache_bytes : 4 * shape.segment_bytes;
        if (cached > 1U << 20U || !await_rest()) return;
        for (uint64_t bytes = 0; bytes <= cached; bytes += 2 * filler.size()) {
            if (!send(filler, 2)) return;
        }
        supervisor_.wait(shape.heartbeat_interval * 2);
        if (!await_rest() || faults_.damaged(machine(newcomer_))) return;
        for (const NodeId voter : record_.replicas) {
            faults_.note_damage(machine(voter));
            rot_copies(machine(voter), body_);
        }
        replace(record_.replicas[record_.replicas.front() == leader_ ? 1 : 0]);
        const auto lacks = [this] { return replica_on(newcomer_) != nullptr && replica_on(newcomer_)->lacks_bodies(); };
        if (!supervisor_.await(lacks, staged_step_within)) return;
        ++bed_.tallies()["staged_moves.bodies_lacking"];
        supervisor_.wait(shape.election_timeout * 2);
    }

    const std::string body_ = "the body that no replica keeps intact";
    GroupId group_;
    metadata::GroupRecord record_{};
    NodeId leader_;
    NodeId newcomer_;
};

}  // namespace

void try_staged_moves(const Script& script) { StagedMoves(script).run(); }

}  // namespace quern::harness
