#include "system/replica/service/event_book.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "system/metadata/topics.h"

namespace quern::replica {

namespace {

using metadata::Event;

std::string name_text(const metadata::QueueName& name) {
    const metadata::QueueName shown{name.account, std::string(metadata::without_topic_mark(name.name))};
    return name.account == metadata::default_account ? shown.name : shown.in_full();
}

std::string grant_text(const metadata::Grant& grant) {
    std::vector<std::string_view> names;
    for (uint8_t number = 0; number < static_cast<uint8_t>(metadata::Action::count); ++number) {
        const auto action = static_cast<metadata::Action>(number);
        if ((grant.actions & metadata::action_bit(action)) != 0) names.push_back(metadata::action_name(action));
    }
    const std::string& prefix = grant.queue_prefix;
    if (metadata::is_topic_name(prefix)) {
        return fmt::format("{} on topic {}", fmt::join(names, " "), prefix.substr(1, prefix.size() - 2));
    }
    return fmt::format("{}{}", fmt::join(names, " "),
                       prefix.empty()          ? ""
                       : prefix.ends_with('$') ? " on " + prefix.substr(0, prefix.size() - 1)
                                               : " on " + prefix + "*");
}

// Says what a command has done. An event without a kind is none. Readers append " by USER" to the text.
struct Describe {
    const metadata::Reply& reply;
    const metadata::Catalogue& catalogue;

    template <typename... Values>
    static Event said(const char* kind, fmt::format_string<Values...> text, Values&&... values) {
        return {{}, kind, fmt::format(text, std::forward<Values>(values)...)};
    }
    static bool is_topic(const metadata::QueueName& name) { return metadata::is_topic_name(name.name); }
    template <typename Other>
    Event operator()(const Other&) const {
        return {};
    }
    Event operator()(const metadata::Bootstrap& c) const {
        return said("cluster_founded", "The cluster was created with {} nodes", c.nodes.size());
    }
    Event operator()(const metadata::CreateQueue& c) const {
        if (is_topic(c.name)) return said("topic_created", "Topic {} was created", name_text(c.name));
        return said("queue_created", "Queue {} was created", name_text(c.name));
    }
    Event operator()(const metadata::DeleteQueue& c) const {
        if (is_topic(c.name)) return said("topic_deleted", "Topic {} was deleted", name_text(c.name));
        return said("queue_deleted", "Queue {} was deleted", name_text(c.name));
    }
    Event operator()(const metadata::SetQueueAttributes& c) const {
        if (is_topic(c.name)) return said("topic_changed", "The settings of topic {} were changed", name_text(c.name));
        return said("queue_changed", "The settings of queue {} were changed", name_text(c.name));
    }
    Event operator()(const metadata::SetQueueOwner& c) const {
        if (is_topic(c.name)) return said("topic_changed", "Topic {} was given to {}", name_text(c.name), c.user);
        return said("queue_changed", "Queue {} was given to {}", name_text(c.name), c.user);
    }
    Event operator()(const metadata::ChangeSubscription& c) const {
        using Step = metadata::ChangeSubscription::Step;
        const auto* topic = std::get_if<metadata::QueueRecord>(&reply.result);
        if (topic == nullptr) return {};
        const char* what = c.step == Step::subscribe ? "created" : c.step == Step::set ? "changed" : "ended";
        for (const metadata::Subscription& one : topic->policies->subscriptions) {
            if (!metadata::is_subject_of(c, one)) continue;
            return said("subscription_changed", "The subscription of queue {} to topic {} was {}", name_text(one.queue),
                        name_text(topic->name), what);
        }
        return {};
    }
    Event operator()(const metadata::CreateUser& c) const {
        return said("user_created", "User {} was created", c.name);
    }
    Event operator()(const metadata::DeleteUser& c) const {
        return said("user_deleted", "User {} was deleted", c.name);
    }
    Event operator()(const metadata::AddAccessKey& c) const {
        return said("key_added", "User {} was given the key {}", c.user, c.key.id);
    }
    Event operator()(const metadata::RemoveAccessKey& c) const {
        return said("key_removed", "The key {} of user {} was removed", c.key_id, c.user);
    }
    Event operator()(const metadata::AddGrant& c) const {
        return said("granted", "User {} was {} {}", c.user,
                    c.grant.effect == metadata::Effect::allow ? "allowed" : "denied", grant_text(c.grant));
    }
    Event operator()(const metadata::RemoveGrant& c) const {
        return said("revoked", "The rule that {} user {} {} was revoked",
                    c.grant.effect == metadata::Effect::allow ? "allowed" : "denied", c.user, grant_text(c.grant));
    }
    Event operator()(const metadata::Join& c) const {
        const auto* node = std::get_if<metadata::NodeRecord>(&reply.result);
        return node == nullptr ? Event{} : said("node_joined", "Node {} joined from {}", node->id.value, c.node.host);
    }
    Event operator()(const metadata::SetNodeState& c) const {
        return said("node_changed", "Node {} was marked {}", c.node.value, state_name(c.state));
    }
    Event operator()(const metadata::SettleGroup& c) const {
        std::vector<uint32_t> nodes;
        for (const NodeId node : c.nodes) nodes.push_back(node.value);
        return said("group_moved", "Group {} moved to the nodes {}", c.group.value, fmt::join(nodes, ", "));
    }
    Event operator()(const metadata::AddPart& c) const {
        const auto* queue = std::get_if<metadata::QueueRecord>(&reply.result);
        if (queue == nullptr) return {};
        return said("queue_partition_added", "Queue {} gained a partition in group {}, and now has {}",
                    name_text(queue->name), c.group.value, queue->parts.all.size());
    }
    Event operator()(const metadata::ClosePart& c) const {
        const auto* queue = std::get_if<metadata::QueueRecord>(&reply.result);
        if (queue == nullptr) return {};
        if (!c.closing)
            return said("queue_partition_reopened", "Queue {} reopened a partition", name_text(queue->name));
        return said("queue_partition_closed", "Queue {} closed a partition to new sends", name_text(queue->name));
    }
    // The last step of removing a partition is a move that deletes it.
    Event partition_removed(const metadata::QueueRecord& partition) const {
        const metadata::QueueRecord* queue =
            partition.is_further_part() ? catalogue.find_queue(partition.parts.all.front().id) : nullptr;
        if (queue == nullptr || queue->state != metadata::QueueStateKind::active) return {};
        return said("queue_partition_removed", "Queue {} lost its empty partition in group {}, and now has {}",
                    name_text(queue->name), partition.group.value, std::max<size_t>(queue->parts.all.size(), 1));
    }
    Event operator()(const metadata::DecideMove& c) const {
        const auto* queue = std::get_if<metadata::QueueRecord>(&reply.result);
        if (queue == nullptr || !c.moved) return {};
        if (queue->state != metadata::QueueStateKind::active) return partition_removed(*queue);
        if (queue->is_topic())
            return said("topic_moved", "Topic {} moved to group {}", name_text(queue->name), queue->group.value);
        return said("queue_moved", "Queue {} moved to group {}", name_text(queue->name), queue->group.value);
    }
    Event operator()(const metadata::ChangeUpkeep& c) const {
        using Step = metadata::ChangeUpkeep::Step;
        if (c.step == Step::begin_cut) return said("backup_begun", "A backup was started");
        if (c.step == Step::note_backup) return said("backup_completed", "A backup was completed");
        if (c.step == Step::begin_restore || c.step == Step::begin_restore_in_send_order)
            return said("restore_begun", "A restore was started");
        if (c.step == Step::end_restore) return said("restore_completed", "The restore was completed");
        if (c.step != Step::reserve_stop) return {};
        return said("stop_reserved", "Node {}{} may stop, as requested", c.nodes.front().value,
                    c.nodes.size() > 1 ? " and the others of its host" : "");
    }
    Event operator()(const metadata::SetCluster& c) const {
        const auto names = metadata::value_names(c.setting);
        return said("cluster_changed", "The setting {} was changed to {}",
                    metadata::setting_names[static_cast<size_t>(c.setting)],
                    names.empty() ? std::to_string(c.value) : std::string(names[static_cast<size_t>(c.value)]));
    }
};

}  // namespace

void EventBook::add(Event event) {
    std::deque<Event>& ring = rings_[event.kind.starts_with("queue_") ? 1 : 0];
    const auto place = std::ranges::upper_bound(ring, event.time, {}, &Event::time);
    ring.insert(place, std::move(event));
    if (ring.size() > events_max) ring.pop_front();
}

void EventBook::add(const metadata::Command& command, const metadata::Reply& reply,
                    const metadata::Catalogue& catalogue) {
    if (reply.repeated || std::holds_alternative<Error>(reply.result)) return;
    Event event = std::visit(Describe{reply, catalogue}, command.operation);
    if (event.kind.empty()) return;
    event.time = catalogue.time();
    if (const metadata::UserRecord* user = catalogue.find_user(command.principal)) event.by = user->name;
    add(std::move(event));
}

std::vector<Event> EventBook::find(const metadata::Look& look) const {
    std::vector<Event> found;
    for (const std::deque<Event>& ring : rings_) {
        auto first = std::ranges::upper_bound(ring, look.events_after, {}, &Event::time);
        const auto count = std::min<ptrdiff_t>(ring.end() - first, look.events_max);
        if (look.events_after == ClusterTime{}) first = ring.end() - count;
        found.insert(found.end(), first, first + count);
    }
    return found;
}

}  // namespace quern::replica
