#include <fmt/format.h>

#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/base/telemetry/log.h"
#include "system/metadata/catalogue/catalogue_state.h"
#include "system/metadata/conditions.h"
#include "system/metadata/record_codec.h"
#include "system/metadata/topics.h"
#include "system/metadata/validate.h"

namespace quern::metadata {

namespace {

Error no_such_queue(const QueueName& name) {
    return Error(ErrorCode::queue_does_not_exist, "there is no " + describe_name(name.name));
}

Error another_incarnation(const QueueName& name) {
    return Error(ErrorCode::stale_catalogue,
                 describe_name(name.name) + " was deleted and created again since it was looked up");
}

// Returns the mask of what a create names. A request carries all attributes, so those at their defaults are not named.
uint32_t named_by(const CreateQueue& asked) {
    const QueueAttributes defaults = is_topic_name(asked.name.name) ? default_topic_attributes() : QueueAttributes{};
    uint32_t mask = topic_settings_bit;
    for (const AttributeInfo& info : attribute_table()) {
        if (attribute_value(asked.attributes, info) != attribute_value(defaults, info)) mask |= info.bit;
    }
    const QueuePolicies& policies = *asked.policies;
    if (!policies.dead_letter_queue.empty()) mask |= dead_letter_queue_bit;
    if (policies.sources != Sources::unsaid) mask |= sources_bit;
    if (!policies.statements.empty() || !policies.document.empty()) mask |= policy_bit;
    if (policies.throughput_per_group) mask |= throughput_bit;
    if (policies.late_deletes != LateDeletes::as_cluster) mask |= late_deletes_bit;
    if (policies.min_partitions != 1) mask |= min_partitions_bit;
    if (!policies.encryption.kms_key.empty()) mask |= kms_key_bit;
    if (policies.encryption.key_reuse_seconds != 0) mask |= key_reuse_bit;
    return mask;
}

bool is_about_services(const Statement& statement) {
    return std::ranges::count(statement.principals, sns_principal) > 0 ||
           std::ranges::any_of(statement.conditions, needs_service);
}

// A program that creates its queue at each start must still start after an operator has changed the queue. So a pause
// does not count, and from lossless_level on neither does anything that the request does not name.
std::string difference_to(const QueueRecord& existing, const CreateQueue& asked, uint32_t level) {
    QueueAttributes attributes = asked.attributes;
    QueuePolicies policies = *asked.policies;
    if (level >= lossless_level && !PLANTED(create_compares_defaults)) {
        const uint32_t named = named_by(asked);
        attributes = merge_attributes(existing.attributes, attributes, named);
        policies = merge_policies(*existing.policies, policies, named);
    }
    // Below evidence_level, the same document was stored without what it says about services.
    if (level >= evidence_level && !policies.document.empty() && policies.document == existing.policies->document &&
        std::ranges::any_of(policies.statements, is_about_services)) {
        policies.statements = existing.policies->statements;
    }
    attributes.paused = existing.attributes.paused;
    std::string text = describe_difference(existing.attributes, attributes);
    if (*existing.policies == policies) return text;
    if (!text.empty()) text += "; ";
    if (existing.policies->late_deletes != policies.late_deletes) return text + "its late_deletes attribute differs";
    if (existing.policies->min_partitions != policies.min_partitions) {
        return text +
               fmt::format("min_partitions is {}, not {}", existing.policies->min_partitions, policies.min_partitions);
    }
    if (existing.policies->encryption != policies.encryption) return text + "its encryption attributes differ";
    if (existing.policies->topic_settings != policies.topic_settings) return text + "its settings differ";
    if (existing.is_topic()) return text + "its policy or its throughput scope differs";
    return text + "its dead-letter queue, its allowed sources or its policy differ";
}

std::optional<Error> refuses_encryption(const QueuePolicies& given, const ClusterRecord& settings) {
    if (given.encryption.managed != Encryption::Managed::on || settings.encrypted_disks) return std::nullopt;
    return disks_not_encrypted();
}

// Without encrypted disks "off" is what every queue reports, so it is not worth a newer snapshot format.
QueuePolicies to_store(QueuePolicies policies, const ClusterRecord& settings) {
    Encryption::Managed& managed = policies.encryption.managed;
    if (managed == Encryption::Managed::off && !settings.encrypted_disks) managed = Encryption::Managed::unsaid;
    return policies;
}

std::pair<QueueName, std::string> as_source(const QueueRecord& record) {
    return {{record.name.account, record.policies->dead_letter_queue}, record.name.name};
}

// Returns how much a user may hold: as much as it leaves free. So the first one can take half of all, and the next ones
// still find room, however greedy each is. (Dynamic thresholds; Choudhury, Hahne 1998.)
uint64_t share_of(uint64_t all_max, uint64_t held_by_others) {
    const uint64_t left = all_max > held_by_others ? all_max - held_by_others : 0;
    return PLANTED(queues_not_shared) ? left : (left + 1) / 2;
}

bool is_active_topic(const QueueRecord& record) { return record.is_topic() && record.state == QueueStateKind::active; }

bool is_found_by_name(const QueueRecord& record) {
    return record.state == QueueStateKind::active && !record.is_further_part();
}

}  // namespace

std::optional<Error> CatalogueState::lacks_room(UserId user, const Holding& more) const {
    const auto found = holdings.find(user);
    const Holding held = found == holdings.end() ? Holding() : found->second;
    const uint64_t queues_max = share_of(bounds.queues_max, queues.size() - held.queues);
    const uint64_t bytes_max = share_of(bounds.queue_records_bytes_max, queue_records_bytes - held.bytes);
    if (more.queues > 0 && held.queues + more.queues > queues_max) {
        return Error(ErrorCode::over_limit, "this user has used up its share of the queues that the cluster can have",
                     static_cast<int64_t>(queues_max), static_cast<int64_t>(held.queues + more.queues));
    }
    if (more.bytes > 0 && held.bytes + more.bytes > bytes_max) {
        return Error(ErrorCode::over_limit,
                     "the names and tags of this user's queues have used up its share of the catalogue; bytes",
                     static_cast<int64_t>(bytes_max), static_cast<int64_t>(held.bytes + more.bytes));
    }
    return std::nullopt;
}

std::optional<Error> CatalogueState::lacks_room_to_grow(const QueueRecord& before, const QueueRecord& after) const {
    if (auto valid = validate_topic_record(after, version.next()); !valid) return valid.error();
    const size_t bytes = record_bytes(before);
    return lacks_room(after.owner, {0, std::max(record_bytes(after), bytes) - bytes});
}

void CatalogueState::count_queue(const QueueRecord& record) {
    const size_t bytes = record_bytes(record);
    uses_extensions |= record.policies->has_extensions();
    uses_totals |= static_cast<bool>(record.removed_totals);
    uses_topics |= needs_topics(record);
    if (is_active_topic(record)) {
        ++active_topics;
        if (has_closing_subscription(record)) with_closing.insert(record.id);
    }
    Holding& holding = holdings[record.owner];
    ++holding.queues;
    holding.bytes += bytes;
    queue_records_bytes += bytes;
    ++named_in_records[record.group];
    const bool partitioned = record.parts.all.size() > 1 || record.policies->min_partitions > 1;
    if (partitioned && !record.is_further_part() && record.state == QueueStateKind::active) {
        with_parts.insert(record.id);
    }
    if (!record.other) return;
    ++named_in_records[record.other];
    with_copy.insert(record.id);
}

void CatalogueState::uncount_queue(const QueueRecord& record) {
    const size_t bytes = record_bytes(record);
    const auto holding = holdings.find(record.owner);
    QUERN_ASSERT(holding != holdings.end() && holding->second.bytes >= bytes);
    holding->second.bytes -= bytes;
    queue_records_bytes -= bytes;
    if (--holding->second.queues == 0) holdings.erase(holding);
    for (const GroupId group : {record.group, record.other}) {
        if (group && --named_in_records.at(group) == 0) named_in_records.erase(group);
    }
    with_copy.erase(record.id);
    with_parts.erase(record.id);
    with_closing.erase(record.id);
    if (is_active_topic(record)) --active_topics;
}

void CatalogueState::load_changed(GroupId group, int64_t by) {
    auto found = active_in_group.find(group);
    QUERN_ASSERT(found != active_in_group.end());
    const bool takes_queues = groups_by_load.erase({found->second, group}) > 0;
    found->second = static_cast<uint64_t>(static_cast<int64_t>(found->second) + by);
    if (takes_queues) groups_by_load.emplace(found->second, group);
}

void CatalogueState::store_queue(QueueRecord record) {
    const QueueId id = record.id;
    if (const QueueRecord* before = find_queue(id); before != nullptr && is_found_by_name(*before)) {
        names.erase(before);
        if (before->policies) sources.erase(as_source(*before));
    }
    queues.put(id, std::move(record));
    const QueueRecord& stored = queues.at(id);
    if (!is_found_by_name(stored)) return;
    names.insert(&stored);
    if (!stored.policies->dead_letter_queue.empty()) sources.insert(as_source(stored));
}

void CatalogueState::add_queue(QueueRecord record) {
    const QueueId id = record.id;
    count_queue(record);
    if (record.state == QueueStateKind::active) {
        load_changed(record.group, 1);
    } else {
        deleting.emplace(record.name, id);
    }
    QUERN_ASSERT(!queues.contains(id));
    store_queue(std::move(record));
}

CatalogueState::Result CatalogueState::run(const CreateQueue& command, UserId principal) {
    if (auto valid = validate_creation(command); !valid) return valid.error();
    if (!command.policies->subscriptions.empty()) {
        return Error(ErrorCode::invalid_attribute, "a new topic has no subscriptions; subscribe its queues afterwards");
    }
    if (auto error = refuses_encryption(*command.policies, settings)) return *error;
    if (const QueueRecord* existing = find_queue(command.name)) {
        const std::string difference = difference_to(*existing, command, settings.level);
        if (difference.empty()) return *existing;
        return Error(ErrorCode::queue_already_exists,
                     describe_name(command.name.name) + " exists with other attributes: " + difference);
    }
    // No queue is created while an older one may still take requests under the same name.
    const auto older = deleting.lower_bound({command.name, QueueId{}});
    const bool undropped = older != deleting.end() && older->first == command.name;
    if (undropped && !PLANTED(successor_before_drop)) return queues.at(older->second);
    QUERN_ASSERT(!groups_by_load.empty());
    const auto working = std::ranges::find_if(groups_by_load, [&](const auto& group) {
        return settings.level < evidence_level || !std::ranges::binary_search(command.avoided, group.second);
    });
    QueueRecord record{.id = PLANTED(queue_id_reused) && !queues.empty()
                                 ? std::next(queues.begin(), std::ssize(queues) - 1)->first.next()
                                 : QueueId(version.value + 1),
                       .name = command.name,
                       .group = (working != groups_by_load.end() ? working : groups_by_load.begin())->second,
                       .attributes = command.attributes,
                       .tags = command.tags,
                       .version = version.next(),
                       .created = time,
                       .modified = time,
                       .owner = principal,
                       .policies = merge_policies(to_store(*command.policies, settings), {}, topic_settings_bit)};
    if (auto error = check_dead_letter_queue(record, principal)) return *error;
    if (auto valid = validate_topic_record(record, version); !valid) return valid.error();
    const size_t count = record.policies->min_partitions;
    if (auto error = lacks_room(principal, {count, count * record_bytes(record)})) return *error;
    raise_version();
    if (record.attributes.partitions > 1) record.parts = {version, {{record.id}}};
    add_queue(record);
    return announce(record);
}

CatalogueState::Result CatalogueState::run(const DeleteQueue& command) {
    const QueueRecord* existing = find_queue(command.name);
    if (existing == nullptr) return no_such_queue(command.name);
    if (command.queue && command.queue != existing->id) return another_incarnation(command.name);
    raise_version();
    const QueueRecord record = begin_deletion(*existing);
    for (const Parts::Part& part : record.parts.all) {
        if (part.id != record.id && !PLANTED(parts_outlive_their_queue)) begin_deletion(queues.at(part.id));
    }
    return record;
}

QueueRecord CatalogueState::begin_deletion(QueueRecord record) {
    record.version = version;
    record.modified = time;
    record.state = QueueStateKind::deleting;
    if (std::exchange(record.move, {})) record.home = record.version;
    name_freed = time;
    deleting.emplace(record.name, record.id);
    load_changed(record.group, -1);
    announce(QueueRemoved{record.id, record.name});
    replace_queue(record);
    return record;
}

CatalogueState::Result CatalogueState::run(const ForgetQueue& command) {
    const auto found = queues.find(command.queue);
    if (found == queues.end()) return std::monostate{};
    if (found->second.state != QueueStateKind::deleting) {
        return Error(ErrorCode::invalid_argument, "an active queue cannot be forgotten");
    }
    if (found->second.other)
        return Error(ErrorCode::stale_catalogue, "another group may still hold a copy of the queue");
    // The name is free for a new queue only when no part of the old one takes requests any more.
    const auto is_left = [&](const Parts::Part& part) { return part.id != command.queue && queues.contains(part.id); };
    if (!found->second.is_further_part() && std::ranges::any_of(found->second.parts.all, is_left)) {
        return Error(ErrorCode::stale_catalogue, "a part of the queue has not been dropped yet");
    }
    // The deletion may have been long under way, while the queue was still used.
    name_freed = time;
    if (found->second.version <= changes.floor()) freed_before_log = time;
    raise_version();
    uncount_queue(found->second);
    deleting.erase({found->second.name, command.queue});
    queues.erase(command.queue);
    return std::monostate{};
}

CatalogueState::Result CatalogueState::run(const SetQueueAttributes& command, UserId principal) {
    const QueueRecord* existing = find_queue(command.name);
    if (existing == nullptr) return no_such_queue(command.name);
    if (command.queue && command.queue != existing->id) return another_incarnation(command.name);
    // Nodes that speak only a lower level do not know the newer attributes, and all must answer alike.
    const uint32_t unknown =
        ~(attribute_mask_all() | policies_mask | (settings.level >= evidence_level ? topic_settings_bit : 0)) |
        (settings.level < mobile_level ? partitions_mask() : 0) |
        (settings.level < ordered_level ? ordered_mask() : 0) | (settings.level < lossless_level ? lossless_mask : 0);
    if ((command.mask & unknown) != 0) {
        return Error(ErrorCode::invalid_attribute, "the request names an unknown attribute");
    }
    if (command.expected && command.expected != existing->version) {
        return Error(ErrorCode::queue_changed, "somebody else has changed the queue meanwhile");
    }
    if (auto error = refuses_encryption(merge_policies({}, *command.policies, command.mask), settings)) return *error;
    QueueRecord record = *existing;
    record.attributes = merge_attributes(record.attributes, command.attributes, command.mask);
    record.policies = merge_policies(*record.policies, to_store(*command.policies, settings), command.mask);
    if (auto valid = validate_attributes(record.attributes); !valid) return valid.error();
    if (auto valid = validate_policies(*record.policies); !valid) return valid.error();
    if (auto valid = validate_kind(record.name.name, record.attributes, *record.policies); !valid) return valid.error();
    if (record.policies->dead_letter_queue != existing->policies->dead_letter_queue) {
        if (auto error = check_dead_letter_queue(record, principal)) return *error;
    }
    if (record.parts.all.size() > 1 && has_size_limit(record.attributes)) {
        return Error(
            ErrorCode::invalid_attribute,
            "a queue with a size limit has one part; set partitions to 1, and wait until its other parts have ended");
    }
    if (record.attributes == existing->attributes && record.policies == existing->policies) return *existing;
    if (auto valid = validate_topic_record(record, version); !valid) return valid.error();
    const size_t before = record_bytes(*existing);
    const size_t count = std::max<size_t>(1, record.parts.all.size());
    const size_t more = (std::max(record_bytes(record), before) - before) * count;
    const bool raised = record.policies->min_partitions > existing->policies->min_partitions;
    const size_t added = raised ? std::max<size_t>(record.policies->min_partitions, count) - count : 0;
    if (auto error = lacks_room(record.owner, {added, more + added * record_bytes(record)})) return *error;
    return update_queue(std::move(record));
}

CatalogueState::Result CatalogueState::run(const TagQueue& command) {
    const QueueRecord* existing = find_queue(command.name);
    if (existing == nullptr) return no_such_queue(command.name);
    if (command.queue && command.queue != existing->id) return another_incarnation(command.name);
    QueueRecord record = *existing;
    for (const std::string& key : command.remove) record.tags.erase(key);
    for (const auto& [key, value] : command.set) record.tags.insert_or_assign(key, value);
    if (auto valid = validate_tags(record.tags); !valid) return valid.error();
    if (record.tags == existing->tags) return *existing;
    if (auto error = lacks_room_to_grow(*existing, record)) return *error;
    return update_queue(std::move(record));
}

CatalogueState::Result CatalogueState::run(const SetQueueOwner& command) {
    const QueueRecord* existing = find_queue(command.name);
    if (existing == nullptr) return no_such_queue(command.name);
    if (command.queue && command.queue != existing->id) return another_incarnation(command.name);
    const auto user = users.find(command.user);
    if (user == users.end() || !command.name.is_of(user->second.account)) {
        return Error(
            ErrorCode::user_does_not_exist,
            "there is no user \"" + printable(command.user, limits::user_name_bytes_max) + "\" in the queue's account");
    }
    QueueRecord record = *existing;
    record.owner = user->second.id;
    if (record.owner == existing->owner) return *existing;
    const size_t count = std::max<size_t>(1, record.parts.all.size());
    if (auto error = lacks_room(record.owner, {count, count * record_bytes(record)})) return *error;
    return update_queue(std::move(record));
}

QueueRecord CatalogueState::update_queue(QueueRecord record) {
    record.version = raise_version();
    record.modified = time;
    share_with_parts(record);
    replace_queue(record);
    return announce(record);
}

void CatalogueState::replace_queue(const QueueRecord& record) {
    uncount_queue(queues.at(record.id));
    count_queue(record);
    store_queue(record);
}

}  // namespace quern::metadata
