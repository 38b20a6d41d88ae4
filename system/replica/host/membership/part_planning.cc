#include "system/replica/host/membership/part_planning.h"

#include <algorithm>
#include <set>

namespace quern::replica {

namespace {

std::set<QueueId> queues_of_concern(const metadata::Catalogue& catalogue, const metadata::Loads& loads) {
    const std::vector<QueueId> with_parts = catalogue.queues_with_parts();
    std::set<QueueId> queues(with_parts.begin(), with_parts.end());
    for (const auto& [id, report] : loads.groups) {
        for (const metadata::QueueLoad& queue : report.load.busiest) {
            const metadata::QueueRecord* record = catalogue.find_queue(queue.id);
            if (record == nullptr || record->state != metadata::QueueStateKind::active) continue;
            if (record->parts.all.size() == 1) queues.insert(queue.id);
        }
    }
    return queues;
}

}  // namespace

bool lacks_partitions(const metadata::Catalogue& catalogue) {
    return std::ranges::any_of(catalogue.queues_with_parts(), [&catalogue](QueueId id) {
        const metadata::QueueRecord& queue = *catalogue.find_queue(id);
        return queue.parts.open_count() < queue.policies->min_partitions;
    });
}

void PartPlanning::plan(const metadata::Catalogue& catalogue, const metadata::PlannerInput& input, Instant now,
                        const Tuning& tuning, metadata::Plan& plan) {
    const std::set<QueueId> ids = queues_of_concern(catalogue, input.loads);
    std::erase_if(seen_, [&](const auto& seen) { return !ids.contains(seen.first); });
    // No backup can begin during an attempt to end a part, so the pause before the next ones starts when all are over.
    const auto is_in_progress = [&catalogue](const auto& tried) {
        const metadata::QueueRecord* part = catalogue.find_queue(tried.first);
        return part != nullptr && part->move;
    };
    if (std::ranges::any_of(tried_, is_in_progress)) {
        for (auto& [part, since] : tried_) since = now;
    }
    std::erase_if(tried_, [&](const auto& tried) { return now - tried.second >= tuning.part_closing_time; });
    std::vector<metadata::PartedQueue> queues;
    for (const QueueId id : ids) {
        const metadata::QueueRecord& whole = *catalogue.find_queue(id);
        Seen& seen = seen_[id];
        if (seen.parts != whole.parts.all) seen = {whole.parts.all, now};
        const Duration unchanged = now - seen.since;
        metadata::PartedQueue& queue = queues.emplace_back();
        queue = {whole.name.name,
                 whole.attributes.partitions,
                 whole.parts.version,
                 {},
                 unchanged >= tuning.load_period,
                 unchanged >= tuning.moved_group_rest,
                 whole.policies->min_partitions};
        for (const metadata::Parts::Part& part : whole.parts.all) {
            const metadata::QueueRecord& record = *catalogue.find_queue(part.id);
            queue.parts.push_back({part.id, record.group, part.closing, static_cast<bool>(record.other),
                                   unchanged >= tuning.part_closing_time && !tried_.contains(part.id)});
        }
    }
    metadata::plan_parts(input, queues, {tuning.part_load_max, tuning.part_work_max}, plan);
    for (const metadata::Plan::Step& step : plan.steps) {
        if (const auto* end = std::get_if<metadata::EndPart>(&step.command)) tried_[end->part] = now;
    }
}

}  // namespace quern::replica
