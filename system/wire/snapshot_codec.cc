#include "system/base/limits.h"
#include "system/wire/peer_codec_internal.h"
#include "system/wire/peer_messages.h"
#include "system/wire/records_internal.h"

namespace quern::wire {

namespace {

constexpr const char* snapshot_offer_identifier = "QSNO";
constexpr const char* snapshot_chunk_identifier = "QSNC";
constexpr const char* snapshot_reply_identifier = "QSNR";

}  // namespace

Encoded encode(const SnapshotOffer& message) {
    FlatBufferBuilder builder(256);
    const raft::Configuration& configuration = message.meta.configuration;
    const auto voters = make_nodes(builder, configuration.voters);
    const auto voters_old = make_nodes(builder, configuration.voters_old);
    const auto learners = make_nodes(builder, configuration.learners);
    const std::vector<raft::TermEnd>& ends = message.meta.earlier_terms;
    const auto terms = builder.CreateVectorOfStructs<fb::TermEnd>(ends.size(), [&ends](size_t i, fb::TermEnd* to) {
        *to = fb::TermEnd(ends[i].term.value, ends[i].index.value);
    });
    const fb::Uuid incarnation = make_uuid(message.incarnation);
    const auto root =
        fb::CreateSnapshotOffer(builder, message.group.value, &incarnation, message.from.value, message.term.value,
                                message.meta.index.value, message.meta.term.value, voters, voters_old, learners, terms);
    return {finish(builder, root, snapshot_offer_identifier), {}};
}

Result<SnapshotOffer> decode_snapshot_offer(const Frame& frame) {
    auto root = read_frame<fb::SnapshotOffer>(frame, FrameKind::snapshot_offer, snapshot_offer_identifier);
    if (!root) return fail(std::move(root.error()));
    const fb::SnapshotOffer& from = **root;
    Reader reader(frame.head_bytes);
    SnapshotOffer offer;
    offer.group = GroupId(from.group());
    offer.incarnation = read_uuid(from.incarnation());
    offer.from = NodeId(from.from());
    offer.term = Term(from.term());
    offer.meta.index = LogIndex(from.index());
    offer.meta.term = Term(from.index_term());
    offer.meta.configuration.voters = read_nodes(reader, from.voters());
    offer.meta.configuration.voters_old = read_nodes(reader, from.voters_old());
    offer.meta.configuration.learners = read_nodes(reader, from.learners());
    offer.meta.earlier_terms.resize(reader.count(from.earlier_terms(), limits::earlier_terms_max));
    for (size_t i = 0; i < offer.meta.earlier_terms.size(); ++i) {
        const fb::TermEnd& end = *from.earlier_terms()->Get(Reader::index(i));
        offer.meta.earlier_terms[i] = {Term(end.term()), LogIndex(end.index())};
    }
    if (!reader.ok()) return reader.failure();
    return offer;
}

Encoded encode(const SnapshotChunk& message) {
    const size_t count = message.bodies.size() + message.absent.size() + message.named.size();
    FlatBufferBuilder builder(128 + count * sizeof(fb::BodyRef));
    const auto bodies = make_bodies(builder, message.bodies);
    const auto absent = make_bodies(builder, message.absent);
    const auto named = make_bodies(builder, message.named);
    const auto root = fb::CreateSnapshotChunk(builder, message.group.value, message.snapshot_index.value,
                                              message.ordinal, message.last, bodies, absent, named, message.attempt);
    return {finish(builder, root, snapshot_chunk_identifier), BufferChain(message.bytes)};
}

Result<SnapshotChunk> decode_snapshot_chunk(const Frame& frame) {
    auto root = read_frame<fb::SnapshotChunk>(frame, FrameKind::snapshot_chunk, snapshot_chunk_identifier);
    if (!root) return fail(std::move(root.error()));
    const fb::SnapshotChunk& from = **root;
    Reader reader(frame.head_bytes);
    SnapshotChunk chunk;
    chunk.group = GroupId(from.group());
    chunk.snapshot_index = LogIndex(from.snapshot_index());
    chunk.ordinal = from.ordinal();
    chunk.last = from.last();
    chunk.attempt = from.attempt();
    chunk.bytes = frame.attachments();
    chunk.bodies = read_bodies(reader, from.bodies());
    chunk.absent = read_bodies(reader, from.absent());
    chunk.named = read_bodies(reader, from.named());
    uint64_t body_bytes = 0;  // at most 2^32 bodies of less than 2^32 bytes
    for (const BodyRef& body : chunk.bodies) body_bytes += body.size_bytes;
    reader.require(chunk.bodies.empty() || body_bytes == chunk.bytes.size(), "bodies do not add up");
    if (!reader.ok()) return reader.failure();
    return chunk;
}

Encoded encode(const SnapshotReply& message) {
    FlatBufferBuilder builder(128);
    const auto wanted = make_bodies(builder, message.wanted);
    const auto root = fb::CreateSnapshotReply(builder, message.group.value, message.snapshot_index.value,
                                              message.ordinal, message.accepted, message.done, message.has_bodies,
                                              wanted, message.chunks_max, message.attempt);
    return {finish(builder, root, snapshot_reply_identifier), {}};
}

Result<SnapshotReply> decode_snapshot_reply(const Frame& frame) {
    auto root = read_frame<fb::SnapshotReply>(frame, FrameKind::snapshot_reply, snapshot_reply_identifier);
    if (!root) return fail(std::move(root.error()));
    const fb::SnapshotReply& from = **root;
    SnapshotReply reply;
    reply.group = GroupId(from.group());
    reply.snapshot_index = LogIndex(from.snapshot_index());
    reply.ordinal = from.ordinal();
    reply.accepted = from.accepted();
    reply.done = from.done();
    reply.has_bodies = from.has_bodies();
    reply.chunks_max = from.chunks_max();
    reply.attempt = from.attempt();
    Reader reader(frame.head_bytes);
    reply.wanted = read_bodies(reader, from.wanted());
    if (!reader.ok()) return reader.failure();
    return reply;
}

}  // namespace quern::wire
