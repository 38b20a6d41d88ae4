#include "system/balancer/requests/observation.h"

#include <set>

#include "system/metadata/replica_count.h"
#include "system/wire/status_health.h"

namespace quern::balancer {

namespace {

constexpr size_t problems_max = 20;

std::vector<metadata::Event> merged_events(const std::vector<metadata::HealthReport>& reports,
                                           const metadata::Look& look) {
    std::set<metadata::Event> all;  // each replica of the catalogue reports its changes
    for (const metadata::HealthReport& report : reports) all.insert(report.events.begin(), report.events.end());
    const bool newest = look.events_after == ClusterTime{};
    while (all.size() > look.events_max) all.erase(newest ? all.begin() : std::prev(all.end()));
    return {all.begin(), all.end()};
}

// Keeps `problems_max` of them, and returns how many go. The codes take turns, so that no kind hides another.
int64_t cut_short(std::vector<metadata::Problem>& problems) {
    std::map<std::string, size_t> counts;
    std::vector<std::pair<size_t, size_t>> turns;  // the place among those of its code, and among all
    for (const metadata::Problem& problem : problems) turns.emplace_back(counts[problem.code]++, turns.size());
    std::ranges::sort(turns);
    for (size_t i = problems_max; i < turns.size(); ++i) problems[turns[i].second].code.clear();
    return static_cast<int64_t>(std::erase_if(problems, [](const metadata::Problem& one) { return one.code.empty(); }));
}

// A queue's record does not say which groups hold its further partitions, so any group without a leader may.
bool may_lack_a_partition(const metadata::Survey& survey, const metadata::QueueRecord& record, bool all_report) {
    if (record.parts.all.size() <= 1) return false;
    if (all_report && std::ranges::all_of(survey.groups, &metadata::GroupHealth::has_leader)) return false;
    int64_t reported = 0;
    for (const metadata::HealthReport& report : survey.reports) {
        reported += std::ranges::count_if(report.queues, [&record](const metadata::QueueReport& one) {
            return one.id == record.id && one.unknown == 0;
        });
    }
    return reported < std::ssize(record.parts.all);
}

// A queue or partition that nobody has reported has never had a message, unless its leader is missing or sends no reports.
void keep_named(const metadata::Survey& survey, const std::vector<metadata::QueueRecord>& named,
                std::vector<metadata::QueueReport>& queues) {
    std::erase_if(queues, [&](const auto& queue) {
        return std::ranges::count(named, queue.id, &metadata::QueueRecord::id) == 0;
    });
    const bool all_report =
        std::ranges::none_of(survey.reports, [](const auto& report) { return report.version.empty(); });
    for (const metadata::QueueRecord& record : named) {
        if (const auto sum = std::ranges::find(queues, record.id, &metadata::QueueReport::id); sum != queues.end()) {
            if (may_lack_a_partition(survey, record, all_report)) sum->unknown = 1;
            continue;
        }
        const auto group = std::ranges::find(survey.groups, record.group, &metadata::GroupHealth::id);
        queues.push_back({.id = record.id,
                          .name = record.name,
                          .unknown = !all_report || group == survey.groups.end() || !group->has_leader ||
                                     may_lack_a_partition(survey, record, all_report)});
    }
}

}  // namespace

ClusterTime end_of_charts(ClusterTime now, metadata::Span span) {
    constexpr int64_t unmeasured_ms = 1500;
    if (span == metadata::Span::none) return now;
    const int64_t point_ms = metadata::milliseconds_of(span) / static_cast<int64_t>(metadata::points_of(span));
    return {(now.ms - unmeasured_ms) / point_ms * point_ms};
}

metadata::Survey survey_of(const wire::ClusterStatusResponse& status,
                           const std::map<GroupId, metadata::GroupRecord>& groups, const NodeReports& reports) {
    using State = metadata::NodeStateKind;
    metadata::Survey survey{.evidence = wire::evidence_in(status, {})};
    std::set<NodeId> lost;
    survey.moves_in_flight = status.moves.under_way.size();
    if (status.settings) survey.upkeep = status.settings->upkeep;
    for (const wire::ClusterStatusResponse::Node& node : status.nodes) {
        const NodeId id = node.record.id;
        if (node.record.state == State::lost) lost.insert(id);
        if (node.record.state == State::removed) continue;
        const auto needs_it = [id](const auto& group) { return metadata::has(group.second.replicas, id); };
        if (!node.reachable && (node.record.state != State::lost || std::ranges::any_of(groups, needs_it)))
            survey.silent.push_back(id);
        if (!node.reachable) continue;
        const metadata::HealthReport* report = reports.at(id)->report.get();  // an earlier version sends none
        survey.reports.push_back(report != nullptr ? *report : metadata::HealthReport{});
        survey.reports.back().node = id;
    }
    for (const wire::ClusterStatusResponse::Group& group : status.groups) {
        const metadata::GroupRecord& record = groups.at(group.id);
        if (record.has_ended()) continue;
        metadata::GroupHealth health =
            metadata::assess_group(group.id, record.replicas, record.target, group.leader, survey.evidence);
        health.lacks_replicas =
            status.settings && metadata::lacks_replicas(*status.settings, group.id, record.replicas.size());
        for (const NodeId node : record.replicas) health.lacks_replicas = health.lacks_replicas || lost.contains(node);
        survey.groups.push_back(std::move(health));
    }
    return survey;
}

metadata::Observation observe(metadata::Survey survey, const metadata::Look& look,
                              const std::vector<metadata::QueueRecord>& named) {
    metadata::Observation seen;
    seen.problems = metadata::find_problems(survey);
    seen.sentence = metadata::health_sentence(survey, seen.problems);
    seen.problems_left_out = cut_short(seen.problems);
    seen.needed = metadata::needed_nodes(survey);
    seen.events = merged_events(survey.reports, look);
    seen.queues = metadata::merged_queues(survey.reports);
    for (const metadata::QueueReport& queue : seen.queues)
        seen.dead_letters =
            std::clamp<int64_t>(seen.dead_letters + queue.dead_letters, 0, metadata::observed_number_max);
    if (!look.prefix.empty()) keep_named(survey, named, seen.queues);
    seen.queues.resize(std::min(seen.queues.size(), metadata::observed_queues_max));
    for (metadata::HealthReport& report : survey.reports) {
        metadata::add_series(seen.series, std::exchange(report.series, {}));
        report.queues.clear();
        report.topics.clear();
        report.events.clear();
    }
    seen.nodes = std::move(survey.reports);
    return seen;
}

}  // namespace quern::balancer
