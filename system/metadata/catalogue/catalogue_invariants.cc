#include "system/base/planted/planted_bug.h"
#include "system/metadata/catalogue/catalogue_state.h"
#include "system/metadata/record_codec.h"
#include "system/metadata/topics.h"
#include "system/metadata/validate.h"

namespace quern::metadata {

namespace {

// Says what does not fit together in a group's lists of nodes; null if everything does.
const char* find_in_lists(const GroupRecord& group, const std::map<NodeId, NodeRecord>& nodes) {
    if (group.replicas.empty() != group.has_ended() || group.first_voters.empty()) return "a group without replicas";
    if (group.has_ended() && group.leaving != group.held) return "a replica of a group that has ended";
    if (group.id == metadata_group && group.state != GroupStateKind::active) return "the catalogue's group ends";
    for (const Nodes* list :
         {&group.replicas, &group.target, &group.held, &group.leaving, &group.first_voters, &group.founders}) {
        if (std::ranges::adjacent_find(*list, std::greater_equal<>()) != list->end()) return "replicas are not sorted";
    }
    for (const NodeId holder : group.held) {
        const auto node = nodes.find(holder);
        if (node == nodes.end() || !node->second.storage) return "a replica on no storage node";
        if (node->second.state == NodeStateKind::removed) return "a replica on a removed node";
    }
    const Nodes members = group.members();
    const bool held = (!group.held.empty() || group.has_ended()) && std::ranges::includes(group.held, group.leaving) &&
                      std::ranges::includes(members, group.replicas) && std::ranges::includes(members, group.target);
    if (!held) return "a replica that is not held, or leaves while it is needed";
    const bool founded = std::ranges::includes(group.first_voters, group.founders) &&
                         std::ranges::includes(group.replicas, group.founders);
    return founded ? nullptr : "a founder that has left, or never was one";
}

// Says what does not fit together in where a queue is; null if everything does.
const char* find_in_place(const QueueRecord& queue, const CatalogueState& state) {
    for (const GroupId id : {queue.group, queue.other ? queue.other : queue.group}) {
        if (!state.active_in_group.contains(id) || state.groups.at(id).has_ended()) return "a queue in no data group";
    }
    const bool may_end = queue.parts.is_closing(queue.id);
    if ((queue.is_ending() && !may_end) || state.with_copy.contains(queue.id) != bool(queue.other))
        return "a wrong copy";
    if (queue.home > queue.version || queue.move > state.version) return "a move from the future";
    if (!queue.move) return queue.other && !queue.home ? "a copy without a move" : nullptr;
    const bool moves = queue.other && queue.move > queue.home && queue.state == QueueStateKind::active;
    return moves ? nullptr : "a move that cannot be under way";
}

// Says what does not fit together in a queue's parts; null if everything does.
const char* find_in_parts(const QueueRecord& queue, const CatalogueState& state) {
    const Parts& parts = queue.parts;
    const std::string suffix = queue.is_further_part() ? "/" + std::to_string(queue.id.value) : "";
    if (queue.name.name != std::string(queue.whole_name()) + suffix) return "a part has a wrong name";
    if (!parts.version)
        return parts.all.empty() && queue.attributes.partitions == 1 ? nullptr : "parts without version";
    const bool sorted =
        std::ranges::adjacent_find(parts.all, std::greater_equal<>(), &Parts::Part::id) == parts.all.end();
    if (parts.version > queue.version || !sorted || parts.find(queue.id) == nullptr || parts.all.front().closing) {
        return "a wrong list of parts";
    }
    if (queue.state != QueueStateKind::active) return nullptr;
    for (const Parts::Part& one : parts.all) {
        const QueueRecord* part = state.find_queue(one.id);
        const bool alike = part != nullptr && part->state == queue.state && part->parts == parts &&
                           part->attributes == queue.attributes && part->policies == queue.policies &&
                           part->owner == queue.owner && part->name.account == queue.name.account &&
                           part->whole_name() == queue.whole_name();
        if (!alike && !PLANTED(parts_outlive_their_queue)) return "the parts of a queue differ";
    }
    return nullptr;
}

}  // namespace

std::string CatalogueState::find_contradiction() const {
    if (policy_version > version) return "the policy version is ahead of the version";
    if (!bootstrapped() && (!nodes.empty() || !groups.empty() || !users.empty() || !queues.empty())) {
        return "records before bootstrap";
    }
    if (bootstrapped() && (!cluster || nodes.empty() || groups.size() < 2)) {
        return "bootstrapped without a cluster id, nodes or groups";
    }
    if (std::string found = find_placement_contradiction(); !found.empty()) return found;
    if (std::string found = find_user_contradiction(); !found.empty()) return found;
    if (std::string found = find_topic_contradiction(); !found.empty()) return found;
    return find_queue_contradiction();
}

std::string CatalogueState::find_topic_contradiction() const {
    size_t topics = 0;
    std::set<QueueId> closing;
    for (const auto& [id, topic] : queues) {
        if (!topic.is_topic()) continue;
        if (!validate_topic_record(topic, topic.version)) return "a topic has invalid subscriptions";
        if (topic.parts.version) return "a topic has partitions";
        if (topic.state != QueueStateKind::active) continue;
        ++topics;
        if (has_closing_subscription(topic)) closing.insert(id);
    }
    return topics == active_topics && closing == with_closing ? "" : "the topics are miscounted";
}

std::string CatalogueState::find_placement_contradiction() const {
    if (nodes.size() > limits::node_records_max) return "too many nodes";
    if (groups.size() > limits::groups_max) return "too many groups";
    for (const uint32_t voters : {settings.replication, settings.metadata_replicas}) {
        if (voters == 0 || voters > limits::replication_max) return "the number of replicas is out of range";
    }
    if (settings.replace_after_ms <= 0 || settings.replace_after_ms > INT64_MAX / 2'000'000) return "a wrong setting";
    std::set<NodeUuid> uuids;
    for (const auto& [id, node] : nodes) {
        if (!node.id || node.id != id) return "a node is filed under another id";
        if (!validate_host(node.host)) return "a node has an invalid host";
        if (!validate_zone(node.zone)) return "a node has an invalid zone";
        if (node.version > version) return "a node is newer than the catalogue";
        if (node.uuid && !uuids.insert(node.uuid).second) return "two nodes share a uuid";
    }
    for (const auto& [id, group] : groups) {
        if (group.id != id) return "a group is filed under another id";
        if (!group.incarnation) return "a group without incarnation";
        if (group.version > version) return "a group is newer than the catalogue";
        if (const char* found = find_in_lists(group, nodes)) return found;
    }
    return {};
}

std::string CatalogueState::find_user_contradiction() const {
    if (users.size() > bounds.users_max) return "too many users";
    size_t keys = 0;
    std::set<UserId> ids;
    for (const auto& [name, user] : users) {
        if (user.name != name) return "a user is filed under another name";
        if (!user.id || !ids.insert(user.id).second) return "a user id is missing or used twice";
        if (user.id.value > user.version.value) return "a user is newer than its last change";
        if (user.version > version) return "a user is newer than the catalogue";
        if (!validate_user_name(name) || !validate_account(user.account)) return "an invalid user";
        if (user.keys.size() > limits::access_keys_per_user_max) return "too many access keys";
        for (const AccessKey& key : user.keys) {
            const auto owner = key_owners.find(key.id);
            if (owner == key_owners.end() || owner->second != name) return "a key without owner";
            if (!validate_access_key(key)) return "an invalid access key";
            ++keys;
        }
        if (user.grants.size() > limits::grants_per_user_max) return "too many grants";
        std::set<std::pair<Effect, std::string>> kinds;
        for (const Grant& grant : user.grants) {
            if (!validate_grant(grant)) return "an invalid grant";
            if (!kinds.emplace(grant.effect, grant.queue_prefix).second) return "a grant twice";
        }
    }
    if (user_names.size() != users.size()) return "ids do not cover the users";
    return keys == key_owners.size() ? "" : "an owner without key";
}

std::string CatalogueState::find_queue_contradiction() const {
    if (queues.size() > bounds.queues_max) return "too many queues";
    size_t further_parts = 0;
    uint64_t bytes = 0;
    std::map<UserId, Holding> held;
    std::map<GroupId, uint64_t> active;
    std::map<GroupId, uint64_t> named;
    for (const auto& [id, queue] : queues) {
        if (!queue.id || queue.id != id) return "a queue is filed under another id";
        if (queue.id.value > queue.version.value) return "a queue is newer than its last change";
        if (queue.version > version) return "a queue is newer than the catalogue";
        if (const char* found = find_in_place(queue, *this)) return found;
        if (const char* found = find_in_parts(queue, *this)) return found;
        ++named[queue.group];
        if (queue.other) ++named[queue.other];
        if (!validate_record_name(queue.whole_name())) return "a queue has an invalid name";
        if (!validate_account_in_region(queue.name.account)) return "a queue has an invalid account";
        if (!validate_attributes(queue.attributes)) return "a queue has invalid attributes";
        if (!validate_policies(*queue.policies) ||
            !validate_kind(queue.whole_name(), queue.attributes, *queue.policies)) {
            return "a queue has invalid policies";
        }
        if (!validate_tags(queue.tags)) return "a queue has invalid tags";
        bytes += record_bytes(queue);
        ++held[queue.owner].queues;
        held[queue.owner].bytes += record_bytes(queue);
        if (queue.state == QueueStateKind::deleting) {
            if (!deleting.contains({queue.name, id})) return "a deleting queue is not listed";
            continue;
        }
        ++active[queue.group];
        if (queue.is_further_part()) {
            ++further_parts;
            continue;
        }
        if (find_queue(queue.name) != &queue) return "an active queue lost its name";
    }
    if (names.size() + further_parts + deleting.size() != queues.size()) return "names do not cover the queues";
    if (bytes != queue_records_bytes || held != holdings) return "what users hold is miscounted";
    if (named != named_in_records) return "the records that name a group are miscounted";
    size_t taking = 0;
    for (const auto& [group, count] : active_in_group) {
        if (count != active[group]) return "the active queues of a group are miscounted";
        if (groups.at(group).state != GroupStateKind::active) continue;
        ++taking;
        if (!groups_by_load.contains({count, group})) return "a group is not ordered by load";
    }
    if (bootstrapped() && taking == 0) return "no group takes queues";
    return groups_by_load.size() == taking ? "" : "a load without group";
}

}  // namespace quern::metadata
