// Layout: docs/formats/catalogue.md.
#include "system/metadata/catalogue/catalogue_state.h"
#include "system/metadata/session_codec.h"

namespace quern::metadata {

namespace {

constexpr uint32_t magic = 0x54414351;  // "QCAT" as bytes
constexpr int64_t time_ms_max = INT64_MAX / 2;
constexpr size_t checksum_bytes = 4;

uint16_t format_without_extensions(const ClusterRecord& settings) {
    const uint32_t level = settings.level;
    if (level >= upkeep_level && settings.upkeep != Upkeep{}) return upkeep_catalogue_format_version;
    if (level >= ordered_level) return catalogue_format_version;
    if (level == mobile_level) return mobile_catalogue_format_version;
    return level == elastic_level ? elastic_catalogue_format_version : fixed_catalogue_format_version;
}

uint16_t format_without_totals(const CatalogueState& state) {
    const bool is_extended = state.settings.level >= lossless_level && state.uses_extensions;
    return is_extended ? extended_catalogue_format_version : format_without_extensions(state.settings);
}

uint16_t format_version_of(const CatalogueState& state) {
    if (state.settings.level >= evidence_level && state.uses_topics) return topics_catalogue_format_version;
    const bool has_totals = state.settings.level >= evidence_level && state.uses_totals;
    return has_totals ? totals_catalogue_format_version : format_without_totals(state);
}

template <typename Map>
void write_records(ByteWriter& writer, const Map& records) {
    writer.u64(records.size());
    for (const auto& [key, record] : records) {
        write_record(writer, record);
        writer.cut();
    }
}

// True if a catalogue that is now at `version` can have given out `record_version`.
bool was_given(CatalogueVersion record_version, CatalogueVersion version) {
    return record_version && record_version <= version;
}

// True if `key` follows on all others. Records stand in the order of their keys, so that a state has one encoding only.
template <typename Map>
bool follows(const Map& records, const typename Map::key_type& key) {
    return !records.contains(key) && records.upper_bound(key) == records.end();
}

bool read_node_records(RecordReader& reader, CatalogueState& state) {
    const uint64_t count = reader.count(limits::node_records_max);
    for (uint64_t i = 0; i < count; ++i) {
        NodeRecord node = read_node(reader);
        if (!reader.ok() || !was_given(node.version, state.version)) return false;
        if (!follows(state.nodes, node.id)) return false;
        state.nodes.emplace(node.id, std::move(node));
    }
    return reader.ok();
}

bool read_groups(RecordReader& reader, CatalogueState& state) {
    const uint64_t count = reader.count(limits::groups_max);
    for (uint64_t i = 0; i < count; ++i) {
        GroupRecord group = read_group(reader);
        if (!reader.ok() || !was_given(group.version, state.version)) return false;
        if (!follows(state.groups, group.id)) return false;
        if (group.id != metadata_group) {
            state.active_in_group.emplace(group.id, 0);
            state.groups_by_load.emplace(0, group.id);
        }
        state.groups.emplace(group.id, std::move(group));
    }
    return reader.ok();
}

void write_upkeep(ByteWriter& writer, const Upkeep& upkeep) {
    for (const int64_t number : {upkeep.cut.ms, upkeep.cut_until.ms, upkeep.cutter, upkeep.backup.ms,
                                 upkeep.backup_interval_ms, upkeep.restoring.ms, upkeep.stop_reserved.ms}) {
        writer.i64(number);
    }
    writer.u64(upkeep.stopping.size());
    for (const NodeId node : upkeep.stopping) writer.u32(node.value);
    writer.u64(upkeep.stop_wishes.size());
    for (const auto& [node, time] : upkeep.stop_wishes) {
        writer.u32(node.value);
        writer.i64(time.ms);
    }
}

void read_upkeep(RecordReader& reader, Upkeep& upkeep) {
    for (int64_t* number : {&upkeep.cut.ms, &upkeep.cut_until.ms, &upkeep.cutter, &upkeep.backup.ms,
                            &upkeep.backup_interval_ms, &upkeep.restoring.ms, &upkeep.stop_reserved.ms}) {
        *number = reader.i64();
    }
    if (upkeep.stop_reserved.ms > time_ms_max) reader.reject();
    upkeep.stopping.resize(reader.count(limits::node_records_max));
    for (NodeId& node : upkeep.stopping) node = NodeId(reader.u32());
    for (uint64_t left = reader.count(limits::node_records_max); left > 0; --left) {
        const NodeId node(reader.u32());
        if (!follows(upkeep.stop_wishes, node)) reader.reject();
        upkeep.stop_wishes[node] = {reader.i64()};
    }
}

bool read_elastic_fields(RecordReader& reader, CatalogueState& state) {
    state.placement_version = state.version;
    if (reader.version() <= fixed_catalogue_format_version) {
        // All data groups have as many replicas as the cluster was made with.
        if (!state.groups.empty()) {
            state.settings.replication = static_cast<uint32_t>(state.groups.rbegin()->second.replicas.size());
        }
        return true;
    }
    read_elastic(reader, state.settings);
    for (auto& [id, node] : state.nodes) read_elastic(reader, node);
    for (auto& [id, group] : state.groups) read_elastic(reader, group);
    if (reader.version() >= upkeep_catalogue_format_version) read_upkeep(reader, state.settings.upkeep);
    state.uses_topics = reader.version() == topics_catalogue_format_version;
    state.uses_totals = reader.version() >= totals_catalogue_format_version;
    state.settings.upkeep.restores_in_send_order = state.uses_totals && reader.below(2) == 1;
    state.uses_extensions =
        state.uses_totals ? reader.below(2) == 1 : reader.version() == extended_catalogue_format_version;
    if (state.uses_extensions) {
        state.settings.encrypted_disks = reader.below(2) == 1;
        state.settings.accepts_late_deletes = reader.below(2) == 1;
    }
    if (reader.version() != format_version_of(state)) return false;
    if (state.settings.level < mobile_level) return reader.ok();
    for (auto& [id, group] : state.groups) {
        group.state = static_cast<GroupStateKind>(reader.below(3));
        if (group.state != GroupStateKind::active) state.groups_by_load.erase({0, id});
    }
    return reader.ok();
}

bool read_users(RecordReader& reader, CatalogueState& state) {
    const uint64_t count = reader.count(state.bounds.users_max);
    for (uint64_t i = 0; i < count; ++i) {
        UserRecord user = read_user(reader);
        if (!reader.ok() || !was_given(user.version, state.version)) return false;
        if (!follows(state.users, user.name) || state.user_names.contains(user.id)) return false;
        for (const AccessKey& key : user.keys) {
            if (state.key_owners.contains(key.id)) return false;
        }
        state.add_user(std::move(user));
    }
    return reader.ok();
}

bool read_queues(RecordReader& reader, CatalogueState& state) {
    const uint64_t count = reader.count(state.bounds.queues_max);
    for (uint64_t i = 0; i < count; ++i) {
        QueueRecord queue = read_queue(reader);
        if (!reader.ok() || !follows(state.queues, queue.id)) return false;
        if (!was_given(queue.version, state.version) || queue.id.value > queue.version.value) {
            return false;
        }
        if (!state.active_in_group.contains(queue.group)) return false;
        const bool active = queue.state == QueueStateKind::active;
        if (active && state.names.contains(queue.name)) return false;
        state.add_queue(std::move(queue));
    }
    return reader.ok();
}

bool read_header(RecordReader& reader, CatalogueState& state) {
    if (reader.u32() != magic) return false;
    reader.set_version(reader.u16());
    if (reader.version() < 1 || reader.version() > topics_catalogue_format_version || reader.u16() != 0) return false;
    state.index = LogIndex(reader.u64());
    state.time = ClusterTime{reader.i64()};
    state.cluster.high = reader.u64();
    state.cluster.low = reader.u64();
    state.version = CatalogueVersion(reader.u64());
    state.policy_version = CatalogueVersion(reader.u64());
    state.rolling.set(reader.u64());
    // Formats before version 4 did not keep this time. It may have been a moment ago.
    state.name_freed = reader.version() >= 4 ? ClusterTime{reader.i64()} : state.time;
    return reader.ok() && state.time.ms >= 0 && state.time.ms <= time_ms_max && state.policy_version <= state.version &&
           state.name_freed.ms >= 0 && state.name_freed <= state.time;
}

ByteWriter head_of(const CatalogueState& state, uint16_t format, size_t chunk_bytes) {
    const ClusterRecord& settings = state.settings;
    ByteWriter writer(chunk_bytes);
    writer.u32(magic);
    writer.u16(format);
    writer.u16(0);
    writer.u64(state.index.value);
    writer.i64(state.time.ms);
    writer.u64(state.cluster.high);
    writer.u64(state.cluster.low);
    writer.u64(state.version.value);
    writer.u64(state.policy_version.value);
    writer.u64(state.rolling.value());
    writer.i64(state.name_freed.ms);
    write_records(writer, state.nodes);
    write_records(writer, state.groups);
    if (settings.level >= elastic_level) {
        write_elastic(writer, settings);
        for (const auto& [id, node] : state.nodes) write_elastic(writer, node);
        for (const auto& [id, group] : state.groups) write_elastic(writer, group);
        if (format >= upkeep_catalogue_format_version) write_upkeep(writer, settings.upkeep);
        if (format >= totals_catalogue_format_version) {
            writer.u8(settings.upkeep.restores_in_send_order ? 1 : 0);
            writer.u8(state.uses_extensions ? 1 : 0);
        }
        if (format >= extended_catalogue_format_version && state.uses_extensions) {
            writer.u8(settings.encrypted_disks ? 1 : 0);
            writer.u8(settings.accepts_late_deletes ? 1 : 0);
        }
        for (const auto& [id, group] : state.groups) {
            if (settings.level >= mobile_level) writer.u8(static_cast<uint8_t>(group.state));
        }
        writer.cut();
    }
    return writer;
}

}  // namespace

FrozenCatalogue CatalogueState::freeze(size_t chunk_bytes) const {
    const uint16_t format = format_version_of(*this);
    FrozenCatalogue::Head head{head_of(*this, format, chunk_bytes), {}, {}, settings.queue_settings(), uses_topics};
    const uint16_t previous = format_without_totals(*this);
    if (previous != format) head.without_totals = head_of(*this, previous, chunk_bytes);
    if (previous == extended_catalogue_format_version)
        head.without_extensions = head_of(*this, format_without_extensions(settings), chunk_bytes);
    return {std::move(head), users.freeze(), queues.freeze(), sessions.image()};
}

bool CatalogueState::restore(const std::vector<Buffer>& chunks) {
    BufferChain chain;
    for (const Buffer& chunk : chunks) chain.append(chunk);
    const Buffer all = chain.flatten();
    if (all.size() < checksum_bytes) return false;
    const ByteSpan content = all.span().first(all.size() - checksum_bytes);
    RecordReader trailer(all.span().last(checksum_bytes));
    if (trailer.u32() != crc32c(content)) return false;

    RecordReader reader(content);
    if (!read_header(reader, *this)) return false;
    if (!read_node_records(reader, *this) || !read_groups(reader, *this)) return false;
    if (!read_elastic_fields(reader, *this)) return false;
    if (!read_users(reader, *this) || !read_queues(reader, *this)) return false;
    if (uses_topics && reader.version() < topics_catalogue_format_version) return false;
    SessionImage remembered;
    if (!read_sessions(reader, time, bounds.sessions, remembered) || !reader.at_end()) return false;
    sessions = SessionTable(std::move(remembered), bounds.sessions);
    forget_changes();
    return find_contradiction().empty();
}

uint64_t CatalogueState::state_hash() const {
    RollingHash hash;
    FrozenCatalogue frozen = freeze(1024 * 1024);
    for (Buffer chunk = frozen.next_chunk(); !chunk.empty(); chunk = frozen.next_chunk()) hash.add(chunk.span());
    return hash.value();
}

}  // namespace quern::metadata
