#include "system/wire/client_release.h"

#include <algorithm>
#include <cstring>

#include "system/base/feature_level.h"
#include "system/metadata/validate.h"
#include "system/wire/client_codec_internal.h"

namespace quern::wire {

namespace {

using metadata::Action;

bool first_release_knows(ErrorCode code) {
    using enum ErrorCode;
    const auto within = [code](ErrorCode first, ErrorCode last) { return code >= first && code <= last; };
    return within(ok, not_supported) || within(queue_does_not_exist, session_expired) ||
           within(unauthenticated, user_already_exists) || within(not_leader, group_does_not_exist) ||
           within(protocol_error, unsupported_operation);
}

// Keeps whether a retry may help.
ErrorCode first_release_code(ErrorCode code) {
    if (first_release_knows(code)) return code;
    return error_info(code).retryable ? ErrorCode::unavailable : ErrorCode::invalid_argument;
}

bool needs_second_release(const Request& request) {
    const Operation& operation = request.operation;
    if (request.first_attempt || request.parts_known || needs_ordered_level(operation)) return true;
    if (operation.index() > Operation(TransferLeaderRequest{}).index()) return true;
    if (const auto* create = std::get_if<CreateQueueRequest>(&operation))
        return create->attributes.has_rules() || create->attributes.partitions != 1 || create->policies;
    const auto* set = std::get_if<SetAttributesRequest>(&operation);
    return set != nullptr && (set->mask & (metadata::ordered_mask() | metadata::partitions_mask())) != 0;
}

// The second release omits `first_attempt` only when it retries a change. Such a retry has `begun` if, and only if, it
// names its queue by name.
bool may_be_retry_of_second_release(const Request& request) {
    const bool changes = mutates(request.operation) || std::holds_alternative<TransferLeaderRequest>(request.operation);
    const bool by_name = !request.queue && !request.queue_name.empty();
    return changes && by_name == (request.begun.ms > 0);
}

// Rewrites the body of a response for the first release. Unless `certain`, the second must be able to use it, too.
struct FirstReleaseBody {
    Response& response;
    bool certain;

    void reduce(metadata::QueueRecord& record) const {
        QueueAttributes& now = record.attributes;
        now = {.message_bytes_max = now.message_bytes_max,
               .queue_messages_max = now.queue_messages_max,
               .queue_bytes_max = now.queue_bytes_max,
               .overflow = now.overflow,
               .visibility_ms = now.visibility_ms,
               .delay_ms = now.delay_ms,
               .retention_ms = now.retention_ms,
               .receive_wait_ms = now.receive_wait_ms,
               .leased_messages_max = now.leased_messages_max};
        record.parts = {};
        record.policies = {};
        // With such a name one release needs the mark in `state` that the other rejects.
        if (!certain && metadata::is_fifo_name(record.name.name)) record.name.name.clear();
    }
    // The first release would take the metadata for attributes.
    void reduce(ReceivedMessage& message) const {
        if (!certain) return;
        message.content = message.content.slice(0, message.content.size() - std::exchange(message.label_bytes, 0));
    }

    void operator()(QueueResponse& body) const { reduce(body.record); }
    void operator()(QueueStatusResponse& body) const { reduce(body.record); }
    void operator()(ReceiveResponse& body) const {
        for (ReceivedMessage& message : body.messages) reduce(message);
    }
    void operator()(PeekResponse& body) const {
        for (PeekResponse::Message& one : body.messages) reduce(one.message);
    }
    void operator()(SendResponse& body) const {
        // An entry's result has no text, so the reason goes into the error of the whole request.
        const auto is_paused = [](const queue::SendResult& result) { return result.error == ErrorCode::queue_paused; };
        if (!body.results.empty() && std::ranges::all_of(body.results, is_paused))
            response.error = Error(ErrorCode::queue_paused, "sends to the queue are paused");
        for (queue::SendResult& result : body.results) result.error = first_release_code(result.error);
    }
    void operator()(DeleteResponse& body) const {
        std::ranges::transform(body.results, body.results.begin(), first_release_code);
    }
    void operator()(ChangeVisibilityResponse& body) const {
        std::ranges::transform(body.results, body.results.begin(), first_release_code);
    }
    void operator()(ListUsersResponse& body) const {
        for (ListUsersResponse::User& user : body.users) {
            for (metadata::Grant& grant : user.grants) grant.actions &= metadata::all_actions;
            std::erase_if(user.grants, [](const metadata::Grant& grant) { return grant.actions == 0; });
        }
    }
    // A lost node is one whose replicas are moved away, and that is not reachable.
    void operator()(ClusterStatusResponse& body) const {
        using State = metadata::NodeStateKind;
        for (ClusterStatusResponse::Node& node : body.nodes) {
            if (node.record.state == State::lost) node.record.state = State::draining;
        }
    }
    template <typename Unchanged>
    void operator()(Unchanged&) const {}
};

// Removes the mark that the encoder adds to the `state` of a FIFO queue's record.
Buffer without_state_mark(const Buffer& head) {
    MutableBuffer copy(head.size());
    std::memcpy(copy.data(), head.data(), head.size());
    const fb::Response& response = *flatbuffers::GetRoot<fb::Response>(copy.data());
    const fb::QueueRecord* record = nullptr;
    if (const auto* changed = response.body_as_QueueResponse()) record = changed->record();
    if (const auto* status = response.body_as_QueueStatusResponse()) record = status->record();
    if (record == nullptr) return head;
    const auto* start = reinterpret_cast<const uint8_t*>(record);
    const size_t field =
        reinterpret_cast<const flatbuffers::Table*>(start)->GetOptionalFieldOffset(fb::QueueRecord::VT_STATE);
    if (field == 0) return head;
    copy.data()[static_cast<size_t>(start - copy.data()) + field] &= 1;
    return std::move(copy).freeze();
}

// Spares the common case, messages without metadata, a copy of their bodies.
bool is_plain_delivery(const Buffer& head) {
    const auto root = Root<fb::Response>::read(head.span(), "QRSP");
    const fb::ReceiveResponse* received = root ? (*root)->body_as_ReceiveResponse() : nullptr;
    return received != nullptr && received->label_bytes() == nullptr && (*root)->error() == nullptr;
}

Buffer in_one_piece(const Encoded& encoded) {
    MutableBuffer whole(encoded.head.size() + encoded.attachments.size());
    uint8_t* next = std::ranges::copy(encoded.head.span(), whole.data()).out;
    for (const Buffer& part : encoded.attachments.parts()) next = std::ranges::copy(part.span(), next).out;
    return std::move(whole).freeze();
}

}  // namespace

ClientRelease::ClientRelease(uint16_t protocol_version, bool encrypted) {
    if (protocol_version == 1) state_ = encrypted ? State::second : State::undecided;
}

void ClientRelease::classify(const Request& request) {
    if (needs_second_release(request)) {
        state_ = State::second;
    } else if (!may_be_retry_of_second_release(request)) {
        state_ = State::first;
    }
}

metadata::Grant ClientRelease::intended_grant(const GrantRequest& request, uint32_t level) const {
    metadata::Grant grant = request.grant;
    if (state_ == State::current || grant.actions != metadata::all_actions) return grant;
    // Neither release names `observe` when it revokes everything.
    if (request.revoke && level >= operated_level) grant.actions |= action_bit(Action::observe);
    // In the first release "all" included `administer`, which had no effect with a prefix.
    if (!request.revoke && may_be_first() && !grant.queue_prefix.empty()) grant.actions = metadata::queue_actions;
    return grant;
}

Encoded ClientRelease::readable(Encoded response) const {
    if (!may_be_first() || is_plain_delivery(response.head)) return response;
    Result<Response> decoded = decode_response(in_one_piece(response), static_cast<uint32_t>(response.head.size()));
    // Only a client that may be of the second release is sent a list of partitions, and it needs the error as it is.
    if (!decoded || std::holds_alternative<PartsResponse>(decoded->body)) return response;
    std::visit(FirstReleaseBody{*decoded, is_first()}, decoded->body);
    if (Error& error = decoded->error; !first_release_knows(error.code)) {
        error.detail = std::string(error_name(error.code)) + ": " + error.detail;
        error.code = first_release_code(error.code);
    }
    Encoded encoded = encode(*decoded);
    encoded.head = without_state_mark(encoded.head);
    return encoded;
}

Error client_too_old(std::string_view feature) {
    return Error(ErrorCode::protocol_version, "upgrade this client: it does not support " + std::string(feature));
}

bool first_partition_suffices(const Operation& operation, const metadata::Parts& parts) {
    // The first partition never closes, so it takes any send.
    if (parts.all.size() <= 1 || std::holds_alternative<SendRequest>(operation)) return true;
    const auto is_of_first = [&parts](const ReceiptBytes& receipt) {
        return queue::queue_of_receipt(receipt) == parts.all.front().id;
    };
    if (const auto* deletion = std::get_if<DeleteRequest>(&operation))
        return std::ranges::all_of(deletion->receipts, is_of_first);
    const auto* change = std::get_if<ChangeVisibilityRequest>(&operation);
    return change != nullptr &&
           std::ranges::all_of(change->entries, is_of_first, &ChangeVisibilityRequest::Entry::receipt);
}

}  // namespace quern::wire
