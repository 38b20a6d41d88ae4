#include "system/wire/peer_codec_internal.h"
#include "system/wire/peer_messages.h"
#include "system/wire/records_internal.h"

namespace quern::wire {

namespace {

constexpr const char* ping_identifier = "QPNG";
constexpr const char* pong_identifier = "QPOG";
constexpr const char* leading_identifier = "QLDG";
constexpr const char* forward_identifier = "QFWD";

}  // namespace

Encoded encode(const Ping& message) {
    FlatBufferBuilder builder(128);
    return {finish(builder, fb::CreatePing(builder, message.sent.ns), ping_identifier), {}};
}

Encoded encode(const Pong& message) {
    FlatBufferBuilder builder(128);
    const auto nodes = make_nodes(builder, message.reaches);
    const auto slow_peers = message.slow_peers.empty() ? 0 : make_nodes(builder, message.slow_peers);
    const auto root =
        fb::CreatePong(builder, message.sent.ns, message.wall.earliest.ns, message.wall.latest.ns, nodes,
                       message.room.messages, message.room.disk_bytes, message.lacks_time, message.level, message.ready,
                       message.messages_max, message.messages_held, message.impairments, message.time.time_of_day.ms,
                       message.time.lead_ms, message.time.jumped_after.ms, slow_peers);
    return {finish(builder, root, pong_identifier), {}};
}

Result<Ping> decode_ping(const Frame& frame) {
    auto root = read_frame<fb::Ping>(frame, FrameKind::ping, ping_identifier);
    if (!root) return fail(std::move(root.error()));
    return Ping{Instant{(*root)->sent_ns()}};
}

Result<Pong> decode_pong(const Frame& frame) {
    auto root = read_frame<fb::Pong>(frame, FrameKind::pong, pong_identifier);
    if (!root) return fail(std::move(root.error()));
    const fb::Pong& from = **root;
    if (from.earliest_ns() > from.latest_ns()) {
        return fail(ErrorCode::protocol_error, "a clock's interval is empty");
    }
    Pong pong;
    pong.sent = {from.sent_ns()};
    pong.wall = {WallTime{from.earliest_ns()}, WallTime{from.latest_ns()}};
    pong.room = {from.messages_left(), from.disk_left_bytes()};
    pong.lacks_time = from.lacks_time();
    pong.level = from.level();
    pong.ready = from.ready();
    pong.messages_max = from.messages_max();
    pong.messages_held = from.messages_held();
    pong.impairments = from.impairments();
    pong.time = {{from.time_of_day_ms()}, from.time_lead_ms(), {from.jumped_after_ms()}};
    Reader reader(frame.head_bytes);
    const size_t count = reader.count(from.reaches(), limits::nodes_max);
    for (size_t i = 0; i < count; ++i) pong.reaches.push_back(NodeId(from.reaches()->Get(Reader::index(i))));
    pong.slow_peers = read_nodes(reader, from.slow_peers());
    reader.require(pong.slow_peers.size() <= limits::nodes_max, "a list is too long");
    if (!reader.ok()) return reader.failure();
    return pong;
}

Encoded encode(const Leading& message) {
    FlatBufferBuilder builder(128);
    std::vector<fb::GroupLed> groups;
    for (const Leading::Group& group : message.groups) groups.emplace_back(group.term.value, group.id.value);
    const auto list = builder.CreateVectorOfStructs(groups);
    return {finish(builder, fb::CreateLeading(builder, list), leading_identifier), {}};
}

Result<Leading> decode_leading(const Frame& frame) {
    auto root = read_frame<fb::Leading>(frame, FrameKind::leading, leading_identifier);
    if (!root) return fail(std::move(root.error()));
    Leading message;
    Reader reader(frame.head_bytes);
    const auto* groups = (*root)->groups();
    const size_t count = reader.count(groups, limits::groups_max);
    for (size_t i = 0; i < count; ++i) {
        const fb::GroupLed* group = groups->Get(Reader::index(i));
        message.groups.push_back({GroupId(group->group()), Term(group->term())});
    }
    if (!reader.ok()) return reader.failure();
    return message;
}

Encoded encode(const Forward& message) {
    const ForwardHeader& header = message.header;
    const bool ensure = header.kind == ForwardHeader::Kind::ensure_queue;
    QUERN_ASSERT(header.request_head_bytes <= message.request.size());
    FlatBufferBuilder builder(256);
    Offset<fb::QueueAttributes> attributes;
    if (ensure) attributes = make_attributes(builder, header.attributes);
    const auto asker = make_text_if_any(builder, header.asker.text());
    const auto routes = make_text_if_any(builder, header.routes);
    const auto root = fb::CreateForward(builder, header.group.value, header.queue.value, header.record_version.value,
                                        header.authorised_at.value, header.principal.value, header.deadline_ms,
                                        header.request_head_bytes, static_cast<uint8_t>(header.kind), attributes,
                                        static_cast<uint8_t>(header.answer), header.owner.value, header.first_attempt,
                                        header.home.value, header.contents_from.value, header.level, header.courier,
                                        asker, header.accepts_late_deletes, routes, header.subscription.value);
    return {finish(builder, root, forward_identifier), BufferChain(message.request)};
}

Result<Forward> decode_forward(const Frame& frame) {
    auto root = read_frame<fb::Forward>(frame, FrameKind::forward, forward_identifier);
    if (!root) return fail(std::move(root.error()));
    const fb::Forward& from = **root;
    Reader reader(frame.head_bytes);
    Forward forward;
    ForwardHeader& header = forward.header;
    header.group = GroupId(from.group());
    header.queue = QueueId(from.queue());
    header.record_version = CatalogueVersion(from.record_version());
    header.authorised_at = CatalogueVersion(from.authorised_at());
    header.principal = UserId(from.principal());
    header.deadline_ms = from.deadline_ms();
    reader.require(header.deadline_ms >= 0, "the deadline is negative");
    header.request_head_bytes = from.request_head_bytes();
    header.kind = reader.in_range(from.kind(), ForwardHeader::Kind::cut, "what is forwarded is of an unknown kind");
    header.first_attempt = from.first_attempt();
    header.home = CatalogueVersion(from.home());
    header.contents_from = MessageSeq(from.contents_from());
    header.level = from.level();
    header.courier = from.courier();
    header.accepts_late_deletes = from.accepts_late_deletes();
    header.routes = reader.text(from.routes());
    header.subscription = SubscriptionId(from.subscription());
    const ByteSpan asker = reader.bytes(from.asker());
    if (!asker.empty()) header.asker = Buffer::copy_of(asker.first(std::min(asker.size(), asker_bytes_max)));
    header.answer =
        reader.in_range(from.answer(), ForwardHeader::Answer::received_messages, "the answer is of an unknown kind");
    if (header.kind == ForwardHeader::Kind::ensure_queue) {
        header.attributes = read_attributes(reader, from.attributes());
        header.owner = UserId(from.owner());
    }
    forward.request = frame.attachments();
    reader.require(header.request_head_bytes <= forward.request.size(), "the head is cut off");
    const bool attaches = header.kind == ForwardHeader::Kind::client_request ||
                          header.kind == ForwardHeader::Kind::adopt_queue ||
                          header.kind == ForwardHeader::Kind::transfer || header.kind == ForwardHeader::Kind::cut;
    reader.require(forward.request.empty() != attaches, "a request is missing or not expected");
    if (!reader.ok()) return reader.failure();
    return forward;
}

}  // namespace quern::wire
