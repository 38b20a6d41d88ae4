#include "harness/workload/feature_mix.h"

#include <algorithm>

#include "harness/plan/concerns.h"
#include "harness/workload/queues.h"

namespace quern::harness {

namespace {

// Returns how many of a hundred such operations go to a dead-letter queue.
uint64_t dead_letter_share(OpKind kind, bool blocked) {
    switch (kind) {
        case OpKind::send: return 1;  // such a message stops a redrive that has no destination
        case OpKind::status:
        case OpKind::peek:
        case OpKind::create_queue: return 25;
        case OpKind::receive: return blocked ? 0 : 8;
        case OpKind::purge:
        case OpKind::delete_queue:
        case OpKind::set_attributes: return blocked ? 0 : 30;
        case OpKind::redrive: return blocked ? 0 : 90;
        case OpKind::cancel_redrive:
        case OpKind::list_redrives:
        case OpKind::list_sources: return 85;
        default: return 10;
    }
}

bool is_about_tags_or_permissions(OpKind kind) {
    return kind == OpKind::tag || kind == OpKind::untag || kind == OpKind::list_tags ||
           kind == OpKind::add_permission || kind == OpKind::remove_permission;
}

}  // namespace

FeatureMix::FeatureMix(const RunPlan& plan)
    : plan_(plan), on_(uses_features(plan)), blocked_ns_(Duration::milliseconds(dead_letters_blocked_ms(plan)).ns) {
    if (plan.native != 0 || !plan.uses_sqs()) protocols_.push_back(Protocol::native);
    if (plan.sqs_json != 0) protocols_.push_back(Protocol::sqs_json);
    if (plan.sqs_query != 0) protocols_.push_back(Protocol::sqs_query);
}

bool FeatureMix::begin(PlannedOperation& planned) {
    if (!on_) return false;
    ordinal_ = planned.ordinal;
    random_ = Prng(draw(plan_.seed, Concern::protocol, planned.client, planned.ordinal));
    if (planned.client == 1 && blocked_ns_ > 0 && planned.at_ns >= blocked_ns_) unblock_dead_letter_queues();
    if (follow_ups_.empty() || follow_ups_.begin()->first > planned.ordinal) return false;
    PlannedOperation next = std::move(follow_ups_.extract(follow_ups_.begin()).mapped());
    next.client = planned.client;
    next.ordinal = planned.ordinal;
    next.at_ns = planned.at_ns;
    set_protocol(next, next.after.empty() ? choose_protocol(next.kind) : next.protocol);
    planned = std::move(next);
    return true;
}

void FeatureMix::unblock_dead_letter_queues() {
    blocked_ns_ = 0;
    for (const uint64_t queue : workload_queues(plan_)) {
        PlannedOperation cause;
        cause.queue = queue;
        PlannedOperation* change =
            is_dead_letter_queue(queue) ? follow_up(cause, OpKind::set_attributes, 0, 0) : nullptr;
        if (change != nullptr) change->settings = {{"paused", 0}, {"queue_messages_max", 20}};
    }
}

PlannedOperation* FeatureMix::follow_up(const PlannedOperation& cause, OpKind kind, uint32_t soonest, uint32_t latest) {
    if (!may_perform(plan_, kind)) return nullptr;
    const auto due = static_cast<uint32_t>(cause.ordinal + random_.between(soonest, latest));
    PlannedOperation& next = follow_ups_.emplace(due, PlannedOperation{})->second;
    next.kind = kind;
    next.queue = cause.queue;
    if (kind == OpKind::list_redrives) next.messages_max = limits::redrives_max;
    return &next;
}

Protocol FeatureMix::choose_protocol(OpKind kind) {
    const size_t first = is_sqs_only(kind) && plan_.uses_sqs() && protocols_.front() == Protocol::native ? 1 : 0;
    return protocols_[first + random_.below(protocols_.size() - first)];
}

void FeatureMix::set_protocol(PlannedOperation& planned, Protocol protocol) {
    planned.protocol = protocol;
    planned.variant = protocol == Protocol::native ? 0 : random_.next() >> 32;
}

uint64_t FeatureMix::choose_source(bool fifo) {
    const auto queues = static_cast<uint64_t>(plan_.queues);
    if (fifo) return queues >= 3 && random_.chance(1, 3) ? queue_numbers::fifo_b : queue_numbers::fifo_a;
    const uint64_t some = random_.below(queues);
    return std::min(some, random_.below(queues));
}

uint64_t FeatureMix::choose_queue(const PlannedOperation& planned) {
    if (is_about_tags_or_permissions(planned.kind) && random_.chance(2, 3)) return 0;
    const bool fifo = plan_.fifo != 0 && random_.chance(2, 5);
    if (plan_.dead_letters != 0 && random_.chance(dead_letter_share(planned.kind, planned.at_ns < blocked_ns_), 100)) {
        return fifo ? queue_numbers::dead_fifo : queue_numbers::dead;
    }
    return choose_source(fifo);
}

void FeatureMix::choose_target(PlannedOperation& planned) {
    planned.queue = choose_queue(planned);
    set_protocol(planned, choose_protocol(planned.kind));
}

void FeatureMix::add_features(PlannedOperation& planned) {
    switch (planned.kind) {
        case OpKind::send: return add_to_send(planned);
        case OpKind::receive: return add_to_receive(planned);
        case OpKind::change_visibility: return add_to_receipts(planned);
        case OpKind::peek:
        case OpKind::status:
            if (plan_.native != 0 && random_.chance(1, 5)) planned.explain = random_.below(30);
            return;
        case OpKind::create_queue: return add_to_creation(planned);
        case OpKind::delete_queue: return add_to_deletion(planned);
        case OpKind::set_attributes: return add_to_change(planned);
        case OpKind::tag:
        case OpKind::untag:
            add_tags(planned);
            if (random_.chance(1, 2)) follow_up(planned, OpKind::list_tags, 1, 1);
            return;
        case OpKind::add_permission:
        case OpKind::remove_permission:
            planned.label = static_cast<uint32_t>(random_.below(3));
            if (random_.chance(1, 2)) follow_up(planned, OpKind::status, 1, 1);
            return;
        case OpKind::list_queues:
            planned.prefix = one_of<const char*>({"q", "q", "q", "q", "q-", "q-dead", "q0", "qx"});
            [[fallthrough]];
        case OpKind::list_sources:
            planned.messages_max = one_of<uint32_t>({1, 1, 2, 3, limits::listed_queues_max});
            return;
        case OpKind::list_redrives: planned.messages_max = one_of<uint32_t>({1, 2, 10, 10}); return;
        case OpKind::redrive: return add_to_redrive(planned);
        case OpKind::cancel_redrive: {
            const auto last = last_redrives_.find(queue_name(planned.queue));
            planned.redrive_id =
                last != last_redrives_.end() && random_.chance(4, 5) ? last->second : random_.between(1, 4);
            return;
        }
        default: return;
    }
}

bool FeatureMix::observe(const Operation& op) {
    if (!on_ || plan_.scripted != 0 || op.draining) return true;
    PlannedOperation cause;
    cause.ordinal = ordinal_;
    cause.queue = queue_number(op.queue).value_or(0);
    // A queue that stays away wastes its share of the run. It cannot come back before its dead-letter queue.
    const bool lacks_target = op.kind == OpKind::create_queue && op.error == ErrorCode::not_found;
    if (lacks_target || (op.error == ErrorCode::queue_does_not_exist && follow_ups_.empty() && random_.chance(1, 4))) {
        PlannedOperation target = cause;
        target.queue = usual_settings(plan_, cause.queue).dead_letter_queue.value_or(cause.queue);
        if (lacks_target) follow_up(target, OpKind::create_queue, 0, 0);
        follow_up(cause, OpKind::create_queue, 1, 2);
    }
    if (!op.ok()) return true;
    if (!op.redrives.empty() && op.redrives.back().id != 0) last_redrives_[op.queue] = op.redrives.back().id;
    // Most redrives end too soon for a cancellation at a random time.
    if (op.kind == OpKind::redrive && random_.chance(1, 3)) {
        PlannedOperation* cancel = follow_up(cause, OpKind::cancel_redrive, 1, 2);
        if (cancel != nullptr) cancel->redrive_id = op.redrives.back().id;
    }
    if (PlannedOperation* page = op.more && !op.names.empty() ? follow_up(cause, op.kind, 1, 1) : nullptr) {
        page->protocol = op.protocol;
        page->prefix = op.prefix;
        page->after = op.names.back();
        page->messages_max = op.messages_max;
    }
    const bool long_lease = plan_.short_retention != 0 && op.visibility_ms > 60'000 && !op.seen.empty();
    if (long_lease) long_leases_.insert(op.queue);
    return !long_lease;
}

}  // namespace quern::harness
