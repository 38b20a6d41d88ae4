#include "harness/audit/catalogue_audit.h"

namespace quern::harness {

namespace {

constexpr size_t records_max = 16;  // that an audit looks at

}  // namespace

std::string record_differs(const queue::GroupState& group, const metadata::Catalogue& catalogue) {
    for (const metadata::QueueRecord* record : catalogue.queues_after({}, 2 * records_max)) {
        if (!group.has_queue(record->id) || group.record_version(record->id) != record->version) continue;
        if (group.owner(record->id) != record->owner) return "another owner of the queue " + record->name.name;
        if (*group.attributes(record->id) != record->attributes_in_group())
            return "other attributes of " + record->name.name;
    }
    return {};
}

bool one_user_owns_too_much(const metadata::Catalogue& catalogue, size_t queues_max) {
    if (queues_max == limits::queues_max) return false;  // no run has so many
    std::map<UserId, size_t> owned;
    for (const metadata::QueueRecord* record : catalogue.list_queues(metadata::default_account, "", "", queues_max)) {
        if (2 * ++owned[record->owner] > queues_max + 1) return true;
    }
    return false;
}

std::string outdated_record(const metadata::MetadataCache& cache, const metadata::Catalogue& catalogue) {
    if (cache.version() != catalogue.version()) return {};
    for (const metadata::UserRecord* user : catalogue.list_users("", records_max)) {
        for (const metadata::AccessKey& key : user->keys) {
            const metadata::UserRecord* cached = cache.last_known_user(key.id);
            if (cached != nullptr && cached->version < user->version) return "the user " + user->name;
        }
    }
    for (const std::string& prefix : {std::string(), std::string(1, metadata::topic_mark)}) {
        for (const auto* queue : catalogue.list_queues(metadata::default_account, prefix, "", records_max)) {
            const metadata::QueueRecord* cached = cache.last_known_queue(queue->name);
            if (cached != nullptr && cached->version < queue->version) return "the queue " + queue->name.name;
        }
    }
    return {};
}

}  // namespace quern::harness
