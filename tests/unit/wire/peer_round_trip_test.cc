#include <gtest/gtest.h>

#include "tests/unit/wire/samples.h"

#include "system/base/limits.h"

namespace quern::wire {
namespace {

constexpr int rounds = 60;

TEST(PeerRoundTrip, metadata_commands) {
    for (size_t alternative = 0; alternative < samples::metadata_command_count; ++alternative) {
        for (int round = 0; round < rounds; ++round) {
            Prng prng(alternative * 1000 + static_cast<uint64_t>(round));
            std::vector<metadata::Command> commands;
            commands.push_back(samples::metadata_command(prng, alternative));
            commands.push_back(samples::metadata_command(prng, prng.below(samples::metadata_command_count)));
            ASSERT_EQ(commands[0].operation.index(), alternative);
            const ClusterTime time{samples::signed_number(prng)};
            const Buffer payload = encode_metadata_commands(time, commands);
            EXPECT_EQ(payload.size() % 8, 0u);
            const auto decoded = decode_metadata_commands(payload);
            ASSERT_TRUE(decoded) << decoded.error().to_string();
            EXPECT_EQ(decoded->time, time);
            ASSERT_EQ(decoded->commands.size(), 2u);
            EXPECT_EQ(decoded->commands[0].operation.index(), alternative);
            EXPECT_EQ(decoded->commands[0].token, commands[0].token);
            EXPECT_EQ(encode_metadata_commands(time, decoded->commands).text(), payload.text());
        }
    }
}

template <typename Kind>
Kind through_the_log(const Kind& operation) {
    const Buffer payload = encode_metadata_commands(ClusterTime{}, {metadata::Command{{}, UserId(1), operation}});
    return std::get<Kind>(decode_metadata_commands(payload).value().commands.at(0).operation);
}

TEST(PeerRoundTrip, fields_of_commands_about_nodes_and_groups_arrive) {
    Prng prng(1);
    const metadata::NodeRecord node = samples::node_record(prng);
    EXPECT_EQ(through_the_log(metadata::Join{node}).node, node);
    const GroupId group(2);
    const metadata::Nodes nodes{NodeId(3), NodeId(4)};
    const CatalogueVersion version(5);
    const auto target = through_the_log(metadata::SetTarget{group, nodes, version});
    EXPECT_TRUE(target.group == group && target.nodes == nodes && target.version == version);
    const auto settle = through_the_log(metadata::SettleGroup{group, nodes, LogIndex(6), version});
    EXPECT_TRUE(settle.group == group && settle.nodes == nodes && settle.index == LogIndex(6) &&
                settle.version == version);
    const auto forget = through_the_log(metadata::ForgetReplica{group, NodeId(7), version});
    EXPECT_TRUE(forget.group == group && forget.node == NodeId(7) && forget.version == version);
    const auto state = through_the_log(metadata::SetNodeState{NodeId(7), metadata::NodeStateKind::lost, true});
    EXPECT_TRUE(state.node == NodeId(7) && state.state == metadata::NodeStateKind::lost && state.gone);
    const auto set = through_the_log(metadata::SetCluster{metadata::Setting::replace_after_ms, 8});
    EXPECT_TRUE(set.setting == metadata::Setting::replace_after_ms && set.value == 8);
    metadata::Bootstrap bootstrap;
    bootstrap.first_user = samples::user_record(prng);
    bootstrap.level = 9;
    bootstrap.balance = metadata::Balance::repair;
    EXPECT_EQ(through_the_log(bootstrap).level, 9u);
    EXPECT_EQ(through_the_log(bootstrap).balance, metadata::Balance::repair);
}

TEST(PeerRoundTrip, nodes_that_meet_and_the_settings_arrive) {
    const auto answered = [](const auto& answer) {
        QueryReply reply;
        reply.answer = answer;
        const Frame frame = samples::frame_of(FrameKind::query_reply, encode(reply));
        return std::get<std::decay_t<decltype(answer)>>(decode_query_reply(frame).value().answer);
    };
    for (uint64_t round = 0; round < 20; ++round) {
        Prng prng(round);
        const Meet meet{samples::list(prng, samples::node_record)};
        const Frame frame = samples::frame_of(FrameKind::query, encode(Query(meet)));
        EXPECT_EQ(std::get<Meet>(decode_query(frame).value()).nodes, meet.nodes);
        EXPECT_EQ(answered(MeetAnswer{meet.nodes}).nodes, meet.nodes);
        const GroupStatusAnswer status{{}, 0, 0, {}, samples::settings(prng), samples::moves(prng)};
        EXPECT_EQ(answered(status).settings, status.settings);
        EXPECT_EQ(answered(status).moves.under_way, status.moves.under_way);
        EXPECT_EQ(answered(status).moves.waits, status.moves.waits);
        EXPECT_EQ(answered(status).moves.capacity, status.moves.capacity);
    }
    GroupStatusAnswer loaded;
    loaded.load = {310, 2, 3, {{GroupId(4), 5, 6, 7, {NodeId(8), NodeId(9)}, {}, {NodeId(10)}}}};
    loaded.moves.next = {"group 4 moves"};
    loaded.moves.leaving_mib = {{NodeId(2), 70'000}, {NodeId(3), 0}};
    EXPECT_EQ(answered(loaded).load, loaded.load);
    EXPECT_EQ(answered(loaded).moves.next, loaded.moves.next);
    EXPECT_EQ(answered(loaded).moves.leaving_mib, loaded.moves.leaving_mib);
    const Frame asked = samples::frame_of(FrameKind::query, encode(Query(GroupStatus{true})));
    EXPECT_TRUE(std::get<GroupStatus>(decode_query(asked).value()).load_alone);
}

TEST(PeerRoundTrip, numbers_of_a_look_and_a_report_are_cut_down) {
    const metadata::Look look{.events_max = UINT32_MAX, .until = ClusterTime::never()};
    const Frame asked =
        samples::frame_of(FrameKind::query, encode(Query(GroupStatus{false, std::make_shared<metadata::Look>(look)})));
    const metadata::Look read = *std::get<GroupStatus>(decode_query(asked).value()).look;
    EXPECT_EQ(read.events_max, metadata::observed_events_max);
    EXPECT_EQ(read.until.ms, metadata::observed_number_max);
    QueryReply reply;
    reply.answer.emplace<GroupStatusAnswer>().report = std::make_shared<metadata::HealthReport>(
        metadata::HealthReport{.ready = INT64_MAX, .clock_offset_us = INT64_MIN});
    const Frame answered = samples::frame_of(FrameKind::query_reply, encode(reply));
    const metadata::HealthReport report =
        *std::get<GroupStatusAnswer>(decode_query_reply(answered).value().answer).report;
    EXPECT_EQ(report.ready, metadata::observed_number_max);
    EXPECT_EQ(report.clock_offset_us, -metadata::observed_number_max);
}

TEST(PeerRoundTrip, announcements_and_their_answers_arrive) {
    for (const std::optional<Announcement>& said :
         {std::optional<Announcement>(), std::optional(Announcement{NodeId(7), "b1:7400", 310, true, false}),
          std::optional(Announcement{NodeId(8), "", 0, false, true})}) {
        const Frame frame = samples::frame_of(FrameKind::query, encode(Query(Watch{CatalogueVersion(3), said})));
        EXPECT_EQ(std::get<Watch>(decode_query(frame).value()).balancer, said);
    }
    WatchAnswer answer;
    answer.balancers = {"b1:7400", "b2:7400"};
    answer.balancers_complete = true;
    QueryReply reply;
    reply.answer = answer;
    const Frame frame = samples::frame_of(FrameKind::query_reply, encode(reply));
    const WatchAnswer arrived = std::get<WatchAnswer>(decode_query_reply(frame).value().answer);
    EXPECT_EQ(arrived.balancers, answer.balancers);
    EXPECT_TRUE(arrived.balancers_complete);
}

TEST(PeerRoundTrip, records_are_equal) {
    for (uint64_t round = 0; round < 200; ++round) {
        Prng prng(round);
        const metadata::QueueRecord queue = samples::queue_record(prng);
        const metadata::UserRecord user = samples::user_record(prng);
        WatchAnswer watch;
        watch.changes.push_back({CatalogueVersion(1), queue});
        watch.changes.push_back({CatalogueVersion(2), user});
        watch.nodes.push_back(samples::node_record(prng));
        watch.groups.push_back(samples::group_record(prng));
        QueryReply reply;
        reply.answer = watch;
        const auto decoded = decode_query_reply(samples::frame_of(FrameKind::query_reply, encode(reply)));
        ASSERT_TRUE(decoded);
        const auto& answer = std::get<WatchAnswer>(decoded->answer);
        EXPECT_EQ(std::get<metadata::QueueRecord>(answer.changes.at(0).record), queue);
        EXPECT_EQ(std::get<metadata::UserRecord>(answer.changes.at(1).record), user);
        EXPECT_EQ(answer.nodes.at(0), watch.nodes[0]);
        EXPECT_EQ(answer.groups.at(0), watch.groups[0]);
    }
}

TEST(PeerRoundTrip, queries) {
    for (size_t alternative = 0; alternative < samples::query_count; ++alternative) {
        for (int round = 0; round < rounds; ++round) {
            Prng prng(alternative * 1000 + static_cast<uint64_t>(round));
            const Encoded encoded = encode(samples::query(prng, alternative));
            const auto decoded = decode_query(samples::frame_of(FrameKind::query, encoded));
            ASSERT_TRUE(decoded) << decoded.error().to_string();
            EXPECT_EQ(decoded->index(), alternative);
            EXPECT_EQ(samples::flat(encode(*decoded)), samples::flat(encoded));
        }
    }
}

TEST(PeerRoundTrip, query_replies) {
    for (size_t alternative = 0; alternative < samples::answer_count; ++alternative) {
        for (int round = 0; round < rounds; ++round) {
            Prng prng(alternative * 1000 + static_cast<uint64_t>(round));
            const QueryReply reply = samples::query_reply(prng, alternative);
            const Encoded encoded = encode(reply);
            const auto decoded = decode_query_reply(samples::frame_of(FrameKind::query_reply, encoded));
            ASSERT_TRUE(decoded) << decoded.error().to_string();
            EXPECT_EQ(decoded->answer.index(), alternative);
            EXPECT_EQ(decoded->error.code, reply.error.code);
            EXPECT_EQ(decoded->policy_version, reply.policy_version);
            EXPECT_EQ(decoded->level, reply.level);
            EXPECT_EQ(samples::flat(encode(*decoded)), samples::flat(encoded));
        }
    }
}

TEST(PeerRoundTrip, leading) {
    Leading leading{{{GroupId(1), Term(7)}, {GroupId(4), Term(1)}}};
    EXPECT_EQ(decode_leading(samples::frame_of(FrameKind::leading, encode(leading)))->groups, leading.groups);
    leading.groups.resize(limits::groups_max);
    EXPECT_TRUE(decode_leading(samples::frame_of(FrameKind::leading, encode(leading))));
    leading.groups.resize(limits::groups_max + 1);
    EXPECT_FALSE(decode_leading(samples::frame_of(FrameKind::leading, encode(leading))));
}

TEST(PeerRoundTrip, ping_and_pong) {
    const Ping ping{Instant{123}};
    EXPECT_EQ(decode_ping(samples::frame_of(FrameKind::ping, encode(ping)))->sent, ping.sent);
    const Pong pong{Instant{-5},
                    {WallTime{10}, WallTime{20}},
                    {NodeId(3), NodeId(5)},
                    {7, 8},
                    true,
                    9,
                    false,
                    11,
                    12,
                    13,
                    {{14}, 15, {16}},
                    {NodeId(5)}};
    const Pong out = decode_pong(samples::frame_of(FrameKind::pong, encode(pong))).value();
    EXPECT_EQ(out.sent, pong.sent);
    EXPECT_EQ(out.wall.earliest, pong.wall.earliest);
    EXPECT_EQ(out.wall.latest, pong.wall.latest);
    EXPECT_EQ(out.reaches, pong.reaches);
    EXPECT_EQ(out.slow_peers, pong.slow_peers);
    EXPECT_EQ(out.room, pong.room);
    EXPECT_TRUE(out.lacks_time);
    EXPECT_EQ(out.level, 9u);
    EXPECT_FALSE(out.ready);
    EXPECT_EQ(out.messages_max, 11u);
    EXPECT_EQ(out.messages_held, 12u);
    EXPECT_EQ(out.impairments, 13u);
    EXPECT_EQ(std::tuple(out.time.time_of_day.ms, out.time.lead_ms, out.time.jumped_after.ms), std::tuple(14, 15, 16));
    Pong many;
    many.reaches.resize(limits::nodes_max);
    EXPECT_TRUE(decode_pong(samples::frame_of(FrameKind::pong, encode(many))));
    many.reaches.emplace_back();
    EXPECT_FALSE(decode_pong(samples::frame_of(FrameKind::pong, encode(many))));
    const Pong empty_interval{Instant{}, {WallTime{20}, WallTime{10}}, {}};
    EXPECT_FALSE(decode_pong(samples::frame_of(FrameKind::pong, encode(empty_interval))));
    EXPECT_FALSE(decode_ping(samples::frame_of(FrameKind::pong, encode(pong))));
}

TEST(PeerRoundTrip, a_forwarded_request_arrives_unchanged) {
    Prng prng(3);
    samples::Arena arena;
    const Frame asked = samples::frame_of(FrameKind::request, encode(samples::request(prng, 0, arena)));
    Forward forward;
    forward.header = {GroupId(3), QueueId(4), CatalogueVersion(5), CatalogueVersion(6),
                      UserId(7),  8,          asked.head_bytes,    ForwardHeader::Kind::client_request,
                      {}};
    forward.header.routes = std::string("a\0b", 3);
    forward.header.subscription = SubscriptionId(9);
    forward.request = asked.body;
    const auto out = decode_forward(samples::frame_of(FrameKind::forward, encode(forward)));
    ASSERT_TRUE(out) << out.error().to_string();
    EXPECT_EQ(out->header.group, GroupId(3));
    EXPECT_EQ(out->header.queue, QueueId(4));
    EXPECT_EQ(out->header.record_version, CatalogueVersion(5));
    EXPECT_EQ(out->header.authorised_at, CatalogueVersion(6));
    EXPECT_EQ(out->header.principal, UserId(7));
    EXPECT_EQ(out->header.deadline_ms, 8);
    EXPECT_EQ(out->header.routes, forward.header.routes);
    EXPECT_EQ(out->header.subscription, SubscriptionId(9));
    EXPECT_EQ(out->request.text(), asked.body.text());
    EXPECT_TRUE(decode_request(out->request, out->header.request_head_bytes));
}

TEST(PeerRoundTrip, a_seal_says_which_contents_went_ahead) {
    Forward seal;
    seal.header.kind = ForwardHeader::Kind::seal_queue;
    seal.header.contents_from = MessageSeq(12);
    EXPECT_EQ(decode_forward(samples::frame_of(FrameKind::forward, encode(seal)))->header.contents_from,
              MessageSeq(12));
}

TEST(PeerRoundTrip, forwarded_ensure_and_drop) {
    Prng prng(4);
    Forward ensure;
    ensure.header.kind = ForwardHeader::Kind::ensure_queue;
    ensure.header.attributes = samples::attributes(prng);
    ensure.header.owner = UserId(9);
    const auto out = decode_forward(samples::frame_of(FrameKind::forward, encode(ensure)));
    ASSERT_TRUE(out);
    EXPECT_EQ(out->header.attributes, ensure.header.attributes);
    EXPECT_EQ(out->header.owner, UserId(9));
    Forward drop;
    drop.header.kind = ForwardHeader::Kind::drop_queue;
    EXPECT_TRUE(decode_forward(samples::frame_of(FrameKind::forward, encode(drop))));
    drop.header.kind = ForwardHeader::Kind::client_request;  // without a request
    EXPECT_FALSE(decode_forward(samples::frame_of(FrameKind::forward, encode(drop))));
    ensure.request = Buffer::copy_of("a request");
    EXPECT_FALSE(decode_forward(samples::frame_of(FrameKind::forward, encode(ensure))));
}

TEST(PeerRoundTrip, snapshots) {
    SnapshotOffer offer;
    offer.group = GroupId(1);
    offer.incarnation = {2, 3};
    offer.from = NodeId(4);
    offer.term = Term(5);
    offer.meta = {LogIndex(6), Term(7), {{NodeId(1), NodeId(2)}, {NodeId(3)}, {NodeId(9)}}};
    offer.meta.earlier_terms.assign(limits::earlier_terms_max + 1, {Term(3), LogIndex(4)});
    EXPECT_FALSE(decode_snapshot_offer(samples::frame_of(FrameKind::snapshot_offer, encode(offer))));
    offer.meta.earlier_terms.pop_back();
    const auto offered = decode_snapshot_offer(samples::frame_of(FrameKind::snapshot_offer, encode(offer)));
    ASSERT_TRUE(offered);
    EXPECT_EQ(offered->incarnation, offer.incarnation);
    EXPECT_EQ(offered->from, offer.from);
    EXPECT_EQ(offered->meta.index, offer.meta.index);
    EXPECT_EQ(offered->meta.term, offer.meta.term);
    EXPECT_EQ(offered->meta.configuration, offer.meta.configuration);
    EXPECT_EQ(offered->meta.earlier_terms, offer.meta.earlier_terms);
    offer.meta.configuration.voters = {NodeId(2), NodeId(1)};
    EXPECT_FALSE(decode_snapshot_offer(samples::frame_of(FrameKind::snapshot_offer, encode(offer))));

    SnapshotChunk chunk{
        GroupId(1), LogIndex(2), 3, true, {{LogIndex(8), 9, 4}}, {{LogIndex(7), 1, 2}}, Buffer::copy_of("body")};
    chunk.named = {{LogIndex(9), 3, 5}};
    chunk.attempt = 77;
    const auto sent = decode_snapshot_chunk(samples::frame_of(FrameKind::snapshot_chunk, encode(chunk)));
    ASSERT_TRUE(sent);
    EXPECT_EQ(sent->snapshot_index, LogIndex(2));
    EXPECT_EQ(sent->ordinal, 3u);
    EXPECT_TRUE(sent->last);
    EXPECT_EQ(sent->bodies, chunk.bodies);
    EXPECT_EQ(sent->absent, chunk.absent);
    EXPECT_EQ(sent->named, chunk.named);
    EXPECT_EQ(sent->attempt, 77u);
    EXPECT_EQ(sent->bytes.text(), "body");
    chunk.bodies.push_back({LogIndex(8), 13, 1});
    EXPECT_FALSE(decode_snapshot_chunk(samples::frame_of(FrameKind::snapshot_chunk, encode(chunk))));

    const SnapshotReply reply{GroupId(1), LogIndex(2), 3, true, true, true, chunk.named, 16, 77};
    const auto answered = decode_snapshot_reply(samples::frame_of(FrameKind::snapshot_reply, encode(reply)));
    ASSERT_TRUE(answered);
    EXPECT_EQ(answered->ordinal, 3u);
    EXPECT_TRUE(answered->accepted && answered->done && answered->has_bodies);
    EXPECT_EQ(answered->wanted, reply.wanted);
    EXPECT_EQ(answered->chunks_max, 16u);
    EXPECT_EQ(answered->attempt, 77u);
}

}  // namespace
}  // namespace quern::wire
