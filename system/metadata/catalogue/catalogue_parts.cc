// A queue gets parts, and loses them again.
#include <fmt/format.h>

#include "system/metadata/catalogue/catalogue_state.h"
#include "system/metadata/record_codec.h"

namespace quern::metadata {

namespace {

Error parts_have_changed() { return Error(ErrorCode::stale_catalogue, "the queue's parts have changed"); }

bool is_at(const QueueRecord* record, CatalogueVersion version) {
    return record != nullptr && record->state == QueueStateKind::active && version && record->parts.version == version;
}

}  // namespace

// Gives all parts what `whole` says, under the present version. The caller stores `whole`.
void CatalogueState::share_with_parts(QueueRecord& whole) {
    if (whole.parts.all.size() <= 1 && whole.attributes.partitions == 1) {
        whole.parts = {};
        return;
    }
    if (whole.parts.all.empty()) whole.parts.all.push_back({whole.id});
    // Clients wait for messages themselves, so they are told the receive wait with the list.
    const QueueRecord& before = queues.at(whole.id);
    const bool is_same_list =
        whole.parts.all == before.parts.all && whole.attributes.receive_wait_ms == before.attributes.receive_wait_ms;
    if (!is_same_list || settings.level < evidence_level) whole.parts.version = version;
    for (const Parts::Part& one : whole.parts.all) {
        if (one.id == whole.id) continue;
        QueueRecord part = queues.at(one.id);
        part.attributes = whole.attributes;
        part.policies = whole.policies;
        part.owner = whole.owner;
        part.parts = whole.parts;
        part.version = version;
        part.modified = time;
        replace_queue(part);
        announce(part);
    }
}

CatalogueState::Result CatalogueState::run(const AddPart& command) {
    const QueueRecord* found = find_queue(command.queue);
    if (!is_at(found, command.version) || found->is_further_part()) return parts_have_changed();
    if (found->parts.all.size() >= found->attributes.partitions) {
        return Error(ErrorCode::over_limit, "the queue has as many parts as its attribute partitions allows",
                     static_cast<int64_t>(found->attributes.partitions), std::ssize(found->parts.all) + 1);
    }
    const auto group = groups.find(command.group);
    if (group == groups.end() || command.group == metadata_group || group->second.state != GroupStateKind::active) {
        return Error(ErrorCode::invalid_argument, fmt::format("group {} takes no queues", command.group.value));
    }
    QueueRecord whole = *found;
    const QueueId id(version.next().value);
    whole.parts.all.push_back({id});
    QueueRecord part{.id = id,
                     .name = {whole.name.account, fmt::format("{}/{}", whole.name.name, id.value)},
                     .group = command.group,
                     .attributes = whole.attributes,
                     .tags = {},
                     .version = version.next(),
                     .created = time,
                     .modified = time,
                     .owner = whole.owner,
                     .parts = whole.parts,
                     .policies = whole.policies};
    if (auto error = lacks_room(whole.owner, {1, record_bytes(part)})) return *error;
    add_queue(std::move(part));
    return update_queue(std::move(whole));
}

CatalogueState::Result CatalogueState::run(const ClosePart& command) {
    const QueueRecord* part = find_queue(command.part);
    if (!is_at(part, command.version) || !part->is_further_part() || part->other) return parts_have_changed();
    QueueRecord whole = queues.at(part->parts.all.front().id);
    if (whole.parts.is_closing(command.part) == command.closing) return whole;
    std::ranges::find(whole.parts.all, command.part, &Parts::Part::id)->closing = command.closing;
    return update_queue(std::move(whole));
}

CatalogueState::Result CatalogueState::run(const EndPart& command) {
    const QueueRecord* found = find_queue(command.part);
    if (!is_at(found, command.version) || !found->parts.is_closing(command.part) || found->other) {
        return parts_have_changed();
    }
    QueueRecord part = *found;
    part.move = raise_version();
    part.other = part.group;
    replace_queue(part);
    return part;
}

// Deletes a part that is sealed and empty. The janitor drops it, as it does with any deleted queue.
void CatalogueState::remove_part(QueueRecord part, const PartTotals& totals) {
    QueueRecord whole = queues.at(part.parts.all.front().id);
    std::erase_if(whole.parts.all, [&part](const Parts::Part& one) { return one.id == part.id; });
    if (settings.level >= evidence_level) {
        PartTotals sum = *whole.removed_totals;
        sum.resize(std::max(sum.size(), totals.size()));
        for (size_t i = 0; i < totals.size(); ++i) sum[i] += totals[i];
        whole.removed_totals = std::move(sum);
    }
    update_queue(std::move(whole));
    part.other = {};
    begin_deletion(std::move(part));
}

}  // namespace quern::metadata
