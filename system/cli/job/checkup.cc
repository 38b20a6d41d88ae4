#include "system/cli/job/checkup.h"

#include <fmt/format.h>

#include <set>

#include "system/base/client_limits.h"
#include "system/base/number_text.h"
#include "system/cli/job/cluster_level.h"
#include "system/io/network.h"
#include "system/json/texts.h"
#include "system/wire/status_health.h"

namespace quern::cli {

namespace {

using Report = metadata::HealthReport;
using Found = std::vector<std::string>;

struct Patient {
    const wire::ClusterStatusResponse& status;
    ClusterTime now;
    std::set<std::string> codes_used{};

    // Returns the texts of the problems with these codes.
    Found problems(std::initializer_list<const char*> codes) {
        Found found;
        for (const metadata::Problem& problem : status.observation->problems) {
            if (std::ranges::count(codes, problem.code) > 0) found.push_back(problem.text);
        }
        codes_used.insert(codes.begin(), codes.end());
        return found;
    }
    Found other_problems() const {
        Found found;
        for (const metadata::Problem& problem : status.observation->problems) {
            if (!codes_used.contains(problem.code)) found.push_back(problem.code + ": " + problem.text);
        }
        return found;
    }
    // `flaw` returns the rest of a sentence about the node, or nothing. Earlier versions report too little for it.
    Found of_nodes(const std::function<std::string(const Report&)>& flaw) const {
        Found found;
        for (const Report& report : status.observation->nodes) {
            const std::string rest = report.level_max == 0 ? "" : flaw(report);
            if (!rest.empty()) found.push_back(fmt::format("Node {} {}.", report.node.value, rest));
        }
        return found;
    }
    // Names the places whose failure would stop a group.
    Found needed(std::string_view kind, std::string metadata::NodeRecord::*place) const {
        std::map<std::string, metadata::Nodes> places;
        for (const auto& node : status.nodes) places[node.record.*place].push_back(node.record.id);
        const metadata::Survey health = wire::health_of(status, now);
        Found found;
        for (const auto& [name, nodes] : places) {
            const std::vector<metadata::StoppedGroup> stopped = metadata::groups_stopped_by(health, nodes);
            if (stopped.empty()) continue;
            const std::string cause = stopped.front().cause.empty() ? "" : ", because " + stopped.front().cause;
            found.push_back(name.empty() ? "Nodes have no zone configured."
                                         : fmt::format("Queues would stop without the {} {}{}.", kind, name, cause));
        }
        return found;
    }
    Found replicas() {
        Found found = problems({"group_stopped", "node_silent", "replicas_missing"});
        const bool moves = std::ranges::any_of(status.groups, [](const auto& group) { return !group.target.empty(); });
        if (found.empty() && !status.healthy && moves) found.emplace_back("Some replicas are still being created.");
        return found;
    }
    Found refusals() const {
        return json::service_of(status) > metadata::Service::degraded ? Found{status.observation->sentence} : Found{};
    }
    Found secrets() const {
        std::set<std::vector<uint32_t>> lists;
        for (const auto& node : status.nodes) {
            if (node.reachable) lists.insert(node.secrets);
        }
        return lists.size() > 1 ? Found{"The nodes have different secrets."} : Found{};
    }
    Found certificates() {
        Found found = problems({"certificate_ends"});
        const auto flaw = [](const Report& r) {
            return r.certificate_reload_failed == 0 ? "" : "cannot use its changed certificate files; its log says why";
        };
        std::ranges::move(of_nodes(flaw), std::back_inserter(found));
        return found;
    }
    Found versions() {
        Found found = problems({"versions_mixed"});
        const auto can_rise = [this](const Report& report) { return report.level_max > status.settings->level; };
        if (status.settings && std::ranges::all_of(status.observation->nodes, can_rise))
            found.push_back(fmt::format("The cluster is still at level {}.", status.settings->level));
        return found;
    }
    Found backup() {
        Found found = problems({"backup_old", "restore_unfinished"});
        if (!status.settings) return {"The backup status is unknown: " + why_no_settings(status) + "."};
        if (status.settings->upkeep.backup.ms == 0) found.emplace_back("No backup has been taken.");
        return found;
    }
    std::string scrub_flaw(const Report& report) const {
        if (report.scrub_interval_ms == 0) return "has its scrub turned off";

        const int64_t age_ms =
            report.scrub_finished_ms == 0 ? report.up_ms : now.ms - report.time_lead_ms - report.scrub_finished_ms;
        return age_ms / 2 > report.scrub_interval_ms ? "has not finished a scrub for " + age_text(age_ms) : "";
    }
};

}  // namespace

std::vector<Check> check_up(const wire::ClusterStatusResponse& status, ClusterTime now, bool encrypted) {
    constexpr int64_t descriptors_enough = 2 * limits::client_connections_max;
    Patient cluster{status, now};
    const bool is_local =
        std::ranges::all_of(status.nodes, [](const auto& node) { return is_loopback(node.record.host); });
    std::vector<Check> checks = {
        {"nodes", "all nodes answer, and all groups have their replicas",
         "start the nodes that are down, and wait for `quern cluster plan` to finish; see docs/runbooks.md",
         cluster.replicas()},
        {"hosts", "any one machine may fail",
         "run at least three working machines, with `quern cluster set replication=3`",
         cluster.needed("host", &metadata::NodeRecord::host)},
        {"zones", "any one zone may fail", "set `zone` in each node.toml, and run working nodes in three zones",
         cluster.needed("zone", &metadata::NodeRecord::zone)},
        {"ports", "the nodes reach each other", "open the peer ports between all nodes, in both directions",
         cluster.of_nodes([](const Report& r) {
             return r.peers_unreached == 0
                        ? ""
                        : "reaches " + counted_text(r.peers_unreached, "node") + " only through other nodes";
         })},
        {"clocks", "the clocks agree", "run chrony on each machine; see docs/runbooks.md",
         cluster.problems({"clock_off", "clocks_jumped"})},
        {"sync_time", "the disks are fast enough", "give the node a dedicated or faster disk",
         cluster.problems({"disk_stuck", "disk_slow"})},
        {"disk_space", "the disks have enough free space", "see `quern disk`",
         cluster.problems({"disk_full", "disk_filling"})},
        {"durability", "no data directory is on tmpfs or ramfs", "move `data` to a disk, one node at a time",
         cluster.of_nodes([](const Report& r) {
             return r.data_in_memory == 0 ? "" : "keeps its data in memory, so a reboot erases it";
         })},
        {"descriptors", "the open file limit is high enough",
         "raise LimitNOFILE or `ulimit -n` to 20,000 or more, and restart", cluster.of_nodes([](const Report& r) {
             return r.descriptors_max >= descriptors_enough
                        ? ""
                        : "may open only " + grouped(r.descriptors_max) + " descriptors";
         })},
        {"file_modes", "other users cannot access the nodes' files",
         "the node's log lists them at startup; run `chmod o=` on them and restart",
         cluster.of_nodes([](const Report& r) {
             return r.files_exposed == 0 ? "" : "has files that all users of its machine can access";
         })},
        {"tls", "connections are encrypted, or stay on this machine", "add [tls] to all nodes (docs/operating/tls.md)",
         encrypted || is_local ? Found{} : Found{"Messages cross the network unencrypted."}},
        {"certificates", "no certificate is due for renewal, or fails to reload", "renew it; see docs/runbooks.md",
         cluster.certificates()},
        {"secrets", "all nodes have the same secrets", "complete the current secret rotation step on all nodes",
         cluster.secrets()},
        {"versions", "all nodes run the same version, at its highest feature level", "see `quern upgrade check`",
         cluster.versions()},
        {"backup", "the last backup is recent", "run `quern backup create` from a timer (docs/operating/backup.md)",
         cluster.backup()},
        {"damage", "no damage is known", "see docs/runbooks.md", cluster.problems({"data_damaged"})},
        {"scrub", "the disks are scrubbed regularly", "check the node's log and `scrub_interval_ms`",
         cluster.of_nodes([&cluster](const Report& report) { return cluster.scrub_flaw(report); })},
        {"clients", "the cluster accepts connections, sends and receives",
         "`quern cluster status` lists the causes; see docs/runbooks.md", cluster.refusals()},
    };
    checks.push_back({"queues", "no queue needs attention", "see docs/runbooks.md", cluster.other_problems()});
    return checks;
}

}  // namespace quern::cli
