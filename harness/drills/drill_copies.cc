#include "harness/drills/drill_copies.h"

#include <algorithm>
#include <optional>

#include <fmt/format.h>

namespace quern::harness {

namespace {

using metadata::Setting;

uint64_t body_bytes_sent(sim::Cluster& cluster) {
    uint64_t bytes = 0;
    for (sim::Machine* machine : cluster.storage_machines()) {
        bytes += machine->env().metrics.counter("snapshot_body_bytes_sent_total").value;
    }
    return bytes;
}

// Returns a newcomer to which the group's leader sends a snapshot; 0 if there is none.
NodeId newcomer_of(sim::Cluster& cluster, GroupId group) {
    const replica::ReplicaHost* leader = cluster.leader_of(group);
    if (leader == nullptr) return {};
    for (const raft::PeerStatus& peer : leader->groups().at(group)->peers()) {
        if (peer.learner && peer.snapshotting) return peer.id;
    }
    return {};
}

}  // namespace

bool copy_over_breaking_links(const GroupDrill& drill, ClusterOperator& members) {
    constexpr uint64_t messages = 200;
    constexpr uint32_t body_bytes = 512;
    constexpr int breaks_max = 12;
    sim::Cluster& cluster = drill.bed.cluster();
    for (uint64_t i = 0; i < messages; ++i) {
        const auto accepted = drill.ground.begin_send({}, body_bytes);
        drill.supervisor.run_until([&] { return accepted->has_value(); }, Duration::seconds(30));
    }
    const auto sent = [&] { return body_bytes_sent(cluster); };
    const uint64_t before = sent();
    if (!members.set(Setting::replication, 4)) return false;
    for (int breaks = 0; breaks < breaks_max && drill.good(); ++breaks) {
        const uint64_t next = sent() + messages * body_bytes / 4;
        drill.supervisor.run_until([&] { return sent() >= next; }, Duration::seconds(10));
        const std::vector<sim::Machine*> voters = drill.ground.replicas_of_calm();
        if (sent() < next || voters.empty()) break;
        for (const sim::Machine* other : cluster.storage_machines()) {
            if (std::ranges::count(voters, other) > 0) continue;
            for (const sim::Machine* voter : voters) {
                drill.bed.world().fabric().reset_streams(voter->index(), other->index(), 0);
            }
        }
    }
    if (!members.await_targets()) return false;
    if (const uint64_t bytes = sent() - before; bytes > 2 * messages * body_bytes) {
        drill.bed.found("L32", fmt::format("{} bytes were sent to copy {}", bytes, messages * body_bytes));
    }
    return drill.good();
}

bool copy_over_thin_links(const GroupDrill& drill, ClusterOperator& members) {
    sim::Cluster& cluster = drill.bed.cluster();
    const GroupId group = drill.ground.group_of_calm();
    const replica::ReplicaHost* leader = group == metadata_group ? nullptr : cluster.leader_of(group);
    const uint64_t bytes = leader == nullptr ? 0 : leader->data(group)->state().live_bytes();
    if (bytes < 50'000) return true;  // pings would count for too much
    // A ping that waits behind the whole backlog is still in time.
    const Duration on_the_wire = std::min(Duration::milliseconds(200), cluster.shape().ping_interval);
    const std::vector<sim::Machine*>& storage = cluster.storage_machines();
    give_links_a_rate(drill.bed, storage, bytes * 1'000 / static_cast<uint64_t>(on_the_wire.to_milliseconds()));
    const uint64_t before = body_bytes_sent(cluster);
    members.begin_setting(Setting::replication, 4);
    const auto copies = [&] { return static_cast<bool>(newcomer_of(cluster, group)); };
    drill.supervisor.run_until(copies, Duration::seconds(30));
    const sim::SimTime began = drill.bed.now();
    drill.supervisor.run_until([&] { return !copies(); }, Duration::seconds(30));
    const Duration took = drill.bed.now() - began;
    if (body_bytes_sent(cluster) - before >= bytes && took.ns > 0 && took < on_the_wire * 2 && drill.good()) {
        drill.bed.found("L31", fmt::format("a planned copy needs its link for {} of {} ms",
                                           on_the_wire.to_milliseconds(), took.to_milliseconds()));
    }
    give_links_a_rate(drill.bed, storage, 0);
    return members.await_targets() && members.set(Setting::replication, 3) && members.await_targets() && drill.good();
}

// Nothing is judged here: the audit of members sees which snapshot the newcomer takes.
bool hold_an_offer_back(const GroupDrill& drill, ClusterOperator& members) {
    sim::Cluster& cluster = drill.bed.cluster();
    const Duration held_for = cluster.shape().ping_interval * 2;  // the link is given up after three
    GroupId group;
    NodeId newcomer;
    // The newcomer must go on hearing the leader of the catalogue.
    const auto is_offered = [&] {
        for (group = GroupId(1); group.value <= cluster.shape().data_groups; group = group.next()) {
            newcomer = newcomer_of(cluster, group);
            if (newcomer && cluster.leader_of(group) != cluster.leader_of(metadata_group)) return true;
        }
        return false;
    };
    members.begin_setting(Setting::replication, 4);
    if (drill.bed.clock().run_until(is_offered, Duration::seconds(5))) {
        const sim::Machine& from = *cluster.machine_of(cluster.leader_of(group)->self());
        const sim::Machine& to = *cluster.machine_of(newcomer);
        drill.bed.tell("drill", fmt::format("the offer of group {} to {} is held back", group.value, to.name()));
        drill.bed.world().fabric().clog(from.index(), to.index(), drill.bed.now() + held_for);
        if (!members.set(Setting::replication, 3) || !members.set_state(newcomer, metadata::NodeStateKind::draining))
            return false;
        drill.supervisor.run_until(
            [&] {
                const replica::ReplicaHost* host = cluster.host_on(to);
                return host == nullptr || !host->groups().contains(group);
            },
            held_for);
        if (!members.set_state(newcomer, metadata::NodeStateKind::active)) return false;
        if (!members.set(Setting::replication, 5)) return false;
    }
    return members.await_targets() && drill.good();
}

}  // namespace quern::harness
