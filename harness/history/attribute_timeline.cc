#include "harness/history/attribute_timeline.h"

#include <algorithm>

#include "system/base/assert.h"

namespace quern::harness {

namespace {

bool changes_catalogue(OpKind kind) {
    return kind == OpKind::create_queue || kind == OpKind::delete_queue || kind == OpKind::set_attributes ||
           kind == OpKind::tag || kind == OpKind::untag || kind == OpKind::add_permission ||
           kind == OpKind::remove_permission;
}

template <typename Value>
void write_register(Register<Value>& target, Value value, const Operation& op) {
    target.may_write(std::move(value), effect_of(op));
    if (op.ok()) target.overwrite(during(op));
}

}  // namespace

std::string_view attribute_name(Attribute attribute) {
    constexpr std::string_view names[] = {"message_bytes_max",     "queue_messages_max",
                                          "queue_bytes_max",       "overflow",
                                          "visibility_ms",         "delay_ms",
                                          "retention_ms",          "receive_wait_ms",
                                          "leased_messages_max",   "partitions",
                                          "content_deduplication", "group_deduplication",
                                          "priority_levels",       "paused",
                                          "receives_max"};
    static_assert(std::size(names) == attribute_count);
    return names[static_cast<size_t>(attribute)];
}

int64_t value_of(const QueueAttributes& attributes, Attribute attribute) {
    switch (attribute) {
        case Attribute::message_bytes_max: return static_cast<int64_t>(attributes.message_bytes_max);
        case Attribute::queue_messages_max: return static_cast<int64_t>(attributes.queue_messages_max);
        case Attribute::queue_bytes_max: return static_cast<int64_t>(attributes.queue_bytes_max);
        case Attribute::overflow: return static_cast<int64_t>(attributes.overflow);
        case Attribute::visibility_ms: return attributes.visibility_ms;
        case Attribute::delay_ms: return attributes.delay_ms;
        case Attribute::retention_ms: return attributes.retention_ms;
        case Attribute::receive_wait_ms: return attributes.receive_wait_ms;
        case Attribute::leased_messages_max: return static_cast<int64_t>(attributes.leased_messages_max);
        case Attribute::partitions: return static_cast<int64_t>(attributes.partitions);
        case Attribute::content_deduplication: return attributes.content_deduplication;
        case Attribute::group_deduplication: return attributes.group_deduplication;
        case Attribute::priority_levels: return attributes.priority_levels;
        case Attribute::paused: return attributes.paused;
        case Attribute::receives_max: return attributes.receives_max;
        case Attribute::count: break;
    }
    QUERN_UNREACHABLE();
}

int64_t value_of(const Operation& op, Attribute attribute) {
    if (attribute == Attribute::receives_max && op.policy.receives_max != 0) return op.policy.receives_max;
    return value_of(op.attributes, attribute);
}

Interval effect_of(const Operation& op) {
    // A retry that finds the policy as it wants it writes nothing, so nothing stops an attempt that is still in flight.
    const bool edits_policy = op.kind == OpKind::add_permission || op.kind == OpKind::remove_permission;
    return {op.invoked_ns, edits_policy && op.sqs.doubtful > 0 ? never_ns : op.settled_ns()};
}

template <typename Visit>
void QueueTimeline::for_each_register(Visit visit) {
    for (Register<int64_t>& attribute : attributes_) visit(attribute);
    visit(dead_letter_queue_);
    visit(late_deletes_);
    visit(min_partitions_);
    for (auto& [key, tag] : tags_) visit(tag);
    for (auto& [name, label] : labels_) visit(label);
}

QueueTimeline::QueueTimeline(std::vector<const Operation*> changes) : known_(true), changes_(std::move(changes)) {
    find_existence();
    for (const Operation* op : changes_) {
        for (const auto& [key, value] : op->tags) tags_.try_emplace(key);
        if (!op->label.empty()) labels_.try_emplace(op->label);
    }
    for (const Operation* op : changes_) op->kind == OpKind::create_queue ? add_creation(*op) : add_change(*op);
    for_each_register([](auto& each) { each.finish(); });
}

void QueueTimeline::find_existence() {
    exists_.may_write(false, {-1, -1});
    for (const Operation* op : changes_) {
        if (op->kind == OpKind::create_queue) write_register(exists_, true, *op);
        if (op->kind == OpKind::delete_queue) write_register(exists_, false, *op);
    }
    exists_.finish();
}

// A create writes only while the name is free.
void QueueTimeline::add_creation(const Operation& op) {
    for (const Interval when : exists_.times_of(false, effect_of(op))) {
        for (size_t i = 0; i < attribute_count; ++i) {
            attributes_[i].may_write(value_of(op, static_cast<Attribute>(i)), when);
        }
        dead_letter_queue_.may_write(op.policy.dead_letter_queue, when);
        late_deletes_.may_write(op.policy.late_deletes, when);
        min_partitions_.may_write(op.policy.min_partitions, when);
        for (auto& [key, tag] : tags_) {
            const auto given = op.tags.find(key);
            tag.may_write(given == op.tags.end() ? TagValue() : given->second, when);
        }
        for (auto& [name, label] : labels_) label.may_write(false, when);
    }
    // This also ends the changes that overlapped the deletion.
    if (op.ok() && !may_exist(just_before(op))) for_each_register([&op](auto& each) { each.overwrite(during(op)); });
}

void QueueTimeline::add_change(const Operation& op) {
    switch (op.kind) {
        case OpKind::delete_queue:
            if (op.ok()) for_each_register([&op](auto& each) { each.overwrite(during(op)); });
            break;
        case OpKind::set_attributes:
            for (size_t i = 0; i < attribute_count; ++i) {
                const auto attribute = static_cast<Attribute>(i);
                if ((op.attribute_mask & mask_of(attribute)) == 0) continue;
                write_register(attributes_[i], value_of(op, attribute), op);
            }
            if ((op.attribute_mask & dead_letter_queue_mask) != 0) {
                write_register(dead_letter_queue_, op.policy.dead_letter_queue, op);
            }
            if ((op.attribute_mask & late_deletes_mask) != 0) write_register(late_deletes_, op.policy.late_deletes, op);
            if ((op.attribute_mask & min_partitions_mask) != 0)
                write_register(min_partitions_, op.policy.min_partitions, op);
            break;
        case OpKind::tag:
        case OpKind::untag:
            for (const auto& [key, value] : op.tags) {
                write_register(tags_.at(key), op.kind == OpKind::tag ? TagValue(value) : TagValue(), op);
            }
            break;
        default:
            if (!op.label.empty()) write_register(labels_.at(op.label), op.kind == OpKind::add_permission, op);
    }
}

bool QueueTimeline::may_be_deleted_by(int64_t time_ns) const {
    return !known_ || std::ranges::any_of(changes_, [time_ns](const Operation* op) {
        return op->kind == OpKind::delete_queue && op->invoked_ns <= time_ns;
    });
}

int64_t QueueTimeline::least(Attribute attribute, Interval when) const {
    int64_t found = 0;
    of(attribute).any(when, [&found](int64_t value) {
        found = value;
        return true;
    });
    return std::clamp<int64_t>(found, 0, unbounded);
}

int64_t QueueTimeline::most(Attribute attribute, Interval when) const {
    int64_t found = unbounded;
    of(attribute).any(when, [&found](int64_t value) {
        found = value;
        return false;
    });
    return std::clamp<int64_t>(found, 0, unbounded);
}

bool QueueTimeline::may_be_paused(uint8_t what, Interval when) const {
    return !known_ || of(Attribute::paused).any(when, [what](int64_t paused) { return (paused & what) != 0; });
}

AttributeTimeline::AttributeTimeline(const History& history) {
    std::map<std::string, std::vector<const Operation*>> changes;
    for (const Operation& op : history.operations) {
        if (changes_catalogue(op.kind) && op.possible()) changes[op.queue].push_back(&op);
    }
    const auto creates = [](const Operation* op) { return op->kind == OpKind::create_queue && !op->hostile; };
    for (auto& [name, ops] : changes) {
        if (std::ranges::any_of(ops, creates)) queues_.try_emplace(name, std::move(ops));
    }
}

const QueueTimeline& AttributeTimeline::queue(const std::string& name) const {
    const auto found = queues_.find(name);
    return found == queues_.end() ? unknown_ : found->second;
}

}  // namespace quern::harness
