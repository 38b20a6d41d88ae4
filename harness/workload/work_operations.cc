// Draws a client's next operation and turns it into a call.
#include <algorithm>
#include <bit>
#include <cstring>

#include "harness/workload/queue_requests.h"
#include "harness/workload/sqs/sqs_client.h"
#include "harness/workload/texts.h"
#include "harness/workload/work_client.h"
#include "system/base/checksum.h"
#include "system/base/limits.h"
#include "system/metadata/validate.h"

namespace quern::harness {

namespace {

constexpr size_t used_kept_max = 32;
constexpr size_t content_header_bytes = unique_message_bytes;
// From this size on, the attributes are part of it, so that messages can have exactly a queue's maximum size.
constexpr size_t size_includes_attributes_from = 1'000;

}  // namespace

// Gives the draws of one operation.
class WorkClient::Dice {
public:
    Dice(uint64_t seed, uint64_t client, uint64_t ordinal) : random_(draw(seed, Concern::operation, client, ordinal)) {}
    uint64_t below(uint64_t bound) { return random_.below(bound); }
    int64_t up_to(int64_t most) { return static_cast<int64_t>(random_.below(static_cast<uint64_t>(most) + 1)); }
    bool per_cent(int64_t part) { return static_cast<int64_t>(random_.below(100)) < part; }
    template <typename T>
    T one_of(std::initializer_list<T> values) {
        return values.begin()[below(values.size())];
    }

private:
    Prng random_;
};

void WorkClient::act(uint32_t hand) {
    PlannedOperation planned;
    Operation op;
    wire::Request request;
    if (!draw_operation(planned) || !build(planned, op, request)) return schedule(hand);
    planned.protocol = op.protocol;
    if (!op.is_sqs()) planned.variant = 0;
    if (written_ != nullptr) (*written_)(planned);
    submit(planned, std::move(op), std::move(request), [this, hand](const Operation&) { schedule(hand); }, {});
}

bool WorkClient::draw_operation(PlannedOperation& planned) {
    planned.client = identity_.number;
    planned.ordinal = next_ordinal_++;
    planned.at_ns = host_.now_ns() - began_ns_;
    if (mix_.begin(planned)) return true;
    Dice dice(plan_.seed, identity_.number, planned.ordinal);
    planned.queue = dice.below(static_cast<uint64_t>(plan_.queues));
    planned.kind = choose(dice);
    if (mix_.is_on()) mix_.choose_target(planned);
    if (!draw_arguments(planned, dice)) return false;
    if (mix_.is_on()) mix_.add_features(planned);
    return true;
}

OpKind WorkClient::choose(Dice& dice) const {
    int64_t total = 0;
    for (const int64_t weight : plan_.weights) total += weight;
    auto point = static_cast<int64_t>(dice.below(static_cast<uint64_t>(std::max<int64_t>(1, total))));
    for (size_t i = 0; i < op_kind_count; ++i) {
        if (point < plan_.weights[i]) return static_cast<OpKind>(i);
        point -= plan_.weights[i];
    }
    return OpKind::receive;
}

bool WorkClient::draw_arguments(PlannedOperation& planned, Dice& dice) {
    switch (planned.kind) {
        case OpKind::send: draw_bodies(planned, dice); return true;
        case OpKind::receive: draw_receive(planned, dice); return true;
        case OpKind::remove:
        case OpKind::change_visibility: return draw_receipts(planned, dice);
        case OpKind::peek:
            planned.messages_max = static_cast<uint32_t>(1 + dice.below(10));
            planned.from_seq = dice.below(3) * 5;
            return true;
        case OpKind::set_attributes:
            // Any queue may get attributes of another one.
            planned.like_queue = dice.below(50);
            planned.mask = metadata::attribute_mask_all() & ~metadata::ordered_mask() &
                           static_cast<uint32_t>(dice.below(uint64_t{1} << 32));
            return planned.mask != 0;
        case OpKind::grant:
        case OpKind::revoke: return !identity_.subject.empty();
        case OpKind::purge:
        case OpKind::status:
        case OpKind::create_queue:
        case OpKind::delete_queue:
        case OpKind::redrive:
        case OpKind::cancel_redrive:
        case OpKind::list_redrives:
        case OpKind::tag:
        case OpKind::untag:
        case OpKind::list_tags:
        case OpKind::lookup:
        case OpKind::list_queues:
        case OpKind::list_sources:
        case OpKind::add_permission:
        case OpKind::remove_permission:
        case OpKind::bad_request: return true;
        case OpKind::change_members: return false;  // the product has no such request
        case OpKind::count: break;
    }
    QUERN_UNREACHABLE();
}

uint32_t WorkClient::draw_size(Dice& dice) const {
    const int64_t most = plan_.body_bytes_max;
    switch (dice.below(20)) {
        case 0: return 0;
        case 1: return static_cast<uint32_t>(dice.below(content_header_bytes));
        case 2: return static_cast<uint32_t>(1'023 + dice.below(3));  // about the least maximum of a queue
        case 3: return static_cast<uint32_t>(most);
        case 4: return static_cast<uint32_t>(most + dice.up_to(most));
        default: return static_cast<uint32_t>(content_header_bytes) + static_cast<uint32_t>(dice.up_to(most / 4));
    }
}

void WorkClient::draw_bodies(PlannedOperation& planned, Dice& dice) const {
    const auto most = static_cast<uint64_t>(plan_.batch_max);
    const uint64_t count = dice.below(3) > 0 ? 1 : 1 + dice.below(most);
    for (uint64_t i = 0; i < count; ++i) {
        PlannedBody body;
        body.size_bytes = draw_size(dice);
        if (dice.below(4) == 0) body.delay_ms = dice.up_to(plan_.delay_ms_max);
        planned.bodies.push_back(body);
    }
}

void WorkClient::draw_receive(PlannedOperation& planned, Dice& dice) const {
    planned.messages_max = static_cast<uint32_t>(dice.one_of<uint64_t>({1, 1, 2, 10, 1 + dice.below(30)}));
    if (planned.messages_max > 28) planned.messages_max = limits::receive_entries_max;
    planned.wait_ms = dice.one_of<int64_t>({-1, 0, 0, dice.up_to(plan_.wait_ms_max)});
    planned.visibility_ms =
        dice.one_of<int64_t>({-1, -1, dice.up_to(plan_.visibility_ms_max), dice.up_to(200), plan_.visibility_ms_max});
}

// Takes the oldest or some other receipt that is held, or one that was used before.
WorkClient::Held WorkClient::take_receipt(Dice& dice) {
    const bool again = !used_.empty() && (held_.empty() || dice.per_cent(plan_.stale_per_cent));
    if (again) return used_[dice.below(used_.size())];
    size_t at = dice.below(3) == 0 ? dice.below(held_.size()) : 0;
    // FIFO groups advance only by deletes that come in time.
    if (mix_.is_on() && dice.below(3) > 0) at = held_.size() - 1;
    Held taken = held_[at];
    held_.erase(held_.begin() + static_cast<std::ptrdiff_t>(at));
    used_.push_back(taken);
    if (used_.size() > used_kept_max) used_.pop_front();
    return taken;
}

bool WorkClient::draw_receipts(PlannedOperation& planned, Dice& dice) {
    if (held_.empty() && used_.empty()) return false;
    const uint64_t most = std::min<uint64_t>(10, static_cast<uint64_t>(plan_.batch_max));
    const uint64_t count = dice.below(2) == 0 ? 1 : 1 + dice.below(most);
    for (uint64_t i = 0; i < count && !(held_.empty() && used_.empty()); ++i) {
        const Held held = take_receipt(dice);
        // A request is about one queue. Rarely a receipt of another queue is mixed in.
        if (i == 0 && !dice.per_cent(plan_.forged_per_cent)) {
            planned.queue = queue_number(held.queue).value();
        }
        if (held.queue != queue_name(planned.queue) && !dice.per_cent(plan_.forged_per_cent)) {
            held_.push_back(held);
            continue;
        }
        PlannedReceipt receipt;
        receipt.ordinal = held.name.first;
        receipt.part = held.name.second;
        if (dice.per_cent(plan_.forged_per_cent)) {
            receipt.flip_mask = static_cast<uint8_t>(1 + dice.below(255));
            receipt.flip_byte = static_cast<int32_t>(dice.below(held.bytes.size()));
        }
        receipt.visibility_ms =
            dice.one_of<int64_t>({0, 0, dice.up_to(plan_.visibility_ms_max), plan_.visibility_ms_max});
        planned.receipts.push_back(receipt);
        // A lease that was changed is still held.
        if (planned.kind == OpKind::change_visibility && receipt.flip_byte < 0) held_.push_back(held);
    }
    return !planned.receipts.empty();
}

// --- calls ------------------------------------------------------------------------------------------

bool WorkClient::build(const PlannedOperation& planned, Operation& op, wire::Request& request) {
    if (!build_arguments(planned, op, request)) return false;
    op.protocol = plan_.uses_sqs() && host_.sqs_port() != 0 ? planned.protocol : Protocol::native;
    if (op.is_sqs() && !SqsClient::can_express(op, request)) op.protocol = Protocol::native;
    if (!op.is_sqs() && op.kind == OpKind::list_redrives) op.messages_max = 0;  // a status shows them all
    return op.is_sqs() || !is_sqs_only(op.kind);
}

bool WorkClient::build_arguments(const PlannedOperation& planned, Operation& op, wire::Request& request) {
    op.ordinal = planned.ordinal;
    op.kind = planned.kind;
    op.messages_max = planned.kind == OpKind::receive || planned.kind == OpKind::peek ? planned.messages_max : 0;
    op.queue = request.queue_name = queue_name(planned.queue);
    switch (planned.kind) {
        case OpKind::send: build_send(planned, op, request); return true;
        case OpKind::receive:
            op.wait_ms = planned.wait_ms >= 0 ? planned.wait_ms : plan_.wait_ms_max;
            op.visibility_ms = planned.visibility_ms;
            op.default_wait = planned.wait_ms < 0;
            op.attempt_id = id_text('a', planned.attempt);
            request.operation = wire::ReceiveRequest{planned.messages_max, planned.wait_ms, planned.visibility_ms,
                                                     false, op.attempt_id};
            return true;
        case OpKind::remove:
        case OpKind::change_visibility: return build_receipts(planned, op, request);
        case OpKind::purge: request.operation = wire::PurgeRequest{}; return true;
        case OpKind::peek:
            request.operation = wire::PeekRequest{MessageSeq(planned.from_seq), op.messages_max};
            return true;
        case OpKind::grant:
        case OpKind::revoke:
            if (identity_.subject.empty()) return false;
            build_access(op, request);
            return true;
        default: return build_queue_request(plan_, planned, op, request);
    }
}

Buffer WorkClient::content(uint32_t ordinal, size_t part, size_t size) const {
    if (plan_.uses_sqs()) {
        const std::string header = header_text({identity_.number, ordinal, static_cast<uint32_t>(part)});
        return Buffer::copy_of(body_text(header, std::max<size_t>(size, 1)));
    }
    const uint64_t words[2] = {uint64_t{identity_.number} << 32 | ordinal, part};
    static_assert(content_header_bytes == sizeof words && std::endian::native == std::endian::little);
    Prng filler(draw(plan_.seed, Concern::content, words[0], words[1]));
    // Some contents are zeros, like the parts of a disk that nobody has written to.
    const bool blank = bounded(draw(plan_.seed, Concern::content, words[0], ~words[1]), 16) == 0;
    MutableBuffer bytes(size);
    for (size_t at = 0; at < size; at += sizeof(uint64_t)) {
        const uint64_t word = at < content_header_bytes ? words[at / sizeof(uint64_t)] : blank ? 0 : filler.next();
        std::memcpy(bytes.data() + at, &word, std::min(sizeof word, size - at));
    }
    return std::move(bytes).freeze();
}

queue::SendEntry WorkClient::build_message(uint32_t ordinal, uint32_t part, const PlannedBody& body,
                                           SentMessage& sent) {
    sent.delay_ms = body.delay_ms;
    sent.group_id = id_text('g', body.group);
    sent.dedup_id = id_text('d', body.dedup);
    sent.priority = body.priority;
    client::OutgoingMessage message;
    if (body == PlannedBody{body.size_bytes, body.delay_ms}) {
        message = client::OutgoingMessage::of(content(ordinal, part, body.size_bytes));
    } else {
        // Attributes follow from the body's header, so that a receiver can tell which ones it should have.
        const bool has_header = body.size_bytes >= unique_message_bytes || body.same != 0;
        const std::string header = header_text({identity_.number, ordinal, part, has_header ? body.attributes : 0u});
        const std::string attributes = attributes_text(header, body.size_bytes);
        const size_t size =
            body.size_bytes - (body.size_bytes >= size_includes_attributes_from ? attributes.size() : 0);
        const std::string text =
            body_text(body.same == 0 ? header : header_text({0, body.same}), std::max<size_t>(size, 1));
        message = client::OutgoingMessage::of(text, {sent.group_id, sent.dedup_id, sent.priority}, attributes);
    }
    const ByteSpan bytes = contents_.emplace_back(std::move(message.content)).span();
    sent.size_bytes = static_cast<uint32_t>(bytes.size() - message.label_bytes);
    sent.hash = hash64(bytes.first(sent.size_bytes));
    sent.body_hash = message.body_bytes == sent.size_bytes ? sent.hash : hash64(bytes.first(message.body_bytes));
    return {bytes, message.body_bytes, body.delay_ms, message.label_bytes};
}

void WorkClient::build_send(const PlannedOperation& planned, Operation& op, wire::Request& request) {
    wire::SendRequest send;
    for (uint32_t i = 0; i < planned.bodies.size(); ++i) {
        send.entries.push_back(build_message(planned.ordinal, i, planned.bodies[i], op.sent.emplace_back()));
    }
    request.operation = std::move(send);
}

bool WorkClient::build_receipts(const PlannedOperation& planned, Operation& op, wire::Request& request) {
    wire::DeleteRequest deletion;
    wire::ChangeVisibilityRequest change;
    for (const PlannedReceipt& receipt : planned.receipts) {
        const auto held = received_.find({receipt.ordinal, receipt.part});
        if (held == received_.end()) continue;
        wire::ReceiptBytes bytes = held->second.bytes;
        ReceiptUse use;
        if (receipt.flip_byte >= 0 && static_cast<size_t>(receipt.flip_byte) < bytes.size()) {
            bytes[static_cast<size_t>(receipt.flip_byte)] ^= receipt.flip_mask;
            use.genuine = false;
        }
        use.receipt = peek_receipt(bytes);
        use.visibility_ms = receipt.visibility_ms;
        op.receipts.push_back(use);
        deletion.receipts.push_back(bytes);
        change.entries.push_back({bytes, use.visibility_ms, error_text(receipt.error)});
    }
    if (op.receipts.empty()) return false;
    if (op.kind == OpKind::remove) {
        request.operation = std::move(deletion);
    } else {
        request.operation = std::move(change);
    }
    return true;
}

void WorkClient::build_access(Operation& op, wire::Request& request) {
    op.subject = identity_.subject;
    wire::GrantRequest grant;
    grant.user = identity_.subject;
    grant.grant.actions = metadata::all_actions;
    grant.revoke = op.kind == OpKind::revoke;
    request.queue_name.clear();
    request.operation = std::move(grant);
}

}  // namespace quern::harness
