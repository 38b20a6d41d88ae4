#include "system/wire/key_use_codec.h"
#include "system/wire/query_codec_internal.h"

namespace quern::wire {

namespace {

constexpr const char* query_identifier = "QQRY";
constexpr const char* query_reply_identifier = "QQRP";

struct EncodedQuery {
    fb::Query kind;
    Offset<void> table;
};

struct QueryMaker {
    FlatBufferBuilder& builder;

    EncodedQuery operator()(const FindQueue& q) const {
        const auto account = make_text(builder, q.name.account);
        const auto name = make_text(builder, q.name.name);
        return {fb::Query::FindQueue, fb::CreateFindQueue(builder, account, name).Union()};
    }
    EncodedQuery operator()(const FindQueueById& q) const {
        return {fb::Query::FindQueueById, fb::CreateFindQueueById(builder, q.id.value).Union()};
    }
    EncodedQuery operator()(const FindUser& q) const {
        const auto key_id = make_text(builder, q.key_id);
        return {fb::Query::FindUser, fb::CreateFindUser(builder, key_id, q.id.value).Union()};
    }
    EncodedQuery operator()(const Watch& q) const {
        Offset<fb::Announcement> balancer;
        if (const std::optional<Announcement>& own = q.balancer) {
            const auto address = make_text(builder, own->address);
            balancer = fb::CreateAnnouncement(builder, own->node.value, address, own->busy, own->stores, own->leaving);
        }
        const auto uses = make_key_uses(builder, q.uses);
        return {fb::Query::Watch, fb::CreateWatch(builder, q.since.value, balancer, q.has_couriers, uses).Union()};
    }
    EncodedQuery operator()(const ListQueues& q) const {
        const auto account = make_text(builder, q.account);
        const auto prefix = make_text(builder, q.prefix);
        const auto after = make_text(builder, q.after);
        const auto target = make_text_if_any(builder, q.dead_letter_queue);
        return {fb::Query::ListQueues,
                fb::CreateListQueues(builder, account, prefix, after, q.count_max, q.user.value, target, q.with_places)
                    .Union()};
    }
    EncodedQuery operator()(const CallCouriers& q) const {
        const auto queues = make_ids(builder, q.queues);
        return {fb::Query::CallCouriers, fb::CreateCallCouriers(builder, queues).Union()};
    }
    EncodedQuery operator()(const ListUsers& q) const {
        const auto after = make_text(builder, q.after);
        return {fb::Query::ListUsers, fb::CreateListUsers(builder, after, q.count_max, q.user.value).Union()};
    }
    EncodedQuery operator()(const ListDeleting& q) const {
        return {fb::Query::ListDeleting, fb::CreateListDeleting(builder, q.after.value).Union()};
    }
    EncodedQuery operator()(const GroupStatus& q) const {
        return {fb::Query::GroupStatus,
                fb::CreateGroupStatus(builder, q.load_alone, make_look(builder, q.look.get())).Union()};
    }
    EncodedQuery operator()(const Change& q) const {
        const auto command = make_command(builder, q.command);
        return {fb::Query::Change, fb::CreateChange(builder, command).Union()};
    }
    EncodedQuery operator()(const TransferLeader& q) const {
        return {fb::Query::TransferLeader, fb::CreateTransferLeader(builder, q.group.value, q.target.value).Union()};
    }
    EncodedQuery operator()(const Meet& q) const {
        const auto nodes = make_tables<fb::NodeRecord>(builder, q.nodes, make_node);
        return {fb::Query::Meet, fb::CreateMeet(builder, nodes).Union()};
    }
};

ListQueues read(Reader& reader, const fb::ListQueues& from) {
    return {reader.text(from.account()), reader.text(from.prefix()),
            reader.text(from.after()),   from.count_max(),
            UserId(from.user()),         reader.text(from.dead_letter_queue()),
            from.with_places()};
}

Watch read(Reader& reader, const fb::Watch& from) {
    Watch watch{CatalogueVersion(from.since())};
    watch.has_couriers = from.has_couriers();
    watch.uses = read_key_uses(reader, from.uses());
    if (const fb::Announcement* own = from.balancer()) {
        watch.balancer =
            Announcement{NodeId(own->node()), reader.text(own->address()), own->busy(), own->stores(), own->leaving()};
    }
    return watch;
}

Query read_query(Reader& reader, const fb::QueryFrame& from) {
    switch (from.query_type()) {
        case fb::Query::FindQueue: {
            const auto& find = *from.query_as_FindQueue();
            return FindQueue{{reader.text(find.account()), reader.text(find.name())}};
        }
        case fb::Query::FindQueueById: return FindQueueById{QueueId(from.query_as_FindQueueById()->id())};
        case fb::Query::FindUser:
            return FindUser{reader.text(from.query_as_FindUser()->key_id()), UserId(from.query_as_FindUser()->id())};
        case fb::Query::Watch: return read(reader, *from.query_as_Watch());
        case fb::Query::ListQueues: return read(reader, *from.query_as_ListQueues());
        case fb::Query::ListUsers: {
            const auto& list = *from.query_as_ListUsers();
            return ListUsers{reader.text(list.after()), list.count_max(), UserId(list.user())};
        }
        case fb::Query::ListDeleting: return ListDeleting{QueueId(from.query_as_ListDeleting()->after())};
        case fb::Query::GroupStatus: {
            const auto& status = *from.query_as_GroupStatus();
            return GroupStatus{status.load_alone(), read_look(reader, status.look())};
        }
        case fb::Query::Change: return Change{read_command(reader, from.query_as_Change()->command())};
        case fb::Query::TransferLeader: {
            const auto& transfer = *from.query_as_TransferLeader();
            return TransferLeader{GroupId(transfer.group()), NodeId(transfer.target())};
        }
        case fb::Query::Meet:
            return Meet{reader.tables<metadata::NodeRecord>(from.query_as_Meet()->nodes(), read_node)};
        case fb::Query::CallCouriers: return CallCouriers{reader.ids<QueueId>(from.query_as_CallCouriers()->queues())};
        default: break;
    }
    reader.require(false, "the query is unknown to this version");
    return {};
}

}  // namespace

Encoded encode(const Query& query) {
    FlatBufferBuilder builder(256);
    const EncodedQuery encoded = std::visit(QueryMaker{builder}, query);
    const auto root = fb::CreateQueryFrame(builder, encoded.kind, encoded.table);
    return {finish(builder, root, query_identifier), {}};
}

Result<Query> decode_query(const Frame& frame) {
    if (frame.kind != FrameKind::query) return fail(ErrorCode::protocol_error, "no query frame");
    auto root = Root<fb::QueryFrame>::read(frame.head(), query_identifier);
    if (!root) return fail(std::move(root.error()));
    Reader reader(frame.head_bytes);
    // A union's type without its table passes the Verifier.
    reader.require((*root)->query() != nullptr, "the query is missing");
    if (!reader.ok()) return reader.failure();
    Query query = read_query(reader, **root);
    if (!reader.ok()) return reader.failure();
    return query;
}

Encoded encode(const QueryReply& reply) {
    FlatBufferBuilder builder(512);
    const EncodedAnswer answer = make_answer(builder, reply.answer);
    const auto error = make_error(builder, reply.error);
    const fb::Uuid cluster = make_uuid(reply.cluster);
    const auto root =
        fb::CreateQueryReply(builder, error, reply.leader.value, reply.version.value, reply.policy_version.value,
                             &cluster, reply.time.ms, answer.kind, answer.table, reply.level,
                             reply.settings.encrypted_disks, reply.settings.accepts_late_deletes, reply.time_lead_ms);
    return {finish(builder, root, query_reply_identifier), {}};
}

Result<QueryReply> decode_query_reply(const Frame& frame) {
    if (frame.kind != FrameKind::query_reply) {
        return fail(ErrorCode::protocol_error, "no query_reply frame");
    }
    auto root = Root<fb::QueryReply>::read(frame.head(), query_reply_identifier);
    if (!root) return fail(std::move(root.error()));
    const fb::QueryReply& from = **root;
    Reader reader(frame.head_bytes);
    QueryReply reply;
    reply.error = read_error(reader, from.error());
    reply.leader = NodeId(from.leader());
    reply.version = CatalogueVersion(from.version());
    reply.policy_version = CatalogueVersion(from.policy_version());
    reply.cluster = read_uuid(from.cluster());
    reply.time = {from.time_ms()};
    reply.level = from.level();
    reply.time_lead_ms = from.time_lead_ms();
    reply.settings = {from.encrypted_disks(), from.accepts_late_deletes()};
    reply.answer = read_answer(reader, from);
    if (!reader.ok()) return reader.failure();
    return reply;
}

}  // namespace quern::wire
