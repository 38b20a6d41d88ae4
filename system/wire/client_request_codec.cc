#include "system/wire/client_codec_internal.h"

namespace quern::wire {

namespace {

constexpr const char* client_request_identifier = "QREQ";

// --- encoding ---------------------------------------------------------------------------------------

EncodedOperation make_operation(FlatBufferBuilder& builder, const SendRequest& send) {
    const auto entries =
        builder.CreateVectorOfStructs<fb::SendEntry>(send.entries.size(), [&](size_t i, fb::SendEntry* to) {
            const queue::SendEntry& entry = send.entries[i];
            *to = fb::SendEntry(static_cast<uint32_t>(entry.content.size()), entry.body_bytes, entry.delay_ms);
        });
    const auto labels = make_label_bytes(builder, send.entries, &queue::SendEntry::label_bytes);
    return {fb::Operation::SendRequest,
            fb::CreateSendRequest(builder, entries, labels, send.may_expire_unseen).Union()};
}

EncodedOperation make_operation(FlatBufferBuilder& builder, const ReceiveRequest& receive) {
    const auto attempt = make_text_if_any(builder, receive.attempt);
    return {fb::Operation::ReceiveRequest,
            fb::CreateReceiveRequest(builder, receive.messages_max, receive.wait_ms, receive.visibility_ms,
                                     receive.question, attempt, receive.within_queue_wait)
                .Union()};
}

EncodedOperation make_operation(FlatBufferBuilder& builder, const DeleteRequest& deletion) {
    const auto receipts = builder.CreateVectorOfStructs<fb::ReceiptBytes>(
        deletion.receipts.size(),
        [&](size_t i, fb::ReceiptBytes* to) { *to = make_receipt_bytes(deletion.receipts[i]); });
    return {fb::Operation::DeleteRequest, fb::CreateDeleteRequest(builder, receipts).Union()};
}

EncodedOperation make_operation(FlatBufferBuilder& builder, const ChangeVisibilityRequest& change) {
    const auto entries = builder.CreateVectorOfStructs<fb::VisibilityEntry>(
        change.entries.size(), [&](size_t i, fb::VisibilityEntry* to) {
            *to = fb::VisibilityEntry(make_receipt_bytes(change.entries[i].receipt), change.entries[i].visibility_ms);
        });
    if (!change.has_errors())
        return {fb::Operation::ChangeVisibilityRequest,
                fb::CreateChangeVisibilityRequest(builder, entries, 0, change.renews_expired).Union()};
    const auto errors =
        make_texts(builder, change.entries, [](const auto& entry) { return std::string_view(entry.error); });
    return {fb::Operation::ReportErrors,
            fb::CreateChangeVisibilityRequest(builder, entries, errors, change.renews_expired).Union()};
}

EncodedOperation make_operation(FlatBufferBuilder& builder, const PurgeRequest&) {
    return {fb::Operation::PurgeRequest, fb::CreatePurgeRequest(builder).Union()};
}

EncodedOperation make_operation(FlatBufferBuilder& builder, const PeekRequest& peek) {
    return {fb::Operation::PeekRequest, fb::CreatePeekRequest(builder, peek.from.value, peek.messages_max).Union()};
}

EncodedOperation make_operation(FlatBufferBuilder& builder, const QueueStatusRequest& status) {
    return {fb::Operation::QueueStatusRequest,
            fb::CreateQueueStatusRequest(builder, status.record_only, status.for_change).Union()};
}

template <typename Admin>
EncodedOperation make_operation(FlatBufferBuilder& builder, const Admin& operation) {
    return make_admin(builder, operation);
}

size_t head_bytes_estimate(const Request& request) {
    size_t bytes = 192 + request.queue_name.size();
    if (const auto* send = std::get_if<SendRequest>(&request.operation)) {
        bytes += send->entries.size() * sizeof(fb::SendEntry);
    } else if (const auto* deletion = std::get_if<DeleteRequest>(&request.operation)) {
        bytes += deletion->receipts.size() * sizeof(fb::ReceiptBytes);
    } else if (const auto* change = std::get_if<ChangeVisibilityRequest>(&request.operation)) {
        bytes += change->entries.size() * sizeof(fb::VisibilityEntry);
    }
    return bytes;
}

Buffer encode_request_head(const Request& request) {
    FlatBufferBuilder builder(head_bytes_estimate(request));
    Offset<flatbuffers::String> name;
    if (!request.queue_name.empty()) name = make_text(builder, request.queue_name);
    const EncodedOperation operation =
        std::visit([&](const auto& o) { return make_operation(builder, o); }, request.operation);
    const fb::Token token = make_token(request.token);
    const auto root = fb::CreateRequest(builder, request.queue.value, name, request.token.session ? &token : nullptr,
                                        request.deadline_ms, operation.kind, operation.table, request.begun.ms,
                                        request.first_attempt, request.parts_known.value, request.token.sdk_call,
                                        request.leader_patience_ms, request.token.attempt.bits, request.is_topic);
    return finish(builder, root, client_request_identifier);
}

// Copies all contents of a send, one after another.
Buffer gather(const SendRequest& send) {
    size_t size = 0;
    for (const queue::SendEntry& entry : send.entries) size += entry.content.size();
    if (size == 0) return {};
    MutableBuffer contents(size);
    uint8_t* next = contents.data();
    for (const queue::SendEntry& entry : send.entries) {
        if (!entry.content.empty()) std::memcpy(next, entry.content.data(), entry.content.size());
        next += entry.content.size();
    }
    return std::move(contents).freeze();
}

// --- decoding ---------------------------------------------------------------------------------------

SendRequest read(Reader& reader, const fb::SendRequest& from, Pieces& contents) {
    SendRequest send;
    send.may_expire_unseen = from.may_expire_unseen();
    const size_t size = reader.count(from.entries());
    send.entries.reserve(size);
    const LabelBytes labels(reader, from.label_bytes(), size);
    for (size_t i = 0; i < size; ++i) {
        const fb::SendEntry& entry = *from.entries()->Get(Reader::index(i));
        reader.require(contents.can_take(entry.content_bytes()), "contents are too short");
        reader.require(entry.body_bytes() <= entry.content_bytes(), "a body is longer than its message");
        reader.require(entry.delay_ms() >= -1, "a delay is negative");
        const uint32_t label_bytes = labels.at(i, entry.content_bytes() - entry.body_bytes());
        if (!reader.ok()) break;
        send.entries.push_back(
            {contents.take_span(entry.content_bytes()), entry.body_bytes(), entry.delay_ms(), label_bytes});
    }
    return send;
}

ReceiveRequest read(Reader& reader, const fb::ReceiveRequest& from) {
    reader.require(from.wait_ms() >= -1, "a wait is negative");
    reader.require(from.visibility_ms() >= -1, "a visibility is negative");
    return {from.messages_max(),         from.wait_ms(),          from.visibility_ms(), from.question(),
            reader.text(from.attempt()), from.within_queue_wait()};
}

DeleteRequest read(Reader& reader, const fb::DeleteRequest& from) {
    DeleteRequest deletion;
    const size_t size = reader.count(from.receipts());
    deletion.receipts.resize(size);
    for (size_t i = 0; i < size; ++i) {
        deletion.receipts[i] = read_receipt_bytes(*from.receipts()->Get(Reader::index(i)));
    }
    return deletion;
}

ChangeVisibilityRequest read(Reader& reader, const fb::ChangeVisibilityRequest& from, bool with_errors) {
    ChangeVisibilityRequest change;
    change.renews_expired = from.renews_expired();
    const size_t size = reader.count(from.entries());
    std::vector<std::string> errors = reader.texts(with_errors ? from.errors() : nullptr);
    reader.require(!with_errors || errors.size() == size, "a change lacks its error");
    change.entries.resize(size);
    for (size_t i = 0; i < size; ++i) {
        const fb::VisibilityEntry& entry = *from.entries()->Get(Reader::index(i));
        change.entries[i] = {read_receipt_bytes(entry.receipt()), entry.visibility_ms()};
        if (i < errors.size()) change.entries[i].error = std::move(errors[i]);
        const int64_t least_ms = change.entries[i].error.empty() ? 0 : queue::lease_as_it_is;
        reader.require(entry.visibility_ms() >= least_ms, "a visibility is negative");
    }
    return change;
}

Result<Operation> read_operation(Reader& reader, const fb::Request& from, Pieces& contents) {
    switch (from.operation_type()) {
        case fb::Operation::SendRequest: return read(reader, *from.operation_as_SendRequest(), contents);
        case fb::Operation::ReceiveRequest: return read(reader, *from.operation_as_ReceiveRequest());
        case fb::Operation::DeleteRequest: return read(reader, *from.operation_as_DeleteRequest());
        case fb::Operation::ChangeVisibilityRequest:
            return read(reader, *from.operation_as_ChangeVisibilityRequest(), false);
        case fb::Operation::ReportErrors: return read(reader, *from.operation_as_ReportErrors(), true);
        case fb::Operation::PurgeRequest: return PurgeRequest{};
        case fb::Operation::PeekRequest: {
            const auto& peek = *from.operation_as_PeekRequest();
            return PeekRequest{MessageSeq(peek.from()), peek.messages_max()};
        }
        case fb::Operation::QueueStatusRequest: {
            const auto& status = *from.operation_as_QueueStatusRequest();
            return QueueStatusRequest{status.record_only(), status.for_change()};
        }
        case fb::Operation::RestoreMessagesRequest: {
            const size_t bytes = from.operation_as_RestoreMessagesRequest()->page_bytes();
            reader.require(contents.can_take(bytes), "the page is too short");
            return RestoreMessagesRequest{reader.ok() ? contents.take(bytes) : Buffer()};
        }
        case fb::Operation::ChangeSubscription:
            return ChangeSubscriptionRequest{std::make_shared<metadata::ChangeSubscription>(
                read_subscription_change(reader, *from.operation_as_ChangeSubscription()))};
        case fb::Operation::DiscardBacklogRequest: {
            const auto& discard = *from.operation_as_DiscardBacklogRequest();
            return DiscardBacklogRequest{{SubscriptionId(discard.subscription()), MessageSeq(discard.through())}};
        }
        default: return read_admin(reader, from);
    }
}

}  // namespace

Encoded encode(const Request& request) {
    const auto* send = std::get_if<SendRequest>(&request.operation);
    return encode(request, send == nullptr ? BufferChain() : BufferChain(gather(*send)));
}

Encoded encode(const Request& request, BufferChain contents) {
    if (const auto* restore = std::get_if<RestoreMessagesRequest>(&request.operation)) contents.append(restore->page);
    return {encode_request_head(request), std::move(contents)};
}

Result<Request> decode_request(const Buffer& body, uint32_t head_bytes) {
    if (head_bytes > body.size()) return fail(ErrorCode::protocol_error, "the head is cut off");
    auto root = Root<fb::Request>::read(body.span().first(head_bytes), client_request_identifier);
    if (!root) return fail(std::move(root.error()));
    const fb::Request& from = **root;
    Reader reader(head_bytes);
    Request request;
    request.queue = QueueId(from.queue());
    request.queue_name = reader.text(from.queue_name());
    request.token = read_token(from.token());
    request.token.sdk_call = request.token.session && from.sdk_call();
    if (request.token.sdk_call) request.token.attempt = {from.sdk_attempt()};
    request.deadline_ms = from.deadline_ms();
    reader.require(request.deadline_ms >= 0, "the deadline is negative");
    request.begun = ClusterTime{from.begun_ms()};
    request.first_attempt = from.first_attempt();
    request.parts_known = CatalogueVersion(from.parts_known());
    request.leader_patience_ms = from.leader_patience_ms();
    request.is_topic = from.is_topic();
    reader.require(request.begun.ms >= 0, "the time of the first attempt is negative");
    // A union's type without its table passes the Verifier.
    if (from.operation_type() != fb::Operation::NONE && from.operation() == nullptr) {
        return fail(ErrorCode::protocol_error, "the operation is missing");
    }
    Pieces contents(body.slice(head_bytes));
    Result<Operation> operation = read_operation(reader, from, contents);
    if (!operation) return fail(std::move(operation.error()));
    reader.require(contents.all_taken(), "contents are left over");
    if (!reader.ok()) return reader.failure();
    request.operation = std::move(*operation);
    return request;
}

}  // namespace quern::wire
