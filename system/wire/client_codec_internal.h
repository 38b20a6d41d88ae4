// Private to wire's .cc files: the parts of the client codecs. Operations on messages are the hot path
// and lie beside their dispatch; those on queues, users and the cluster have files of their own.
#pragma once

#include <functional>

#include "proto/client_request_generated.h"
#include "proto/client_response_generated.h"
#include "system/wire/client_messages.h"
#include "system/wire/records_internal.h"

namespace quern::wire {

using AnyOffset = Offset<void>;

struct EncodedOperation {
    fb::Operation kind;
    AnyOffset table;
};
struct EncodedBody {
    fb::ResponseBody kind;
    AnyOffset table;
};

// admin_request_codec.cc: operations without attachments and without messages.
EncodedOperation make_admin(FlatBufferBuilder& builder, const CreateQueueRequest& operation);
EncodedOperation make_admin(FlatBufferBuilder& builder, const DeleteQueueRequest& operation);
EncodedOperation make_admin(FlatBufferBuilder& builder, const SetAttributesRequest& operation);
EncodedOperation make_admin(FlatBufferBuilder& builder, const ListQueuesRequest& operation);
EncodedOperation make_admin(FlatBufferBuilder& builder, const CreateUserRequest& operation);
EncodedOperation make_admin(FlatBufferBuilder& builder, const AddKeyRequest& operation);
EncodedOperation make_admin(FlatBufferBuilder& builder, const RemoveKeyRequest& operation);
EncodedOperation make_admin(FlatBufferBuilder& builder, const SetShareRequest& operation);
EncodedOperation make_admin(FlatBufferBuilder& builder, const SetOwnerRequest& operation);
EncodedOperation make_admin(FlatBufferBuilder& builder, const SetNodeStateRequest& operation);
EncodedOperation make_admin(FlatBufferBuilder& builder, const SetClusterRequest& operation);
EncodedOperation make_admin(FlatBufferBuilder& builder, const MoveQueueRequest& operation);
EncodedOperation make_admin(FlatBufferBuilder& builder, const TagQueueRequest& operation);
EncodedOperation make_admin(FlatBufferBuilder& builder, const DeleteUserRequest& operation);
EncodedOperation make_admin(FlatBufferBuilder& builder, const ListUsersRequest& operation);
EncodedOperation make_admin(FlatBufferBuilder& builder, const GrantRequest& operation);
EncodedOperation make_admin(FlatBufferBuilder& builder, const ClusterStatusRequest& operation);
EncodedOperation make_admin(FlatBufferBuilder& builder, const TransferLeaderRequest& operation);
EncodedOperation make_admin(FlatBufferBuilder& builder, const ExplainRequest& operation);
EncodedOperation make_admin(FlatBufferBuilder& builder, const StartRedriveRequest& operation);
EncodedOperation make_admin(FlatBufferBuilder& builder, const CancelRedriveRequest& operation);
EncodedOperation make_admin(FlatBufferBuilder& builder, const UpkeepRequest& operation);
EncodedOperation make_admin(FlatBufferBuilder& builder, const RestoreUserRequest& operation);
EncodedOperation make_admin(FlatBufferBuilder& builder, const RestoreQueueRequest& operation);
EncodedOperation make_admin(FlatBufferBuilder& builder, const RestoreMessagesRequest& operation);
EncodedOperation make_admin(FlatBufferBuilder& builder, const CutRequest& operation);
EncodedOperation make_admin(FlatBufferBuilder& builder, const ChangeSubscriptionRequest& request);
EncodedOperation make_admin(FlatBufferBuilder& builder, const DiscardBacklogRequest& request);
// unsupported_operation for a kind unknown to this version.
Result<Operation> read_admin(Reader& reader, const fb::Request& request);

// admin_response_codec.cc
EncodedBody make_admin(FlatBufferBuilder& builder, const QueueStatusResponse& body);
EncodedBody make_admin(FlatBufferBuilder& builder, const QueueResponse& body);
EncodedBody make_admin(FlatBufferBuilder& builder, const ListQueuesResponse& body);
EncodedBody make_admin(FlatBufferBuilder& builder, const CreateUserResponse& body);
EncodedBody make_admin(FlatBufferBuilder& builder, const ListUsersResponse& body);
EncodedBody make_admin(FlatBufferBuilder& builder, const ExplainResponse& body);
EncodedBody make_admin(FlatBufferBuilder& builder, const RedriveResponse& body);
Result<ResponseBody> read_admin(Reader& reader, const fb::Response& response);

// cluster_status_codec.cc
EncodedBody make_admin(FlatBufferBuilder& builder, const ClusterStatusResponse& body);
ClusterStatusResponse read_cluster_status(Reader& reader, const fb::ClusterStatusResponse& table);

// transfer_codec.cc
Offset<fb::Transfers> make_transfers(FlatBufferBuilder& builder, const queue::Transfers& transfers);
queue::Transfers read_transfers(Reader& reader, const fb::Transfers* table);
Offset<fb::TransferWork> make_transfer_work(FlatBufferBuilder& builder, const queue::TransferWork& work);
queue::TransferWork read_transfer_work(Reader& reader, const fb::TransferWork* table);

// Makes the column that holds the length of each message's label. It is absent if no message has one.
template <typename Message, typename F>
Offset<flatbuffers::Vector<uint32_t>> make_label_bytes(FlatBufferBuilder& builder, const std::vector<Message>& messages,
                                                       F bytes_of) {
    if (std::ranges::none_of(messages, bytes_of)) return {};
    std::vector<uint32_t> column;
    column.reserve(messages.size());
    for (const Message& message : messages) column.push_back(std::invoke(bytes_of, message));
    return builder.CreateVector(column);
}
// Reads that column for `count` messages.
class LabelBytes {
public:
    LabelBytes(Reader& reader, const flatbuffers::Vector<uint32_t>* column, size_t count)
        : reader_(reader), column_(column) {
        reader.require(column == nullptr || reader.count(column) == count, "labels are counted wrong");
    }
    // `room` is what the message has behind its body.
    uint32_t at(size_t message, size_t room) const {
        const uint32_t bytes = column_ == nullptr || !reader_.ok() ? 0 : column_->Get(Reader::index(message));
        reader_.require(bytes <= room, "a label is longer than its message");
        return bytes;
    }

private:
    Reader& reader_;
    const flatbuffers::Vector<uint32_t>* column_;
};

inline fb::ReceiptBytes make_receipt_bytes(const ReceiptBytes& receipt) {
    return fb::ReceiptBytes(flatbuffers::span<const uint8_t, queue::receipt_bytes>(receipt.data(), receipt.size()));
}
inline ReceiptBytes read_receipt_bytes(const fb::ReceiptBytes& from) {
    static_assert(sizeof(fb::ReceiptBytes) == queue::receipt_bytes);
    ReceiptBytes receipt;
    std::memcpy(receipt.data(), from.bytes()->Data(), receipt.size());
    return receipt;
}

}  // namespace quern::wire
