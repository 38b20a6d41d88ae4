#include "system/replica/host/membership/queue_planning.h"

namespace quern::replica {

namespace {

// Moves that nobody finishes must not pile up.
constexpr size_t moves_under_way_max = 64;

}  // namespace

void QueuePlanning::show(const metadata::Catalogue& catalogue, const metadata::QueueRecord* record,
                         metadata::QueuePicture& picture) const {
    if (record == nullptr || record->state != metadata::QueueStateKind::active) return;
    if (record->other || tried_.contains(record->id)) return;
    metadata::QueuePicture::Queue& queue = picture.queues[record->id];
    queue = {record->name.name, record->group, record->version};
    for (const metadata::Parts::Part& part : record->parts.all)
        queue.of_its_parts.push_back(catalogue.find_queue(part.id)->group);
}

metadata::QueuePicture QueuePlanning::picture(const metadata::Catalogue& catalogue, const metadata::PlannerInput& input,
                                              const Tuning& tuning) {
    metadata::QueuePicture picture;
    picture.next_group = catalogue.groups().back().id.next();
    std::set<GroupId> ending;
    for (const metadata::GroupRecord& group : input.groups) {
        if (group.id == metadata_group) continue;
        picture.groups[group.id] = {catalogue.queue_count(group.id), catalogue.is_named_by_a_queue(group.id),
                                    disturbed_.contains(group.id)};
        if (group.state == metadata::GroupStateKind::ending) ending.insert(group.id);
    }
    if (catalogue.moving_queues().size() >= moves_under_way_max) return picture;
    for (const auto& [id, report] : input.loads.groups) {
        for (const metadata::QueueLoad& queue : report.load.busiest)
            show(catalogue, catalogue.find_queue(queue.id), picture);
    }
    if (ending.empty()) return picture;
    const size_t shown = picture.queues.size();
    const auto page = catalogue.queues_after(searched_, tuning.queues_searched_per_plan);
    for (const metadata::QueueRecord* record : page) {
        if (ending.contains(record->group)) show(catalogue, record, picture);
    }
    // The search stays on a page until nothing on it can move.
    if (picture.queues.size() == shown)
        searched_ = page.size() < tuning.queues_searched_per_plan ? QueueId{} : page.back()->id;
    return picture;
}

metadata::Plan QueuePlanning::plan(const metadata::Catalogue& catalogue, const metadata::PlannerInput& input,
                                   Instant now, const Tuning& tuning) {
    std::erase_if(tried_, [&](const auto& tried) { return now - tried.second >= tuning.moved_group_rest; });
    std::erase_if(disturbed_, [&](const auto& group) { return now - group.second > tuning.load_period; });
    for (const QueueId id : catalogue.moving_queues()) {
        const metadata::QueueRecord& record = *catalogue.find_queue(id);
        disturbed_[record.group] = disturbed_[record.other] = now;
    }
    const int64_t missing = metadata::groups_missing(input);
    const int wish = (missing > 0) - (missing < 0);
    if (std::exchange(wish_, wish) != wish) wished_since_ = now;

    const metadata::QueuePicture known = picture(catalogue, input, tuning);
    metadata::Plan plan;
    metadata::plan_queue_moves(input, known, plan);
    for (const metadata::Plan::Step& step : plan.steps) {
        const auto* move = std::get_if<metadata::MoveQueue>(&step.command);
        if (move == nullptr) continue;
        tried_[move->queue] = disturbed_[move->to] = disturbed_[known.queues.at(move->queue).group] = now;
    }
    const bool is_urgent = missing > 0 && lacks_partitions(catalogue);
    if (is_urgent || now - wished_since_ >= tuning.group_count_patience) metadata::plan_group_count(input, known, plan);
    parts_.plan(catalogue, input, now, tuning, plan);
    waits_ = plan.waits;
    return plan;
}

metadata::Plan QueuePlanning::plan_partitions(const metadata::Catalogue& catalogue, const metadata::PlannerInput& input,
                                              Instant now, const Tuning& tuning) {
    metadata::Plan plan;
    parts_.plan(catalogue, input, now, tuning, plan);
    return plan;
}

}  // namespace quern::replica
