// The features of sends, receives and visibility changes.
#include <algorithm>

#include "harness/workload/feature_mix.h"
#include "harness/workload/queues.h"

namespace quern::harness {

namespace {

constexpr size_t sqs_batch_max = 10;
constexpr int64_t sqs_wait_ms_max = 20'000;
constexpr int64_t beyond_retention_ms = 62'000;

}  // namespace

// A lease or delay may outlast the shortest retention only if it ends with the faults, or the drain would wait for it.
bool FeatureMix::can_outlast_retention(const PlannedOperation& planned) const {
    return plan_.short_retention != 0 && planned.at_ns / 1'000'000 + beyond_retention_ms <= plan_.chaos_ms;
}

void FeatureMix::add_to_send(PlannedOperation& planned) {
    add_batch_limits(planned);
    const bool fifo = is_fifo_queue(planned.queue);
    const bool by_content = fifo && usual_settings(plan_, planned.queue).attributes.content_deduplication != 0;
    // SQS has no priorities.
    if (!fifo && plan_.priorities != 0 && plan_.native == 0 && random_.chance(1, 3))
        set_protocol(planned, Protocol::native);
    for (PlannedBody& body : planned.bodies) {
        if (plan_.uses_sqs()) body.size_bytes = std::max<uint32_t>(body.size_bytes, 1);
        if (plan_.message_attributes != 0 && body.size_bytes >= unique_message_bytes && random_.chance(1, 2)) {
            body.attributes = one_of<uint8_t>({1, 2, 2, 3, 4, planned_attributes_max});
        }
        fifo ? add_to_fifo_message(planned, by_content, body) : add_to_standard_message(planned, body);
        if (planned.protocol != Protocol::native) body.delay_ms = whole_seconds_ms(body.delay_ms);
    }
}

void FeatureMix::add_batch_limits(PlannedOperation& planned) {
    const uint64_t lot = random_.below(300);
    if (lot == 0 && planned.protocol == Protocol::native) {
        planned.bodies.clear();
    } else if (lot < 6) {
        planned.bodies.assign(sqs_batch_max, {unique_message_bytes});
    } else if (lot < 10 && plan_.body_bytes_max > 100'000) {
        planned.bodies.assign(1, {one_of<uint32_t>({262'144, 262'145, limits::message_bytes_max})});
    }
    if (planned.protocol != Protocol::native && planned.bodies.size() > sqs_batch_max)
        planned.bodies.resize(sqs_batch_max);
}

void FeatureMix::add_to_fifo_message(const PlannedOperation& planned, bool by_content, PlannedBody& body) {
    if (planned.protocol != Protocol::native || random_.chance(3, 4)) body.delay_ms = -1;
    body.group = random_.chance(1, 300) ? 0 : one_of<uint32_t>({1, 1, 1, 2, 2, 3, 5, 6});
    // All clients share a few ids that change every two seconds, so that first uses race. Some repeat an old one.
    const auto period = static_cast<uint64_t>(planned.at_ns / 2'000'000'000);
    const uint64_t shared = 1 + 2 * (random_.chance(1, 4) ? random_.below(period + 1) : period) + random_.below(2);
    if (!random_.chance(by_content ? 150 : 1, 300)) {
        body.dedup = static_cast<uint32_t>(random_.chance(1, 4) ? shared : random_.between(1'000'000, UINT32_MAX));
    }
    if (random_.chance(1, body.dedup == 0 ? 3 : 12)) {
        body.same = static_cast<uint32_t>(shared);
        body.size_bytes = 12;
    }
}

void FeatureMix::add_to_standard_message(PlannedOperation& planned, PlannedBody& body) {
    if (plan_.tenants != 0) body.group = one_of<uint32_t>({0, 0, 1, 1, 1, 1, 2, 2, 3, 5, 6});
    if (plan_.priorities != 0 && planned.protocol == Protocol::native) {
        body.priority = random_.chance(1, 25) ? one_of<uint8_t>({3, limits::priority_levels_max - 1})
                                              : one_of<uint8_t>({0, 0, 1, 1, 2});
    }
    if (can_outlast_retention(planned) && random_.chance(1, 8)) {
        body.delay_ms = one_of<int64_t>({58'000, 59'999, 60'000, 61'000});
    }
}

void FeatureMix::add_to_receive(PlannedOperation& planned) {
    if (is_fifo_queue(planned.queue) && random_.chance(1, 3)) planned.attempt = one_of<uint32_t>({1, 1, 1, 5, 6});
    // Each of two clients abandons one message of each queue. More would block every FIFO group.
    if (planned.client <= 2 && can_outlast_retention(planned) && !is_dead_letter_queue(planned.queue) &&
        !long_leases_.contains(queue_name(planned.queue))) {
        planned.messages_max = 1;
        planned.attempt = 0;
        planned.visibility_ms = plan_.chaos_ms - planned.at_ns / 1'000'000;
    }
    if (planned.protocol == Protocol::native) return;
    planned.messages_max = std::min<uint32_t>(planned.messages_max, sqs_batch_max);
    planned.visibility_ms = whole_seconds_ms(planned.visibility_ms);
    if (planned.wait_ms > 0) planned.wait_ms = std::min(planned.wait_ms - planned.wait_ms % 1000, sqs_wait_ms_max);
}

void FeatureMix::add_to_receipts(PlannedOperation& planned) {
    for (PlannedReceipt& receipt : planned.receipts) {
        if (planned.protocol != Protocol::native) {
            receipt.visibility_ms = whole_seconds_ms(receipt.visibility_ms);
        } else if (plan_.dead_letters != 0 && random_.chance(1, 2)) {
            receipt.error = one_of<uint32_t>({1, 2, 5, 6});
        }
    }
}

}  // namespace quern::harness
