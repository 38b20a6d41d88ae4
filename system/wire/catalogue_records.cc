#include "system/wire/records_internal.h"

namespace quern::wire {

using metadata::AccessKey;
using metadata::GroupRecord;
using metadata::NodeRecord;
using metadata::NodeStateKind;
using metadata::QueueRecord;
using metadata::QueueStateKind;
using metadata::UserRecord;

// The second release does not see these fields, so for it a queue with nothing else has no policies.
static bool has_policies_of_second_release(const QueueRecord& record) {
    const metadata::QueuePolicies& policies = *record.policies;
    return !policies.dead_letter_queue.empty() || policies.sources != metadata::Sources::unsaid ||
           !policies.listed_sources.empty() || !policies.statements.empty() || !policies.document.empty() ||
           policies.throughput_per_group;
}

// A version that knows no parts would overlook them, and take the first for the whole queue. This makes it refuse the
// record.
// Likewise for rules and policies, which such a version would not keep.
static uint8_t state_offset(const metadata::QueueRecord& record, bool has_parts) {
    const bool has_rules = record.attributes.has_rules() || has_policies_of_second_release(record) ||
                           metadata::is_fifo_name(record.name.name);
    return static_cast<uint8_t>((has_parts ? 2 : 0) + (has_rules ? 4 : 0));
}

Offset<fb::Parts> make_parts(FlatBufferBuilder& builder, const metadata::Parts& parts) {
    if (parts.all.empty()) return {};
    std::vector<uint64_t> ids;
    std::vector<uint8_t> closing;
    for (const metadata::Parts::Part& part : parts.all) {
        ids.push_back(part.id.value);
        closing.push_back(part.closing ? 1 : 0);
    }
    return fb::CreatePartsDirect(builder, parts.version.value, &ids, &closing);
}

metadata::Parts read_parts(Reader& reader, const fb::Parts* table) {
    metadata::Parts parts;
    if (table == nullptr) return parts;
    const size_t count = reader.count(table->ids());
    reader.require(count >= 1 && count <= limits::parts_max && count == reader.count(table->closing()),
                   "a list of parts is wrong");
    parts.version = CatalogueVersion(table->version());
    for (size_t i = 0; i < count && reader.ok(); ++i) {
        const QueueId id(table->ids()->Get(Reader::index(i)));
        reader.require(id > (i == 0 ? QueueId{} : parts.all.back().id), "the ids of parts do not ascend");
        parts.all.push_back({id, table->closing()->Get(Reader::index(i)) != 0});
    }
    return parts;
}

Offset<flatbuffers::Vector<uint64_t>> make_totals(FlatBufferBuilder& builder, const metadata::PartTotals& totals) {
    return totals.empty() ? 0 : builder.CreateVector(totals);
}

metadata::PartTotals read_totals(Reader& reader, const flatbuffers::Vector<uint64_t>* values) {
    metadata::PartTotals totals(reader.count(values, metadata::part_totals_max));
    for (size_t i = 0; i < totals.size(); ++i) totals[i] = values->Get(Reader::index(i));
    return totals;
}

Offset<fb::QueueRecord> make_queue(FlatBufferBuilder& builder, const QueueRecord& record) {
    const auto account = make_text(builder, record.name.account);
    const auto name = make_text(builder, record.name.name);
    const auto attributes = make_attributes(builder, record.attributes);
    const auto tags = make_pairs(builder, record.tags);
    const auto parts = make_parts(builder, record.parts);
    const auto policies = make_policies(builder, record.policies);
    const auto totals = make_totals(builder, *record.removed_totals);
    fb::QueueRecordBuilder table(builder);
    table.add_id(record.id.value);
    table.add_account(account);
    table.add_name(name);
    table.add_group(record.group.value);
    table.add_attributes(attributes);
    table.add_tags(tags);
    table.add_version(record.version.value);
    table.add_created_ms(record.created.ms);
    table.add_modified_ms(record.modified.ms);
    table.add_state(
        static_cast<uint8_t>(static_cast<uint8_t>(record.state) + state_offset(record, !record.parts.all.empty())));
    table.add_owner(record.owner.value);
    table.add_home(record.home.value);
    table.add_move(record.move.value);
    table.add_other(record.other.value);
    table.add_parts(parts);
    table.add_policies(policies);
    table.add_removed_totals(totals);
    return table.Finish();
}

QueueRecord read_queue(Reader& reader, const fb::QueueRecord* table) {
    QueueRecord record;
    reader.require(table != nullptr, "a queue's record is missing");
    if (!reader.ok()) return record;
    record.id = QueueId(table->id());
    record.name = {reader.text(table->account()), reader.text(table->name())};
    record.group = GroupId(table->group());
    record.attributes = read_attributes(reader, table->attributes());
    record.tags = reader.pairs(table->tags());
    record.version = CatalogueVersion(table->version());
    record.created = {table->created_ms()};
    record.modified = {table->modified_ms()};
    record.owner = UserId(table->owner());
    record.home = CatalogueVersion(table->home());
    record.move = CatalogueVersion(table->move());
    record.other = GroupId(table->other());
    record.parts = read_parts(reader, table->parts());
    record.policies = read_policies(reader, table->policies());
    record.removed_totals = read_totals(reader, table->removed_totals());
    record.state =
        reader.in_range(static_cast<uint8_t>(table->state() - state_offset(record, table->parts() != nullptr)),
                        QueueStateKind::deleting, "a queue's state is out of range");
    return record;
}

Offset<fb::UserRecord> make_user(FlatBufferBuilder& builder, const UserRecord& record) {
    const auto name = make_text(builder, record.name);
    const auto account = make_text(builder, record.account);
    const auto ids = make_texts(builder, record.keys, [](const AccessKey& key) { return std::string_view(key.id); });
    const auto secrets =
        make_texts(builder, record.keys, [](const AccessKey& key) { return key.secret_sealed.text(); });
    const GrantColumns grants = make_grants(builder, record.grants);
    fb::UserRecordBuilder table(builder);
    table.add_id(record.id.value);
    table.add_name(name);
    table.add_account(account);
    table.add_key_ids(ids);
    table.add_key_secrets_sealed(secrets);
    table.add_grant_effects(grants.effects);
    table.add_grant_actions(grants.actions);
    table.add_grant_prefixes(grants.prefixes);
    table.add_version(record.version.value);
    table.add_share(record.share);
    return table.Finish();
}

UserRecord read_user(Reader& reader, const fb::UserRecord* table) {
    UserRecord record;
    reader.require(table != nullptr, "a user's record is missing");
    if (!reader.ok()) return record;
    record.id = UserId(table->id());
    record.name = reader.text(table->name());
    record.account = reader.text(table->account());
    const size_t keys = reader.count(table->key_ids());
    reader.require(reader.count(table->key_secrets_sealed()) == keys, "columns of keys differ in length");
    for (size_t i = 0; i < keys && reader.ok(); ++i) {
        const auto at = Reader::index(i);
        record.keys.push_back({reader.text(table->key_ids()->Get(at)),
                               Buffer::copy_of(reader.bytes(table->key_secrets_sealed()->Get(at)))});
    }
    record.grants = read_grants(reader, table->grant_effects(), table->grant_actions(), table->grant_prefixes());
    record.version = CatalogueVersion(table->version());
    record.share = table->share();
    reader.require(record.share >= 1 && record.share <= 100, "a user's share is out of range");
    return record;
}

Offset<fb::NodeRecord> make_node(FlatBufferBuilder& builder, const NodeRecord& record) {
    const auto host = make_text(builder, record.host);
    const fb::Uuid uuid = make_uuid(record.uuid);
    const auto zone = make_text(builder, record.zone);
    fb::NodeRecordBuilder table(builder);
    table.add_zone(zone);
    table.add_certificate(record.certificate.value);
    table.add_id(record.id.value);
    table.add_uuid(&uuid);
    table.add_host(host);
    table.add_peer_port(record.peer_port);
    table.add_client_port(record.client_port);
    table.add_storage(record.storage);
    table.add_state(static_cast<uint8_t>(record.state));
    table.add_version(record.version.value);
    return table.Finish();
}

NodeRecord read_node(Reader& reader, const fb::NodeRecord* table) {
    NodeRecord record;
    reader.require(table != nullptr, "a node's record is missing");
    if (!reader.ok()) return record;
    record.id = NodeId(table->id());
    record.uuid = read_uuid(table->uuid());
    record.host = reader.text(table->host());
    record.peer_port = table->peer_port();
    record.client_port = table->client_port();
    record.storage = table->storage();
    record.state = reader.in_range(table->state(), NodeStateKind::lost, "a node's state is out of range");
    record.zone = reader.text(table->zone());
    record.certificate = NodeId(table->certificate());
    record.version = CatalogueVersion(table->version());
    return record;
}

Offset<fb::GroupRecord> make_group(FlatBufferBuilder& builder, const GroupRecord& record) {
    const auto replicas = make_nodes(builder, record.replicas);
    const fb::Uuid incarnation = make_uuid(record.incarnation);
    const auto target = make_nodes(builder, record.target);
    const auto held = make_nodes(builder, record.held);
    const auto leaving = make_nodes(builder, record.leaving);
    const auto first_voters = make_nodes(builder, record.first_voters);
    const auto founders = make_nodes(builder, record.founders);
    return fb::CreateGroupRecord(builder, record.id.value, &incarnation, replicas, record.version.value, target,
                                 record.settled_at.value, held, leaving, first_voters, founders,
                                 static_cast<uint8_t>(record.state));
}

GroupRecord read_group(Reader& reader, const fb::GroupRecord* table) {
    GroupRecord record;
    reader.require(table != nullptr, "a group's record is missing");
    if (!reader.ok()) return record;
    record.id = GroupId(table->id());
    record.incarnation = read_uuid(table->incarnation());
    record.replicas = read_nodes(reader, table->replicas());
    record.version = CatalogueVersion(table->version());
    record.target = read_nodes(reader, table->target());
    record.settled_at = LogIndex(table->settled_at());
    record.held = read_nodes(reader, table->held());
    record.leaving = read_nodes(reader, table->leaving());
    record.first_voters = read_nodes(reader, table->first_voters());
    record.founders = read_nodes(reader, table->founders());
    record.state = reader.in_range(table->state(), metadata::GroupStateKind::ended, "a group's state is out of range");
    if (table->held() == nullptr) record.found();
    return record;
}

Offset<fb::ClusterRecord> make_settings(FlatBufferBuilder& builder,
                                        const std::optional<metadata::ClusterRecord>& record) {
    if (!record) return {};
    const auto upkeep = make_upkeep(builder, record->upkeep);
    return fb::CreateClusterRecord(builder, record->level, record->replication, record->metadata_replicas,
                                   record->replace_after_ms, static_cast<uint8_t>(record->balance), upkeep,
                                   record->encrypted_disks, record->accepts_late_deletes);
}

std::optional<metadata::ClusterRecord> read_settings(Reader& reader, const fb::ClusterRecord* table) {
    if (table == nullptr) return std::nullopt;
    return metadata::ClusterRecord{table->level(),
                                   table->replication(),
                                   table->metadata_replicas(),
                                   table->replace_after_ms(),
                                   read_balance(reader, table->balance()),
                                   read_upkeep(reader, table->upkeep()),
                                   table->encrypted_disks(),
                                   table->accepts_late_deletes()};
}

namespace {

using Numbers = flatbuffers::Vector<uint32_t>;

// Writes the nodes and their numbers as two lists, which are absent if they are empty.
std::pair<Offset<Numbers>, Offset<Numbers>> make_numbers_of_nodes(FlatBufferBuilder& builder,
                                                                  const std::map<NodeId, uint32_t>& of_nodes) {
    if (of_nodes.empty()) return {};
    std::vector<NodeId> ids;
    std::vector<uint32_t> numbers;
    for (const auto& [id, number] : of_nodes) {
        ids.push_back(id);
        numbers.push_back(number);
    }
    return {make_nodes(builder, ids), builder.CreateVector(numbers)};
}

std::map<NodeId, uint32_t> read_numbers_of_nodes(Reader& reader, const Numbers* nodes_in, const Numbers* numbers_in) {
    const std::vector<uint32_t> nodes = reader.numbers(nodes_in);
    const std::vector<uint32_t> numbers = reader.numbers(numbers_in);
    reader.require(nodes.size() == numbers.size(), "there are not as many numbers as nodes");
    std::map<NodeId, uint32_t> of_nodes;
    for (size_t i = 0; i < std::min(nodes.size(), numbers.size()); ++i) of_nodes[NodeId(nodes[i])] = numbers[i];
    return of_nodes;
}

Offset<fb::Capacity> make_capacity(FlatBufferBuilder& builder, const std::optional<metadata::Capacity>& capacity) {
    if (!capacity) return {};
    const auto reason = make_text(builder, capacity->reason);
    const auto [nodes, busy] = make_numbers_of_nodes(builder, capacity->busy);
    return fb::CreateCapacity(builder, capacity->nodes_wanted, reason, nodes, busy, capacity->balancers_wanted,
                              capacity->balancers);
}

std::optional<metadata::Capacity> read_capacity(Reader& reader, const fb::Capacity* table) {
    if (table == nullptr) return std::nullopt;
    metadata::Capacity capacity{table->nodes_wanted(), reader.text(table->reason())};
    capacity.busy = read_numbers_of_nodes(reader, table->nodes(), table->busy());
    capacity.balancers_wanted = table->balancers_wanted();
    capacity.balancers = table->balancers();
    return capacity;
}

}  // namespace

Offset<fb::Moves> make_moves(FlatBufferBuilder& builder, const Moves& moves) {
    const auto under_way = make_texts(builder, moves.under_way);
    const auto waits = make_texts(builder, moves.waits);
    const auto capacity = make_capacity(builder, moves.capacity);
    const auto next = moves.next.empty() ? 0 : make_texts(builder, moves.next);
    const auto [nodes, mib] = make_numbers_of_nodes(builder, moves.leaving_mib);
    return fb::CreateMoves(builder, under_way, waits, capacity, next, nodes, mib);
}

Moves read_moves(Reader& reader, const fb::Moves* table) {
    if (table == nullptr) return {};
    return {reader.texts(table->under_way()), reader.texts(table->waits()), read_capacity(reader, table->capacity()),
            reader.texts(table->next()), read_numbers_of_nodes(reader, table->leaving_nodes(), table->leaving_mib())};
}

}  // namespace quern::wire
