// Why the catalogue may reject a change of a queue (docs/concepts/queues.md, docs/reference/limits.md).
#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "harness/checkers/objections.h"
#include "system/base/limits.h"

namespace quern::harness {

namespace {

// True if a change other than `op` that `test` accepts may have taken effect during `op`.
template <typename Test>
bool has_rival(const QueueTimeline& queue, const Operation& op, Test test) {
    return std::ranges::any_of(queue.changes(), [&](const Operation* other) {
        return other != &op && effect_of(*other).overlaps(during(op)) && test(*other);
    });
}

// The settings that a queue would have after a create or set.
class RequestedSettings {
public:
    RequestedSettings(const QueueTimeline& queue, const Operation& op)
        : queue_(queue), op_(op), mask_(op.kind == OpKind::create_queue ? UINT32_MAX : op.attribute_mask) {}

    bool changes(uint32_t mask) const { return (mask_ & mask) != 0; }
    Truth above(Attribute attribute, int64_t bound) const {
        if (changes(mask_of(attribute))) return certainly(value_of(op_, attribute) > bound);
        return truth_of(queue_.of(attribute), during(op_), [bound](int64_t value) { return value > bound; });
    }
    int64_t most(Attribute attribute) const {
        return changes(mask_of(attribute)) ? value_of(op_, attribute) : queue_.most(attribute, during(op_));
    }
    int64_t least(Attribute attribute) const {
        return changes(mask_of(attribute)) ? value_of(op_, attribute) : queue_.least(attribute, during(op_));
    }
    Truth has_minimum_above_partitions() const {
        const auto exceeds = [this](bool any, uint8_t minimum) {
            return minimum > (any ? least(Attribute::partitions) : most(Attribute::partitions));
        };
        const auto truth = [&](bool any) {
            if (changes(min_partitions_mask)) return certainly(exceeds(any, op_.policy.min_partitions));
            return truth_of(queue_.min_partitions(), during(op_), [&](uint8_t value) { return exceeds(any, value); });
        };
        return truth(false) | possibly(truth(true) != Truth::no);
    }
    Truth has_dead_letter_queue() const {
        if (changes(dead_letter_queue_mask)) return certainly(!op_.policy.dead_letter_queue.empty());
        return truth_of(queue_.dead_letter_queue(), during(op_), [](const std::string& name) { return !name.empty(); });
    }

private:
    const QueueTimeline& queue_;
    const Operation& op_;
    uint32_t mask_;
};

// A queue's settings fit together, so only a rule about something that changes can be broken.
void object_to_settings(const QueueTimeline& queue, const Operation& op, Objections& objections) {
    using enum Attribute;
    const RequestedSettings settings(queue, op);
    const auto rule = [&](uint32_t about, Truth broken, std::string_view reason) {
        if (settings.changes(about)) objections.add(ErrorCode::invalid_attribute, broken, reason);
    };
    const uint32_t size_limits = mask_of(queue_messages_max) | mask_of(queue_bytes_max);
    const Truth limited = settings.above(queue_messages_max, 0) | settings.above(queue_bytes_max, 0);
    const Truth partitioned = settings.above(partitions, 1);
    const Truth fifo = certainly(is_fifo_queue(op.queue));
    rule(size_limits | mask_of(partitions), limited & partitioned, "a partitioned queue cannot have a size limit");
    rule(size_limits, limited & possibly(op.kind == OpKind::set_attributes && may_have_partitions(queue, op)), {});
    rule(mask_of(partitions) | mask_of(leased_messages_max),
         certainly(settings.least(partitions) > settings.most(leased_messages_max)) |
             possibly(settings.most(partitions) > settings.least(leased_messages_max)),
         "each partition needs room for a lease");
    rule(mask_of(partitions) | mask_of(priority_levels), fifo & (partitioned | settings.above(priority_levels, 1)),
         "a FIFO queue has no partitions or priorities");
    rule(mask_of(partitions) | min_partitions_mask, settings.has_minimum_above_partitions(),
         "the minimum of partitions exceeds the maximum");
    rule(mask_of(content_deduplication) | mask_of(group_deduplication),
         (!fifo) & (settings.above(content_deduplication, 0) | settings.above(group_deduplication, 0)),
         "only a FIFO queue deduplicates");
    rule(late_deletes_mask,
         fifo & (certainly(op.policy.late_deletes != late_deletes_as_cluster) |
                 possibly(op.kind == OpKind::set_attributes)),
         "a FIFO queue has no late deletes");
    const Truth counts = settings.above(receives_max, 0);
    const Truth has_target = settings.has_dead_letter_queue();
    rule(mask_of(receives_max) | dead_letter_queue_mask, (counts & !has_target) | (has_target & !counts),
         "a dead-letter queue and receives_max go together");
}

// Says whether dead letters of the queue that `op` names as its target would come back to `op`'s queue.
Truth closes_cycle(const AttributeTimeline& timeline, const Operation& op) {
    std::set<std::string> visited{op.policy.dead_letter_queue};
    std::vector<std::pair<std::string, Truth>> reached{{op.policy.dead_letter_queue, Truth::yes}};
    while (!reached.empty()) {
        const auto [name, on_path] = reached.back();
        reached.pop_back();
        const QueueTimeline& queue = timeline.queue(name);
        if (!queue.known()) return Truth::maybe;
        const std::vector<std::string> targets = queue.dead_letter_queue().values(during(op));
        const Truth step =
            on_path & queue_exists(queue, during(op)) & (targets.size() == 1 ? Truth::yes : Truth::maybe);
        for (const std::string& target : targets) {
            if (target == op.queue) return step;
            if (!target.empty() && visited.insert(target).second) reached.emplace_back(target, step);
        }
    }
    return possibly(visited.size() > limits::dead_letter_hops_max);
}

// `is_new` says whether the request changes the target; one that stays is not checked again.
void object_to_target(const AttributeTimeline& timeline, const Operation& op, Truth is_new, Objections& objections) {
    const std::string& target = op.policy.dead_letter_queue;
    if (target.empty() || target == op.queue) return;
    objections.add(ErrorCode::not_found, is_new & !queue_exists(timeline.queue(target), during(op)),
                   "its dead-letter queue does not exist");
    objections.add(ErrorCode::invalid_argument, certainly(is_fifo_queue(target) != is_fifo_queue(op.queue)),
                   "its dead-letter queue is of the other type");
    objections.add(ErrorCode::invalid_argument, is_new & closes_cycle(timeline, op),
                   "its dead-letter queue closes a cycle");
}

// Says whether a setting that a create names differs from the queue's. One at its default is not named, and a pause
// does not count.
Truth differs_from_queue(const QueueTimeline& queue, const Operation& op) {
    Truth differs = Truth::no;
    for (size_t i = 0; i < attribute_count; ++i) {
        const auto attribute = static_cast<Attribute>(i);
        const int64_t named = value_of(op, attribute);
        if (attribute == Attribute::paused || named == value_of(QueueAttributes{}, attribute)) continue;
        differs =
            differs | truth_of(queue.of(attribute), during(op), [named](int64_t value) { return value != named; });
    }
    if (const uint8_t named = op.policy.late_deletes; named != late_deletes_as_cluster) {
        differs =
            differs | truth_of(queue.late_deletes(), during(op), [named](uint8_t value) { return value != named; });
    }
    if (const uint8_t named = op.policy.min_partitions; named != 1) {
        differs =
            differs | truth_of(queue.min_partitions(), during(op), [named](uint8_t value) { return value != named; });
    }
    const std::string& target = op.policy.dead_letter_queue;
    if (target.empty()) return differs;
    return differs | truth_of(queue.dead_letter_queue(), during(op),
                              [&target](const std::string& name) { return name != target; });
}

void object_to_tags(const Operation& op, Objections& objections) {
    const auto invalid = [](const auto& tag) {
        return tag.first.empty() || tag.first.size() > limits::tag_key_bytes_max ||
               tag.second.size() > limits::tag_value_bytes_max;
    };
    objections.add(ErrorCode::invalid_argument,
                   certainly(op.tags.size() > limits::tags_max || std::ranges::any_of(op.tags, invalid)),
                   "its tags exceed a limit");
}

Truth exceeds_tag_limit(const QueueTimeline& queue, const Operation& op) {
    size_t least = op.tags.size();
    size_t most = op.tags.size();
    for (const auto& [key, tag] : queue.tags()) {
        if (op.tags.contains(key)) continue;
        const Truth present = truth_of(tag, during(op), [](const auto& value) { return value.has_value(); });
        least += present == Truth::yes ? 1 : 0;
        most += present == Truth::no ? 0 : 1;
    }
    return certainly(least > limits::tags_max) | possibly(most > limits::tags_max || !queue.known());
}

void object_to_create(const AttributeTimeline& timeline, const Operation& op, Objections& objections) {
    const QueueTimeline& queue = timeline.queue(op.queue);
    object_to_settings(queue, op, objections);
    object_to_tags(op, objections);
    const Truth exists = queue_exists(queue, during(op));
    objections.add(ErrorCode::queue_already_exists, exists & differs_from_queue(queue, op),
                   "the queue exists with another value for an attribute that it names");
    const auto creates = [](const Operation& other) { return other.kind == OpKind::create_queue; };
    const bool is_first = !queue.may_exist(just_before(op)) && !has_rival(queue, op, creates);
    object_to_target(timeline, op, certainly(is_first) | !exists, objections);
}

void object_to_set(const AttributeTimeline& timeline, const Operation& op, Objections& objections) {
    const QueueTimeline& queue = timeline.queue(op.queue);
    object_to_settings(queue, op, objections);
    if ((op.attribute_mask & dead_letter_queue_mask) == 0) return;
    const std::string& target = op.policy.dead_letter_queue;
    const auto names_target = [&target](const Operation& other) { return other.policy.dead_letter_queue == target; };
    const bool is_first = queue.known() && !queue.dead_letter_queue().may_be(target, just_before(op)) &&
                          !has_rival(queue, op, names_target);
    const Truth differs =
        truth_of(queue.dead_letter_queue(), during(op), [&target](const std::string& name) { return name != target; });
    object_to_target(timeline, op, certainly(is_first) | differs, objections);
}

void object_to_permission(const QueueTimeline& queue, const Operation& op, Objections& objections) {
    const auto label = queue.labels().find(op.label);
    const Truth present = label == queue.labels().end()
                              ? possibly(!queue.known())
                              : truth_of(label->second, during(op), [](bool has) { return has; });
    // A retry succeeds if it finds the policy as its first attempt would have left it.
    const Truth first_attempt = op.sqs.attempts > 1 ? Truth::maybe : Truth::yes;
    if (op.kind == OpKind::add_permission) {
        objections.add(ErrorCode::already_exists, present & first_attempt, "the label exists");
        objections.add(ErrorCode::invalid_attribute, possibly(queue.labels().size() >= limits::policy_statements_max));
    } else {
        objections.add(ErrorCode::not_found, first_attempt & !present, "the label does not exist");
    }
    const bool contested = has_rival(queue, op, [](const Operation&) { return true; });
    objections.add(ErrorCode::queue_changed, possibly(contested || may_have_partitions(queue, op)));
}

}  // namespace

void object_to_change(const AttributeTimeline& timeline, const Operation& op, Objections& objections) {
    switch (op.kind) {
        case OpKind::create_queue: return object_to_create(timeline, op, objections);
        case OpKind::set_attributes: return object_to_set(timeline, op, objections);
        case OpKind::tag:
            object_to_tags(op, objections);
            return objections.add(ErrorCode::invalid_argument, exceeds_tag_limit(timeline.queue(op.queue), op),
                                  "the queue would have too many tags");
        case OpKind::untag: return object_to_tags(op, objections);
        case OpKind::add_permission:
        case OpKind::remove_permission: return object_to_permission(timeline.queue(op.queue), op, objections);
        default: return;
    }
}

}  // namespace quern::harness
