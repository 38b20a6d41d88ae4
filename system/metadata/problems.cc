#include "system/metadata/problems.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>

#include "system/base/number_text.h"
#include "system/base/size_text.h"
#include "system/metadata/held_expiry.h"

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
    void add_of_topic(ProblemCode code, std::string text, const QueueName& topic) {
        add(code, std::move(text));
        found_.at(code).back().topic = {topic.account, std::string(without_topic_mark(topic.name))};
    }
    // Marks the problem of this code that was added last as one that makes requests fail.
    void refuses_clients(ProblemCode code) { found_.at(code).back().urgent = true; }
    std::vector<Problem> worst_first() {
        std::vector<Problem> all;
        for (auto& [code, problems] : found_) std::ranges::move(problems, std::back_inserter(all));
        return all;
    }

private:
    std::map<ProblemCode, std::vector<Problem>> found_;
};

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

bool is_of_kind(const Problem& problem, ProblemCode code) {
    return problem.code == problem_kinds()[static_cast<size_t>(code)].name;
}

// The data groups that have a leader and still refuse requests.
struct RefusingGroups {
    std::set<GroupId> without_time;
    std::set<GroupId> without_space;
    std::set<NodeId> full_nodes;  // of the latter
    size_t data_groups = 0;
};

// True if messages take at least a tenth of the space that the node uses or could use.
bool has_messages_worth_deleting(const HealthReport& report) {
    return report.message_bytes > (own_bytes(report) - report.message_bytes + report.free_bytes) / 9;
}

// Shows whether the node or other programs fill the disk. Earlier versions do not report the disk's size.
std::string disk_share_text(const HealthReport& report) {
    if (report.disk_size_bytes <= 0) return {};
    const int64_t percent = std::min(own_bytes(report), report.disk_size_bytes) * 100 / report.disk_size_bytes;
    return fmt::format("; its Quern data takes {}% of the disk", percent < 1 ? "under 1" : std::to_string(percent));
}

RefusingGroups find_refusing_groups(const Survey& survey) {
    RefusingGroups refusing;
    for (const GroupHealth& group : survey.groups) {
        if (group.id == metadata_group) continue;
        ++refusing.data_groups;
        if (group.lacks_time()) refusing.without_time.insert(group.id);
        if (!group.lacks_space()) continue;
        const Nodes full_voters = group.voters_with(impairment::disk_full);
        refusing.without_space.insert(group.id);
        refusing.full_nodes.insert(full_voters.begin(), full_voters.end());
    }
    return refusing;
}

std::string refusal_sentence(const Survey& survey) {
    const RefusingGroups refusing = find_refusing_groups(survey);
    const auto queues_of = [&](const std::set<GroupId>& groups) {
        return groups.size() == refusing.data_groups ? "all queues" : "the queues of " + named("group", groups);
    };
    if (!refusing.without_time.empty()) {
        return fmt::format("Requests to {} fail: there is no cluster time without a majority of clocks that agree.",
                           queues_of(refusing.without_time));
    }
    if (refusing.without_space.empty()) return {};
    const bool is_one = refusing.full_nodes.size() == 1;
    const bool deleting_helps = std::ranges::any_of(survey.reports, [&](const HealthReport& report) {
        return refusing.full_nodes.contains(report.node) && has_messages_worth_deleting(report);
    });
    return fmt::format(
        "Sends to {} are refused: the disk{} of {} {} full. {}", queues_of(refusing.without_space), is_one ? "" : "s",
        named("node", refusing.full_nodes), is_one ? "is" : "are",
        deleting_helps
            ? "Deleting messages frees space."
            : "Other files take the space, so deleting messages will not help; compare `quern disk` with `df`.");
}

void find_stopped(const Survey& survey, Findings& findings) {
    std::map<GroupId, uint64_t> queues;
    std::set<GroupId> stopped;
    std::set<NodeId> down;
    for (const GroupHealth& group : survey.groups) {
        if (!group.is_stopped()) continue;
        stopped.insert(group.id);
        for (const NodeId node : group.voters_with(impairment::silent | impairment::disk_stuck)) down.insert(node);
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
            return has(group.voters, node) &&
                   group.voters.size() - group.voters_with(~Impairments{}).size() <= group.voters.size() / 2 + 1;
        });
        const bool some_stopped = std::ranges::any_of(survey.groups, &GroupHealth::is_stopped);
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
        if (group.moves() || group.is_stopped()) continue;
        const bool some_unheard =
            std::ranges::any_of(group.voters_with(impairment::silent | impairment::missing | impairment::no_leader),
                                [&](NodeId node) { return !has(survey.silent, node); });
        if (group.lacks_replicas || some_unheard) (group.lacks_replicas ? lacking : unheard).insert(group.id);
    }
    if (!lacking.empty()) {
        // A node receives only a few groups at a time, so the others wait their turn.
        const auto moving = static_cast<size_t>(std::ranges::count_if(survey.groups, &GroupHealth::moves));
        const size_t moves = std::max(moving, survey.moves_in_flight);
        findings.add(
            ProblemCode::replicas_missing,
            fmt::format("{} {} too few replicas{}.", named("Group", lacking), lacking.size() == 1 ? "has" : "have",
                        moves == 0 ? "; no move has started yet, and `quern cluster plan` shows what it waits for"
                                   : fmt::format("; {} in flight, and `quern cluster plan` shows what follows",
                                                 counted_text(moves, "move") + (moves == 1 ? " is" : " are"))));
    }
    if (!unheard.empty()) {
        findings.add(ProblemCode::replicas_missing,
                     fmt::format("A replica of {} has no contact with its leader.", named("group", unheard)));
    }
}

// Absent replicas are named by other problems.
void find_lagging(const Survey& survey, Findings& findings) {
    constexpr Impairments lagging = impairment::disk_unconfirmed | impairment::incomplete | impairment::behind;
    std::map<NodeId, std::pair<Impairments, std::set<GroupId>>> nodes;
    for (const GroupHealth& group : survey.groups) {
        for (const NodeId node : group.voters_with(lagging)) {
            if (group.is_replicating() || has(group.absent(), node)) continue;
            nodes[node].first |= group.impairments_of(node) & lagging;
            nodes[node].second.insert(group.id);
        }
    }
    for (const auto& [node, found] : nodes) {
        findings.add(ProblemCode::replicas_missing,
                     fmt::format("A replica of {} does not count: {}.", named("group", found.second),
                                 impairment_text(node, found.first)),
                     node);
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
        add(ProblemCode::disk_filling,
            " will be full in about " + age_text(report.full_in_ms) + disk_share_text(report));
    } else if (report.disk_state == 1) {
        add(ProblemCode::disk_filling, " has only " + free + " free" + disk_share_text(report));
    }
    if (report.damage_left > 0)
        add(ProblemCode::data_damaged,
            " has damage in " + counted_text(amount(report.damage_left), "place") + " that could not be repaired");
    if (report.disk_stuck_ms > 0)
        add(ProblemCode::disk_stuck,
            "'s disk has hung for " + age_text(report.disk_stuck_ms) + ", so its replicas do not count");
    if (report.sync_p99_us > slow_sync_us)
        add(ProblemCode::disk_slow, " takes about " + age_text(report.sync_p99_us / 1000) + " for a sync");
    if (report.lacks_time != 0) {
        add(ProblemCode::clock_off, " has no cluster time, because it reaches no majority of clocks that agree");
    } else if (std::abs(report.clock_offset_us) * 2 > report.clock_allowed_us && report.clock_allowed_us > 0) {
        add(ProblemCode::clock_off, fmt::format("'s clock is {} {}", age_text(std::abs(report.clock_offset_us) / 1000),
                                                report.clock_offset_us > 0 ? "ahead" : "behind"));
    }
    const int64_t left_ms = report.certificate_ends_ms + report.time_lead_ms - now.ms;
    if (report.certificate_ends_ms > 0 && left_ms < certificate_warning_ms) {
        add(ProblemCode::certificate_ends, left_ms > 0 ? "'s certificate expires in " + age_text(left_ms)
                                                       : "'s certificate has expired, so new connections to it fail");
        if (left_ms <= 0) findings.refuses_clients(ProblemCode::certificate_ends);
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

void find_clock_jump(const Survey& survey, Findings& findings) {
    const auto report = std::ranges::find_if(survey.reports, [](const auto& one) { return one.clock_jump_ms != 0; });
    if (report == survey.reports.end()) return;
    findings.add(ProblemCode::clocks_jumped,
                 fmt::format("The clocks have jumped {} by {}{}.", report->clock_jump_ms > 0 ? "ahead" : "back",
                             age_text(std::abs(report->clock_jump_ms) + 500),
                             report->time_lead_ms > 0
                                 ? "; cluster time runs on " + age_text(report->time_lead_ms) + " ahead of them"
                                 : ""));
}

void find_held_expiry(const Survey& survey, Findings& findings) {
    for (const auto& [node, evidence] : survey.evidence) {
        if ((evidence.impairments & impairment::awaits_level) == 0) continue;
        findings.add(ProblemCode::sends_refused,
                     fmt::format("Node {} refuses sends and receives, because {}.", node.value, held_expiry_advice),
                     node);
        findings.refuses_clients(ProblemCode::sends_refused);
    }
}

void find_old_backup(const Survey& survey, Findings& findings) {
    const int64_t interval_ms = survey.upkeep.backup_interval_ms;
    const int64_t age_ms = survey.time.ms - survey.upkeep.backup.ms;
    if (interval_ms == 0 || age_ms / 2 <= interval_ms) return;
    findings.add(ProblemCode::backup_old, fmt::format("The last backup is {} old; one is due every {}.",
                                                      age_text(age_ms), age_text(interval_ms)));
}

// Earlier versions do not say why they refused a send. Beside a full disk, that is the likely reason.
Shortage shortage_of(const QueueReport& queue, const Survey& survey) {
    if (queue.shortage > 0)
        return static_cast<Shortage>(std::min(queue.shortage, int64_t{uint8_t(Shortage::disk_full)}));
    const auto is_full = [](const HealthReport& report) { return report.disk_state >= 2; };
    return queue.refused > 0 && std::ranges::any_of(survey.reports, is_full) ? Shortage::disk_full : Shortage::none;
}

void find_of_queue(const QueueReport& queue, Shortage shortage, Findings& findings) {
    const std::string name = shown_name(queue.name);
    const auto add = [&](ProblemCode code, const std::string& rest) {
        findings.add(code, name + rest + ".", {}, queue.name);
    };
    const std::string refused =
        queue.refused > 0 ? ": " + counted_text(amount(queue.refused), "send attempt") + " refused in 5 min" : "";
    if (shortage == Shortage::none) {
        if (queue.refused > 0) add(ProblemCode::sends_refused, " is full" + refused);
    } else if (queue.refused > 0 || shortage != Shortage::disk_full) {  // a full disk is a problem of its own
        add(ProblemCode::sends_refused, fmt::format(" refuses sends because {}{}", shortage_text(shortage), refused));
        findings.refuses_clients(ProblemCode::sends_refused);
    }
    if (queue.expired > 0)
        add(ProblemCode::messages_expired,
            " had " + counted_text(amount(queue.expired), "message") + " expire unreceived in the last hour");
    if (queue.stuck > 0)
        add(ProblemCode::messages_stuck, " has " + counted_text(amount(queue.stuck), "message") +
                                             " stuck on the way to another queue; `quern explain` says why");
    if (queue.late_deletes > 0) {
        add(ProblemCode::late_deletes, " ignored " + counted_text(amount(queue.late_deletes), "late delete") +
                                           " in 15 min, because consumers outlast the visibility timeout");
    }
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

// Two nodes may both report a topic while its leader changes. Those with the oldest messages come first.
void find_of_topics(const Survey& survey, Findings& findings) {
    std::set<QueueName> seen;
    std::vector<const TopicReport*> topics;
    for (const HealthReport& report : survey.reports) {
        for (const TopicReport& topic : report.topics) {
            if (seen.insert(topic.name).second) topics.push_back(&topic);
        }
    }
    std::ranges::stable_sort(topics, std::greater{}, &TopicReport::oldest_ms);
    for (const TopicReport* topic : topics) {
        if (const auto text = topic_shortage_text(*topic)) {
            findings.add_of_topic(ProblemCode::sends_refused, *text, topic->name);
            findings.refuses_clients(ProblemCode::sends_refused);
        }
        if (const auto text = topic_filling_text(*topic))
            findings.add_of_topic(ProblemCode::topic_filling, *text, topic->name);
        if (const auto text = subscription_stuck_text(*topic))
            findings.add_of_topic(ProblemCode::subscription_stuck, *text, topic->name);
    }
}

}  // namespace

std::string shown_name(const QueueName& name) {
    const std::string own(without_topic_mark(name.name));
    return name.account == default_account ? own : name.account + ':' + own;
}

std::vector<Problem> find_problems(const Survey& survey) {
    Findings findings;
    find_stopped(survey, findings);
    find_missing(survey, findings);
    find_lagging(survey, findings);
    for (const HealthReport& report : survey.reports) find_of_node(report, survey.time, findings);
    find_other_versions(survey, findings);
    find_clock_jump(survey, findings);
    find_held_expiry(survey, findings);
    find_old_backup(survey, findings);
    if (const int64_t cut = survey.upkeep.restoring.ms; cut != 0)
        findings.add(ProblemCode::restore_unfinished,
                     fmt::format("The restore of backup {} is not complete; queues are closed.", cut));
    for (const QueueReport& queue : merged_queues(survey.reports))
        find_of_queue(queue, shortage_of(queue, survey), findings);
    find_of_topics(survey, findings);
    return findings.worst_first();
}

int64_t own_bytes(const HealthReport& report) {
    return report.message_bytes + report.log_bytes + report.spare_bytes + report.snapshot_bytes;
}

bool catalogue_works(const Survey& survey) {
    return !survey.groups.empty() && survey.groups.front().id == metadata_group && !survey.groups.front().is_stopped();
}

std::string_view shortage_text(Shortage shortage) {
    switch (shortage) {
        case Shortage::memory: return "a node's message memory is nearly full";
        case Shortage::disk_share: return "a node's disk is nearly full";
        case Shortage::disk_full: return "disk space has run out";
        default: return {};
    }
}

Service service_of(const Survey& survey, const std::vector<Problem>& problems) {
    const RefusingGroups refusing = find_refusing_groups(survey);
    if (!refusing.without_time.empty()) return Service::unavailable;
    Service worst = refusing.without_space.empty() ? Service::normal : Service::refusing_sends;
    for (const Problem& problem : problems) {
        // A balancer of an earlier version does not mark an expired certificate as urgent.
        const bool has_expired = problem.urgent || problem.text.ends_with("has expired.");
        if (is_of_kind(problem, ProblemCode::group_stopped)) return Service::unavailable;
        if (is_of_kind(problem, ProblemCode::disk_full)) worst = std::max(worst, Service::degraded);
        if (is_of_kind(problem, ProblemCode::certificate_ends) && has_expired) worst = Service::refusing_connections;
        if (is_of_kind(problem, ProblemCode::restore_unfinished) ||
            (is_of_kind(problem, ProblemCode::sends_refused) && problem.urgent))
            worst = std::max(worst, Service::refusing_sends);
    }
    return worst;
}

std::string health_sentence(const Survey& survey, const std::vector<Problem>& problems) {
    if (!problems.empty() && is_of_kind(problems.front(), ProblemCode::group_stopped)) return problems.front().text;
    if (std::string refusal = refusal_sentence(survey); !refusal.empty()) return refusal;
    for (const Problem& problem : problems) {
        if (problem.urgent && !is_of_kind(problem, ProblemCode::disk_full)) return problem.text;
    }
    if (!problems.empty() && problems.front().queue.name.empty() && problems.front().topic.name.empty())
        return problems.front().text;
    if (survey.groups.empty()) return "The cluster has not been created yet.";
    const Nodes needed = needed_nodes(survey);
    if (!needed.empty()) {
        const std::vector<StoppedGroup> stopped = groups_stopped_by(survey, {needed.front()});
        const std::string cause = stopped.empty() ? "" : stopped.front().cause;
        return fmt::format("Working, but queues would stop without {}{}{}.", needed.size() == 1 ? "" : "any of ",
                           named("node", needed), cause.empty() ? "" : ", because " + cause);
    }
    if (std::ranges::any_of(survey.groups, &GroupHealth::moves)) return "Working. Replicas are moving between nodes.";
    return fmt::format("Healthy. Any one of the {} nodes may fail.", survey.reports.size());
}

}  // namespace quern::metadata
