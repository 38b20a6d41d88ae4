#include "system/cli/cluster/cluster_output.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/base/duration_text.h"
#include "system/base/secret_fingerprints.h"
#include "system/base/telemetry/log.h"
#include "system/cli/job/cluster_level.h"
#include "system/cli/output.h"
#include "system/json/answers.h"
#include "system/metadata/replica_count.h"

namespace quern::cli {

namespace {

using json::address;
using json::busy_percent;
using json::Json;
using json::uuid_text;
using Status = wire::ClusterStatusResponse;

// True if nodes use different secrets, among those that reported theirs.
bool secrets_differ(const Status& status) {
    const std::vector<uint32_t>* first = nullptr;
    for (const Status::Node& node : status.nodes) {
        if (node.secrets.empty()) continue;
        if (first != nullptr && *first != node.secrets) return true;
        first = &node.secrets;
    }
    return false;
}

void print_nodes(const Status& status) {
    std::vector<std::vector<std::string>> rows = {
        {"node", "clients at", "peers at", "zone", "replicas", "busy", "state", "", "secrets"}};
    for (const Status::Node& node : status.nodes) {
        if (node.record.state == metadata::NodeStateKind::removed) continue;
        const std::optional<uint32_t> busy = busy_percent(status, node.record.id);
        rows.push_back({std::to_string(node.record.id.value), address(node.record, node.record.client_port),
                        address(node.record, node.record.peer_port), node.record.zone.empty() ? "-" : node.record.zone,
                        std::to_string(status.groups_on(node.record.id)), busy ? fmt::format("{} %", *busy) : "-",
                        std::string(state_name(node.record.state)), node.reachable ? "reachable" : "NOT REACHABLE",
                        node.secrets.empty() ? "-" : fingerprints_text(node.secrets)});
    }
    print_table(rows);
    if (secrets_differ(status)) fmt::print("\nThe nodes do not all have the same cluster secrets.\n");
}

bool is_reachable(const Status& status, NodeId id) {
    return std::ranges::any_of(status.nodes,
                               [id](const Status::Node& node) { return node.record.id == id && node.reachable; });
}

void print_moves(const wire::Moves& moves) {
    for (const std::string& move : moves.under_way) fmt::print("moves: {}\n", printable(move, move.size()));
    for (const std::string& wait : moves.waits) fmt::print("waits: {}\n", printable(wait, wait.size()));
}

void print_groups(const Status& status) {
    std::vector<std::vector<std::string>> rows = {{"group", "leader", "term", "commit", "replicas"}};
    for (const Status::Group& group : status.groups) {
        std::string replicas;
        for (const Status::Replica& replica : group.replicas) {
            replicas += replicas.empty() ? "" : ", ";
            if (!replica.reachable && !group.target.empty() && is_reachable(status, replica.node)) {
                replicas += fmt::format("node {} (starting)", replica.node.value);
                continue;
            }
            if (!replica.reachable) {
                replicas += fmt::format("node {} NOT REACHABLE", replica.node.value);
                continue;
            }
            const uint64_t behind = group.commit.value - std::min(group.commit, replica.applied).value;
            replicas += fmt::format("node {}", replica.node.value);
            if (behind > 0) replicas += fmt::format(" ({} behind)", grouped(behind));
        }
        rows.push_back({group.id == metadata_group ? "0 (catalogue)" : std::to_string(group.id.value),
                        group.leader ? fmt::format("node {}", group.leader.value) : "NONE",
                        std::to_string(group.term.value), std::to_string(group.commit.value), replicas});
    }
    print_table(rows);
}

// Names the zones without which a group at rest would have no majority, if the cluster has several.
void print_needed_zones(const Status& status) {
    std::map<NodeId, std::string_view> zone_of;
    std::map<std::string_view, size_t> needed_by;
    for (const Status::Node& node : status.nodes) {
        if (node.record.zone.empty() || !node.record.storage) continue;
        zone_of[node.record.id] = node.record.zone;
        needed_by[node.record.zone] = 0;
    }
    if (needed_by.size() < 2) return;
    for (const Status::Group& group : status.groups) {
        if (!group.target.empty() || group.replicas.size() < 3) continue;
        std::map<std::string_view, size_t> in_zone;
        for (const Status::Replica& replica : group.replicas) ++in_zone[zone_of[replica.node]];
        for (const auto& [zone, count] : in_zone) needed_by[zone] += count * 2 >= group.replicas.size();
    }
    for (const auto& [zone, groups] : needed_by) {
        if (zone.empty() || groups == 0) continue;
        fmt::print(
            "\n"
            "Without zone {}, {} of {} groups would have no majority. To fix this, add nodes in more zones and keep "
            "balance on.\n",
            printable(zone), groups, status.groups.size());
    }
}

// Says why the cluster is not healthy, if the tables do not show it.
void print_hidden_trouble(const Status& status) {
    const auto looks_well = [](const Status::Group& group) {
        return group.leader && std::ranges::all_of(group.replicas, &Status::Replica::reachable);
    };
    if (status.groups.empty() || !std::ranges::all_of(status.groups, looks_well)) return;
    const auto is_short = [&](const Status::Group& group) {
        return status.settings && metadata::lacks_replicas(*status.settings, group.id, group.replicas.size());
    };
    if (std::ranges::any_of(status.groups, is_short)) {
        return fmt::print("\nSome groups are still missing replicas. `quern cluster plan` shows what happens next.\n");
    }
    if (status.observation != nullptr && std::ranges::any_of(status.observation->problems, [](const auto& problem) {
            return problem.node && (problem.code == "disk_stuck" || problem.code == "replicas_missing");
        }))
        return;
    // A status does not tell replicas that are on their way in from the others.
    const bool moves = std::ranges::any_of(status.groups, [](const auto& group) { return !group.target.empty(); });
    fmt::print(
        "\n{} replica has no contact with its group's leader. If this persists, check the network between the nodes.\n",
        moves ? "A moving group is still missing replicas, or a" : "A");
}

const char* verdict_text(const Status& status) {
    if (!status.healthy) return "NOT HEALTHY";
    switch (status.observation == nullptr ? metadata::Service::normal : json::service_of(status)) {
        case metadata::Service::normal: return "healthy";
        case metadata::Service::degraded: return "DEGRADED";
        case metadata::Service::refusing_sends: return "REFUSING SENDS";
        case metadata::Service::refusing_connections: return "REFUSING CONNECTIONS";
        default: return "REFUSING REQUESTS";
    }
}

}  // namespace

void print_problems(const metadata::Observation& seen) {
    fmt::print("{}\n", printable(seen.sentence, 400));
    for (const metadata::Problem& problem : seen.problems)
        fmt::print("  {}: {}\n", printable(problem.code), printable(problem.text, 400));
    if (seen.problems_left_out > 0) fmt::print("  and {} more\n", seen.problems_left_out);
    fmt::print("{}\n", seen.problems.empty() ? "" : "What to do about each: /usr/share/doc/quern/docs/runbooks.md\n");
}

void print_cluster_status(const Status& status, bool json) {
    if (json) return (void)fmt::print("{}\n", json::text_of(json::of_status(status)));
    fmt::print("cluster {} is {}: {}, {}\n\n", uuid_text(status.cluster), verdict_text(status),
               counted_text(status.queues, "queue"), counted_text(status.users, "user"));
    if (status.observation != nullptr) print_problems(*status.observation);
    print_nodes(status);
    fmt::print("\n");
    print_groups(status);
    if (!status.moves.under_way.empty() || !status.moves.waits.empty()) fmt::print("\n");
    print_moves(status.moves);
    if (!status.healthy) print_hidden_trouble(status);
    print_needed_zones(status);
}

void print_cluster_plan(const Status& status, bool json) {
    const auto late_deletes = [&] {
        return metadata::late_deletes_names[status.settings->accepts_late_deletes ? 1 : 0];
    };
    const auto balance = [&] { return metadata::balance_names[static_cast<size_t>(status.settings->balance)]; };
    const std::optional<metadata::Capacity>& capacity = status.moves.capacity;
    if (json) {
        Json plan = {{"settings", nullptr}, {"moves", status.moves.under_way}, {"waits", status.moves.waits}};
        plan["next"] = status.moves.next;
        plan["nodes_wanted"] = capacity ? Json(capacity->nodes_wanted) : Json();
        plan["balancers_wanted"] = capacity ? Json(capacity->balancers_wanted) : Json();
        if (const auto& settings = status.settings) {
            plan["settings"] = {{"level", settings->level},
                                {"replication", settings->replication},
                                {"metadata_replicas", settings->metadata_replicas},
                                {"replace_after_ms", settings->replace_after_ms},
                                {"balance", balance()},
                                {"encrypted_disks", settings->encrypted_disks},
                                {"late_deletes", late_deletes()}};
        }
        return fmt::print("{}\n", plan.dump(-1, ' ', false, Json::error_handler_t::replace));
    }
    if (const auto& settings = status.settings) {
        fmt::print("level={} replication={} metadata_replicas={} replace_after={} balance={}\n", settings->level,
                   settings->replication, settings->metadata_replicas, typed_duration(settings->replace_after_ms),
                   balance());
        if (settings->level >= lossless_level) {
            fmt::print("encrypted_disks={} late_deletes={}\n", settings->encrypted_disks ? "on" : "off",
                       late_deletes());
        }
    } else if (feature_level_of(status)) {
        fmt::print("waits: {}, so nothing is planned\n", why_no_settings(status));
    } else {
        fmt::print("waits: group 0 has no responding leader, so nothing is planned\n");
    }
    if (capacity) {
        fmt::print("wanted: {} storage node{} ({})", capacity->nodes_wanted, capacity->nodes_wanted == 1 ? "" : "s",
                   printable(capacity->reason, capacity->reason.size()));
        if (capacity->balancers_wanted > 0) {
            fmt::print(", {} balancers ({} now)", capacity->balancers_wanted, capacity->balancers);
        }
        fmt::print("\n");
    }
    for (const std::string& step : status.moves.next) fmt::print("next: {}\n", printable(step, step.size()));
    print_moves(status.moves);
    const bool settled =
        std::ranges::all_of(status.groups, [](const Status::Group& group) { return group.target.empty(); });
    if (status.settings && settled && status.moves.waits.empty()) fmt::print("no group is moving\n");
}

}  // namespace quern::cli
