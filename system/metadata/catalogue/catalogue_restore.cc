// The users and queues of a backup come into an empty catalogue. Each step may come twice, so a restore that was broken
// off is simply run again.
#include "system/base/number_text.h"
#include "system/base/planted/planted_bug.h"
#include "system/metadata/catalogue/catalogue_state.h"
#include "system/metadata/record_codec.h"
#include "system/metadata/restored_ids.h"
#include "system/metadata/topics.h"
#include "system/metadata/validate.h"

namespace quern::metadata {

namespace {

constexpr int64_t restored_version_max = int64_t{1} << 48;

// Returns the attributes of a queue that is being filled. No message expires in it, however slow the restore is.
QueueAttributes closed(const QueueRecord& record) {
    QueueAttributes attributes = record.attributes;
    attributes.paused = sends_paused | receives_paused;
    attributes.partitions = 1;
    if (!record.is_topic()) attributes.retention_ms = retention_ms_max;
    return attributes;
}

// Whoever found a backlog empty before it was filled must not remove its subscription.
QueuePolicies closed_again(QueuePolicies policies, CatalogueVersion version) {
    for (Subscription& subscription : policies.subscriptions) {
        if (subscription.closed_at) subscription.closed_at = version;
    }
    return policies;
}

Result<void> validate_user(const UserRecord& user) {
    Result<void> valid = validate_user_name(user.name);
    if (valid) valid = validate_account(user.account);
    std::set<std::string> keys;
    std::set<std::pair<Effect, std::string>> grants;
    for (const AccessKey& key : user.keys) {
        if (valid) valid = validate_access_key(key);
        keys.insert(key.id);
    }
    for (const Grant& grant : user.grants) {
        if (valid) valid = validate_grant(grant);
        grants.emplace(grant.effect, grant.queue_prefix);
    }
    const bool fits = keys.size() == user.keys.size() && keys.size() <= limits::access_keys_per_user_max &&
                      grants.size() == user.grants.size() && grants.size() <= limits::grants_per_user_max &&
                      user.share >= 1 && user.share <= 100;
    return !valid || fits ? valid : fail(ErrorCode::invalid_argument, "no user has such keys, grants or share");
}

}  // namespace

std::optional<Error> CatalogueState::check_restore(ClusterTime cut) const {
    if (cut.ms != 0 && cut == settings.upkeep.restoring) return std::nullopt;
    return Error(ErrorCode::not_found, "the restore is over; somebody else may have finished it");
}

std::optional<Error> CatalogueState::begin_restore(const ChangeUpkeep& command) {
    if (command.time.ms <= 0 || command.number < 0 || command.number > restored_version_max)
        return Error(ErrorCode::invalid_argument, "no backup has such a cut or version");
    ClusterTime& restoring = settings.upkeep.restoring;
    const bool in_send_order = command.step == ChangeUpkeep::Step::begin_restore_in_send_order;
    if (restoring == command.time) {
        if (in_send_order == settings.upkeep.restores_in_send_order) return std::nullopt;
        return Error(ErrorCode::already_exists,
                     "another version of quern began this restore; run the command again, with a quern as new as the "
                     "cluster");
    }
    if (restoring.ms != 0) {
        return Error(ErrorCode::already_exists,
                     "another backup is being restored into this cluster; finish that one with --cut " +
                         std::to_string(restoring.ms) + ", or take a new cluster");
    }
    if (!queues.empty()) {
        const std::string topics = active_topics == 0 ? "" : " and " + counted_text(active_topics, "topic");
        return Error(ErrorCode::already_exists, "the cluster is not empty: it has " +
                                                    counted_text(queues.size() - active_topics, "queue") + topics +
                                                    "; restore into a new cluster, or use `quern backup send`");
    }
    restoring = command.time;
    settings.upkeep.restores_in_send_order = in_send_order;
    uses_totals |= in_send_order;
    const int64_t used = settings.level >= evidence_level
                             ? std::max(command.number, static_cast<int64_t>(version.value))
                             : command.number;
    // This keeps apart the IDs of two clusters that restore one backup.
    const int64_t own = settings.level >= evidence_level ? static_cast<int64_t>(version.value) % ids_left_out : 0;
    version = std::max(version, CatalogueVersion((used / ids_left_out + 2) * ids_left_out + own));
    return std::nullopt;
}

CatalogueState::Result CatalogueState::run(const RestoreUser& command) {
    if (std::optional<Error> over = check_restore(command.cut)) return *over;
    if (auto valid = validate_user(command.user); !valid) return valid.error();
    if (users.contains(command.user.name)) return users.at(command.user.name);
    for (const AccessKey& key : command.user.keys) {
        if (!key_owners.contains(key.id)) continue;
        return Error(ErrorCode::already_exists, "user " + command.user.name + " has the key " + key.id +
                                                    ", which in this cluster is one of user " + key_owners.at(key.id));
    }
    if (users.size() >= bounds.users_max) return Error(ErrorCode::over_limit, "the cluster has too many users");
    UserRecord user = command.user;
    user.version = raise_version();
    // Policies name users by aws:userid.
    const bool keeps_id =
        settings.level >= evidence_level && user.id && user.id.value < version.value && !user_names.contains(user.id);
    if (!keeps_id || PLANTED(restore_changes_user_ids)) user.id = UserId(version.value);
    add_user(user);
    return announce(user);
}

// Shares do not count here, and the dead-letter queue need not exist: the old cluster had the queue as it is.
CatalogueState::Result CatalogueState::run(const RestoreQueue& command, UserId principal) {
    if (std::optional<Error> over = check_restore(command.cut)) return *over;
    const QueueRecord& given = command.queue;
    if (auto valid = validate_creation({given.name, given.attributes, given.tags, given.policies}); !valid)
        return valid.error();
    if (auto valid = validate_topic_record(given, version); !valid) return valid.error();
    if (const QueueRecord* existing = find_queue(given.name)) {
        if (!command.opens || existing->attributes != closed(*existing) || existing->parts.version) return *existing;
        QueueRecord opened = *existing;
        opened.attributes.paused = given.attributes.paused;
        opened.attributes.retention_ms = given.attributes.retention_ms;
        opened.attributes.partitions = given.attributes.partitions;
        opened.policies = merge_policies(*opened.policies, *given.policies, min_partitions_bit);
        opened.policies = closed_again(*opened.policies, version.next());
        if (auto valid = validate_attributes(opened.attributes); !valid) return valid.error();
        if (auto valid = validate_kind(opened.name.name, opened.attributes, *opened.policies); !valid)
            return valid.error();
        return update_queue(std::move(opened));
    }
    QueueRecord record{.id = QueueId(version.next().value),
                       .name = given.name,
                       .group = groups_by_load.begin()->second,
                       .attributes = given.attributes,
                       .tags = given.tags,
                       .version = version.next(),
                       .created = time,
                       .modified = time,
                       .owner = users.contains(command.owner) ? users.at(command.owner).id : principal,
                       .policies = given.policies};
    if (!command.opens) {
        record.attributes = closed(record);
        record.policies = merge_policies(*record.policies, {}, min_partitions_bit);
    }
    if (record.attributes.partitions > 1) record.parts = {record.version, {{record.id}}};
    if (queues.size() >= bounds.queues_max ||
        queue_records_bytes + record_bytes(record) > bounds.queue_records_bytes_max)
        return Error(ErrorCode::over_limit, "the catalogue has no room for another queue");
    raise_version();
    add_queue(record);
    return announce(record);
}

}  // namespace quern::metadata
