#include "harness/workload/queues.h"

#include <algorithm>
#include <array>

#include "harness/plan/concerns.h"
#include "system/metadata/validate.h"

namespace quern::harness {

namespace {

constexpr int64_t shortest_retention_ms = 60'000;

int64_t choice_for_queue(const RunPlan& plan, uint64_t queue, uint64_t which, std::initializer_list<int64_t> values) {
    return values.begin()[bounded(draw(plan.seed, Concern::queue, queue, which), values.size())];
}

uint64_t usual_dead_letter_queue(uint64_t queue) {
    if (queue == 1) return 0;
    if (queue == queue_numbers::fifo_b) return queue_numbers::fifo_a;
    return is_fifo_queue(queue) ? queue_numbers::dead_fifo : queue_numbers::dead;
}

void add_size_limits(const RunPlan& plan, uint64_t queue, QueueAttributes& attributes) {
    const auto one_of = [&](uint64_t which, std::initializer_list<int64_t> values) {
        return static_cast<uint64_t>(choice_for_queue(plan, queue, which, values));
    };
    if (has_partitions(plan, queue)) {
        attributes.queue_messages_max = attributes.queue_bytes_max = 0;
    } else if (plan.size_limits != 0) {
        attributes.queue_messages_max = one_of(20, {0, 3, 3, 8, 8, 20});
        attributes.queue_bytes_max = one_of(21, {0, 0, 0, 3 * plan.body_bytes_max});
        attributes.overflow = one_of(22, {0, 1}) == 1 ? Overflow::drop_oldest : Overflow::reject;
    }
    if (!is_dead_letter_queue(queue) || dead_letters_blocked_ms(plan) == 0) return;
    if (plan.pauses != 0 && one_of(23, {0, 1, 1}) == 1) {
        attributes.paused = sends_paused;
    } else {
        attributes.queue_messages_max = one_of(24, {1, 2});
    }
}

}  // namespace

std::vector<uint64_t> workload_queues(const RunPlan& plan) {
    std::vector<uint64_t> queues;
    queues.reserve(static_cast<size_t>(plan.queues) + 4);
    for (int64_t number = 0; number < plan.queues; ++number) queues.push_back(static_cast<uint64_t>(number));
    if (plan.fifo != 0) queues.push_back(queue_numbers::fifo_a);
    if (plan.fifo != 0 && plan.queues >= 3) queues.push_back(queue_numbers::fifo_b);
    if (plan.dead_letters != 0) queues.push_back(queue_numbers::dead);
    if (plan.dead_letters != 0 && plan.fifo != 0) queues.push_back(queue_numbers::dead_fifo);
    return queues;
}

std::vector<std::string> workload_queue_names(const RunPlan& plan) {
    std::vector<std::string> names;
    for (const uint64_t number : workload_queues(plan)) names.push_back(queue_name(number));
    return names;
}

bool uses_features(const RunPlan& plan) {
    const auto is_set = [](int64_t value) { return value != 0; };
    const std::array switches = {plan.fifo,         plan.tenants,         plan.priorities,
                                 plan.dead_letters, plan.pauses,          plan.message_attributes,
                                 plan.size_limits,  plan.short_retention, plan.partitions,
                                 plan.late_deletes};
    return plan.uses_sqs() || std::ranges::any_of(switches, is_set) ||
           std::any_of(plan.weights.begin() + static_cast<std::ptrdiff_t>(OpKind::redrive), plan.weights.end(), is_set);
}

bool may_perform(const RunPlan& plan, OpKind kind) {
    if (plan.scripted == 0) return plan.weights[static_cast<size_t>(kind)] > 0;
    return std::ranges::count(plan.operations, kind, &PlannedOperation::kind) > 0;
}

bool has_partitions(const RunPlan& plan, uint64_t queue) {
    return plan.partitions != 0 && queue < static_cast<uint64_t>(plan.queues) &&
           (plan.size_limits == 0 || queue % 2 == 0);
}

int64_t dead_letters_blocked_ms(const RunPlan& plan) {
    if (plan.dead_letters == 0 || plan.plain_queues != 0) return 0;
    const uint64_t lot = bounded(draw(plan.seed, Concern::features, 0, 1), 12);
    // Long enough for waiting dead letters to outlive their source's retention.
    if (plan.short_retention != 0) return lot < 8 ? shortest_retention_ms + 10'000 : 0;
    return (plan.pauses != 0 || plan.size_limits != 0) && lot < 3 ? plan.chaos_ms / 2 : 0;
}

uint32_t QueueSettings::apply(const PlannedSettings& changes) {
    uint32_t mask = 0;
    for (const metadata::AttributeInfo& info : metadata::attribute_table()) {
        const auto change = changes.find(std::string(info.name));
        if (change == changes.end()) continue;
        info.set(attributes, change->second);
        mask |= info.bit;
    }
    if (const auto change = changes.find(late_deletes_setting); change != changes.end()) {
        late_deletes = static_cast<uint8_t>(change->second);
        mask |= metadata::late_deletes_bit;
    }
    if (const auto change = changes.find(min_partitions_setting); change != changes.end()) {
        min_partitions = static_cast<uint8_t>(change->second);
        mask |= metadata::min_partitions_bit;
    }
    const auto target = changes.find(dead_letter_setting);
    if (target == changes.end()) return mask;
    dead_letter_queue.reset();
    if (target->second != no_queue) dead_letter_queue = static_cast<uint64_t>(target->second);
    return mask | metadata::dead_letter_queue_bit;
}

PlannedSettings QueueSettings::all() const {
    PlannedSettings settings{
        {dead_letter_setting, dead_letter_queue ? static_cast<int64_t>(*dead_letter_queue) : no_queue}};
    for (const metadata::AttributeInfo& info : metadata::attribute_table())
        settings.emplace(info.name, info.get(attributes));
    if (late_deletes != late_deletes_as_cluster) settings.emplace(late_deletes_setting, late_deletes);
    return settings;
}

QueueAttributes queue_attributes(const RunPlan& plan, uint64_t number) {
    if (plan.plain_queues != 0) return {};
    auto one_of = [&](uint64_t ordinal, std::initializer_list<int64_t> values) {
        return values.begin()[bounded(draw(plan.seed, Concern::queue, number, ordinal), values.size())];
    };
    QueueAttributes a;
    a.visibility_ms = one_of(1, {300, 2'000, plan.visibility_ms_max, plan.visibility_ms_max});
    a.delay_ms = std::min(plan.delay_ms_max, one_of(2, {0, 0, 0, 200, 2'000}));
    a.receive_wait_ms = std::min(plan.wait_ms_max, one_of(3, {0, 0, 1'000, 4'000}));
    a.queue_messages_max = static_cast<uint64_t>(one_of(4, {0, 0, 0, 3, 20, 60}));
    a.queue_bytes_max = static_cast<uint64_t>(one_of(5, {0, 0, 0, 5'000, 100'000}));
    a.overflow = one_of(6, {0, 0, 0, 0, 1}) == 1 ? Overflow::drop_oldest : Overflow::reject;
    a.message_bytes_max = static_cast<uint64_t>(one_of(7, {1'024, 262'144, 1'048'576, 1'048'576}));
    a.retention_ms = one_of(8, {60'000, 345'600'000, 345'600'000, 345'600'000});
    a.leased_messages_max = static_cast<uint64_t>(one_of(9, {120'000, 120'000, 120'000, 10}));
    return a;
}

QueueSettings usual_settings(const RunPlan& plan, uint64_t queue) {
    const auto one_of = [&](uint64_t which, std::initializer_list<int64_t> values) {
        return choice_for_queue(plan, queue, which, values);
    };
    QueueSettings settings{queue_attributes(plan, queue)};
    QueueAttributes& attributes = settings.attributes;
    if (plan.late_deletes != 0 && !is_fifo_queue(queue)) {
        settings.late_deletes = static_cast<uint8_t>(
            one_of(16, {late_deletes_as_cluster, late_deletes_ignore, late_deletes_accept, late_deletes_accept}));
        // Its workers are slower than their leases.
        if (one_of(17, {0, 1, 1}) == 1) attributes.visibility_ms = std::min<int64_t>(attributes.visibility_ms, 200);
    }
    if (plan.uses_sqs()) {
        attributes.visibility_ms = whole_seconds_ms(attributes.visibility_ms);
        attributes.delay_ms = whole_seconds_ms(attributes.delay_ms);
        attributes.receive_wait_ms -= attributes.receive_wait_ms % 1000;
    }
    add_size_limits(plan, queue, attributes);
    if (has_partitions(plan, queue)) attributes.partitions = static_cast<uint64_t>(one_of(10, {2, 3}));
    if (plan.short_retention != 0 && (queue == 0 || queue == queue_numbers::fifo_a || one_of(11, {0, 1, 1}) == 1)) {
        attributes.retention_ms = shortest_retention_ms;
    }
    if (is_fifo_queue(queue)) {
        attributes.content_deduplication = static_cast<uint8_t>(one_of(12, {0, 1, 1}));
        attributes.group_deduplication = static_cast<uint8_t>(one_of(13, {0, 1}));
    } else if (plan.priorities != 0) {
        attributes.priority_levels = static_cast<uint8_t>(
            is_dead_letter_queue(queue) ? one_of(14, {1, 2, 3}) : one_of(14, {3, 3, 3, limits::priority_levels_max}));
    }
    if (plan.dead_letters != 0 && !is_dead_letter_queue(queue)) {
        attributes.receives_max = static_cast<uint16_t>(one_of(15, {1, 2, 2, 3}));
        settings.dead_letter_queue = usual_dead_letter_queue(queue);
    }
    return settings;
}

}  // namespace quern::harness
