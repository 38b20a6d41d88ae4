#include "system/replica/transfer/snapshot_sender.h"

#include "tests/turn_meter.h"
#include "tests/unit/replica/one_voter.h"

namespace quern::replica {
namespace {

// A state with so many messages of so many bytes.
struct Messages final : NoState {
    struct Source final : SnapshotSource {
        explicit Source(const Messages& of) : messages(of) {}
        Buffer next_chunk(size_t) override { return {}; }
        std::vector<BodyRef> next_bodies(size_t count_max) override {
            std::vector<BodyRef> bodies;
            if (messages.turns) messages.turns->count();
            while (listed < messages.count && bodies.size() < count_max) {
                const uint32_t bytes = listed < messages.empty ? 0 : messages.bytes;
                bodies.push_back({LogIndex(1), static_cast<uint32_t>(listed++), bytes});
            }
            return bodies;
        }
        const Messages& messages;
        size_t listed = 0;
    };
    std::unique_ptr<SnapshotSource> freeze() override { return std::make_unique<Source>(*this); }
    size_t count = 0;
    size_t empty = 0;  // so many come first that have no bytes
    uint32_t bytes = 0;
    TurnMeter* turns = nullptr;  // counts how often messages are asked for
};

struct Sending : OneVoter {
    // Returns how many chunks it takes until the peer has everything. The last one holds no messages. The first `empty`
    // messages have no bytes.
    size_t chunks_for(size_t count, uint32_t bytes, size_t empty = 0) {
        Messages state;
        const std::unique_ptr<Life> life = live(machine.env());
        life->start(state);
        world.run_for(Duration::seconds(3));
        state.count = count;
        state.empty = empty;
        state.bytes = bytes;
        TurnMeter turns(machine.env());
        state.turns = &turns;
        size_t chunks = 0;
        std::optional<bool> installed;
        size_t in_flight = 0;
        Instant answered;
        const auto ask = [&](wire::FrameKind kind, const wire::Encoded& message, Instant deadline,
                             Callback<void(Result<wire::Frame>)> done) {
            wire::SnapshotReply reply;
            reply.accepted = true;
            reply.done = has_applied;
            reply.has_bodies = lacks != nullptr;
            reply.snapshot_index = state.applied;
            reply.chunks_max = chunks_max;
            reply.attempt = attempt;
            most_in_flight = std::max(most_in_flight, ++in_flight);
            if (kind == wire::FrameKind::snapshot_chunk) {
                ++chunks;
                const wire::SnapshotChunk chunk = *wire::decode_snapshot_chunk(frame_of(kind, message));
                EXPECT_EQ(chunk.attempt, attempt);
                EXPECT_EQ(chunk.ordinal, chunks - 1);
                if (chunks >= silent_from) return;
                reply.done = chunk.last;
                std::ranges::copy_if(chunk.named, std::back_inserter(reply.wanted), lacks);
                sent.insert(sent.end(), chunk.bodies.begin(), chunk.bodies.end());
                sent.insert(sent.end(), chunk.absent.begin(), chunk.absent.end());
            }
            answered = std::max(answered + per_chunk, machine.env().clock.now() + Duration::milliseconds(2));
            EXPECT_LE(answered, deadline);
            machine.env().timers.start(answered, [&in_flight, reply, done = std::move(done)]() mutable {
                --in_flight;
                done(frame_of(wire::FrameKind::snapshot_reply, wire::encode(reply)));
            });
        };
        SnapshotSender sender(machine.env(), *life->group, NodeId(1), NodeId(2), ask,
                              [&](LogIndex, bool ok) { installed = ok; });
        sender.start();
        const sim::SimTime began = world.now();
        EXPECT_TRUE(world.run_until([&] { return installed.has_value(); }, Duration::seconds(600)));
        took = world.now() - began;
        EXPECT_EQ(installed, silent_from == SIZE_MAX);
        EXPECT_LE(turns.most(), 16u);
        return chunks;
    }
    static wire::Frame frame_of(wire::FrameKind kind, const wire::Encoded& message) {
        wire::Frame frame;
        frame.kind = kind;
        frame.head_bytes = static_cast<uint32_t>(message.head.size());
        BufferChain body(message.head);
        body.append(message.attachments);
        frame.body = body.flatten();
        return frame;
    }

    std::function<bool(const BodyRef&)> lacks;  // empty: the peer has no bodies at all
    bool has_applied = false;                   // the peer has all entries of the snapshot
    uint32_t chunks_max = 16;
    uint64_t attempt = 77;
    Duration per_chunk;             // that the peer's disk takes
    size_t silent_from = SIZE_MAX;  // the number of the first chunk that gets no answer
    std::vector<BodyRef> sent;
    size_t most_in_flight = 0;
    Duration took;
};

// Each chunk takes a round trip. A group with a hundred thousand empty messages once kept a majority from electing a
// leader for 8 s.
TEST_F(Sending, empty_messages_take_no_chunks) { EXPECT_EQ(chunks_for(100'000, 0), 1u); }

TEST_F(Sending, a_peer_that_has_applied_the_snapshot_takes_no_chunk) {
    has_applied = true;
    EXPECT_EQ(chunks_for(10, 7), 0u);
}

TEST_F(Sending, small_messages_share_chunks) { EXPECT_LE(chunks_for(10'000, 1), 11u); }

// There are more empty ones than are searched in one turn. If that ended the snapshot, the peer would lack the message.
TEST_F(Sending, a_message_behind_many_empty_ones_is_sent_too) { EXPECT_EQ(chunks_for(20'000, 7, 19'999), 2u); }

TEST_F(Sending, a_peer_that_has_bodies_gets_only_those_that_it_lacks) {
    const std::vector<BodyRef> missing{{LogIndex(1), 0, 7}, {LogIndex(1), 1500, 7}, {LogIndex(1), 2999, 7}};
    lacks = [&](const BodyRef& body) { return std::ranges::count(missing, body) > 0; };
    chunks_for(3000, 7);
    EXPECT_EQ(sent, missing);
}

TEST_F(Sending, a_peer_of_an_earlier_version_gets_large_chunks_one_at_a_time) {
    chunks_max = 0;
    attempt = 0;
    EXPECT_EQ(chunks_for(40, 1u << 20), 11u);
    EXPECT_EQ(most_in_flight, 1u);
}

TEST_F(Sending, a_peer_gets_as_many_chunks_at_once_as_it_accepts) {
    chunks_max = 5;
    EXPECT_EQ(chunks_for(40, 1u << 20), 41u);
    EXPECT_EQ(most_in_flight, 5u);
    EXPECT_EQ(sent.size(), 40u);
}

TEST_F(Sending, a_chunk_does_not_time_out_for_waiting_behind_others) {
    per_chunk = usual_tuning.chunk_answer_timeout - Duration::seconds(1);
    EXPECT_EQ(chunks_for(10, 1u << 20), 11u);
    EXPECT_GT(most_in_flight, 1u);
}

TEST_F(Sending, a_peer_that_falls_silent_is_given_up_after_one_timeout) {
    silent_from = 30;
    EXPECT_LT(chunks_for(100, 1u << 20), silent_from + chunks_max);
    EXPECT_LT(took, usual_tuning.chunk_answer_timeout + Duration::seconds(1));
}

}  // namespace
}  // namespace quern::replica
