#include "system/wire/client_codec_internal.h"

namespace quern::wire {

namespace {

constexpr const char* client_response_identifier = "QRSP";
constexpr uint8_t message_state_max = 2;  // queue::GroupState::MessageState::leased

// --- encoding ---------------------------------------------------------------------------------------

fb::ReceivedMessage make_received_message(const ReceivedMessage& message, uint8_t state) {
    return {message.seq.value,
            message.sent.ms,
            message.first_received.ms,
            message.leased_until.ms,
            message.receive_count,
            static_cast<uint32_t>(message.content.size()),
            message.body_bytes,
            make_receipt_bytes(message.receipt),
            state};
}

EncodedBody make_body(FlatBufferBuilder& builder, const OkResponse&) {
    return {fb::ResponseBody::OkResponse, fb::CreateOkResponse(builder).Union()};
}

EncodedBody make_body(FlatBufferBuilder& builder, const SendResponse& send) {
    const auto results =
        builder.CreateVectorOfStructs<fb::SendResult>(send.results.size(), [&](size_t i, fb::SendResult* to) {
            const queue::SendResult& result = send.results[i];
            *to = fb::SendResult(result.seq.value, result.limit, result.actual, static_cast<uint16_t>(result.error));
        });
    const auto unattended = make_ids(builder, send.unattended);
    const auto queue = make_text_if_any(builder, send.slowest_queue);
    return {fb::ResponseBody::SendResponse,
            fb::CreateSendResponse(builder, results, unattended, send.slowest.value, queue).Union()};
}

auto make_messages(FlatBufferBuilder& builder, const std::vector<ReceivedMessage>& messages) {
    return builder.CreateVectorOfStructs<fb::ReceivedMessage>(
        messages.size(), [&](size_t i, fb::ReceivedMessage* to) { *to = make_received_message(messages[i], 0); });
}

EncodedBody make_body(FlatBufferBuilder& builder, const ReceiveResponse& receive) {
    const auto messages = make_messages(builder, receive.messages);
    const auto labels = make_label_bytes(builder, receive.messages, &ReceivedMessage::label_bytes);
    return {fb::ResponseBody::ReceiveResponse,
            fb::CreateReceiveResponse(builder, messages, receive.ready, labels, receive.dead_letters).Union()};
}

EncodedBody make_body(FlatBufferBuilder& builder, const TransferResponse& transfer) {
    const auto work = make_transfer_work(builder, transfer.work);
    const auto messages = make_messages(builder, transfer.batch);
    const auto labels = make_label_bytes(builder, transfer.batch, &ReceivedMessage::label_bytes);
    const auto errors = transfer.errors.empty() ? 0 : make_texts(builder, transfer.errors);
    return {fb::ResponseBody::TransferResponse,
            fb::CreateTransferResponse(builder, work, messages, labels, transfer.admitted.through.value,
                                       static_cast<uint16_t>(transfer.admitted.obstacle), errors)
                .Union()};
}

EncodedBody make_body(FlatBufferBuilder& builder, const PeekResponse& peek) {
    const auto messages = builder.CreateVectorOfStructs<fb::ReceivedMessage>(
        peek.messages.size(), [&](size_t i, fb::ReceivedMessage* to) {
            *to = make_received_message(peek.messages[i].message, peek.messages[i].state);
        });
    const auto labels = make_label_bytes(builder, peek.messages,
                                         [](const PeekResponse::Message& one) { return one.message.label_bytes; });
    return {fb::ResponseBody::PeekResponse, fb::CreatePeekResponse(builder, messages, labels).Union()};
}

Offset<flatbuffers::Vector<uint16_t>> make_codes(FlatBufferBuilder& builder, const std::vector<ErrorCode>& codes) {
    uint16_t* next = nullptr;
    const auto vector = builder.CreateUninitializedVector<uint16_t>(codes.size(), &next);
    for (ErrorCode code : codes) *next++ = static_cast<uint16_t>(code);
    return vector;
}

EncodedBody make_body(FlatBufferBuilder& builder, const DeleteResponse& deletion) {
    const auto results = make_codes(builder, deletion.results);
    return {fb::ResponseBody::DeleteResponse, fb::CreateDeleteResponse(builder, results).Union()};
}

EncodedBody make_body(FlatBufferBuilder& builder, const ChangeVisibilityResponse& change) {
    const auto results = make_codes(builder, change.results);
    return {fb::ResponseBody::ChangeVisibilityResponse, fb::CreateChangeVisibilityResponse(builder, results).Union()};
}

EncodedBody make_body(FlatBufferBuilder& builder, const PurgeResponse& purge) {
    return {fb::ResponseBody::PurgeResponse,
            fb::CreatePurgeResponse(builder, purge.purged, purge.record_version.value).Union()};
}

EncodedBody make_body(FlatBufferBuilder& builder, const QueueImageResponse& closed) {
    const auto bytes = static_cast<uint32_t>(closed.image.size());
    const auto totals = make_totals(builder, closed.totals);
    return {fb::ResponseBody::QueueImageResponse,
            fb::CreateQueueImageResponse(builder, bytes, closed.unused, closed.precopy_end.value, totals).Union()};
}

EncodedBody make_body(FlatBufferBuilder& builder, const PartsResponse& told) {
    const auto parts = make_parts(builder, told.parts);
    return {fb::ResponseBody::PartsResponse,
            fb::CreatePartsResponse(builder, parts, told.record_version.value, told.receive_wait_ms).Union()};
}

EncodedBody make_body(FlatBufferBuilder& builder, const CutResponse& cut) {
    const auto bytes = static_cast<uint32_t>(cut.page.size());
    return {fb::ResponseBody::CutResponse,
            fb::CreateCutResponse(builder, cut.reached, bytes, cut.queue.value, cut.number).Union()};
}

template <typename Admin>
EncodedBody make_body(FlatBufferBuilder& builder, const Admin& body) {
    return make_admin(builder, body);
}

size_t head_bytes_estimate(const Response& response) {
    size_t bytes = 192 + response.error.detail.size();
    if (const auto* send = std::get_if<SendResponse>(&response.body)) {
        bytes += send->results.size() * sizeof(fb::SendResult);
    } else if (const auto* receive = std::get_if<ReceiveResponse>(&response.body)) {
        bytes += receive->messages.size() * sizeof(fb::ReceivedMessage);
    }
    return bytes;
}

// --- decoding ---------------------------------------------------------------------------------------

ReceivedMessage read_received_message(Reader& reader, const fb::ReceivedMessage& from, Pieces& contents) {
    ReceivedMessage message;
    message.seq = MessageSeq(from.seq());
    message.receipt = read_receipt_bytes(from.receipt());
    message.receive_count = from.receive_count();
    message.sent = {from.sent_ms()};
    message.first_received = {from.first_received_ms()};
    message.leased_until = {from.leased_until_ms()};
    message.body_bytes = from.body_bytes();
    reader.require(contents.can_take(from.content_bytes()), "contents are too short");
    reader.require(from.body_bytes() <= from.content_bytes(), "a body is longer than its message");
    if (reader.ok()) message.content = contents.take(from.content_bytes());
    return message;
}

SendResponse read(Reader& reader, const fb::SendResponse& from) {
    SendResponse send;
    const size_t size = reader.count(from.results());
    send.results.resize(size);
    for (size_t i = 0; i < size; ++i) {
        const fb::SendResult& result = *from.results()->Get(Reader::index(i));
        send.results[i] = {error_code_from(result.error()), MessageSeq(result.seq()), result.limit(), result.actual()};
    }
    send.unattended = reader.ids<SubscriptionId>(from.unattended());
    send.slowest = SubscriptionId(from.slowest());
    send.slowest_queue = reader.text(from.slowest_queue());
    return send;
}

template <typename Table>
std::vector<ReceivedMessage> read_messages(Reader& reader, const Table& from, Pieces& contents) {
    std::vector<ReceivedMessage> messages;
    const size_t size = reader.count(from.messages());
    const LabelBytes labels(reader, from.label_bytes(), size);
    messages.reserve(size);
    for (size_t i = 0; i < size && reader.ok(); ++i) {
        ReceivedMessage& message =
            messages.emplace_back(read_received_message(reader, *from.messages()->Get(Reader::index(i)), contents));
        message.label_bytes = labels.at(i, message.content.size() - message.body_bytes);
    }
    return messages;
}

ReceiveResponse read(Reader& reader, const fb::ReceiveResponse& from, Pieces& contents) {
    return {read_messages(reader, from, contents), from.ready(), from.dead_letters()};
}

TransferResponse read(Reader& reader, const fb::TransferResponse& from, Pieces& contents) {
    return {read_transfer_work(reader, from.work()),
            read_messages(reader, from, contents),
            {MessageSeq(from.through()), error_code_from(from.obstacle())},
            reader.texts(from.errors())};
}

PeekResponse read(Reader& reader, const fb::PeekResponse& from, Pieces& contents) {
    PeekResponse peek;
    for (ReceivedMessage& message : read_messages(reader, from, contents)) {
        const uint8_t state = from.messages()->Get(Reader::index(peek.messages.size()))->state();
        reader.require(state <= message_state_max, "a message's state is out of range");
        peek.messages.push_back({std::move(message), state});
    }
    return peek;
}

std::vector<ErrorCode> read_codes(Reader& reader, const flatbuffers::Vector<uint16_t>* from) {
    std::vector<ErrorCode> codes(reader.count(from));
    for (size_t i = 0; i < codes.size(); ++i) codes[i] = error_code_from(from->Get(Reader::index(i)));
    return codes;
}

QueueImageResponse read(Reader& reader, const fb::QueueImageResponse& from, Pieces& contents) {
    reader.require(contents.can_take(from.image_bytes()), "the image is too short");
    return {reader.ok() ? contents.take(from.image_bytes()) : Buffer(), from.unused(), MessageSeq(from.precopy_end()),
            read_totals(reader, from.totals())};
}

CutResponse read(Reader& reader, const fb::CutResponse& from, Pieces& contents) {
    reader.require(contents.can_take(from.page_bytes()), "the page is too short");
    return {from.reached(), reader.ok() ? contents.take(from.page_bytes()) : Buffer(), QueueId(from.queue()),
            from.number()};
}

PartsResponse read(Reader& reader, const fb::PartsResponse& from) {
    reader.require(from.parts() != nullptr, "the parts are missing");
    return {read_parts(reader, from.parts()), CatalogueVersion(from.record_version()), from.receive_wait_ms()};
}

Result<ResponseBody> read_body(Reader& reader, const fb::Response& from, Pieces& contents) {
    switch (from.body_type()) {
        case fb::ResponseBody::OkResponse: return OkResponse{};
        case fb::ResponseBody::SendResponse: return read(reader, *from.body_as_SendResponse());
        case fb::ResponseBody::ReceiveResponse: return read(reader, *from.body_as_ReceiveResponse(), contents);
        case fb::ResponseBody::DeleteResponse:
            return DeleteResponse{read_codes(reader, from.body_as_DeleteResponse()->results())};
        case fb::ResponseBody::ChangeVisibilityResponse:
            return ChangeVisibilityResponse{read_codes(reader, from.body_as_ChangeVisibilityResponse()->results())};
        case fb::ResponseBody::PurgeResponse:
            return PurgeResponse{from.body_as_PurgeResponse()->purged(),
                                 CatalogueVersion(from.body_as_PurgeResponse()->record_version())};
        case fb::ResponseBody::PeekResponse: return read(reader, *from.body_as_PeekResponse(), contents);
        case fb::ResponseBody::QueueImageResponse: return read(reader, *from.body_as_QueueImageResponse(), contents);
        case fb::ResponseBody::PartsResponse: return read(reader, *from.body_as_PartsResponse());
        case fb::ResponseBody::TransferResponse: return read(reader, *from.body_as_TransferResponse(), contents);
        case fb::ResponseBody::CutResponse: return read(reader, *from.body_as_CutResponse(), contents);
        default: return read_admin(reader, from);
    }
}

}  // namespace

Encoded encode(const Response& response) {
    FlatBufferBuilder builder(head_bytes_estimate(response));
    const EncodedBody body = std::visit([&](const auto& b) { return make_body(builder, b); }, response.body);
    const auto error = make_error(builder, response.error);
    const bool in_doubt = response.error.code == ErrorCode::ok && response.error.outcome == Outcome::unknown;
    const auto root =
        fb::CreateResponse(builder, error, response.queue.value, response.group.value, response.index.value,
                           response.time.ms, response.leader.value, body.kind, body.table, in_doubt);
    Encoded encoded{finish(builder, root, client_response_identifier), {}};
    if (const auto* receive = std::get_if<ReceiveResponse>(&response.body)) {
        for (const ReceivedMessage& message : receive->messages) {
            encoded.attachments.append(message.content);
        }
    } else if (const auto* peek = std::get_if<PeekResponse>(&response.body)) {
        for (const PeekResponse::Message& one : peek->messages) {
            encoded.attachments.append(one.message.content);
        }
    } else if (const auto* closed = std::get_if<QueueImageResponse>(&response.body)) {
        encoded.attachments.append(closed->image);
    } else if (const auto* cut = std::get_if<CutResponse>(&response.body)) {
        encoded.attachments.append(cut->page);
    } else if (const auto* transfer = std::get_if<TransferResponse>(&response.body)) {
        for (const ReceivedMessage& message : transfer->batch) encoded.attachments.append(message.content);
    }
    return encoded;
}

Result<Response> decode_response(const Buffer& body, uint32_t head_bytes) {
    if (head_bytes > body.size()) return fail(ErrorCode::protocol_error, "the head is cut off");
    auto root = Root<fb::Response>::read(body.span().first(head_bytes), client_response_identifier);
    if (!root) return fail(std::move(root.error()));
    const fb::Response& from = **root;
    Reader reader(head_bytes);
    Response response;
    response.error = read_error(reader, from.error());
    if (from.in_doubt()) response.error.outcome = Outcome::unknown;
    response.queue = QueueId(from.queue());
    response.group = GroupId(from.group());
    response.index = LogIndex(from.index());
    response.time = {from.time_ms()};
    response.leader = NodeId(from.leader());
    if (from.body_type() != fb::ResponseBody::NONE && from.body() == nullptr) {
        return fail(ErrorCode::protocol_error, "the response's body is missing");
    }
    Pieces contents(body.slice(head_bytes));
    Result<ResponseBody> read_result = read_body(reader, from, contents);
    if (!read_result) return fail(std::move(read_result.error()));
    reader.require(contents.all_taken(), "contents are left over");
    if (!reader.ok()) return reader.failure();
    response.body = std::move(*read_result);
    return response;
}

}  // namespace quern::wire
