#include "system/metadata/problems.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>

#include "system/base/number_text.h"
#include "system/base/size_text.h"

namespace quern::metadata {

namespace {

constexpr int64_t hour_ms = 3'600'000;
constexpr int64_t slow_sync_us = 100'000;
constexpr int64_t filling_warning_ms = 6 * hour_ms;
constexpr int64_t certificate_warning_ms = 14 * 24 * hour_ms;

// Collects problems by their codes.
class Findings {
public:
    void add(ProblemCode code, std::string text, NodeId node = {}, QueueName queue = {}) {
        const ProblemKind& kind = problem_kinds()[static_cast<size_t>(code)];
        found_[code].push_back({std::string(kind.name), std::move(text), node, std::move(queue), kind.urgent});
    }
    std::vector<Problem> worst_first() {
        std::vector<Problem> all;
        for (auto& [code, problems] : found_) std::ranges::move(problems, std::back_inserter(all));
        return all;
    }

private:
    std::map<ProblemCode, std::vector<Problem>> found_;
};

size_t working_voters(const GroupHealth& group) { return group.voters.size() - group.absent.size(); }
bool has_majority(const GroupHealth& group) { return working_voters(group) > group.voters.size() / 2; }
bool is_stopped(const GroupHealth& group) { return !group.has_leader || !has_majority(group); }
uint64_t amount(int64_t number) { return static_cast<uint64_t>(std::max<int64_t>(number, 0)); }

// Returns "node 2" or "nodes 2, 3"; of many, only the first few.
template <typename Ids>
std::string named(std::string_view noun, const Ids& ids) {
    constexpr size_t named_max = 5;
    std::vector<uint64_t> first;
    for (auto id = ids.begin(); id != ids.end() && first.size() < named_max; ++id) first.push_back(id->value);
    return fmt::format("{}{} {}{}", noun, ids.size() == 1 ? "" : "s", fmt::join(first, ", "),
                       ids.size() > named_max ? fmt::format(" and {} more", ids.size() - named_max) : "");
}

void find_stopped(const Survey& survey, Findings& findings) {
    std::map<GroupId, uint64_t> queues;
    std::set<GroupId> stopped;
    std::set<NodeId> down;
    for (const GroupHealth& group : survey.groups) {
        if (!is_stopped(group)) continue;
        stopped.insert(group.id);
        for (const NodeId node : group.absent) {
            if (std::ranges::none_of(survey.reports, [node](const auto& one) { return one.node == node; }))
                down.insert(node);
        }
    }
    if (stopped.empty()) return;
    for (const HealthReport& report : survey.reports) {
        for (const ReplicaReport& replica : report.replicas) queues[replica.group] = amount(replica.queues);
    }
    uint64_t count = 0;
    for (const GroupId group : stopped) count += queues[group];
    const std::string what = stopped.contains(metadata_group) ? "All queues are unavailable"
                             : count == 0
                                 ? "Queues are unavailable"
                                 : counted_text(count, "queue") + (count == 1 ? " is unavailable" : " are unavailable");
    findings.add(ProblemCode::group_stopped,
                 fmt::format("{}: {} {} no {}.", what, named("group", stopped), stopped.size() == 1 ? "has" : "have",
                             down.empty() ? "leader" : "majority without " + named("node", down)));
}

void find_missing(const Survey& survey, Findings& findings) {
    for (const NodeId node : survey.silent) {
        const bool is_close = std::ranges::any_of(survey.groups, [node](const GroupHealth& group) {
            return has(group.voters, node) && working_voters(group) <= group.voters.size() / 2 + 1;
        });
        const bool some_stopped = std::ranges::any_of(survey.groups, is_stopped);
        findings.add(ProblemCode::node_silent,
                     fmt::format("Node {} is down.{}", node.value,
                                 some_stopped ? ""
                                 : is_close   ? " Nothing is lost; another failure would stop the queues."
                                              : " Nothing is lost."),
                     node);
    }
    std::set<GroupId> lacking;
    std::set<GroupId> unheard;
    for (const GroupHealth& group : survey.groups) {
        if (group.moves || is_stopped(group)) continue;
        const bool some_unheard =
            std::ranges::any_of(group.absent, [&](NodeId node) { return !has(survey.silent, node); });
        if (group.lacks_replicas || some_unheard) (group.lacks_replicas ? lacking : unheard).insert(group.id);
    }
    if (!lacking.empty()) {
        findings.add(ProblemCode::replicas_missing,
                     fmt::format("{} {} too few replicas, and none are being created.", named("Group", lacking),
                                 lacking.size() == 1 ? "has" : "have"));
    }
    if (!unheard.empty()) {
        findings.add(ProblemCode::replicas_missing,
                     fmt::format("A replica of {} has no contact with its leader.", named("group", unheard)));
    }
}

void find_of_node(const HealthReport& report, ClusterTime now, Findings& findings) {
    const auto add = [&](ProblemCode code, const std::string& rest) {
        findings.add(code, fmt::format("Node {}{}.", report.node.value, rest), report.node);
    };
    const std::string free = size_text(amount(report.free_bytes));
    if (report.disk_state >= 2) {
        add(ProblemCode::disk_full, " is full, with " + free + " free; groups that need it refuse sends");
    } else if (report.full_in_ms > 0 && report.full_in_ms < filling_warning_ms) {
        add(ProblemCode::disk_filling, " will be full in about " + age_text(report.full_in_ms));
    } else if (report.disk_state == 1) {
        add(ProblemCode::disk_filling, " has only " + free + " free");
    }
    if (report.damage_left > 0)
        add(ProblemCode::data_damaged,
            " has damage in " + counted_text(amount(report.damage_left), "place") + " that could not be repaired");
    if (report.sync_p99_us > slow_sync_us)
        add(ProblemCode::disk_slow, " takes about " + age_text(report.sync_p99_us / 1000) + " for a sync");
    if (std::abs(report.clock_offset_us) * 2 > report.clock_allowed_us && report.clock_allowed_us > 0) {
        add(ProblemCode::clock_off, fmt::format("'s clock is {} {}", age_text(std::abs(report.clock_offset_us) / 1000),
                                                report.clock_offset_us > 0 ? "ahead" : "behind"));
    }
    const int64_t left_ms = report.certificate_ends_ms - now.ms;
    if (report.certificate_ends_ms > 0 && left_ms < certificate_warning_ms) {
        add(ProblemCode::certificate_ends,
            left_ms > 0 ? "'s certificate expires in " + age_text(left_ms) : "'s certificate has expired");
    }
}

// Names the nodes that are behind, since those need a restart.
void find_other_versions(const Survey& survey, Findings& findings) {
    const auto numbers_of = [](const HealthReport& report) {
        std::vector<uint32_t> numbers(1);
        for (const char c : report.version)
            c == '.' ? numbers.push_back(0) : (void)(numbers.back() = numbers.back() * 10 + (c & 15));
        return numbers;
    };
    if (survey.reports.empty()) return;
    const std::string& newest = std::ranges::max_element(survey.reports, {}, numbers_of)->version;
    std::set<NodeId> behind;
    for (const HealthReport& report : survey.reports) {
        if (report.version != newest) behind.insert(report.node);
    }
    if (behind.empty()) return;
    findings.add(ProblemCode::versions_mixed,
                 fmt::format("{} {} an earlier version than {}.", named("Node", behind),
                             behind.size() == 1 ? "runs" : "run", newest),
                 *behind.begin());
}

void find_old_backup(const Survey& survey, Findings& findings) {
    const int64_t interval_ms = survey.upkeep.backup_interval_ms;
    const int64_t age_ms = survey.time.ms - survey.upkeep.backup.ms;
    if (interval_ms == 0 || age_ms / 2 <= interval_ms) return;
    findings.add(ProblemCode::backup_old, fmt::format("The last backup is {} old; one is due every {}.",
                                                      age_text(age_ms), age_text(interval_ms)));
}

void find_of_queue(const QueueReport& queue, Findings& findings) {
    const std::string name = queue.name.account == default_account ? queue.name.name : queue.name.in_full();
    const auto add = [&](ProblemCode code, const std::string& rest) {
        findings.add(code, name + rest + ".", {}, queue.name);
    };
    if (queue.refused > 0)
        add(ProblemCode::sends_refused,
            " is full: " + counted_text(amount(queue.refused), "send") + " refused in 5 min");
    if (queue.dead_letters > 0) {
        const uint64_t fresh = amount(std::min(queue.dead_letters_new, queue.dead_letters));
        add(ProblemCode::dead_letters, " has " + counted_text(amount(queue.dead_letters), "dead letter") +
                                           (fresh == 0 ? "" : ", " + grouped(fresh) + " from the last hour"));
    } else if (queue.ready > 0 && queue.unserved_ms > queue.alert_after_ms) {
        add(ProblemCode::queue_waits,
            " has " + counted_text(amount(queue.ready), "message") +
                (queue.consumers == 0 ? " and no consumer"
                                      : ", and has delivered none for " + age_text(queue.unserved_ms)));
    }
}

}  // namespace

std::vector<Problem> find_problems(const Survey& survey) {
    Findings findings;
    find_stopped(survey, findings);
    find_missing(survey, findings);
    for (const HealthReport& report : survey.reports) find_of_node(report, survey.time, findings);
    find_other_versions(survey, findings);
    find_old_backup(survey, findings);
    if (const int64_t cut = survey.upkeep.restoring.ms; cut != 0)
        findings.add(ProblemCode::restore_unfinished,
                     fmt::format("The restore of backup {} is not complete; queues are closed.", cut));
    for (const QueueReport& queue : merged_queues(survey.reports)) find_of_queue(queue, findings);
    return findings.worst_first();
}

bool catalogue_works(const Survey& survey) {
    return !survey.groups.empty() && survey.groups.front().id == metadata_group && !is_stopped(survey.groups.front());
}

Nodes needed_nodes(const Survey& survey) {
    std::set<NodeId> needed;
    for (const HealthReport& report : survey.reports) {
        if (report.needed != 0) needed.insert(report.node);
    }
    for (const GroupHealth& group : survey.groups) {
        if (working_voters(group) > group.voters.size() / 2 + 1) continue;
        for (const NodeId node : group.voters) {
            if (!has(group.absent, node)) needed.insert(node);
        }
    }
    return {needed.begin(), needed.end()};
}

std::string health_sentence(const Survey& survey, const std::vector<Problem>& problems) {
    if (!problems.empty() && problems.front().queue.name.empty()) return problems.front().text;
    if (survey.groups.empty()) return "The cluster has not been created yet.";
    const Nodes needed = needed_nodes(survey);
    if (!needed.empty())
        return fmt::format("Working, but queues would stop without {}{}.", needed.size() == 1 ? "" : "any of ",
                           named("node", needed));
    if (std::ranges::any_of(survey.groups, &GroupHealth::moves)) return "Working. Replicas are moving between nodes.";
    return fmt::format("Healthy. Any one of the {} nodes may fail.", survey.reports.size());
}

}  // namespace quern::metadata
