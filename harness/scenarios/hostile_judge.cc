#include "harness/scenarios/hostile_judge.h"

#include <utility>

#include <fmt/format.h>

#include "harness/testbed/judging.h"
#include "harness/workload/work_client.h"
#include "system/base/checksum.h"

namespace quern::harness {

namespace {

using hostile::Role;
using hostile::user_name;

// --- what goes into the history -----------------------------------------------------------------------

void tell(Operation& op, const wire::SendRequest& send) {
    op.kind = OpKind::send;
    for (const queue::SendEntry& entry : send.entries) {
        SentMessage sent;
        const size_t label_bytes = std::min<size_t>(entry.label_bytes, entry.content.size());
        sent.hash = hash64(entry.content.first(entry.content.size() - label_bytes));
        sent.size_bytes = static_cast<uint32_t>(entry.content.size());
        sent.delay_ms = entry.delay_ms;
        op.sent.push_back(std::move(sent));
    }
}
void tell(Operation& op, const wire::ReceiveRequest& receive) {
    op.kind = OpKind::receive;
    op.messages_max = receive.messages_max;
    op.wait_ms = receive.wait_ms;
    op.visibility_ms = receive.visibility_ms;
}
void tell(Operation& op, const wire::DeleteRequest& deletion) {
    op.kind = OpKind::remove;
    for (const wire::ReceiptBytes& receipt : deletion.receipts) op.receipts.push_back({peek_receipt(receipt)});
}
void tell(Operation& op, const wire::ChangeVisibilityRequest& change) {
    op.kind = OpKind::change_visibility;
    for (const auto& entry : change.entries) {
        op.receipts.push_back({peek_receipt(entry.receipt), true, entry.visibility_ms});
    }
}
void tell(Operation& op, const wire::CreateQueueRequest& create) {
    op.kind = OpKind::create_queue;
    op.attributes = create.attributes;
}
void tell(Operation& op, const wire::PurgeRequest&) { op.kind = OpKind::purge; }
void tell(Operation& op, const wire::PeekRequest&) { op.kind = OpKind::peek; }
void tell(Operation& op, const wire::QueueStatusRequest&) { op.kind = OpKind::status; }
void tell(Operation& op, const wire::DeleteQueueRequest&) { op.kind = OpKind::delete_queue; }
void tell(Operation& op, const wire::SetAttributesRequest&) { op.kind = OpKind::set_attributes; }
void tell(Operation& op, const wire::ListQueuesRequest& list) {
    op.kind = list.account.empty() ? OpKind::count : OpKind::grant;  // other accounts' are for administrators
}
template <typename Other>
void tell(Operation& op, const Other&) {
    op.kind = OpKind::grant;  // stands for anything that only administrators may do
}

// --- how an answer will be judged ---------------------------------------------------------------------

constexpr uint64_t must_be_refused = 1u << 8;
constexpr uint64_t brings_messages = 1u << 9;
constexpr uint64_t expires_too_late = 1u << 10;

// True if the token expires so late that no clock can be the reason.
bool too_late(const wire::Request& request, int64_t now_ns) {
    constexpr int64_t year_ms = 365ll * 24 * 3600 * 1000;
    const Token& token = request.token;
    const int64_t latest_ms = (sim::world_epoch.ns + now_ns) / 1'000'000 + year_ms;
    return wire::mutates(request.operation) && token.session && token.expires != ClusterTime::never() &&
           token.expires.ms > latest_ms;
}

// True if the role may do this with a queue that honest clients use. Then it is recorded in the history; everything
// else must have no effect.
bool may(Role role, OpKind kind, const std::string& queue) {
    if (kind == OpKind::count) return false;
    const bool first = queue == queue_name(0);
    if (role == Role::sender) return first && kind == OpKind::send;
    if (role == Role::tenant) return kind == OpKind::create_queue && !queue.starts_with(hostile::own_prefix);
    return first && (kind == OpKind::receive || kind == OpKind::remove || kind == OpKind::change_visibility);
}

}  // namespace

// Records the request in the history. Its outcome stays unknown there, since an answer to a reused token may belong
// to another request.
uint64_t HostileJudge::asked(Role role, const wire::Request& request) {
    Operation op;
    std::visit([&op](const auto& operation) { tell(op, operation); }, request.operation);
    const OpKind kind = op.kind;
    const bool receives = kind == OpKind::receive;
    // The id may be that of the queue that honest clients use. A create ignores it.
    const bool by_id = request.queue && kind != OpKind::create_queue;
    const std::string queue = op.queue = by_id ? queue_name(0) : request.queue_name;
    const bool allowed = may(role, kind, queue);
    // One receive that may take effect at any time says as much as thousands of them.
    if (allowed && !(receives && std::exchange(receive_told_, true))) {
        op.client = first_client + static_cast<uint32_t>(role);
        op.ordinal = ordinals_++;
        op.hostile = true;
        mark_genuine(op, request);
        bed_.recorder().invoke(std::move(op));
    }
    const bool others = kind == OpKind::grant || !queue.starts_with(hostile::own_prefix);
    const bool judged = kind != OpKind::count && !request.queue && others;
    return static_cast<uint64_t>(role) | (judged && !allowed ? must_be_refused : 0) | (receives ? brings_messages : 0) |
           (too_late(request, bed_.now().ns) ? expires_too_late : 0);
}

void HostileJudge::mark_genuine(Operation& op, const wire::Request& request) const {
    const auto* deletion = std::get_if<wire::DeleteRequest>(&request.operation);
    const auto* change = std::get_if<wire::ChangeVisibilityRequest>(&request.operation);
    if (deletion == nullptr && change == nullptr) return;
    for (size_t i = 0; i < op.receipts.size(); ++i) {
        const wire::ReceiptBytes& receipt = deletion != nullptr ? deletion->receipts[i] : change->entries[i].receipt;
        op.receipts[i].genuine = receipts_.contains(receipt);
    }
}

void HostileJudge::on_answer(uint64_t number, const Result<wire::Response>& response) {
    if (!response) return;
    const auto role = static_cast<Role>(number & 0xff);
    if ((number & must_be_refused) != 0 && response->error.code == ErrorCode::ok) {
        bed_.found("Q19", fmt::format("{} was given what it has no right to", user_name(role)));
    }
    if ((number & expires_too_late) != 0 && response->error.code == ErrorCode::ok) {
        bed_.found("H4", fmt::format("a token of {} is to be remembered for years", user_name(role)));
    }
    if ((number & brings_messages) != 0) check_rights(role, *response);
    check_size(*response);
}

void HostileJudge::check_size(const wire::Response& response) const {
    uint64_t bytes = 0;
    if (const auto* peeked = std::get_if<wire::PeekResponse>(&response.body)) {
        for (const auto& each : peeked->messages) bytes += each.message.content.size();
    } else if (const auto* received = std::get_if<wire::ReceiveResponse>(&response.body)) {
        for (const wire::ReceivedMessage& each : received->messages) bytes += each.content.size();
    }
    constexpr uint64_t most = limits::receive_bytes_max + limits::message_bytes_max;
    if (bytes <= most) return;
    bed_.found("H4",
               fmt::format("an answer brings {} bytes of messages; {} are the most", bytes, limits::receive_bytes_max));
}

// Q19: a user that lost the right to receive gets nothing that was sent two seconds later or more, however long its
// poll has waited.
void HostileJudge::check_rights(Role role, const wire::Response& response) {
    const auto* received = std::get_if<wire::ReceiveResponse>(&response.body);
    if (received == nullptr) return;
    for (const wire::ReceivedMessage& message : received->messages) receipts_.insert(message.receipt);
    const int64_t revoked_ns = revoked_ns_[static_cast<size_t>(role)];
    if (revoked_ns == 0 || check_options(bed_.plan(), faults_.faults()).started_wall_ms == 0) return;
    for (const wire::ReceivedMessage& message : received->messages) {
        const int64_t sent_ns = message.sent.ms * 1'000'000 - sim::world_epoch.ns;
        if (sent_ns <= revoked_ns + revocation_time.ns) continue;
        return bed_.found("Q19", fmt::format("{} received a message that was sent {} ms after its rights were taken",
                                             user_name(role), (sent_ns - revoked_ns) / 1'000'000));
    }
}

}  // namespace quern::harness
