// Backups begin and end, and nodes take turns to stop.
#include <fmt/format.h>

#include "system/metadata/catalogue/catalogue_state.h"

namespace quern::metadata {

namespace {

constexpr int64_t backup_interval_ms_max = 366LL * 24 * 3600 * 1000;

}  // namespace

std::optional<Error> CatalogueState::begin_cut(const ChangeUpkeep& command) {
    Upkeep& upkeep = settings.upkeep;
    if (upkeep.restoring.ms != 0)
        return Error(ErrorCode::invalid_argument, "the cluster cannot be backed up until its restore has ended");
    if (upkeep.has_cut(time) && upkeep.cutter != command.number) {
        return Error(ErrorCode::already_exists,
                     fmt::format("another backup is being taken; if its command was killed, it ends by itself in {} s",
                                 (upkeep.cut_until.ms - time.ms + 999) / 1000));
    }
    if (command.time < time) return Error(ErrorCode::not_found, "the moment of the cut has passed");
    if (command.time > time.plus_ms(cut_lead_ms_max))
        return Error(ErrorCode::invalid_argument, "the cut is too far ahead", cut_lead_ms_max,
                     command.time.ms - time.ms);
    if (std::ranges::any_of(with_copy, [this](QueueId id) { return static_cast<bool>(queues.at(id).move); }))
        return Error(ErrorCode::queue_changed, "a queue is moving to another group");
    upkeep.cut = command.time;
    upkeep.cut_until = time.plus_ms(cut_patience_ms);
    upkeep.cutter = command.number;
    return std::nullopt;
}

std::optional<Error> CatalogueState::ask_to_stop(const ChangeUpkeep& command) {
    const Nodes& asked = command.nodes;
    if (asked.empty() || std::ranges::adjacent_find(asked, std::greater_equal<>()) != asked.end() ||
        !std::ranges::all_of(asked, [this](NodeId node) { return nodes.contains(node); })) {
        return Error(ErrorCode::invalid_argument, "these are not nodes of the cluster, in rising order");
    }
    Upkeep& upkeep = settings.upkeep;
    if (command.step == ChangeUpkeep::Step::wish_to_stop) {
        for (const NodeId node : asked) upkeep.stop_wishes[node] = time;
        return std::nullopt;
    }
    if (command.time != upkeep.stop_reserved)
        return Error(ErrorCode::queue_changed, "somebody else has just been allowed to stop a node");
    upkeep.stopping = asked;
    // No two reservations have the same time, since the time tells them apart.
    upkeep.stop_reserved = std::max(time, upkeep.stop_reserved.plus_ms(1));
    for (const NodeId node : asked) upkeep.stop_wishes.erase(node);
    return std::nullopt;
}

CatalogueState::Result CatalogueState::run(const ChangeUpkeep& command) {
    using Step = ChangeUpkeep::Step;
    Upkeep& upkeep = settings.upkeep;
    std::optional<Error> refusal;
    switch (command.step) {
        case Step::begin_cut: refusal = begin_cut(command); break;
        case Step::keep_cut:
        case Step::end_cut:
            if (!upkeep.has_cut(time) || upkeep.cut != command.time)
                return Error(ErrorCode::not_found, "the cut is over");
            upkeep.cut_until = time.plus_ms(cut_patience_ms);
            if (command.step == Step::end_cut) upkeep.cut = upkeep.cut_until = {};
            break;
        case Step::note_backup:
            if (command.time.ms <= 0 || command.time > time || command.number < 0 ||
                command.number > backup_interval_ms_max) {
                return Error(ErrorCode::invalid_argument,
                             "a backup is of the past, and the next one due within a year");
            }
            upkeep.backup = std::max(upkeep.backup, command.time);
            upkeep.backup_interval_ms = command.number;
            break;
        case Step::begin_restore:
        case Step::begin_restore_in_send_order: refusal = begin_restore(command); break;
        case Step::end_restore:
            refusal = check_restore(command.time);
            if (refusal) break;
            upkeep.restoring = {};
            upkeep.restores_in_send_order = false;
            break;
        case Step::wish_to_stop:
        case Step::reserve_stop: refusal = ask_to_stop(command); break;
    }
    if (refusal) return std::move(*refusal);
    raise_version();
    return std::monostate{};
}

}  // namespace quern::metadata
