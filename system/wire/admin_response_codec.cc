#include <tuple>

#include "system/queue/counter_table.h"
#include "system/wire/client_codec_internal.h"
#include "system/wire/redrive_shares.h"

namespace quern::wire {

namespace {

Offset<fb::Counters> make_counters(FlatBufferBuilder& builder, const queue::Counters& counters) {
    return std::apply([&](auto... members) { return fb::CreateCounters(builder, counters.*members...); },
                      queue::counters_by_position<queue::counter_table.size()>());
}

queue::Counters read_counters(Reader& reader, const fb::Counters* from) {
    reader.require(from != nullptr, "counters are missing");
    if (!reader.ok()) return {};
    queue::Counters counters;
    // The schema has a field for each row, or make_counters() would not compile. So all of them have been verified.
    const auto* table = reinterpret_cast<const flatbuffers::Table*>(from);
    for (const queue::CounterInfo& info : queue::counter_table) {
        const auto field = flatbuffers::FieldIndexToOffset(static_cast<flatbuffers::voffset_t>(info.position));
        counters.*info.member = table->GetField<uint64_t>(field, 0);
    }
    return counters;
}

Offset<fb::UserSummary> make_user_summary(FlatBufferBuilder& builder, const ListUsersResponse::User& user) {
    const auto name = make_text(builder, user.name);
    const auto account = make_text(builder, user.account);
    const auto ids = make_texts(builder, user.key_ids);
    const GrantColumns grants = make_grants(builder, user.grants);
    std::vector<uint64_t> used_ms;
    for (const ClusterTime at : user.keys_used) used_ms.push_back(static_cast<uint64_t>(at.ms));
    const auto used = used_ms.empty() ? 0 : builder.CreateVector(used_ms);
    return fb::CreateUserSummary(builder, name, account, ids, grants.effects, grants.actions, grants.prefixes,
                                 user.share, user.id.value, used);
}

ListUsersResponse::User read_user_summary(Reader& reader, const fb::UserSummary* from) {
    ListUsersResponse::User user;
    user.name = reader.text(from->name());
    user.account = reader.text(from->account());
    user.key_ids = reader.texts(from->key_ids());
    user.grants = read_grants(reader, from->grant_effects(), from->grant_actions(), from->grant_prefixes());
    user.share = from->share();
    user.id = UserId(from->id());
    for (const uint64_t ms : reader.ids<uint64_t>(from->keys_used_ms()))
        user.keys_used.push_back({static_cast<int64_t>(ms)});
    reader.require(user.keys_used.empty() || user.keys_used.size() == user.key_ids.size(), "a key lacks its last use");
    return user;
}

QueueStatusResponse read(Reader& reader, const fb::QueueStatusResponse& from) {
    return {read_queue(reader, from.record()),
            read_counters(reader, from.counters()),
            ClusterTime{from.oldest_sent_ms()},
            NodeId(from.leader()),
            ClusterTime{from.now_ms()},
            {},
            read_transfers(reader, from.transfers()),
            {from.encrypted_disks(), from.accepts_late_deletes()}};
}
ExplainResponse read(Reader& reader, const fb::ExplainResponse& from) {
    std::vector<std::string> reasons = reader.texts(from.reasons());
    std::vector<std::string> texts = reader.texts(from.texts());
    reader.require(reasons.size() == texts.size(), "a reason lacks its text");
    ExplainResponse body;
    for (size_t i = 0; i < reasons.size() && reader.ok(); ++i) {
        body.findings.push_back({std::move(reasons[i]), std::move(texts[i])});
    }
    return body;
}
ListQueuesResponse read(Reader& reader, const fb::ListQueuesResponse& from) {
    ListQueuesResponse list{reader.texts(from.names()), from.more(), CatalogueVersion(from.version()), {}};
    list.owners.resize(reader.count(from.owners()));
    reader.require(list.owners.empty() || list.owners.size() == list.names.size(), "a queue lacks its owner");
    for (size_t i = 0; i < list.owners.size(); ++i)
        list.owners[i] = UserId(from.owners()->Get(static_cast<uint32_t>(i)));
    return list;
}
CreateUserResponse read(Reader& reader, const fb::CreateUserResponse& from) {
    return {reader.text(from.key_id()), reader.text(from.secret())};
}
ListUsersResponse read(Reader& reader, const fb::ListUsersResponse& from) {
    return {reader.tables<ListUsersResponse::User>(from.users(), read_user_summary), from.more(),
            reader.text(from.region()), reader.pairs(from.settings())};
}

}  // namespace

EncodedBody make_admin(FlatBufferBuilder& builder, const QueueStatusResponse& body) {
    const auto record = make_queue(builder, body.record);
    const auto counters = make_counters(builder, body.counters);
    const auto transfers = make_transfers(builder, body.transfers);
    return {
        fb::ResponseBody::QueueStatusResponse,
        fb::CreateQueueStatusResponse(builder, record, counters, body.oldest_sent.ms, body.leader.value, body.now.ms,
                                      transfers, body.settings.encrypted_disks, body.settings.accepts_late_deletes)
            .Union()};
}

EncodedBody make_admin(FlatBufferBuilder& builder, const ExplainResponse& body) {
    using queue::Finding;
    const auto reasons =
        make_texts(builder, body.findings, [](const Finding& one) { return std::string_view(one.reason); });
    const auto texts =
        make_texts(builder, body.findings, [](const Finding& one) { return std::string_view(one.text); });
    return {fb::ResponseBody::ExplainResponse, fb::CreateExplainResponse(builder, reasons, texts).Union()};
}

EncodedBody make_admin(FlatBufferBuilder& builder, const RedriveResponse& body) {
    const fb::RedriveShare share = make_share(body.share);
    return {fb::ResponseBody::RedriveResponse,
            fb::CreateRedriveResponse(builder, body.id, body.moved, body.share.partition ? &share : nullptr).Union()};
}

EncodedBody make_admin(FlatBufferBuilder& builder, const QueueResponse& body) {
    const auto record = make_queue(builder, body.record);
    return {fb::ResponseBody::QueueResponse, fb::CreateQueueResponse(builder, record).Union()};
}

EncodedBody make_admin(FlatBufferBuilder& builder, const ListQueuesResponse& body) {
    const auto names = make_texts(builder, body.names);
    std::vector<uint64_t> owners;
    for (const UserId owner : body.owners) owners.push_back(owner.value);
    return {fb::ResponseBody::ListQueuesResponse,
            fb::CreateListQueuesResponse(builder, names, body.more, body.version.value, builder.CreateVector(owners))
                .Union()};
}

EncodedBody make_admin(FlatBufferBuilder& builder, const CreateUserResponse& body) {
    const auto id = make_text(builder, body.key_id);
    const auto secret = make_text(builder, body.secret);
    return {fb::ResponseBody::CreateUserResponse, fb::CreateCreateUserResponse(builder, id, secret).Union()};
}

EncodedBody make_admin(FlatBufferBuilder& builder, const ListUsersResponse& body) {
    const auto users = make_tables<fb::UserSummary>(builder, body.users, make_user_summary);
    const auto region = make_text_if_any(builder, body.region);
    const auto settings = body.settings.empty() ? Offset<Texts>() : make_pairs(builder, body.settings);
    return {fb::ResponseBody::ListUsersResponse,
            fb::CreateListUsersResponse(builder, users, body.more, region, settings).Union()};
}

Result<ResponseBody> read_admin(Reader& reader, const fb::Response& from) {
    switch (from.body_type()) {
        case fb::ResponseBody::QueueStatusResponse: return read(reader, *from.body_as_QueueStatusResponse());
        case fb::ResponseBody::ExplainResponse: return read(reader, *from.body_as_ExplainResponse());
        case fb::ResponseBody::RedriveResponse:
            return RedriveResponse{from.body_as_RedriveResponse()->id(), from.body_as_RedriveResponse()->moved(),
                                   read_share(from.body_as_RedriveResponse()->share())};
        case fb::ResponseBody::QueueResponse:
            return QueueResponse{read_queue(reader, from.body_as_QueueResponse()->record())};
        case fb::ResponseBody::ListQueuesResponse: return read(reader, *from.body_as_ListQueuesResponse());
        case fb::ResponseBody::CreateUserResponse: return read(reader, *from.body_as_CreateUserResponse());
        case fb::ResponseBody::ListUsersResponse: return read(reader, *from.body_as_ListUsersResponse());
        case fb::ResponseBody::ClusterStatusResponse:
            return read_cluster_status(reader, *from.body_as_ClusterStatusResponse());
        default: return fail(ErrorCode::protocol_error, "the response is unknown to this version");
    }
}

}  // namespace quern::wire
