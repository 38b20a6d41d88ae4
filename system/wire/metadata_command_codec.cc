#include "system/wire/command_codec.h"
#include "system/wire/metadata_codec_internal.h"

namespace quern::wire {

namespace {

constexpr const char* batch_identifier = "QMET";

using Kind = fb::MetadataOperation;

// --- encoding ---------------------------------------------------------------------------------------

struct EncodedCommand {
    Kind kind;
    Offset<void> table;
};

struct CommandMaker {
    FlatBufferBuilder& builder;

    EncodedCommand operator()(const metadata::Bootstrap& o) const {
        const auto nodes = make_tables<fb::NodeRecord>(builder, o.nodes, make_node);
        const auto user = make_user(builder, o.first_user);
        const fb::Uuid cluster = make_uuid(o.cluster);
        const fb::Uuid seed = make_uuid(o.seed);
        return {Kind::BootstrapCommand,
                fb::CreateBootstrapCommand(builder, &cluster, nodes, o.data_groups, o.replication, &seed, user, o.level,
                                           static_cast<uint8_t>(o.balance))
                    .Union()};
    }
    EncodedCommand operator()(const metadata::CreateQueue& o) const {
        const auto account = make_text(builder, o.name.account);
        const auto name = make_text(builder, o.name.name);
        const auto attributes = make_attributes(builder, o.attributes);
        const auto tags = make_pairs(builder, o.tags);
        const auto policies = make_policies(builder, o.policies);
        std::vector<uint32_t> groups;
        for (const GroupId group : o.avoided) groups.push_back(group.value);
        const auto avoided = groups.empty() ? 0 : builder.CreateVector(groups);
        return {Kind::CreateQueueCommand,
                fb::CreateCreateQueueCommand(builder, account, name, attributes, tags, policies, avoided).Union()};
    }
    EncodedCommand operator()(const metadata::DeleteQueue& o) const {
        const auto account = make_text(builder, o.name.account);
        const auto name = make_text(builder, o.name.name);
        return {Kind::DeleteQueueCommand, fb::CreateDeleteQueueCommand(builder, account, name, o.queue.value).Union()};
    }
    EncodedCommand operator()(const metadata::ForgetQueue& o) const {
        return {Kind::ForgetQueueCommand, fb::CreateForgetQueueCommand(builder, o.queue.value).Union()};
    }
    EncodedCommand operator()(const metadata::SetQueueAttributes& o) const {
        const auto account = make_text(builder, o.name.account);
        const auto name = make_text(builder, o.name.name);
        const auto attributes = make_attributes(builder, o.attributes);
        const auto policies = make_policies(builder, o.policies);
        return {Kind::SetQueueAttributesCommand,
                fb::CreateSetQueueAttributesCommand(builder, account, name, attributes, o.mask, o.queue.value, policies,
                                                    o.expected.value)
                    .Union()};
    }
    EncodedCommand operator()(const metadata::TagQueue& o) const {
        const auto account = make_text(builder, o.name.account);
        const auto name = make_text(builder, o.name.name);
        const auto set = make_pairs(builder, o.set);
        const auto remove = make_texts(builder, o.remove);
        return {Kind::TagQueueCommand,
                fb::CreateTagQueueCommand(builder, account, name, set, remove, o.queue.value).Union()};
    }
    EncodedCommand operator()(const metadata::CreateUser& o) const {
        const auto name = make_text(builder, o.name);
        const auto account = make_text(builder, o.account);
        const auto key = make_key(builder, o.key);
        return {Kind::CreateUserCommand, fb::CreateCreateUserCommand(builder, name, account, key).Union()};
    }
    EncodedCommand operator()(const metadata::DeleteUser& o) const {
        const auto name = make_text(builder, o.name);
        return {Kind::DeleteUserCommand, fb::CreateDeleteUserCommand(builder, name).Union()};
    }
    EncodedCommand operator()(const metadata::AddAccessKey& o) const {
        const auto user = make_text(builder, o.user);
        const auto key = make_key(builder, o.key);
        return {Kind::AddAccessKeyCommand, fb::CreateAddAccessKeyCommand(builder, user, key).Union()};
    }
    EncodedCommand operator()(const metadata::RemoveAccessKey& o) const {
        const auto user = make_text(builder, o.user);
        const auto key_id = make_text(builder, o.key_id);
        return {Kind::RemoveAccessKeyCommand, fb::CreateRemoveAccessKeyCommand(builder, user, key_id).Union()};
    }
    EncodedCommand operator()(const metadata::AddGrant& o) const {
        const auto user = make_text(builder, o.user);
        const auto grant = make_grant(builder, o.grant);
        return {Kind::AddGrantCommand, fb::CreateAddGrantCommand(builder, user, grant).Union()};
    }
    EncodedCommand operator()(const metadata::RemoveGrant& o) const {
        const auto user = make_text(builder, o.user);
        const auto grant = make_grant(builder, o.grant);
        return {Kind::RemoveGrantCommand, fb::CreateRemoveGrantCommand(builder, user, grant).Union()};
    }
    EncodedCommand operator()(const metadata::UpdateNode& o) const {
        const auto node = make_node(builder, o.node);
        return {Kind::UpdateNodeCommand, fb::CreateUpdateNodeCommand(builder, node).Union()};
    }
    EncodedCommand operator()(const metadata::SetUserShare& o) const {
        const auto user = make_text(builder, o.user);
        return {Kind::SetUserShareCommand, fb::CreateSetUserShareCommand(builder, user, o.share).Union()};
    }
    EncodedCommand operator()(const metadata::ResealAccessKey& o) const {
        const auto user = make_text(builder, o.user);
        const auto key = make_key(builder, o.key);
        return {Kind::ResealAccessKeyCommand, fb::CreateResealAccessKeyCommand(builder, user, key).Union()};
    }
    EncodedCommand operator()(const metadata::SetQueueOwner& o) const {
        const auto account = make_text(builder, o.name.account);
        const auto name = make_text(builder, o.name.name);
        const auto user = make_text(builder, o.user);
        return {Kind::SetQueueOwnerCommand,
                fb::CreateSetQueueOwnerCommand(builder, account, name, user, o.queue.value).Union()};
    }
    EncodedCommand operator()(const metadata::Join& o) const {
        const auto node = make_node(builder, o.node);
        return {Kind::JoinCommand, fb::CreateJoinCommand(builder, node).Union()};
    }
    EncodedCommand operator()(const metadata::SetNodeState& o) const {
        return {Kind::SetNodeStateCommand,
                fb::CreateSetNodeStateCommand(builder, o.node.value, static_cast<uint8_t>(o.state), o.gone).Union()};
    }
    EncodedCommand operator()(const metadata::SetTarget& o) const {
        const auto nodes = make_nodes(builder, o.nodes);
        return {Kind::SetTargetCommand,
                fb::CreateSetTargetCommand(builder, o.group.value, nodes, o.version.value).Union()};
    }
    EncodedCommand operator()(const metadata::SettleGroup& o) const {
        const auto nodes = make_nodes(builder, o.nodes);
        return {Kind::SettleGroupCommand,
                fb::CreateSettleGroupCommand(builder, o.group.value, nodes, o.index.value, o.version.value).Union()};
    }
    EncodedCommand operator()(const metadata::ForgetReplica& o) const {
        return {Kind::ForgetReplicaCommand,
                fb::CreateForgetReplicaCommand(builder, o.group.value, o.node.value, o.version.value).Union()};
    }
    EncodedCommand operator()(const metadata::SetCluster& o) const {
        return {Kind::SetClusterCommand,
                fb::CreateSetClusterCommand(builder, static_cast<uint8_t>(o.setting), o.value).Union()};
    }
    EncodedCommand operator()(const metadata::MoveQueue& o) const {
        return {Kind::MoveQueueCommand,
                fb::CreateMoveQueueCommand(builder, o.queue.value, o.to.value, o.version.value).Union()};
    }
    EncodedCommand operator()(const metadata::DecideMove& o) const {
        const auto totals = make_totals(builder, o.totals);
        return {Kind::DecideMoveCommand,
                fb::CreateDecideMoveCommand(builder, o.queue.value, o.move.value, o.moved, totals).Union()};
    }
    EncodedCommand operator()(const metadata::ForgetCopy& o) const {
        return {Kind::ForgetCopyCommand, fb::CreateForgetCopyCommand(builder, o.queue.value, o.home.value).Union()};
    }
    EncodedCommand operator()(const metadata::CreateGroup& o) const {
        const auto nodes = make_nodes(builder, o.nodes);
        return {Kind::CreateGroupCommand, fb::CreateCreateGroupCommand(builder, o.group.value, nodes).Union()};
    }
    EncodedCommand operator()(const metadata::EndGroup& o) const {
        return {Kind::EndGroupCommand, fb::CreateEndGroupCommand(builder, o.group.value).Union()};
    }
    EncodedCommand operator()(const metadata::AddPart& o) const {
        return {Kind::AddPartCommand,
                fb::CreateAddPartCommand(builder, o.queue.value, o.group.value, o.version.value).Union()};
    }
    EncodedCommand operator()(const metadata::ClosePart& o) const {
        return {Kind::ClosePartCommand,
                fb::CreateClosePartCommand(builder, o.part.value, o.closing, o.version.value).Union()};
    }
    EncodedCommand operator()(const metadata::EndPart& o) const {
        return {Kind::EndPartCommand, fb::CreateEndPartCommand(builder, o.part.value, o.version.value).Union()};
    }
    EncodedCommand operator()(const metadata::ChangeUpkeep& o) const {
        return {Kind::ChangeUpkeep, make_upkeep_command(builder, o)};
    }
    EncodedCommand operator()(const metadata::RestoreUser& o) const {
        return {Kind::RestoreUser, make_upkeep_command(builder, o)};
    }
    EncodedCommand operator()(const metadata::RestoreQueue& o) const {
        return {Kind::RestoreQueue, make_upkeep_command(builder, o)};
    }
    EncodedCommand operator()(const metadata::ChangeSubscription& o) const {
        return {Kind::ChangeSubscription, make_subscription_change(builder, o)};
    }
    EncodedCommand operator()(const metadata::Tick&) const {
        return {Kind::TickCommand, fb::CreateTickCommand(builder).Union()};
    }
};

// --- decoding ---------------------------------------------------------------------------------------

template <typename Table>
metadata::QueueName read_name(Reader& reader, const Table& from) {
    return {reader.text(from.account()), reader.text(from.name())};
}

metadata::Bootstrap read(Reader& reader, const fb::BootstrapCommand& from) {
    metadata::Bootstrap bootstrap;
    bootstrap.cluster = read_uuid(from.cluster());
    bootstrap.nodes = reader.tables<metadata::NodeRecord>(from.nodes(), read_node);
    bootstrap.data_groups = from.data_groups();
    bootstrap.replication = from.replication();
    bootstrap.seed = read_uuid(from.seed());
    bootstrap.first_user = read_user(reader, from.first_user());
    bootstrap.level = from.level();
    bootstrap.balance = read_balance(reader, from.balance());
    return bootstrap;
}
metadata::SetTarget read(Reader& reader, const fb::SetTargetCommand& from) {
    return {GroupId(from.group()), read_nodes(reader, from.nodes()), CatalogueVersion(from.version())};
}
metadata::SettleGroup read(Reader& reader, const fb::SettleGroupCommand& from) {
    return {GroupId(from.group()), read_nodes(reader, from.nodes()), LogIndex(from.index()),
            CatalogueVersion(from.version())};
}
metadata::ForgetReplica read(Reader&, const fb::ForgetReplicaCommand& from) {
    return {GroupId(from.group()), NodeId(from.node()), CatalogueVersion(from.version())};
}
metadata::MoveQueue read(Reader&, const fb::MoveQueueCommand& from) {
    return {QueueId(from.queue()), GroupId(from.to()), CatalogueVersion(from.version())};
}
metadata::DecideMove read(Reader& reader, const fb::DecideMoveCommand& from) {
    return {QueueId(from.queue()), CatalogueVersion(from.move()), from.moved(), read_totals(reader, from.totals())};
}
metadata::ForgetCopy read(Reader&, const fb::ForgetCopyCommand& from) {
    return {QueueId(from.queue()), CatalogueVersion(from.home())};
}
metadata::CreateGroup read(Reader& reader, const fb::CreateGroupCommand& from) {
    return {GroupId(from.group()), read_nodes(reader, from.nodes())};
}
metadata::EndGroup read(Reader&, const fb::EndGroupCommand& from) { return {GroupId(from.group())}; }
metadata::AddPart read(Reader&, const fb::AddPartCommand& from) {
    return {QueueId(from.queue()), GroupId(from.group()), CatalogueVersion(from.version())};
}
metadata::ClosePart read(Reader&, const fb::ClosePartCommand& from) {
    return {QueueId(from.part()), from.closing(), CatalogueVersion(from.version())};
}
metadata::EndPart read(Reader&, const fb::EndPartCommand& from) {
    return {QueueId(from.part()), CatalogueVersion(from.version())};
}
metadata::CreateQueue read(Reader& reader, const fb::CreateQueueCommand& from) {
    std::vector<GroupId> avoided;
    for (const uint32_t group : reader.numbers(from.avoided())) avoided.emplace_back(group);
    reader.require(std::ranges::is_sorted(avoided), "groups are out of order");
    return {read_name(reader, from), read_attributes(reader, from.attributes()), reader.pairs(from.tags()),
            read_policies(reader, from.policies()), std::move(avoided)};
}
metadata::DeleteQueue read(Reader& reader, const fb::DeleteQueueCommand& from) {
    return {read_name(reader, from), QueueId(from.queue())};
}
metadata::SetQueueAttributes read(Reader& reader, const fb::SetQueueAttributesCommand& from) {
    return {read_name(reader, from), read_attributes(reader, from.attributes()), from.mask(),
            QueueId(from.queue()),   read_policies(reader, from.policies()),     CatalogueVersion(from.expected())};
}
metadata::TagQueue read(Reader& reader, const fb::TagQueueCommand& from) {
    return {read_name(reader, from), reader.pairs(from.set()), reader.texts(from.remove()), QueueId(from.queue())};
}
metadata::SetQueueOwner read(Reader& reader, const fb::SetQueueOwnerCommand& from) {
    return {read_name(reader, from), reader.text(from.user()), QueueId(from.queue())};
}
metadata::CreateUser read(Reader& reader, const fb::CreateUserCommand& from) {
    return {reader.text(from.name()), reader.text(from.account()), read_key(reader, from.key())};
}
metadata::AddAccessKey read(Reader& reader, const fb::AddAccessKeyCommand& from) {
    return {reader.text(from.user()), read_key(reader, from.key())};
}
metadata::RemoveAccessKey read(Reader& reader, const fb::RemoveAccessKeyCommand& from) {
    return {reader.text(from.user()), reader.text(from.key_id())};
}
metadata::SetUserShare read(Reader& reader, const fb::SetUserShareCommand& from) {
    return {reader.text(from.user()), from.share()};
}
metadata::ResealAccessKey read(Reader& reader, const fb::ResealAccessKeyCommand& from) {
    return {reader.text(from.user()), read_key(reader, from.key())};
}
template <typename Grant, typename Table>
Grant read_user_grant(Reader& reader, const Table& from) {
    return {reader.text(from.user()), read_grant(reader, from.grant())};
}

void read_metadata_operation(Reader& reader, const fb::MetadataCommand& from, metadata::Command& to) {
    auto& operation = to.operation;
    switch (from.operation_type()) {
        case Kind::BootstrapCommand: operation = read(reader, *from.operation_as_BootstrapCommand()); break;
        case Kind::CreateQueueCommand: operation = read(reader, *from.operation_as_CreateQueueCommand()); break;
        case Kind::DeleteQueueCommand: operation = read(reader, *from.operation_as_DeleteQueueCommand()); break;
        case Kind::ForgetQueueCommand:
            operation = metadata::ForgetQueue{QueueId(from.operation_as_ForgetQueueCommand()->queue())};
            break;
        case Kind::SetQueueAttributesCommand:
            operation = read(reader, *from.operation_as_SetQueueAttributesCommand());
            break;
        case Kind::TagQueueCommand: operation = read(reader, *from.operation_as_TagQueueCommand()); break;
        case Kind::CreateUserCommand: operation = read(reader, *from.operation_as_CreateUserCommand()); break;
        case Kind::DeleteUserCommand:
            operation = metadata::DeleteUser{reader.text(from.operation_as_DeleteUserCommand()->name())};
            break;
        case Kind::AddAccessKeyCommand: operation = read(reader, *from.operation_as_AddAccessKeyCommand()); break;
        case Kind::RemoveAccessKeyCommand: operation = read(reader, *from.operation_as_RemoveAccessKeyCommand()); break;
        case Kind::AddGrantCommand:
            operation = read_user_grant<metadata::AddGrant>(reader, *from.operation_as_AddGrantCommand());
            break;
        case Kind::RemoveGrantCommand:
            operation = read_user_grant<metadata::RemoveGrant>(reader, *from.operation_as_RemoveGrantCommand());
            break;
        case Kind::UpdateNodeCommand:
            operation = metadata::UpdateNode{read_node(reader, from.operation_as_UpdateNodeCommand()->node())};
            break;
        case Kind::SetUserShareCommand: operation = read(reader, *from.operation_as_SetUserShareCommand()); break;
        case Kind::ResealAccessKeyCommand: operation = read(reader, *from.operation_as_ResealAccessKeyCommand()); break;
        case Kind::SetQueueOwnerCommand: operation = read(reader, *from.operation_as_SetQueueOwnerCommand()); break;
        case Kind::JoinCommand:
            operation = metadata::Join{read_node(reader, from.operation_as_JoinCommand()->node())};
            break;
        case Kind::SetNodeStateCommand:
            operation = read_node_state(reader, *from.operation_as_SetNodeStateCommand());
            break;
        case Kind::SetTargetCommand: operation = read(reader, *from.operation_as_SetTargetCommand()); break;
        case Kind::SettleGroupCommand: operation = read(reader, *from.operation_as_SettleGroupCommand()); break;
        case Kind::ForgetReplicaCommand: operation = read(reader, *from.operation_as_ForgetReplicaCommand()); break;
        case Kind::SetClusterCommand: operation = read_setting(reader, *from.operation_as_SetClusterCommand()); break;
        case Kind::MoveQueueCommand: operation = read(reader, *from.operation_as_MoveQueueCommand()); break;
        case Kind::DecideMoveCommand: operation = read(reader, *from.operation_as_DecideMoveCommand()); break;
        case Kind::ForgetCopyCommand: operation = read(reader, *from.operation_as_ForgetCopyCommand()); break;
        case Kind::CreateGroupCommand: operation = read(reader, *from.operation_as_CreateGroupCommand()); break;
        case Kind::EndGroupCommand: operation = read(reader, *from.operation_as_EndGroupCommand()); break;
        case Kind::AddPartCommand: operation = read(reader, *from.operation_as_AddPartCommand()); break;
        case Kind::ClosePartCommand: operation = read(reader, *from.operation_as_ClosePartCommand()); break;
        case Kind::EndPartCommand: operation = read(reader, *from.operation_as_EndPartCommand()); break;
        case Kind::ChangeUpkeep: operation = read_upkeep_command(reader, *from.operation_as_ChangeUpkeep()); break;
        case Kind::RestoreUser: operation = read_upkeep_command(reader, *from.operation_as_RestoreUser()); break;
        case Kind::RestoreQueue: operation = read_upkeep_command(reader, *from.operation_as_RestoreQueue()); break;
        case Kind::ChangeSubscription:
            operation = read_subscription_change(reader, *from.operation_as_ChangeSubscription());
            break;
        case Kind::TickCommand: operation = metadata::Tick{}; break;
        default: reader.require(false, "a command is unknown to this version"); break;
    }
}

}  // namespace

Offset<fb::MetadataCommand> make_command(FlatBufferBuilder& builder, const metadata::Command& command) {
    const EncodedCommand operation = std::visit(CommandMaker{builder}, command.operation);
    const fb::Token token = make_token(command.token);
    return fb::CreateMetadataCommand(builder, &token, command.principal.value, operation.kind, operation.table,
                                     command.authorised_at.value, command.token.attempt.bits);
}

metadata::Command read_command(Reader& reader, const fb::MetadataCommand* table) {
    metadata::Command command;
    // A union's type without its table passes the Verifier.
    reader.require(table != nullptr && table->operation() != nullptr, "a command is missing");
    if (!reader.ok()) return command;
    command.token = read_token(table->token());
    command.token.attempt = {table->sdk_attempt()};
    command.principal = UserId(table->principal());
    command.authorised_at = CatalogueVersion(table->authorised_at());
    read_metadata_operation(reader, *table, command);
    return command;
}

Buffer encode_metadata_commands(ClusterTime time, const std::vector<metadata::Command>& commands) {
    QUERN_ASSERT(commands.size() <= limits::entry_commands_max);
    FlatBufferBuilder builder(256 + commands.size() * 256);
    const auto tables = make_tables<fb::MetadataCommand>(builder, commands, make_command);
    return finish(builder, fb::CreateMetadataBatch(builder, time.ms, tables), batch_identifier);
}

Result<MetadataBatch> decode_metadata_commands(const Buffer& payload) {
    auto root = Root<fb::MetadataBatch>::read(payload.span(), batch_identifier, ErrorCode::corrupt);
    if (!root) return fail(std::move(root.error()));
    Reader reader(payload.size());
    MetadataBatch batch;
    batch.time = {(*root)->time_ms()};
    batch.commands = reader.tables<metadata::Command>((*root)->commands(), read_command);
    reader.require(batch.commands.size() <= limits::entry_commands_max, "too many commands");
    if (!reader.ok()) return reader.failure(ErrorCode::corrupt);
    return batch;
}

}  // namespace quern::wire
