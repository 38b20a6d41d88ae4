#include "system/metadata/record_codec.h"

#include "system/base/attribute_bytes.h"
#include "system/base/limits.h"
#include "system/base/planted/planted_bug.h"
#include "system/metadata/conditions.h"
#include "system/metadata/topic_codec.h"
#include "system/metadata/topics.h"
#include "system/metadata/validate.h"

namespace quern::metadata {

namespace {

constexpr size_t record_fixed_bytes = 192;
constexpr size_t item_fixed_bytes = 8;
constexpr size_t text_bytes_max = UINT16_MAX;
// This is added to the state of a queue that has ever begun to move. Its record then has more fields.
constexpr uint8_t moved_flag = 2;
// Likewise for a queue that has parts, or may get some.
constexpr uint8_t parts_flag = 4;
// Likewise for a queue that has rules or policies.
constexpr uint8_t rules_flag = 8;
// Likewise for a queue whose policies have extensions.
constexpr uint8_t extensions_flag = 16;
// Likewise for a queue with a minimum of partitions, which is the last of its extensions.
constexpr uint8_t minimum_flag = 32;
// Likewise for a queue that has the totals of removed partitions.
constexpr uint8_t totals_flag = 64;
// Likewise for a topic.
constexpr uint8_t topic_flag = 128;
constexpr size_t marked_name_bytes_max = 1 + limits::topic_name_bytes_max;
constexpr size_t part_suffix_bytes_max = 21;  // "/ID"

void write_uuid(ByteWriter& writer, const Uuid& uuid) {
    writer.u64(uuid.high);
    writer.u64(uuid.low);
}

Uuid read_uuid(RecordReader& reader) {
    Uuid uuid;
    uuid.high = reader.u64();
    uuid.low = reader.u64();
    return uuid;
}

void write_nodes(ByteWriter& writer, const Nodes& nodes) {
    writer.u64(nodes.size());
    for (const NodeId node : nodes) writer.u32(node.value);
}

Nodes read_nodes(RecordReader& reader) {
    Nodes nodes(reader.count(limits::nodes_max));
    for (NodeId& node : nodes) node = NodeId(reader.u32());
    return nodes;
}

void write_parts(ByteWriter& writer, const QueueRecord& record) {
    writer.u64(record.attributes.partitions);
    writer.u64(record.parts.version.value);
    writer.u64(record.parts.all.size());
    for (const Parts::Part& part : record.parts.all) {
        writer.u64(part.id.value);
        writer.u8(part.closing ? 1 : 0);
    }
}

void read_parts(RecordReader& reader, QueueRecord& record) {
    record.attributes.partitions = reader.u64();
    record.parts.version = CatalogueVersion(reader.u64());
    record.parts.all.resize(reader.count(limits::parts_max));
    for (Parts::Part& part : record.parts.all) {
        part.id = QueueId(reader.u64());
        part.closing = reader.below(2) == 1;
    }
    if (!record.parts.version) reader.reject();
}

void write_totals(ByteWriter& writer, const PartTotals& totals) {
    writer.u64(totals.size());
    for (const uint64_t total : totals) writer.u64(total);
}

PartTotals read_totals(RecordReader& reader) {
    PartTotals totals(reader.count(part_totals_max));
    for (uint64_t& total : totals) total = reader.u64();
    if (totals.empty()) reader.reject();
    return totals;
}

void write_texts(ByteWriter& writer, const std::vector<std::string>& texts) {
    writer.u64(texts.size());
    for (const std::string& text : texts) writer.text(text);
}

std::vector<std::string> read_texts(RecordReader& reader, size_t count_max) {
    std::vector<std::string> texts(reader.count(count_max));
    for (std::string& text : texts) text = reader.short_text(text_bytes_max);
    return texts;
}

void write_extensions(ByteWriter& writer, const QueuePolicies& policies) {
    writer.u8(static_cast<uint8_t>(policies.late_deletes));
    writer.u8(static_cast<uint8_t>(policies.encryption.managed));
    writer.text(policies.encryption.kms_key);
    writer.u32(policies.encryption.key_reuse_seconds);
    for (const Statement& statement : policies.statements) {
        writer.u64(statement.conditions.size());
        for (const Condition& condition : statement.conditions) {
            writer.text(condition.test);
            writer.text(condition.key);
            write_texts(writer, condition.values);
        }
    }
    if (policies.min_partitions != 1) writer.u8(policies.min_partitions);
}

void read_extensions(RecordReader& reader, QueueRecord& record, bool has_minimum) {
    QueuePolicies policies = *record.policies;
    policies.late_deletes = static_cast<LateDeletes>(reader.below(3));
    policies.encryption.managed = static_cast<Encryption::Managed>(reader.below(3));
    policies.encryption.kms_key = reader.short_text(kms_key_bytes_max);
    policies.encryption.key_reuse_seconds = reader.u32();
    for (Statement& statement : policies.statements) {
        statement.conditions.resize(reader.count(conditions_max));
        for (Condition& condition : statement.conditions) {
            condition.test = reader.short_text(conditions_bytes_max);
            condition.key = reader.short_text(conditions_bytes_max);
            condition.values = read_texts(reader, condition_values_max);
        }
    }
    if (has_minimum) policies.min_partitions = reader.u8();
    if (!policies.has_extensions()) reader.reject();
    record.policies = std::move(policies);
}

void read_rules(RecordReader& reader, QueueRecord& record) {
    QueueAttributes& a = record.attributes;
    for (uint8_t* value : {&a.content_deduplication, &a.group_deduplication, &a.priority_levels, &a.paused}) {
        *value = reader.u8();
    }
    a.receives_max = reader.u16();
    QueuePolicies policies;
    policies.dead_letter_queue = reader.short_text(limits::queue_name_bytes_max);
    policies.sources = static_cast<Sources>(reader.below(4));
    policies.listed_sources = read_texts(reader, limits::listed_sources_max);
    policies.statements.resize(reader.count(limits::policy_statements_max));
    for (Statement& statement : policies.statements) {
        statement.effect = static_cast<Effect>(reader.below(2));
        statement.actions = reader.u32();
        statement.principals = read_texts(reader, limits::policy_principals_max);
    }
    policies.document = reader.short_text(limits::policy_bytes_max);
    policies.throughput_per_group = reader.below(2) == 1;
    record.policies = std::move(policies);
}

void write_rules(ByteWriter& writer, const QueueAttributes& a, const QueuePolicies& policies) {
    for (const uint8_t value : {a.content_deduplication, a.group_deduplication, a.priority_levels, a.paused}) {
        writer.u8(value);
    }
    writer.u16(a.receives_max);
    writer.text(policies.dead_letter_queue);
    writer.u8(static_cast<uint8_t>(policies.sources));
    write_texts(writer, policies.listed_sources);
    writer.u64(policies.statements.size());
    for (const Statement& statement : policies.statements) {
        writer.u8(static_cast<uint8_t>(statement.effect));
        writer.u32(statement.actions);
        write_texts(writer, statement.principals);
    }
    writer.text(policies.document);
    writer.u8(policies.throughput_per_group ? 1 : 0);
}

size_t policies_bytes(const QueuePolicies& policies) {
    constexpr size_t text_fixed_bytes = 32;
    size_t bytes = record_fixed_bytes + policies.dead_letter_queue.size() + policies.document.size();
    for (const std::string& name : policies.listed_sources) bytes += text_fixed_bytes + name.size();
    for (const Statement& statement : policies.statements) {
        bytes += text_fixed_bytes;
        for (const std::string& principal : statement.principals) bytes += text_fixed_bytes + principal.size();
        for (const Condition& condition : statement.conditions) {
            bytes += 3 * text_fixed_bytes + condition.test.size() + condition.key.size();
            for (const std::string& value : condition.values) bytes += text_fixed_bytes + value.size();
        }
    }
    return bytes + topic_fields_bytes(policies) + policies.encryption.kms_key.size();
}

uint8_t read_queue_state(RecordReader& reader) {
    if (reader.version() >= topics_catalogue_format_version) return reader.u8();
    if (reader.version() == totals_catalogue_format_version) return reader.below(2 * totals_flag);
    if (reader.version() == extended_catalogue_format_version) return reader.below(2 * minimum_flag);
    return reader.below(reader.version() >= 7 ? 2 * rules_flag : reader.version() == 6 ? rules_flag : moved_flag);
}

void write_error(ByteWriter& writer, const Error& error) {
    writer.u16(static_cast<uint16_t>(error.code));
    writer.text(std::string_view(error.detail).substr(0, text_bytes_max));
    writer.u8(static_cast<uint8_t>(error.outcome));
    writer.i64(error.limit);
    writer.i64(error.actual);
}

Error read_error(RecordReader& reader) {
    const uint16_t number = reader.u16();
    Error error(error_code_from(number));
    if (static_cast<uint16_t>(error.code) != number) reader.reject();
    error.detail = reader.short_text(text_bytes_max);
    error.outcome = static_cast<Outcome>(reader.below(3));
    error.limit = reader.i64();
    error.actual = reader.i64();
    return error;
}

}  // namespace

void write_record(ByteWriter& writer, const QueueRecord& record) {
    writer.u64(record.id.value);
    writer.text(record.name.account);
    writer.text(record.name.name);
    writer.u32(record.group.value);
    write_basic_attributes(writer, record.attributes);
    write_text_map(writer, record.tags);
    writer.u64(record.version.value);
    writer.i64(record.created.ms);
    writer.i64(record.modified.ms);
    const bool moved = record.home || record.move;
    const bool rules = record.attributes.has_rules() || record.policies;
    const bool extended = record.policies->has_extensions();
    writer.u8(static_cast<uint8_t>(static_cast<uint8_t>(record.state) | (extended ? extensions_flag : 0) |
                                   (moved ? moved_flag : 0) | (record.parts.version ? parts_flag : 0) |
                                   (rules ? rules_flag : 0) |
                                   (record.policies->min_partitions != 1 ? minimum_flag : 0) |
                                   (record.removed_totals ? totals_flag : 0) | (record.is_topic() ? topic_flag : 0)));
    writer.u64(record.owner.value);
    if (record.parts.version) write_parts(writer, record);
    if (rules) write_rules(writer, record.attributes, *record.policies);
    if (extended) write_extensions(writer, *record.policies);
    if (record.is_topic()) write_topic_fields(writer, *record.policies);
    if (record.removed_totals) write_totals(writer, *record.removed_totals);
    if (!moved) return;
    writer.u64(record.home.value);
    writer.u64(record.move.value);
    writer.u32(record.other.value);
}

QueueRecord read_queue(RecordReader& reader) {
    QueueRecord record;
    record.id = QueueId(reader.u64());
    record.name.account = reader.short_text(account_bytes_max);
    record.name.name = reader.short_text(marked_name_bytes_max);
    if (!record.is_topic() && record.name.name.size() > limits::queue_name_bytes_max + part_suffix_bytes_max)
        reader.reject();
    record.group = GroupId(reader.u32());
    record.attributes = read_basic_attributes(reader);
    if (record.attributes.overflow > Overflow::drop_oldest) reader.reject();
    record.tags = read_text_map(reader, limits::tags_max, limits::tag_key_bytes_max, limits::tag_value_bytes_max);
    record.version = CatalogueVersion(reader.u64());
    record.created = ClusterTime{reader.i64()};
    record.modified = ClusterTime{reader.i64()};
    const uint8_t state = read_queue_state(reader);
    if (((state & topic_flag) != 0) != record.is_topic()) reader.reject();
    record.state = static_cast<QueueStateKind>(state & (moved_flag - 1));
    if (reader.version() >= 3) record.owner = UserId(reader.u64());
    if ((state & parts_flag) != 0) read_parts(reader, record);
    if ((state & rules_flag) != 0) read_rules(reader, record);
    const bool has_minimum = (state & minimum_flag) != 0;
    if ((state & extensions_flag) != 0) read_extensions(reader, record, has_minimum);
    if (record.is_topic()) read_topic_fields(reader, record);
    if (has_minimum != (record.policies->min_partitions != 1)) reader.reject();
    if (((state & rules_flag) != 0) != (record.attributes.has_rules() || record.policies)) reader.reject();
    if ((state & totals_flag) != 0) record.removed_totals = read_totals(reader);
    if ((state & moved_flag) == 0) return record;
    record.home = CatalogueVersion(reader.u64());
    record.move = CatalogueVersion(reader.u64());
    record.other = GroupId(reader.u32());
    if (!record.home && !record.move) reader.reject();
    return record;
}

void write_record(ByteWriter& writer, const UserRecord& record) {
    writer.u64(record.id.value);
    writer.text(record.name);
    writer.text(record.account);
    writer.u64(record.keys.size());
    for (const AccessKey& key : record.keys) {
        writer.text(key.id);
        writer.text(key.secret_sealed.text());
    }
    writer.u64(record.grants.size());
    for (const Grant& grant : record.grants) {
        writer.u8(static_cast<uint8_t>(grant.effect));
        writer.u32(grant.actions);
        writer.text(grant.queue_prefix);
    }
    writer.u64(record.version.value);
    writer.u8(record.share);
}

UserRecord read_user(RecordReader& reader) {
    UserRecord record;
    record.id = UserId(reader.u64());
    record.name = reader.short_text(limits::user_name_bytes_max);
    record.account = reader.short_text(12);
    const uint64_t keys = reader.count(limits::access_keys_per_user_max);
    for (uint64_t i = 0; i < keys && reader.ok(); ++i) {
        AccessKey key;
        key.id = reader.short_text(limits::access_key_id_bytes_max);
        key.secret_sealed = Buffer::copy_of(reader.short_text(limits::secret_sealed_bytes_max));
        record.keys.push_back(std::move(key));
    }
    const uint64_t grants = reader.count(limits::grants_per_user_max);
    for (uint64_t i = 0; i < grants && reader.ok(); ++i) {
        Grant grant;
        grant.effect = static_cast<Effect>(reader.below(2));
        grant.actions = reader.u32();
        grant.queue_prefix = reader.short_text(marked_name_bytes_max + 1);
        if (!needs_topics(grant) && grant.queue_prefix.size() > limits::queue_name_bytes_max + 1) reader.reject();
        record.grants.push_back(std::move(grant));
    }
    record.version = CatalogueVersion(reader.u64());
    if (reader.version() >= 2) record.share = reader.u8();
    if (PLANTED(share_not_read_back)) record.share = UserRecord{}.share;
    if (record.share < 1 || record.share > 100) reader.reject();
    return record;
}

void write_record(ByteWriter& writer, const NodeRecord& record) {
    writer.u32(record.id.value);
    write_uuid(writer, record.uuid);
    writer.text(record.host);
    writer.u16(record.peer_port);
    writer.u16(record.client_port);
    writer.u8(record.storage ? 1 : 0);
    writer.u8(static_cast<uint8_t>(record.state));
    writer.u64(record.version.value);
}

NodeRecord read_node(RecordReader& reader) {
    NodeRecord record;
    record.id = NodeId(reader.u32());
    record.uuid = read_uuid(reader);
    record.host = reader.short_text(limits::host_bytes_max);
    record.peer_port = reader.u16();
    record.client_port = reader.u16();
    record.storage = reader.below(2) == 1;
    record.state = static_cast<NodeStateKind>(reader.below(reader.version() >= 5 ? 4 : 3));
    record.version = CatalogueVersion(reader.u64());
    return record;
}

void write_record(ByteWriter& writer, const GroupRecord& record) {
    writer.u32(record.id.value);
    write_uuid(writer, record.incarnation);
    write_nodes(writer, record.replicas);
    writer.u64(record.version.value);
}

GroupRecord read_group(RecordReader& reader) {
    GroupRecord record;
    record.id = GroupId(reader.u32());
    record.incarnation = read_uuid(reader);
    record.replicas = read_nodes(reader);
    record.version = CatalogueVersion(reader.u64());
    record.found();
    return record;
}

void write_elastic(ByteWriter& writer, const ClusterRecord& record) {
    writer.u32(record.level);
    writer.u32(record.replication);
    writer.u32(record.metadata_replicas);
    writer.i64(record.replace_after_ms);
    writer.u8(static_cast<uint8_t>(record.balance));
}

void read_elastic(RecordReader& reader, ClusterRecord& record) {
    record.level = reader.u32();
    record.replication = reader.u32();
    record.metadata_replicas = reader.u32();
    record.replace_after_ms = reader.i64();
    record.balance = static_cast<Balance>(reader.below(3));
    if (record.level < elastic_level) reader.reject();
}

void write_elastic(ByteWriter& writer, const NodeRecord& record) {
    writer.text(record.zone);
    writer.u32(record.certificate.value);
}

void read_elastic(RecordReader& reader, NodeRecord& record) {
    record.zone = reader.short_text(limits::zone_bytes_max);
    record.certificate = NodeId(reader.u32());
}

void write_elastic(ByteWriter& writer, const GroupRecord& record) {
    writer.u64(record.settled_at.value);
    for (const Nodes* list : {&record.target, &record.held, &record.leaving, &record.first_voters, &record.founders}) {
        write_nodes(writer, *list);
    }
}

void read_elastic(RecordReader& reader, GroupRecord& record) {
    record.settled_at = LogIndex(reader.u64());
    for (Nodes* list : {&record.target, &record.held, &record.leaving, &record.first_voters, &record.founders}) {
        *list = read_nodes(reader);
    }
}

void write_reply(ByteWriter& writer, const Reply& reply) {
    writer.u8(static_cast<uint8_t>(reply.result.index()));
    if (const auto* queue = std::get_if<QueueRecord>(&reply.result)) write_record(writer, *queue);
    if (const auto* user = std::get_if<UserRecord>(&reply.result)) write_record(writer, *user);
    if (const auto* node = std::get_if<NodeRecord>(&reply.result)) write_record(writer, *node);
    if (const auto* error = std::get_if<Error>(&reply.result)) write_error(writer, *error);
    writer.u64(reply.version.value);
}

Reply read_reply(RecordReader& reader) {
    Reply reply;
    switch (reader.below(5)) {
        case 1: reply.result = read_queue(reader); break;
        case 2: reply.result = read_user(reader); break;
        case 3: reply.result = read_node(reader); break;
        case 4: reply.result = read_error(reader); break;
        default: break;
    }
    reply.version = CatalogueVersion(reader.u64());
    return reply;
}

size_t record_bytes(const QueueRecord& record) {
    size_t bytes = record_fixed_bytes + record.name.account.size() + record.name.name.size();
    bytes += record.parts.all.size() * 2 * item_fixed_bytes;
    if (record.policies) bytes += policies_bytes(*record.policies);
    for (const auto& [key, value] : record.tags) {
        bytes += item_fixed_bytes + key.size() + value.size();
    }
    return bytes;
}

size_t record_bytes(const UserRecord& record) {
    size_t bytes = record_fixed_bytes + record.name.size() + record.account.size();
    for (const AccessKey& key : record.keys) {
        bytes += item_fixed_bytes + key.id.size() + key.secret_sealed.size();
    }
    for (const Grant& grant : record.grants) bytes += item_fixed_bytes + grant.queue_prefix.size();
    return bytes;
}

size_t record_bytes(const NodeRecord& record) { return record_fixed_bytes + record.host.size() + record.zone.size(); }

size_t record_bytes(const GroupRecord& record) {
    return record_fixed_bytes + item_fixed_bytes * (record.replicas.size() + record.held.size());
}

}  // namespace quern::metadata
