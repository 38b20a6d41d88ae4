#include "system/metadata/health.h"

#include <fmt/format.h>

#include <array>
#include <set>
#include <span>

#include "system/metadata/majority.h"

namespace quern::metadata {

namespace {

// Nodes respond at slightly different moments, so a replica that keeps pace may seem this far behind.
constexpr uint64_t caught_up_within_entries = 4096;

const ReplicaEvidence* find_replica(const NodeEvidence& evidence, NodeId node, GroupId group) {
    const auto shown = evidence.find(node);
    if (shown == evidence.end()) return nullptr;
    const auto& replicas = shown->second.replicas;
    return replicas && replicas->contains(group) ? &replicas->at(group) : nullptr;
}

Impairments assess_replica(const GroupHealth& group, NodeId node, LogIndex demanded, const NodeEvidence& evidence) {
    const auto shown = evidence.find(node);
    if (shown == evidence.end()) return impairment::silent;
    Impairments found = shown->second.impairments;
    if (!shown->second.replicas) return found;
    const ReplicaEvidence* replica = find_replica(evidence, node, group.id);
    if (replica == nullptr) return found | impairment::missing;
    if (group.leader && replica->leader != group.leader) found |= impairment::no_leader;
    if (!replica->is_complete) found |= impairment::incomplete;
    if (replica->stored < demanded) found |= impairment::behind;
    return found;
}

std::span<const Nodes> quorums_of(const GroupHealth& group) {
    return group.quorums.empty() ? std::span(&group.voters, 1) : std::span(group.quorums);
}

const GroupHealth* find_catalogue(const Survey& survey) {
    return !survey.groups.empty() && survey.groups.front().id == metadata_group ? &survey.groups.front() : nullptr;
}

// What is left of a cluster without some nodes. Relays do not count, since clocks are not compared through them.
class Remainder {
public:
    Remainder(const Survey& survey, Nodes stopping) : survey_(survey), stopping_(std::move(stopping)) {}

    // Returns nothing if the group can serve, or if the stop makes no difference to it.
    std::optional<StoppedGroup> stops(const GroupHealth& group) const {
        for (const Nodes& quorum : quorums_of(group)) {
            const size_t left = best_following(group, quorum);
            if (left > quorum.size() / 2 && group.has_leader) continue;
            const bool loses_voter = std::ranges::any_of(quorum, [this](NodeId node) { return has(stopping_, node); });
            if (loses_voter ||
                (group.has_leader && Remainder(survey_, {}).best_following(group, quorum) > quorum.size() / 2))
                return StoppedGroup{group.id, quorum.size(), left, cause(group, quorum, left)};
        }
        return std::nullopt;
    }

private:
    bool counts(const GroupHealth& group, NodeId node) const {
        return !has(stopping_, node) && group.impairments_of(node) == 0;
    }
    bool reaches(NodeId from, NodeId to) const {
        const auto shown = survey_.evidence.find(from);
        return shown == survey_.evidence.end() || shown->second.reaches.empty() || has(shown->second.reaches, to);
    }
    size_t following(const GroupHealth& group, const Nodes& quorum, NodeId leader) const {
        return static_cast<size_t>(std::ranges::count_if(quorum, [&](NodeId node) {
            return counts(group, node) && reaches(leader, node) && reaches(node, leader);
        }));
    }
    // A leader takes the time from a majority of the catalogue's voters. If there is none, that is the catalogue's fault.
    bool reaches_clocks(NodeId leader) const {
        const GroupHealth* catalogue = find_catalogue(survey_);
        if (catalogue == nullptr) return true;
        const Nodes& voters = quorums_of(*catalogue).front();
        const auto left = std::ranges::count_if(voters, [&](NodeId node) { return counts(*catalogue, node); });
        return 2 * left <= std::ssize(voters) || following(*catalogue, voters, leader) > voters.size() / 2;
    }
    size_t best_following(const GroupHealth& group, const Nodes& quorum) const {
        size_t best = 0;
        for (const NodeId leader : quorum) {
            if (counts(group, leader) && (group.id == metadata_group || reaches_clocks(leader)))
                best = std::max(best, following(group, quorum, leader));
        }
        return best;
    }
    std::string cause(const GroupHealth& group, const Nodes& quorum, size_t left) const {
        std::string text;
        size_t others = 0;
        for (const NodeId node : quorum) {
            if (has(stopping_, node)) continue;
            ++others;
            if (const Impairments found = group.impairments_of(node); found != 0)
                text += (text.empty() ? "" : " and ") + impairment_text(node, found);
        }
        if (!text.empty()) return text;
        if (left < others) return "some of the other nodes do not reach each other directly";
        const bool is_down = group.voters_with(impairment::silent).size() + others >= quorum.size();
        return group.has_leader || is_down ? "" : fmt::format("group {} has no leader", group.id.value);
    }

    const Survey& survey_;
    Nodes stopping_;
};

}  // namespace

Impairments GroupHealth::impairments_of(NodeId node) const {
    const auto found = impaired.find(node);
    return found == impaired.end() ? 0 : found->second;
}

Nodes GroupHealth::voters_with(Impairments any) const {
    Nodes found;
    std::ranges::copy_if(voters, std::back_inserter(found),
                         [&](NodeId node) { return (impairments_of(node) & any) != 0; });
    return found;
}

// A replica that the group has moved away from hears no leader any more.
Nodes GroupHealth::absent() const {
    return voters_with(impairment::silent | impairment::missing | impairment::disk_stuck |
                       (moves() ? 0 : impairment::no_leader));
}

bool GroupHealth::is_stopped() const { return !has_leader || blocks_majority(absent().size(), voters.size()); }

// A replica that the group is moving away from only has to respond, since it gets no more entries at the end.
bool GroupHealth::is_replicating() const {
    using namespace impairment;
    return has_leader && std::ranges::none_of(voters, [this](NodeId node) {
               const Impairments lagging = disk_stuck | disk_unconfirmed | missing | no_leader | incomplete | behind;
               return (impairments_of(node) & (moves() && !has(target, node) ? silent : silent | lagging)) != 0;
           });
}

bool GroupHealth::lacks_space() const {
    const Nodes full = voters_with(impairment::disk_full);
    Nodes unusable;
    std::ranges::set_union(full, absent(), std::back_inserter(unusable));
    return !full.empty() && (has(full, leader) || blocks_majority(unusable.size(), voters.size()));
}

GroupHealth assess_group(GroupId id, Nodes voters, Nodes target, NodeId leader, const NodeEvidence& evidence) {
    GroupHealth group{id, std::move(voters), {}, static_cast<bool>(leader), false, std::move(target), leader};
    std::set<NodeId> members(group.voters.begin(), group.voters.end());
    members.insert(group.target.begin(), group.target.end());
    const ReplicaEvidence* newest = find_replica(evidence, leader, id);
    LogIndex demanded;
    for (const NodeId node : members) {
        const ReplicaEvidence* replica = find_replica(evidence, node, id);
        if (replica == nullptr) continue;
        demanded = std::max(demanded, replica->committed_earlier);
        if (newest == nullptr || replica->stored > newest->stored) newest = replica;
    }
    group.quorums = {newest != nullptr && !newest->voters.empty() ? newest->voters : group.voters};
    if (newest != nullptr && !newest->old_voters.empty()) group.quorums.push_back(newest->old_voters);
    // The target may come into force between the verdict and the stop.
    if (group.moves()) group.quorums.push_back(group.target);
    for (const Nodes& quorum : group.quorums) members.insert(quorum.begin(), quorum.end());
    for (const NodeId node : members) {
        if (const Impairments found = assess_replica(group, node, demanded, evidence); found != 0)
            group.impaired[node] = found;
    }
    return group;
}

std::string impairment_text(NodeId node, Impairments impairments) {
    using namespace impairment;
    using Text = std::pair<Impairments, std::string_view>;
    constexpr std::array texts{
        Text{silent, "node {} is down or behind"},
        Text{disk_full, "the disk of node {} is full"},
        Text{disk_stuck, "the disk of node {} hangs"},
        Text{disk_unconfirmed | disk_slow, "the disk of node {} has not completed a test write in time"},
        Text{certificate_expired, "the certificate of node {} has expired"},
        Text{stopping, "node {} is stopping"},
        Text{missing | incomplete, "node {} is still building or repairing its replica"},
        Text{no_leader, "node {} has no contact with the leader"},
        Text{behind, "node {} is behind"},
        Text{no_time | clock_off, "the clock of node {} agrees with no majority"},
    };
    for (const auto& [bits, text] : texts) {
        if ((impairments & bits) != 0) return fmt::format(fmt::runtime(text), node.value);
    }
    return fmt::format("node {} is not ready", node.value);
}

Impairments reported_impairments(const HealthReport& report, ClusterTime now) {
    const bool has_expired = report.certificate_ends_ms > 0 && report.certificate_ends_ms <= now.ms;
    const bool is_off = report.clock_allowed_us > 0 && std::abs(report.clock_offset_us) > 2 * report.clock_allowed_us;
    // A disk that hangs is reported as one that takes three seconds for a sync.
    const bool may_hang = report.sync_p99_us >= 3'000'000;
    return (report.disk_state >= 2 ? impairment::disk_full : 0) | (report.lacks_time != 0 ? impairment::no_time : 0) |
           (has_expired ? impairment::certificate_expired : 0) | (is_off ? impairment::clock_off : 0) |
           (may_hang ? impairment::disk_unconfirmed : 0);
}

ReplicaEvidence reported_replica(NodeId leader, LogIndex applied, LogIndex commit) {
    return {leader, applied, LogIndex(commit.value - std::min(commit.value, caught_up_within_entries))};
}

std::vector<StoppedGroup> groups_stopped_by(const Survey& survey, const Nodes& stopping) {
    const Remainder rest(survey, stopping);
    std::vector<StoppedGroup> stopped;
    for (const GroupHealth& group : survey.groups) {
        if (std::optional<StoppedGroup> one = rest.stops(group)) stopped.push_back(std::move(*one));
    }
    return stopped;
}

Nodes needed_nodes(const Survey& survey) {
    std::set<NodeId> needed;
    for (const HealthReport& report : survey.reports) {
        if (report.needed != 0) needed.insert(report.node);
    }
    for (const GroupHealth& group : survey.groups) {
        std::set<NodeId> candidates;
        for (const GroupHealth* source : {&group, &survey.groups.front()}) {
            for (const Nodes& quorum : quorums_of(*source)) candidates.insert(quorum.begin(), quorum.end());
        }
        for (const NodeId node : group.absent()) candidates.erase(node);
        for (const NodeId node : candidates) {
            if (!needed.contains(node) && Remainder(survey, {node}).stops(group)) needed.insert(node);
        }
    }
    return {needed.begin(), needed.end()};
}

}  // namespace quern::metadata
