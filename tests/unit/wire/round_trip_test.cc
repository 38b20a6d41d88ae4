// Tests that decoding gives what was encoded. Every field has a random value. If the decoder drops a field, encoding
// the decoded value again shows it.
#include <gtest/gtest.h>

#include "system/wire/client_codec_internal.h"
#include "tests/unit/wire/samples.h"

namespace quern::wire {
namespace {

constexpr int rounds = 60;

TEST(RoundTrip, requests) {
    for (size_t alternative = 0; alternative < samples::operation_count; ++alternative) {
        for (int round = 0; round < rounds; ++round) {
            Prng prng(alternative * 1000 + static_cast<uint64_t>(round));
            samples::Arena arena;
            const Request request = samples::request(prng, alternative, arena);
            ASSERT_EQ(request.operation.index(), alternative);
            const Encoded encoded = encode(request);
            EXPECT_EQ(encoded.head.size() % 8, 0u);
            const Frame frame = samples::frame_of(FrameKind::request, encoded);
            const auto decoded = decode_request(frame.body, frame.head_bytes);
            ASSERT_TRUE(decoded) << decoded.error().to_string();
            EXPECT_EQ(decoded->operation.index(), alternative);
            EXPECT_EQ(decoded->queue, request.queue);
            EXPECT_EQ(decoded->queue_name, request.queue_name);
            EXPECT_EQ(decoded->token, request.token);
            EXPECT_EQ(decoded->deadline_ms, request.deadline_ms);
            EXPECT_EQ(decoded->begun, request.begun);
            EXPECT_EQ(decoded->first_attempt, request.first_attempt);
            EXPECT_EQ(decoded->is_topic, request.is_topic);
            EXPECT_EQ(samples::flat(encode(*decoded)), samples::flat(encoded));
        }
    }
}

TEST(RoundTrip, responses) {
    for (size_t alternative = 0; alternative < samples::response_count; ++alternative) {
        for (int round = 0; round < rounds; ++round) {
            Prng prng(alternative * 1000 + static_cast<uint64_t>(round));
            const Response response = samples::response(prng, alternative);
            ASSERT_EQ(response.body.index(), alternative);
            const Encoded encoded = encode(response);
            const Frame frame = samples::frame_of(FrameKind::response, encoded);
            const auto decoded = decode_response(frame.body, frame.head_bytes);
            ASSERT_TRUE(decoded) << decoded.error().to_string();
            EXPECT_EQ(decoded->body.index(), alternative);
            EXPECT_EQ(decoded->error.code, response.error.code);
            EXPECT_EQ(decoded->error.outcome, response.error.outcome);
            EXPECT_EQ(decoded->error.detail, response.error.detail);
            EXPECT_EQ(decoded->index, response.index);
            EXPECT_EQ(decoded->time, response.time);
            EXPECT_EQ(samples::flat(encode(*decoded)), samples::flat(encoded));
        }
    }
}

// The second release rejects a record whose `state` is marked for policies if it sees none.
TEST(RoundTrip, a_queue_is_marked_only_for_policies_that_the_second_release_sees) {
    const auto state_with = [](const metadata::QueuePolicies& policies) {
        QueueResponse body;
        body.record.policies = policies;
        Response response;
        response.body = body;
        const Encoded encoded = encode(response);
        const Frame frame = samples::frame_of(FrameKind::response, encoded);
        const Response decoded = decode_response(frame.body, frame.head_bytes).value();
        EXPECT_EQ(*std::get<QueueResponse>(decoded.body).record.policies, policies);
        return flatbuffers::GetRoot<fb::Response>(encoded.head.data())->body_as_QueueResponse()->record()->state();
    };
    EXPECT_EQ(state_with({.late_deletes = metadata::LateDeletes::accept}), 0);
    EXPECT_EQ(state_with({.encryption = {metadata::Encryption::Managed::on}}), 0);
    EXPECT_EQ(state_with({.subscriptions = {{.id = SubscriptionId(7)}}}), 0);
    EXPECT_EQ(state_with({.dead_letter_queue = "dead", .late_deletes = metadata::LateDeletes::accept}), 4);
}

TEST(RoundTrip, changes_of_the_cluster_arrive_and_unknown_ones_are_refused) {
    const auto sent = [](Operation operation) {
        Request request;
        request.operation = std::move(operation);
        const Frame frame = samples::frame_of(FrameKind::request, encode(request));
        return decode_request(frame.body, frame.head_bytes);
    };
    const Request lose = sent(SetNodeStateRequest{{NodeId(4), metadata::NodeStateKind::lost, true}}).value();
    const metadata::SetNodeState& state = std::get<SetNodeStateRequest>(lose.operation).change;
    EXPECT_TRUE(state.node == NodeId(4) && state.state == metadata::NodeStateKind::lost && state.gone);
    const Request set = sent(SetClusterRequest{{metadata::Setting::balance, -7}}).value();
    const metadata::SetCluster& setting = std::get<SetClusterRequest>(set.operation).change;
    EXPECT_TRUE(setting.setting == metadata::Setting::balance && setting.value == -7);
    EXPECT_FALSE(sent(SetNodeStateRequest{{NodeId(4), static_cast<metadata::NodeStateKind>(4)}}));
    EXPECT_FALSE(sent(SetClusterRequest{{static_cast<metadata::Setting>(metadata::setting_names.size()), 1}}));
}

TEST(RoundTrip, the_status_tells_of_settings_and_moves) {
    for (uint64_t round = 0; round < rounds; ++round) {
        Prng prng(round);
        const Response response = samples::response(prng, ResponseBody(ClusterStatusResponse{}).index());
        const Frame frame = samples::frame_of(FrameKind::response, encode(response));
        const Response decoded = decode_response(frame.body, frame.head_bytes).value();
        const auto& in = std::get<ClusterStatusResponse>(response.body);
        const auto& out = std::get<ClusterStatusResponse>(decoded.body);
        EXPECT_EQ(out.settings, in.settings);
        EXPECT_EQ(out.moves.under_way, in.moves.under_way);
        EXPECT_EQ(out.moves.waits, in.moves.waits);
        for (size_t i = 0; i < in.groups.size(); ++i) {
            EXPECT_EQ(out.groups.at(i).target, in.groups[i].target);
            EXPECT_EQ(out.groups.at(i).leaving, in.groups[i].leaving);
        }
    }
}

TEST(RoundTrip, message_fields_arrive) {
    Prng prng(5);
    samples::Arena arena;
    Request request = samples::request(prng, 0, arena);
    const Buffer content = Buffer::copy_of("bodyattributes");
    request.operation = SendRequest{{{content.span(), 4, 1234}}};
    const Frame frame = samples::frame_of(FrameKind::request, encode(request));
    const Request decoded = decode_request(frame.body, frame.head_bytes).value();
    const queue::SendEntry& entry = std::get<SendRequest>(decoded.operation).entries.at(0);
    EXPECT_EQ(as_text(entry.content), "bodyattributes");
    EXPECT_EQ(entry.body_bytes, 4u);
    EXPECT_EQ(entry.delay_ms, 1234);
    // The content refers to the frame's bytes, so no copy was made.
    EXPECT_EQ(entry.content.data(), frame.body.data() + frame.head_bytes);
    // The way of encoding that copies nothing gives the same bytes.
    EXPECT_EQ(samples::flat(encode(request, BufferChain(content))), samples::flat(encode(request)));
}

TEST(RoundTrip, command_batches) {
    CommandBatch decoded;
    for (uint64_t round = 0; round < 300; ++round) {
        Prng prng(round);
        samples::Arena arena;
        const auto commands = samples::commands(prng, prng.below(12), arena);
        const ClusterTime time{samples::signed_number(prng)};
        const Buffer payload = encode_commands(time, commands, same_level);
        EXPECT_EQ(payload.size() % 8, 0u);
        const auto result = decode_commands(payload, decoded);
        ASSERT_TRUE(result) << result.error().to_string();
        EXPECT_EQ(decoded.time, time);
        ASSERT_EQ(decoded.commands.size(), commands.size());
        size_t estimate = 256;
        for (size_t i = 0; i < commands.size(); ++i) {
            EXPECT_EQ(decoded.commands[i].operation.index(), commands[i].operation.index());
            EXPECT_EQ(decoded.commands[i].token, commands[i].token);
            estimate += encoded_bytes_estimate(commands[i]);
        }
        EXPECT_LE(payload.size(), estimate);
        EXPECT_EQ(encode_commands(decoded.time, decoded.commands, same_level).text(), payload.text());
    }
}

TEST(RoundTrip, a_batch_keeps_its_level_and_the_sends_that_may_expire_unseen) {
    std::vector<queue::Command> commands(3);
    commands[1].operation = queue::Send{{}, true};
    CommandBatch batch;
    const auto flags = [&batch] {
        std::vector<bool> found;
        for (const queue::Command& one : batch.commands)
            found.push_back(std::get<queue::Send>(one.operation).may_expire_unseen);
        return found;
    };
    ASSERT_TRUE(decode_commands(encode_commands({}, commands, lossless_level), batch));
    EXPECT_EQ(batch.level, lossless_level);
    EXPECT_EQ(flags(), (std::vector<bool>{false, true, false}));
    ASSERT_TRUE(decode_commands(encode_commands({}, std::vector<queue::Command>(3), same_level), batch));
    EXPECT_EQ(batch.level, 0u);
    EXPECT_EQ(flags(), std::vector<bool>(3));
    EXPECT_FALSE(decode_commands(encode_commands({}, commands, newest_level + 1), batch));
}

TEST(RoundTrip, a_batch_keeps_which_commands_take_late_receipts) {
    CommandBatch batch;
    for (const bool first : {true, false}) {
        std::vector<queue::Command> commands(4);
        commands[0].operation = queue::Delete{{}, first};
        commands[1].operation = queue::ChangeVisibility{{}, !first};
        commands[2].operation = queue::Delete{{}, !first};
        commands[3].operation = queue::ChangeVisibility{{}, first};
        ASSERT_TRUE(decode_commands(encode_commands({}, commands, same_level), batch));
        EXPECT_EQ(std::get<queue::Delete>(batch.commands[0].operation).accepts_late, first);
        EXPECT_EQ(std::get<queue::ChangeVisibility>(batch.commands[1].operation).renews_expired, !first);
        EXPECT_EQ(std::get<queue::Delete>(batch.commands[2].operation).accepts_late, !first);
        EXPECT_EQ(std::get<queue::ChangeVisibility>(batch.commands[3].operation).renews_expired, first);
    }
}

TEST(RoundTrip, command_contents_lie_in_the_payload) {
    const Buffer content = Buffer::copy_of("hello");
    queue::Command command;
    command.operation = queue::Send{{{content.span(), 5, -1}, {content.span(), 3, 7}}};
    const Buffer payload = encode_commands(ClusterTime{1}, {command}, same_level);
    CommandBatch batch;
    ASSERT_TRUE(decode_commands(payload, batch));
    const auto& entries = std::get<queue::Send>(batch.commands.at(0).operation).entries;
    ASSERT_EQ(entries.size(), 2u);
    for (const queue::SendEntry& entry : entries) {
        EXPECT_EQ(as_text(entry.content), "hello");
        EXPECT_GE(entry.content.data(), payload.data());
        EXPECT_LE(entry.content.data() + entry.content.size(), payload.data() + payload.size());
    }
    EXPECT_EQ(entries[1].body_bytes, 3u);
    EXPECT_EQ(entries[1].delay_ms, 7);
}

TEST(RoundTrip, raft_messages) {
    for (uint64_t round = 0; round < 300; ++round) {
        Prng prng(round);
        const auto messages = samples::raft_messages(prng, prng.below(12));
        const Encoded encoded = encode_raft(messages);
        const auto decoded = decode_raft(samples::frame_of(FrameKind::raft, encoded));
        ASSERT_TRUE(decoded) << decoded.error().to_string();
        ASSERT_EQ(decoded->size(), messages.size());
        for (size_t i = 0; i < messages.size(); ++i) {
            const raft::Message& in = messages[i].message;
            const raft::Message& out = decoded->at(i).message;
            EXPECT_EQ(decoded->at(i).incarnation, messages[i].incarnation);
            EXPECT_EQ(out.kind, in.kind);
            EXPECT_EQ(out.hint_index, in.hint_index);
            EXPECT_EQ(out.joining, in.joining);
            EXPECT_EQ(out.lacks_bodies, in.lacks_bodies);
            ASSERT_EQ(out.entries.size(), in.entries.size());
            for (size_t n = 0; n < in.entries.size(); ++n) {
                EXPECT_EQ(out.entries[n].payload.text(), in.entries[n].payload.text());
                if (out.entries[n].payload.empty()) continue;
                EXPECT_EQ(reinterpret_cast<uintptr_t>(out.entries[n].payload.data()) % 8, 0u);
            }
        }
        EXPECT_EQ(samples::flat(encode_raft(*decoded)), samples::flat(encoded));
    }
}

}  // namespace
}  // namespace quern::wire
