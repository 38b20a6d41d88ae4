#include "system/wire/client_codec_internal.h"
#include "system/wire/redrive_shares.h"

namespace quern::wire {

// --- encoding ---------------------------------------------------------------------------------------

EncodedOperation make_admin(FlatBufferBuilder& builder, const CreateQueueRequest& create) {
    const auto attributes = make_attributes(builder, create.attributes);
    const auto tags = make_pairs(builder, create.tags);
    const auto policies = make_policies(builder, create.policies);
    return {fb::Operation::CreateQueueRequest,
            fb::CreateCreateQueueRequest(builder, attributes, tags, policies).Union()};
}

EncodedOperation make_admin(FlatBufferBuilder& builder, const DeleteQueueRequest&) {
    return {fb::Operation::DeleteQueueRequest, fb::CreateDeleteQueueRequest(builder).Union()};
}

EncodedOperation make_admin(FlatBufferBuilder& builder, const SetAttributesRequest& set) {
    const auto attributes = make_attributes(builder, set.attributes);
    const auto policies = make_policies(builder, set.policies);
    return {fb::Operation::SetAttributesRequest,
            fb::CreateSetAttributesRequest(builder, attributes, set.mask, policies, set.expected.value).Union()};
}

EncodedOperation make_admin(FlatBufferBuilder& builder, const ListQueuesRequest& list) {
    const auto prefix = make_text(builder, list.prefix);
    const auto after = make_text(builder, list.after);
    const auto account = make_text(builder, list.account);
    const auto target = make_text_if_any(builder, list.dead_letter_queue);
    return {fb::Operation::ListQueuesRequest,
            fb::CreateListQueuesRequest(builder, prefix, after, list.count_max, account, target, list.with_readable)
                .Union()};
}

EncodedOperation make_admin(FlatBufferBuilder& builder, const ExplainRequest& explain) {
    return {fb::Operation::ExplainRequest,
            fb::CreateExplainRequest(builder, explain.seq.value, explain.covers_parts).Union()};
}

EncodedOperation make_admin(FlatBufferBuilder& builder, const StartRedriveRequest& start) {
    const auto destination = make_text(builder, start.redrive.destination);
    const queue::Choice& choice = start.redrive.choice;
    const auto source = make_text_if_any(builder, choice.source);
    const auto error = choice.error ? builder.CreateString(*choice.error) : 0;
    const auto shares = make_shares(builder, start.redrive.shares);
    const auto kind = choice ? fb::Operation::RedriveChosen : fb::Operation::StartRedriveRequest;
    return {start.surveys ? fb::Operation::RedriveSurvey : kind,
            fb::CreateStartRedriveRequest(builder, destination, start.redrive.per_second, source, error,
                                          start.covers_parts, shares)
                .Union()};
}

EncodedOperation make_admin(FlatBufferBuilder& builder, const CancelRedriveRequest& cancel) {
    return {fb::Operation::CancelRedriveRequest, fb::CreateCancelRedriveRequest(builder, cancel.id).Union()};
}

EncodedOperation make_admin(FlatBufferBuilder& builder, const CreateUserRequest& create) {
    const auto name = make_text(builder, create.name);
    const auto account = make_text(builder, create.account);
    Offset<flatbuffers::String> key_id;
    Offset<flatbuffers::String> secret;
    if (!create.key_id.empty()) key_id = make_text(builder, create.key_id);
    if (!create.secret.empty()) secret = make_text(builder, create.secret);
    return {fb::Operation::CreateUserRequest,
            fb::CreateCreateUserRequest(builder, name, account, key_id, secret).Union()};
}

EncodedOperation make_admin(FlatBufferBuilder& builder, const DeleteUserRequest& deletion) {
    const auto name = make_text(builder, deletion.name);
    return {fb::Operation::DeleteUserRequest, fb::CreateDeleteUserRequest(builder, name).Union()};
}

EncodedOperation make_admin(FlatBufferBuilder& builder, const ListUsersRequest& list) {
    const auto after = make_text(builder, list.after);
    return {fb::Operation::ListUsersRequest,
            fb::CreateListUsersRequest(builder, after, list.count_max, list.own).Union()};
}

EncodedOperation make_admin(FlatBufferBuilder& builder, const GrantRequest& grant) {
    const auto user = make_text(builder, grant.user);
    const auto table = make_grant(builder, grant.grant);
    return {fb::Operation::GrantRequest, fb::CreateGrantRequest(builder, user, table, grant.revoke).Union()};
}

EncodedOperation make_admin(FlatBufferBuilder& builder, const AddKeyRequest& add) {
    const auto user = make_text(builder, add.user);
    return {fb::Operation::AddKeyRequest, fb::CreateAddKeyRequest(builder, user).Union()};
}

EncodedOperation make_admin(FlatBufferBuilder& builder, const RemoveKeyRequest& remove) {
    const auto user = make_text(builder, remove.user);
    const auto key_id = make_text(builder, remove.key_id);
    return {fb::Operation::RemoveKeyRequest, fb::CreateRemoveKeyRequest(builder, user, key_id).Union()};
}

EncodedOperation make_admin(FlatBufferBuilder& builder, const SetShareRequest& set) {
    const auto user = make_text(builder, set.user);
    return {fb::Operation::SetShareRequest, fb::CreateSetShareRequest(builder, user, set.share).Union()};
}

EncodedOperation make_admin(FlatBufferBuilder& builder, const SetOwnerRequest& set) {
    const auto user = make_text(builder, set.user);
    return {fb::Operation::SetOwnerRequest, fb::CreateSetOwnerRequest(builder, user).Union()};
}

EncodedOperation make_admin(FlatBufferBuilder& builder, const ClusterStatusRequest& status) {
    const auto look = make_look(builder, status.look.get());
    return {fb::Operation::ClusterStatusRequest, fb::CreateClusterStatusRequest(builder, look).Union()};
}

EncodedOperation make_admin(FlatBufferBuilder& builder, const TransferLeaderRequest& transfer) {
    return {fb::Operation::TransferLeaderRequest,
            fb::CreateTransferLeaderRequest(builder, transfer.group.value, transfer.target.value).Union()};
}

EncodedOperation make_admin(FlatBufferBuilder& builder, const SetNodeStateRequest& set) {
    const auto state = static_cast<uint8_t>(set.change.state);
    return {fb::Operation::SetNodeStateRequest,
            fb::CreateSetNodeStateRequest(builder, set.change.node.value, state, set.change.gone).Union()};
}

EncodedOperation make_admin(FlatBufferBuilder& builder, const SetClusterRequest& set) {
    const auto setting = static_cast<uint8_t>(set.change.setting);
    return {fb::Operation::SetClusterRequest, fb::CreateSetClusterRequest(builder, setting, set.change.value).Union()};
}

EncodedOperation make_admin(FlatBufferBuilder& builder, const MoveQueueRequest& move) {
    const auto account = make_text(builder, move.account);
    return {fb::Operation::MoveQueueRequest, fb::CreateMoveQueueRequest(builder, move.to.value, account).Union()};
}

EncodedOperation make_admin(FlatBufferBuilder& builder, const TagQueueRequest& tag) {
    const auto set = make_pairs(builder, tag.set);
    const auto remove = make_texts(builder, tag.remove);
    return {fb::Operation::TagQueueRequest, fb::CreateTagQueueRequest(builder, set, remove).Union()};
}

EncodedOperation make_admin(FlatBufferBuilder& builder, const UpkeepRequest& request) {
    return {fb::Operation::ChangeUpkeep, make_upkeep_command(builder, request.change)};
}

EncodedOperation make_admin(FlatBufferBuilder& builder, const RestoreUserRequest& request) {
    return {fb::Operation::RestoreUser, make_upkeep_command(builder, *request.restore)};
}

EncodedOperation make_admin(FlatBufferBuilder& builder, const RestoreQueueRequest& request) {
    return {fb::Operation::RestoreQueue, make_upkeep_command(builder, *request.restore)};
}

EncodedOperation make_admin(FlatBufferBuilder& builder, const ChangeSubscriptionRequest& request) {
    return {fb::Operation::ChangeSubscription, make_subscription_change(builder, *request.change)};
}

EncodedOperation make_admin(FlatBufferBuilder& builder, const DiscardBacklogRequest& request) {
    return {fb::Operation::DiscardBacklogRequest,
            fb::CreateDiscardBacklogRequest(builder, request.discard.subscription.value, request.discard.through.value)
                .Union()};
}

EncodedOperation make_admin(FlatBufferBuilder& builder, const RestoreMessagesRequest& request) {
    const auto bytes = static_cast<uint32_t>(request.page.size());
    return {fb::Operation::RestoreMessagesRequest, fb::CreateRestoreMessagesRequest(builder, bytes).Union()};
}

EncodedOperation make_admin(FlatBufferBuilder& builder, const CutRequest& cut) {
    return {fb::Operation::CutRequest, fb::CreateCutRequest(builder, static_cast<uint8_t>(cut.step), cut.group.value,
                                                            cut.cut.ms, cut.queue.value, cut.number, cut.source.value)
                                           .Union()};
}

// --- decoding ---------------------------------------------------------------------------------------

namespace {

CreateQueueRequest read(Reader& reader, const fb::CreateQueueRequest& from) {
    return {read_attributes(reader, from.attributes()), reader.pairs(from.tags()),
            read_policies(reader, from.policies())};
}
SetAttributesRequest read(Reader& reader, const fb::SetAttributesRequest& from) {
    return {read_attributes(reader, from.attributes()), from.mask(), read_policies(reader, from.policies()),
            CatalogueVersion(from.expected())};
}
ListQueuesRequest read(Reader& reader, const fb::ListQueuesRequest& from) {
    return {reader.text(from.prefix()),
            reader.text(from.after()),
            from.count_max(),
            reader.text(from.account()),
            reader.text(from.dead_letter_queue()),
            from.with_readable()};
}
StartRedriveRequest read(Reader& reader, const fb::StartRedriveRequest& from) {
    return {{reader.text(from.destination()), from.per_second(), {}, read_shares(reader, from.shares())},
            from.covers_parts()};
}
StartRedriveRequest read_chosen(Reader& reader, const fb::StartRedriveRequest& from, bool surveys) {
    StartRedriveRequest start = read(reader, from);
    start.surveys = surveys;
    start.redrive.choice.source = reader.text(from.source());
    if (from.error() != nullptr) start.redrive.choice.error = reader.text(from.error());
    return start;
}
ListUsersRequest read(Reader& reader, const fb::ListUsersRequest& from) {
    return {reader.text(from.after()), from.count_max(), from.own()};
}
CreateUserRequest read(Reader& reader, const fb::CreateUserRequest& from) {
    return {reader.text(from.name()), reader.text(from.account()), reader.text(from.key_id()),
            reader.text(from.secret())};
}
TagQueueRequest read(Reader& reader, const fb::TagQueueRequest& from) {
    return {reader.pairs(from.set()), reader.texts(from.remove())};
}
CutRequest read(Reader& reader, const fb::CutRequest& from) {
    return {reader.in_range(from.step(), CutRequest::Step::arrival, "a step of a cut is unknown"),
            GroupId(from.group()),
            {from.cut_ms()},
            QueueId(from.queue()),
            from.number(),
            QueueId(from.source())};
}
GrantRequest read(Reader& reader, const fb::GrantRequest& from) {
    return {reader.text(from.user()), read_grant(reader, from.grant()), from.revoke()};
}

}  // namespace

Result<Operation> read_admin(Reader& reader, const fb::Request& from) {
    switch (from.operation_type()) {
        case fb::Operation::CreateQueueRequest: return read(reader, *from.operation_as_CreateQueueRequest());
        case fb::Operation::ExplainRequest:
            return ExplainRequest{MessageSeq(from.operation_as_ExplainRequest()->seq()),
                                  from.operation_as_ExplainRequest()->covers_parts()};
        case fb::Operation::StartRedriveRequest: return read(reader, *from.operation_as_StartRedriveRequest());
        case fb::Operation::RedriveChosen: return read_chosen(reader, *from.operation_as_RedriveChosen(), false);
        case fb::Operation::RedriveSurvey: return read_chosen(reader, *from.operation_as_RedriveSurvey(), true);
        case fb::Operation::CancelRedriveRequest:
            return CancelRedriveRequest{from.operation_as_CancelRedriveRequest()->id()};
        case fb::Operation::DeleteQueueRequest: return DeleteQueueRequest{};
        case fb::Operation::SetAttributesRequest: return read(reader, *from.operation_as_SetAttributesRequest());
        case fb::Operation::ListQueuesRequest: return read(reader, *from.operation_as_ListQueuesRequest());
        case fb::Operation::CreateUserRequest: return read(reader, *from.operation_as_CreateUserRequest());
        case fb::Operation::DeleteUserRequest:
            return DeleteUserRequest{reader.text(from.operation_as_DeleteUserRequest()->name())};
        case fb::Operation::ListUsersRequest: return read(reader, *from.operation_as_ListUsersRequest());
        case fb::Operation::GrantRequest: return read(reader, *from.operation_as_GrantRequest());
        case fb::Operation::AddKeyRequest: return AddKeyRequest{reader.text(from.operation_as_AddKeyRequest()->user())};
        case fb::Operation::RemoveKeyRequest: {
            const auto& remove = *from.operation_as_RemoveKeyRequest();
            return RemoveKeyRequest{reader.text(remove.user()), reader.text(remove.key_id())};
        }
        case fb::Operation::SetShareRequest: {
            const auto& set = *from.operation_as_SetShareRequest();
            return SetShareRequest{reader.text(set.user()), set.share()};
        }
        case fb::Operation::SetOwnerRequest:
            return SetOwnerRequest{reader.text(from.operation_as_SetOwnerRequest()->user())};
        case fb::Operation::ClusterStatusRequest:
            return ClusterStatusRequest{read_look(reader, from.operation_as_ClusterStatusRequest()->look())};
        case fb::Operation::TransferLeaderRequest: {
            const auto& transfer = *from.operation_as_TransferLeaderRequest();
            return TransferLeaderRequest{GroupId(transfer.group()), NodeId(transfer.target())};
        }
        case fb::Operation::SetNodeStateRequest:
            return SetNodeStateRequest{read_node_state(reader, *from.operation_as_SetNodeStateRequest())};
        case fb::Operation::SetClusterRequest:
            return SetClusterRequest{read_setting(reader, *from.operation_as_SetClusterRequest())};
        case fb::Operation::MoveQueueRequest: {
            const auto& move = *from.operation_as_MoveQueueRequest();
            return MoveQueueRequest{GroupId(move.to()), reader.text(move.account())};
        }
        case fb::Operation::TagQueueRequest: return read(reader, *from.operation_as_TagQueueRequest());
        case fb::Operation::ChangeUpkeep:
            return UpkeepRequest{read_upkeep_command(reader, *from.operation_as_ChangeUpkeep())};
        case fb::Operation::RestoreUser:
            return RestoreUserRequest{
                std::make_shared<metadata::RestoreUser>(read_upkeep_command(reader, *from.operation_as_RestoreUser()))};
        case fb::Operation::RestoreQueue:
            return RestoreQueueRequest{std::make_shared<metadata::RestoreQueue>(
                read_upkeep_command(reader, *from.operation_as_RestoreQueue()))};
        case fb::Operation::CutRequest: return read(reader, *from.operation_as_CutRequest());
        default: return fail(ErrorCode::unsupported_operation, "the operation is unknown to this version");
    }
}

}  // namespace quern::wire
