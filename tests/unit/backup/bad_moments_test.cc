// Backups, reservations and last errors at moments that drawn faults seldom hit.
#include "system/queue/group_state.h"
#include "system/replica/group/group_replica.h"
#include "tests/unit/backup/place.h"

namespace quern::backup {
namespace {

// Flips a bit wherever the text stands on the machine's disk.
void spoil(sim::Machine& machine, const std::string& text) {
    sim::Platter& platter = machine.disk().platter();
    bool found = false;
    for (const std::string& path : platter.paths_durable()) {
        const Buffer bytes = platter.durable_image(path).value();
        for (size_t at = 0; (at = bytes.text().find(text, at)) != std::string::npos; ++at)
            found |= platter.find(path)->flip_bit(at, 0);
    }
    EXPECT_TRUE(found);
}

struct BadMoment : Backup {
    void begin_move(const std::string& queue, GroupId to) {
        wire::Request move = request_of(wire::MoveQueueRequest{to});
        move.queue_name = queue;
        old.site.add_client().call(std::move(move), [](const Result<wire::Response>&) {});
    }
    const metadata::QueueRecord& record(const std::string& queue) {
        return *old.site.cluster()
                    .leader_of(metadata_group)
                    ->catalogue()
                    .find_queue(metadata::QueueName{metadata::default_account, queue});
    }
    // Makes the queue "jobs" in group 1, with one message whose body all nodes have stored.
    void store_one(const std::string& body) {
        old.make("jobs");
        old.send("jobs", body);
        for (int i = 0; i < 50; ++i) old.send("jobs", "");
        old.pass(Duration::seconds(2));
    }
};

TEST_F(BadMoment, no_cut_begins_while_a_queue_moves) {
    store_one("one");
    begin_move("jobs", GroupId(2));
    old.site.world().run_until([&] { return static_cast<bool>(record("jobs").move); }, Duration::seconds(5));
    const ClusterTime soon = old.site.cluster().leader_of(metadata_group)->catalogue().time().plus_ms(5000);
    EXPECT_EQ(old.code("", wire::UpkeepRequest{{Step::begin_cut, soon}}), ErrorCode::queue_changed);
}

TEST_F(BadMoment, a_cut_that_comes_before_all_groups_have_heard_of_it_is_given_up) {
    old.make("jobs");
    for (sim::Machine* machine : old.site.cluster().storage_machines())
        machine->disk().set_slow_extra(Duration::milliseconds(5));
    std::set<std::string> ends;
    for (int64_t ms = 1; ms < 100; ++ms, old.pass(Duration::milliseconds(200))) {
        const Result<void> taken = Cut(old.calls, 1).take(Duration::milliseconds(ms));
        ends.insert(taken ? "taken" : taken.error().detail);
    }
    EXPECT_TRUE(ends.contains("taken") && ends.contains("the backup point passed before all groups were notified"))
        << testing::PrintToString(ends);
}

TEST_F(BadMoment, followers_give_a_cut_up_when_a_leader_without_it_lets_dead_letters_go) {
    old.make("dead");
    old.make("jobs", {{.receives_max = 1}, {}, metadata::QueuePolicies{"dead"}});
    old.send("jobs", "poison");
    const GroupId group = record("jobs").group;
    const ClusterTime cut = old.ask("", wire::ClusterStatusRequest{})->time.plus_ms(30'000);
    ASSERT_EQ(old.code("", wire::CutRequest{GroupStep::begin, group, cut}), ErrorCode::ok);
    replica::ReplicaHost& leader = *old.site.cluster().leader_of(group);
    leader.groups().at(group)->body_hold().release();  // as when its disk is filling
    for (int i = 0; i < 2; ++i) old.get<wire::ReceiveResponse>("jobs", wire::ReceiveRequest{1, 0, 0});
    old.pass(Duration::seconds(3));
    ASSERT_EQ(leader.led_state(group)->message_counts().live(), 0u);
    old.site.cluster().storage_machines()[leader.self().value - 1]->kill();
    EXPECT_EQ(old.code("", wire::CutRequest{GroupStep::keep, group, cut}), ErrorCode::not_found);
}

TEST_F(BadMoment, a_backup_waits_a_while_for_the_only_replica_that_can_read_a_message) {
    store_one("the precious one");
    const auto& machines = old.site.cluster().storage_machines();
    for (sim::Machine* machine : machines) machine->kill();
    for (const size_t i : {0, 1}) {
        spoil(*machines[i], "the precious one");
        machines[i]->start();
    }
    old.pass(Duration::seconds(10));
    EXPECT_EQ(create(old.calls, store, {}).error().code, ErrorCode::corrupt);
    Env& env = old.site.add_client().env();
    OwnedTimer timer(env.timers);
    timer.start(env.clock.now() + Duration::seconds(6), [&] { machines[2]->start(); });
    CreateOptions options;
    options.on_damaged = [](const auto&, auto) { ADD_FAILURE() << "a message was left out"; };
    EXPECT_EQ(create(old.calls, store, options).value().manifest.messages, 51u);
}

TEST_F(BadMoment, of_two_who_have_seen_the_same_reservation_only_one_gets_the_next) {
    const auto reserve = [this](uint32_t node) {
        return old.code("", wire::UpkeepRequest{{Step::reserve_stop, {}, 0, {NodeId(node)}}});
    };
    EXPECT_EQ(reserve(1), ErrorCode::ok);
    EXPECT_EQ(reserve(2), ErrorCode::queue_changed);
}

TEST_F(BadMoment, without_room_a_lease_is_changed_and_its_error_is_not_kept) {
    Place tight({.message_memory_bytes = 1u << 20});
    tight.make("jobs");
    const auto message = client::OutgoingMessage::of("", {});
    const wire::SendRequest some{{100, {message.content.span(), 0}}};
    for (int i = 0; i < 2000 && tight.code("jobs", some) == ErrorCode::ok;) ++i;
    const auto receipt = tight.get<wire::ReceiveResponse>("jobs", wire::ReceiveRequest{}).messages.at(0).receipt;
    EXPECT_EQ(tight.code("jobs", wire::ChangeVisibilityRequest{{{receipt, queue::lease_as_it_is, "why"}}}),
              ErrorCode::insufficient_storage);
    EXPECT_EQ(tight.code("jobs", wire::ChangeVisibilityRequest{{{receipt, 0, "why"}}}), ErrorCode::ok);
    EXPECT_EQ(tight.get<wire::QueueStatusResponse>("jobs", wire::QueueStatusRequest{}).counters.leased, 0u);
}

}  // namespace
}  // namespace quern::backup
