#include "harness/settle/leader_watch.h"

#include <algorithm>
#include <map>
#include <set>

#include "harness/invariants/liveness_rules.h"
#include "system/replica/transfer/copy_state.h"

namespace quern::harness {

namespace {

constexpr Duration between_looks = Duration::milliseconds(100);

const replica::GroupReplica* started(replica::ReplicaHost* host, GroupId group) {
    if (host == nullptr) return nullptr;
    const auto found = host->groups().find(group);
    return found == host->groups().end() || !found->second->started() ? nullptr : found->second.get();
}

}  // namespace

// True if a majority of the group's voters follows a leader in its term. Another node may still believe that it
// leads.
bool LeaderWatch::led(GroupId group) const {
    std::map<std::pair<Term, NodeId>, size_t> following;
    std::set<std::pair<Term, NodeId>> serving;
    size_t voters = 0;
    for (const sim::Machine* machine : bed_.cluster().storage_machines()) {
        const replica::GroupReplica* replica = started(bed_.cluster().host_on(*machine), group);
        if (replica == nullptr) continue;
        const raft::Status status = replica->status();
        ++following[{status.term, status.leader}];
        if (!status.leader_ready) continue;
        serving.insert({status.term, status.leader});
        voters = replica->configuration().voters.size();
    }
    return std::any_of(serving.begin(), serving.end(),
                       [&](const auto& leader) { return following[leader] > voters / 2; });
}

bool LeaderWatch::led() const {
    return std::ranges::all_of(bed_.cluster().groups(), [this](GroupId group) { return led(group); });
}

// Notes the copies of a leader whose followers are a majority only with those who are getting one.
void LeaderWatch::see_copies(const replica::ReplicaHost& host, const replica::GroupReplica& leader) {
    const GroupId group = leader.group();
    const auto& voters = leader.configuration().voters;
    std::map<NodeId, uint64_t> copies;
    size_t followers = 0;
    for (const sim::Machine* machine : bed_.cluster().storage_machines()) {
        replica::ReplicaHost* other = bed_.cluster().host_on(*machine);
        const replica::GroupReplica* replica = started(other, group);
        if (replica == nullptr || std::ranges::count(voters, other->self()) == 0) continue;
        if (replica->status().term != leader.status().term) continue;
        ++followers;
        if (const uint64_t bodies = host.copy_state(group, other->self()).bodies) copies[other->self()] = bodies;
    }
    if (followers <= voters.size() / 2 || followers - copies.size() > voters.size() / 2) return;
    for (const auto& [voter, bodies] : copies) copies_.see(group, voter, bodies, bed_.now().ns);
}

// True if each group that is not led needs a copy that has advanced within two election timeouts.
bool LeaderWatch::waits_for_copies_alone() {
    bool all = true;
    for (const GroupId group : bed_.cluster().groups()) {
        if (led(group)) continue;
        for (const sim::Machine* machine : bed_.cluster().storage_machines()) {
            replica::ReplicaHost* host = bed_.cluster().host_on(*machine);
            const replica::GroupReplica* replica = started(host, group);
            if (replica != nullptr && replica->status().leader == host->self()) see_copies(*host, *replica);
        }
        all &= copies_.advanced_since(group, bed_.now().ns - 2 * bed_.cluster().shape().election_timeout.ns);
    }
    return all;
}

// Adds up an attempt to connect and the pause before the next one.
Duration LeaderWatch::reach_time() const {
    return std::max(bed_.cluster().shape().election_timeout * 2, Duration::seconds(1)) + Duration::milliseconds(750);
}

// Judges how long the group was without a leader since the core is sound. A node that only noticed after healing what
// happened to its disk is sound from its next start on.
void LeaderWatch::judge(Duration reach) {
    const int64_t sound_ns = std::max(healed_ns_, supervisor_.restarted_ns());
    const Duration election = bed_.cluster().shape().election_timeout;
    liveness_rules::leader(sound_ns, unled_ns_, election.ns, reach.ns, bed_.verdict());
    first_elections_.judge(sound_ns + reach.ns, election.ns, reach_time().ns, bed_.verdict());
}

void LeaderWatch::await_leaders() {
    healed_ns_ = bed_.now().ns;
    const sim::ClusterShape& shape = bed_.cluster().shape();
    // Nodes learn from pings who reaches whom.
    const Duration reach = reach_time() + shape.ping_interval;
    const sim::SimTime limit = bed_.now() + shape.election_timeout * 20 + reach;
    Duration excused;
    while (!led() && bed_.now() < limit + excused && bed_.clock().time_left()) {
        const sim::SimTime before = bed_.now();
        const bool copies = waits_for_copies_alone();
        supervisor_.run_until([] { return false; }, Duration::milliseconds(20));
        if (copies) excused = excused + (bed_.now() - before);
    }
    if (!bed_.clock().time_left()) return;
    looked_ns_ = bed_.now().ns;
    unled_ns_ = led() ? looked_ns_ - excused.ns : INT64_MAX;
    judge(reach);
    for (const GroupId group : bed_.cluster().groups()) first_elections_.see(group, true, looked_ns_);
    supervisor_.after_each_run([this] { look(); });
}

// A lost leader is missing for at least an election timeout. A transfer of leadership takes much less and is ignored.
void LeaderWatch::look() {
    const int64_t now_ns = bed_.now().ns;
    // A group that had a leader at the last look is not blamed for a long time in which nobody looked.
    const int64_t led_ns = std::max(std::exchange(looked_ns_, now_ns), now_ns - between_looks.ns);
    for (const GroupId group : bed_.cluster().groups()) {
        if (first_elections_.see(group, led(group), now_ns)) {
            lost_ns_.erase(group);
        } else if (now_ns - lost_ns_.try_emplace(group, led_ns).first->second >
                   bed_.cluster().shape().election_timeout.ns) {
            unled_ns_ = now_ns;
        }
    }
}

void LeaderWatch::await_first_leaders(Duration within) {
    const sim::SimTime limit = bed_.now() + within;
    const auto is_over = [this](GroupId group) { return first_elections_.has_had_leader(group) || led(group); };
    while (!std::ranges::all_of(bed_.cluster().groups(), is_over) && bed_.now() < limit && bed_.clock().time_left()) {
        supervisor_.run_until([] { return false; }, Duration::milliseconds(20));
    }
}

// Allows one more transfer of leadership, to a node that reaches more of a group's replicas. That takes three pings
// to miss a node and four to be sure that others do not. After that leaders must stay.
void LeaderWatch::check_stability() {
    const Duration reach = reach_time() + bed_.cluster().shape().ping_interval * 7;
    await_first_leaders(bed_.cluster().shape().election_timeout * 20 + reach);
    supervisor_.after_each_run({});
    judge(reach);
}

}  // namespace quern::harness
