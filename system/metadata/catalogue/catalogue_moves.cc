// A queue moves to another group. tests/models/queue_move shows what goes wrong without each of these guards.
#include <fmt/format.h>

#include "system/base/planted/planted_bug.h"
#include "system/metadata/catalogue/catalogue_state.h"

namespace quern::metadata {

namespace {

Error record_has_changed() { return Error(ErrorCode::stale_catalogue, "the queue's record has changed"); }

}  // namespace

// Watchers are not told: requests go to the same group as before, until they find the queue closed.
CatalogueState::Result CatalogueState::run(const MoveQueue& command) {
    const QueueRecord* found = find_queue(command.queue);
    if (found == nullptr || found->state != QueueStateKind::active) return record_has_changed();
    if (found->version != command.version || found->other) return record_has_changed();
    const auto to = groups.find(command.to);
    if (to == groups.end() || command.to == metadata_group || to->second.state != GroupStateKind::active) {
        return Error(ErrorCode::invalid_argument,
                     fmt::format("group {} takes no queues; `quern cluster status` lists the groups, and 0 holds the "
                                 "catalogue",
                                 command.to.value));
    }
    if (found->group == command.to) return *found;
    QueueRecord record = *found;
    record.move = raise_version();
    record.other = command.to;
    replace_queue(record);
    return record;
}

CatalogueState::Result CatalogueState::run(const DecideMove& command) {
    const QueueRecord* found = find_queue(command.queue);
    if (found == nullptr) return record_has_changed();
    const bool again = PLANTED(both_decisions_win) && found->other && found->state == QueueStateKind::active;
    if ((!found->move || found->move != command.move) && !again) return record_has_changed();
    if (command.moved && found->is_ending()) {
        remove_part(*found, command.totals);
        return queues.at(command.queue);
    }
    QueueRecord record = *found;
    record.home = record.version = raise_version();
    record.move = {};
    if (command.moved) {
        load_changed(record.group, -1);
        std::swap(record.group, record.other);
        if (PLANTED(move_loses_tags)) record.tags.clear();
        load_changed(record.group, 1);
    }
    replace_queue(record);
    return announce(record);
}

CatalogueState::Result CatalogueState::run(const ForgetCopy& command) {
    const QueueRecord* found = find_queue(command.queue);
    if (found == nullptr || found->move || found->home != command.home) return record_has_changed();
    if (!found->other) return *found;
    QueueRecord record = *found;
    record.other = {};
    raise_version();
    replace_queue(record);
    return record;
}

}  // namespace quern::metadata
