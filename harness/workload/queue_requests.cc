#include "harness/workload/queue_requests.h"

#include "harness/workload/queues.h"
#include "harness/workload/texts.h"

namespace quern::harness {

namespace {

constexpr int64_t deduplication_window_ms = 5 * 60 * 1000;
static_assert(static_cast<uint8_t>(metadata::LateDeletes::ignore) == late_deletes_ignore &&
              static_cast<uint8_t>(metadata::LateDeletes::accept) == late_deletes_accept);

// Returns the policies for the request.
metadata::QueuePolicies record_settings(const QueueSettings& settings, Operation& op) {
    metadata::QueuePolicies policies;
    if (settings.dead_letter_queue) policies.dead_letter_queue = queue_name(*settings.dead_letter_queue);
    policies.late_deletes = static_cast<metadata::LateDeletes>(settings.late_deletes);
    policies.min_partitions = settings.min_partitions;
    op.attributes = settings.attributes;
    op.policy = queue_policy(op.queue, op.attributes, policies);
    return policies;
}

wire::CreateQueueRequest creation_request(const RunPlan& plan, const PlannedOperation& planned, Operation& op) {
    QueueSettings settings = planned.defaults ? QueueSettings{} : usual_settings(plan, planned.queue);
    settings.apply(planned.settings);
    const metadata::QueuePolicies policies = record_settings(settings, op);
    return {op.attributes, op.tags, policies};
}

wire::SetAttributesRequest change_request(const RunPlan& plan, const PlannedOperation& planned, Operation& op) {
    QueueSettings settings;
    if (planned.mask != 0) settings.attributes = queue_attributes(plan, planned.like_queue);
    op.attribute_mask = planned.mask | settings.apply(planned.settings);
    const metadata::QueuePolicies policies = record_settings(settings, op);
    return {op.attributes, op.attribute_mask, policies};
}

wire::TagQueueRequest untag_request(const Operation& op) {
    wire::TagQueueRequest removal;
    for (const auto& tag : op.tags) removal.remove.push_back(tag.first);
    return removal;
}

wire::ListQueuesRequest listing_request(const PlannedOperation& planned, Operation& op) {
    if (planned.kind == OpKind::list_queues) op.queue.clear();
    op.prefix = planned.prefix;
    op.after = planned.after;
    op.messages_max = planned.messages_max;
    return {op.prefix, op.after, op.messages_max, {}, op.queue};
}

wire::StartRedriveRequest redrive_request(const PlannedOperation& planned, Operation& op) {
    RedriveInfo& redrive = op.redrives.emplace_back();
    if (planned.destination) redrive.destination = queue_name(*planned.destination);
    redrive.per_second = planned.per_second;
    return {{redrive.destination, redrive.per_second}};
}

}  // namespace

QueuePolicy queue_policy(std::string_view name, const QueueAttributes& attributes,
                         const metadata::QueuePolicies& policies) {
    QueuePolicy policy;
    policy.fifo = metadata::is_fifo_name(name);
    policy.dedup_window_ms = policy.fifo ? deduplication_window_ms : 0;
    policy.receives_max = attributes.receives_max;
    policy.dead_letter_queue = policies.dead_letter_queue;
    policy.late_deletes = static_cast<uint8_t>(policies.late_deletes);
    policy.min_partitions = policies.min_partitions;
    return policy;
}

bool build_queue_request(const RunPlan& plan, const PlannedOperation& planned, Operation& op, wire::Request& request) {
    for (const auto& [key, value] : planned.tags) op.tags.emplace(tag_key_text(key), tag_value_text(value));
    switch (planned.kind) {
        case OpKind::create_queue: request.operation = creation_request(plan, planned, op); return true;
        case OpKind::delete_queue: request.operation = wire::DeleteQueueRequest{}; return true;
        case OpKind::set_attributes: request.operation = change_request(plan, planned, op); return true;
        case OpKind::list_redrives: op.messages_max = planned.messages_max; [[fallthrough]];
        case OpKind::status:
        case OpKind::lookup:
        case OpKind::list_tags: request.operation = wire::QueueStatusRequest{}; return true;
        case OpKind::tag: request.operation = wire::TagQueueRequest{op.tags, {}}; return true;
        case OpKind::untag: request.operation = untag_request(op); return true;
        case OpKind::list_queues:
        case OpKind::list_sources:
            request.operation = listing_request(planned, op);
            request.queue_name.clear();
            return true;
        case OpKind::redrive: request.operation = redrive_request(planned, op); return true;
        case OpKind::cancel_redrive:
            op.redrives.emplace_back().id = planned.redrive_id;
            request.operation = wire::CancelRedriveRequest{planned.redrive_id};
            return true;
        case OpKind::add_permission:
        case OpKind::remove_permission: op.label = "p" + std::to_string(planned.label); return true;
        case OpKind::bad_request: return true;
        default: return false;
    }
}

}  // namespace quern::harness
