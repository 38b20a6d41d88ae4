// The cluster's upkeep, and the commands that change it or restore a backup.
#include "system/wire/records_internal.h"

namespace quern::wire {

Offset<fb::Upkeep> make_upkeep(FlatBufferBuilder& builder, const metadata::Upkeep& upkeep) {
    if (upkeep == metadata::Upkeep{}) return {};
    metadata::Nodes wishing;
    std::vector<int64_t> wished;
    for (const auto& [node, time] : upkeep.stop_wishes) {
        wishing.push_back(node);
        wished.push_back(time.ms);
    }
    const std::array nodes = {make_nodes(builder, upkeep.stopping), make_nodes(builder, wishing)};
    const auto times = builder.CreateVector(wished);
    return fb::CreateUpkeep(builder, upkeep.cut.ms, upkeep.cut_until.ms, upkeep.cutter, upkeep.backup.ms,
                            upkeep.backup_interval_ms, upkeep.restoring.ms, nodes[0], upkeep.stop_reserved.ms, nodes[1],
                            times, upkeep.restores_in_send_order);
}

metadata::Upkeep read_upkeep(Reader& reader, const fb::Upkeep* from) {
    if (from == nullptr) return {};
    const auto time = [](int64_t ms) { return ClusterTime{std::clamp<int64_t>(ms, 0, metadata::observed_number_max)}; };
    metadata::Upkeep upkeep{time(from->cut_ms()),
                            time(from->cut_until_ms()),
                            from->cutter(),
                            time(from->backup_ms()),
                            time(from->backup_interval_ms()).ms,
                            time(from->restoring_ms()),
                            read_nodes(reader, from->stopping()),
                            time(from->stop_reserved_ms())};
    upkeep.restores_in_send_order = from->restores_in_send_order();
    const metadata::Nodes wishing = read_nodes(reader, from->wishing());
    reader.require(reader.count(from->wished_ms()) == wishing.size(), "wishes to stop are counted wrong");
    for (size_t i = 0; i < wishing.size() && reader.ok(); ++i)
        upkeep.stop_wishes[wishing[i]] = time(from->wished_ms()->Get(Reader::index(i)));
    return upkeep;
}

Offset<void> make_upkeep_command(FlatBufferBuilder& builder, const metadata::ChangeUpkeep& change) {
    const auto nodes = make_nodes(builder, change.nodes);
    return fb::CreateChangeUpkeep(builder, static_cast<uint8_t>(change.step), change.time.ms, change.number, nodes)
        .Union();
}

Offset<void> make_upkeep_command(FlatBufferBuilder& builder, const metadata::RestoreUser& restore) {
    const auto user = make_user(builder, restore.user);
    return fb::CreateRestoreUser(builder, restore.cut.ms, user).Union();
}

Offset<void> make_upkeep_command(FlatBufferBuilder& builder, const metadata::RestoreQueue& restore) {
    const auto queue = make_queue(builder, restore.queue);
    const auto owner = make_text(builder, restore.owner);
    return fb::CreateRestoreQueue(builder, restore.cut.ms, queue, owner, restore.opens).Union();
}

metadata::ChangeUpkeep read_upkeep_command(Reader& reader, const fb::ChangeUpkeep& from) {
    return {reader.in_range(from.step(), metadata::ChangeUpkeep::Step::begin_restore_in_send_order,
                            "a step of upkeep is unknown"),
            {from.time_ms()},
            from.number(),
            read_nodes(reader, from.nodes())};
}

metadata::RestoreUser read_upkeep_command(Reader& reader, const fb::RestoreUser& from) {
    return {{from.cut_ms()}, read_user(reader, from.user())};
}

metadata::RestoreQueue read_upkeep_command(Reader& reader, const fb::RestoreQueue& from) {
    return {{from.cut_ms()}, read_queue(reader, from.queue()), reader.text(from.owner()), from.opens()};
}

}  // namespace quern::wire
