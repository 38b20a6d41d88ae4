// quern disk, quern doctor, quern upgrade check
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "system/base/size_text.h"
#include "system/base/version.h"
#include "system/cli/cluster/cluster_members.h"
#include "system/cli/command.h"
#include "system/cli/job/checkup.h"
#include "system/cli/job/cluster_level.h"
#include "system/cli/output.h"
#include "system/files/private_file.h"
#include "system/json/answers.h"
#include "system/wire/status_health.h"

namespace quern::cli {

namespace {

using metadata::HealthReport;

struct Seen {
    wire::ClusterStatusResponse status;
    ClusterTime now;
    bool encrypted = false;
};

Action with_cluster(std::function<Result<int>(const GlobalOptions&, const Seen&)> action, bool needs_reports = true) {
    return [action = std::move(action), needs_reports](const GlobalOptions& global) -> Result<int> {
        const Result<std::unique_ptr<Session>> session = Session::open(global);
        if (!session) return fail(session.error());
        Result<wire::ClusterStatusResponse> status =
            observe_cluster(**session, {.events_max = metadata::observed_events_max}, needs_reports);
        if (!status) return fail(status.error());
        return action(global, {std::move(*status), (*session)->client().cluster_time(), (*session)->encrypted()});
    };
}

const HealthReport* report_of(const Seen& seen, NodeId node) {
    if (seen.status.observation == nullptr) return nullptr;
    const auto found = std::ranges::find(seen.status.observation->nodes, node, &HealthReport::node);
    return found == seen.status.observation->nodes.end() ? nullptr : &*found;
}

std::string log_keeper_text(const HealthReport& report) {
    constexpr std::array<std::string_view, 5> reasons = {"", "until its next snapshot", "until it has applied it",
                                                         "for a backup", "for its queued messages"};
    if (report.log_kept_for <= 0 || report.log_kept_for >= std::ssize(reasons)) return "-";
    return fmt::format("group {}, {}", report.log_keeper, reasons[report.log_kept_for]);
}

Result<int> show_disks(const GlobalOptions& global, const Seen& seen, uint32_t only) {
    std::vector<std::vector<std::string>> rows{
        {"node", "messages", "log", "spare", "snapshots", "used", "free", "last scrub", "oldest log kept by"}};
    json::Json list = json::Json::array();
    for (const wire::ClusterStatusResponse::Node& node : seen.status.nodes) {
        const NodeId id = node.record.id;
        if ((only != 0 && id.value != only) || node.record.state == metadata::NodeStateKind::removed) continue;
        json::Json& object = list.emplace_back(json::Json{{"node", id.value}, {"reachable", node.reachable}});
        std::vector<std::string>& row = rows.emplace_back(1, std::to_string(id.value));
        if (const HealthReport* r = report_of(seen, id)) {
            const int64_t used = r->message_bytes + r->log_bytes + r->spare_bytes + r->snapshot_bytes;
            for (const auto& [name, bytes] : {std::pair("message_bytes", r->message_bytes),
                                              {"log_bytes", r->log_bytes},
                                              {"spare_bytes", r->spare_bytes},
                                              {"snapshot_bytes", r->snapshot_bytes},
                                              {"used_bytes", used},
                                              {"free_bytes", r->free_bytes}}) {
                object[name] = bytes;
                row.push_back(size_text(static_cast<uint64_t>(std::max<int64_t>(bytes, 0))));
            }
            row.push_back(r->scrub_finished_ms == 0
                              ? "never"
                              : age_text(std::max<int64_t>(seen.now.ms - r->time_lead_ms - r->scrub_finished_ms, 0)) +
                                    " ago");
            row.push_back(log_keeper_text(*r));
            object.update({{"scrub_finished_ms", r->scrub_finished_ms},
                           {"damage_left", r->damage_left},
                           {"oldest_log_kept_by", row.back()}});
        } else {
            row.emplace_back("silent");
        }
        row.resize(rows.front().size());
    }
    if (list.empty())
        return fail(
            Error(ErrorCode::not_found, "there is no such node; `quern cluster status` lists them").with_advice());
    global.json ? fmt::print("{}\n", json::text_of({{"nodes", list}})) : print_table(rows);
    return 0;
}

// A bundle goes to other people. So it has only what is named here: numbers, codes and the nodes' addresses, but no name
// or text that users have chosen.
json::Json bundle_of(const Seen& seen, const std::vector<Check>& checks) {
    json::Json bundle = {{"version", program_version},
                         {"time", time_text(seen.now)},
                         {"queues", seen.status.queues},
                         {"users", seen.status.users}};
    if (const auto& settings = seen.status.settings) {
        bundle["settings"] = {{"level", settings->level},
                              {"replication", settings->replication},
                              {"replace_after_ms", settings->replace_after_ms},
                              {"backup_ms", settings->upkeep.backup.ms}};
    }
    for (const Check& check : checks) bundle["checks"][std::string(check.code)] = check.found.size();
    for (const metadata::Problem& problem : seen.status.observation->problems)
        bundle["problems"].push_back({{"code", problem.code}, {"node", problem.node.value}});
    for (const metadata::Event& event : seen.status.observation->events)
        bundle["events"].push_back({{"time", time_text(event.time)}, {"kind", event.kind}});
    for (const wire::ClusterStatusResponse::Node& node : seen.status.nodes) {
        json::Json object = {{"node", node.record.id.value},
                             {"host", node.record.host},
                             {"zone", node.record.zone},
                             {"state", state_name(node.record.state)},
                             {"reachable", node.reachable}};
        if (const HealthReport* r = report_of(seen, node.record.id)) {
            object.update({{"version", r->version},
                           {"up_ms", r->up_ms},
                           {"ready", r->ready},
                           {"leased", r->leased},
                           {"sent_per_second", r->sent_per_second},
                           {"message_bytes", r->message_bytes},
                           {"log_bytes", r->log_bytes},
                           {"free_bytes", r->free_bytes},
                           {"sync_p99_us", r->sync_p99_us},
                           {"clock_offset_us", r->clock_offset_us},
                           {"descriptors_max", r->descriptors_max},
                           {"scrub_finished_ms", r->scrub_finished_ms},
                           {"damage_left", r->damage_left}});
        }
        bundle["nodes"].push_back(std::move(object));
    }
    for (const wire::ClusterStatusResponse::Group& group : seen.status.groups) {
        json::Json object = {{"group", group.id.value},
                             {"term", group.term.value},
                             {"leader", group.leader.value},
                             {"commit", group.commit.value}};
        for (const auto& replica : group.replicas)
            object["applied"][std::to_string(replica.node.value)] = replica.applied.value;
        bundle["groups"].push_back(std::move(object));
    }
    return bundle;
}

Result<int> print_checks(const GlobalOptions& global, const std::vector<Check>& checks, const json::Json& bundle,
                         const std::string& bundle_file) {
    if (!bundle_file.empty()) {
        const Result<void> written = files::write_whole_file(bundle_file, json::text_of(bundle) + "\n", 0600);
        if (!written) return fail(written.error());
    }
    json::Json list = json::Json::array();
    for (const Check& check : checks) {
        list.push_back({{"code", check.code},
                        {"ok", check.found.empty()},
                        {"found", check.found},
                        {"advice", check.found.empty() ? "" : check.advice}});
        if (global.json) continue;
        if (check.found.empty()) fmt::print("ok     {:<13}{}\n", check.code, check.good);
        for (const std::string& sentence : check.found) fmt::print("WRONG  {:<13}{}\n", check.code, sentence);
        if (!check.found.empty()) fmt::print("{:<20}To do: {}\n", "", check.advice);
    }
    const bool is_well = std::ranges::all_of(checks, [](const Check& check) { return check.found.empty(); });
    if (global.json) fmt::print("{}\n", json::text_of({{"ok", is_well}, {"checks", list}}));
    return is_well ? 0 : 1;
}
Result<int> examine(const GlobalOptions& global, const std::string& bundle_file) {
    Result<int> done = with_cluster([&bundle_file](const GlobalOptions& given, const Seen& seen) {
        const std::vector<Check> checks = check_up(seen.status, seen.now, seen.encrypted);
        return print_checks(given, checks, bundle_of(seen, checks), bundle_file);
    })(global);
    if (done || (done.error().code != ErrorCode::unavailable && done.error().code != ErrorCode::timed_out)) return done;
    const Check silent{"nodes",
                       "",
                       "check each node's /health and start those that are down; see group_stopped in docs/runbooks.md",
                       {"The cluster does not answer, so nothing else was checked: " + done.error().detail}};
    return print_checks(global, {silent}, {{"wrong", {"nodes"}}, {"error", error_name(done.error().code)}},
                        bundle_file);
}

// Returns a sentence; empty if `safe-to-stop` would approve each node in its turn.
std::string obstacle_to_restarts(const Seen& seen) {
    if (!seen.status.healthy) return "Not all replicas are healthy; fix that before you restart a node.";
    const metadata::Survey health = wire::health_of(seen.status, seen.now);
    for (const NodeId node : metadata::needed_nodes(health)) {
        for (const metadata::StoppedGroup& stopped : metadata::groups_stopped_by(health, {node})) {
            if (!stopped.cause.empty())
                return fmt::format("Node {} cannot be restarted, because {}; fix that first.", node.value,
                                   stopped.cause);
        }
    }
    return {};
}

Result<int> check_upgrade(const GlobalOptions& global, const Seen& seen) {
    const std::optional<uint32_t> known_level = feature_level_of(seen.status);
    if (!known_level)
        return fail(ErrorCode::unavailable, "the catalogue has no leader, so the cluster's feature level is unknown");
    const int64_t level = *known_level;
    int64_t possible = INT64_MAX;
    std::vector<std::vector<std::string>> rows{{"node", "host", "version", "highest level"}};
    json::Json nodes = json::Json::array();
    for (const wire::ClusterStatusResponse::Node& node : seen.status.nodes) {
        if (node.record.state == metadata::NodeStateKind::removed) continue;
        const HealthReport* report = report_of(seen, node.record.id);
        const int64_t highest = report == nullptr ? 0 : report->level_max;
        const std::string version = !node.reachable           ? "silent"
                                    : report == nullptr       ? "unknown"
                                    : report->version.empty() ? "earlier"
                                                              : report->version;
        possible = std::min(possible, highest);
        rows.push_back({std::to_string(node.record.id.value), node.record.host, version,
                        highest != 0        ? std::to_string(highest)
                        : report != nullptr ? fmt::format("below {}", upkeep_level)
                                            : "-"});
        nodes.push_back({{"node", node.record.id.value}, {"version", version}, {"level_max", highest}});
    }
    std::vector<std::string> notes{fmt::format(
        "The cluster is at level {0}. A node can be downgraded to any version that supports level {0}.", level)};
    if (seen.status.observation == nullptr) {
        notes.emplace_back(
            "Every endpoint runs the first release, which reports no versions. If they are dedicated balancers, "
            "upgrade them and check again: the level may be higher.");
    }
    if (possible > level) {
        notes.push_back(fmt::format(
            "The level rises to {} when no node has restarted for ten minutes. That cannot be undone.", possible));
    }
    const std::string obstacle = obstacle_to_restarts(seen);
    notes.push_back(obstacle.empty() ? "All replicas are healthy, so you can restart nodes one at a time." : obstacle);
    if (global.json) {
        fmt::print("{}\n", json::text_of({{"level", level},
                                          {"next_level", std::max(level, possible)},
                                          {"healthy", obstacle.empty()},
                                          {"nodes", nodes}}));
    } else {
        print_table(rows);
        fmt::print("\n{}\n", fmt::join(notes, "\n"));
    }
    return obstacle.empty() ? 0 : 1;
}

}  // namespace

void add_care_commands(CLI::App& app, Commands& commands) {
    const auto node = std::make_shared<uint32_t>(0);
    CLI::App* command =
        commands.add(app, "disk", "Show each node's disk usage and last scrub", "  quern disk\n  quern disk 2\n");
    command->add_option("node", *node, "show only this node")->check(CLI::Range(1u, UINT32_MAX));
    commands.run(command, with_cluster([node](const GlobalOptions& global, const Seen& seen) {
                     return show_disks(global, seen, *node);
                 }));

    const auto file = std::make_shared<std::string>();
    command = commands.add(app, "doctor", "Check that the cluster is ready for production; fails if any check does",
                           "  quern doctor\n  quern doctor --bundle for-support.json\n");
    command
        ->add_option("--bundle", *file,
                     "also write a support bundle, without secrets, messages, or queue and user names")
        ->type_name("FILE");
    commands.run(command, [file](const GlobalOptions& global) { return examine(global, *file); });

    CLI::App* group = commands.add(app, "upgrade", "Prepare and monitor an upgrade", "  quern upgrade check\n");
    group->require_subcommand(1);
    commands.run(
        commands.add(*group, "check",
                     "Show versions, feature levels and irreversible steps; fails unless all replicas are healthy",
                     "  quern upgrade check\n"),
        with_cluster(check_upgrade, false));
}

}  // namespace quern::cli
