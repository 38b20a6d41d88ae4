#include "harness/settle/leader_watch.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

namespace quern::harness {

namespace {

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

// Adds up an attempt to connect and the pause before the next one.
Duration LeaderWatch::reach_time() const {
    return std::max(bed_.cluster().shape().election_timeout * 2, Duration::seconds(1)) + Duration::milliseconds(750);
}

// Nodes learn from pings who reaches whom.
Duration LeaderWatch::usual_time() const {
    return reach_time() + bed_.cluster().shape().ping_interval + bed_.cluster().shape().election_timeout * 10;
}

void LeaderWatch::wait_until_led() {
    const auto leaderless = [this]() -> std::string {
        for (const GroupId group : bed_.cluster().groups()) {
            if (!led(group)) return fmt::format("group {} has no leader", group.value);
        }
        return bed_.now() < on_trial_until_ ? "leaders do not stay" : "";
    };
    supervisor_.eventually("L1", leaderless, usual_time(), Duration::milliseconds(20));
}

void LeaderWatch::await_leaders() {
    // Leadership may still move to a node that reaches more of a group's replicas, which takes a few pings to learn.
    stable_from_ = bed_.now() + usual_time() + bed_.cluster().shape().ping_interval * 6;
    wait_until_led();
    supervisor_.after_each_run([this] { look(); });
}

// A lost leader is missing for at least an election timeout. A transfer of leadership takes much less and is ignored.
void LeaderWatch::look() {
    for (const GroupId group : bed_.cluster().groups()) {
        if (led(group)) {
            lost_[group] = sim::SimTime::never();
        } else if (const auto lost = lost_.find(group); lost != lost_.end()) {
            lost->second = std::min(lost->second, bed_.now());
            if (bed_.now() < std::max(stable_from_, lost->second + bed_.cluster().shape().election_timeout)) continue;
            bed_.late("L1", fmt::format("group {} has lost its leader again", group.value));
            lost_.erase(lost);
            on_trial_until_ = bed_.now() + usual_time() * 2;
        }
    }
}

void LeaderWatch::check_stability() {
    wait_until_led();
    supervisor_.after_each_run({});
}

}  // namespace quern::harness
