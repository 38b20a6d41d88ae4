// Backups of simulated clusters. Runs with `backups 1` do the same under random faults.
#include "system/balancer/telemetry/audit_line.h"
#include "system/queue/group_state.h"
#include "system/storage/node_storage.h"
#include "tests/unit/backup/place.h"

namespace quern::backup {
namespace {

TEST_F(Backup, queues_and_messages_keep_all_but_their_ids_and_leases) {
    wire::CreateQueueRequest create{{}, {{"team", "a"}}};
    create.attributes.priority_levels = 4;
    create.attributes.paused = sends_paused;
    old.make("paused", create);
    create.attributes.paused = 0;
    create.attributes.partitions = 3;
    old.make("jobs", create);
    old.send("jobs", "leased", {.group = "tenant", .priority = 3});
    old.send("jobs", "delayed", {}, 600'000);
    old.send("jobs", "");
    old.get<wire::ReceiveResponse>("jobs", wire::ReceiveRequest{1, 0, 0});
    const auto leased = old.get<wire::ReceiveResponse>("jobs", wire::ReceiveRequest{}).messages.at(0);
    take();
    Place fresh({.storage_nodes = 1});
    fresh.pass(Duration::seconds(60));
    ASSERT_TRUE(fresh.restore_from(store));
    for (const char* name : {"paused", "jobs"}) {
        const auto was = old.get<wire::QueueStatusResponse>(name, wire::QueueStatusRequest{}).record;
        const auto is = fresh.get<wire::QueueStatusResponse>(name, wire::QueueStatusRequest{}).record;
        EXPECT_TRUE(is.attributes == was.attributes && is.tags == was.tags) << name;
        EXPECT_GT(is.id.value, was.id.value + 1'000'000);
    }
    const auto messages = fresh.peek("jobs");
    ASSERT_EQ(messages.size(), 3u);
    EXPECT_EQ(messages[0].message.content.text(), leased.content.text());
    EXPECT_EQ(std::tuple(messages[0].state, messages[0].message.receive_count, messages[0].message.sent,
                         messages[0].message.first_received),
              std::tuple(0, 1u, leased.sent, leased.first_received));
    EXPECT_EQ(messages[1].state, 1);
}

TEST_F(Backup, queues_of_other_accounts_come_back_with_their_owners) {
    const auto key = old.get<wire::CreateUserResponse>("", wire::CreateUserRequest{"far", "200000000002"});
    ASSERT_EQ(old.code("", wire::GrantRequest{"far", {metadata::Effect::allow, metadata::queue_actions, ""}}),
              ErrorCode::ok);
    old.ask_through(old.site.calls_of(old.site.add_client(key.key_id, key.secret)));
    old.make("jobs");
    old.send("jobs", "theirs");
    take();
    Place fresh;
    ASSERT_TRUE(fresh.restore_from(store));
    fresh.ask_through(fresh.site.calls_of(fresh.site.add_client(key.key_id, key.secret)));
    EXPECT_EQ(fresh.peek("jobs").at(0).message.body(), "theirs");
    EXPECT_EQ(fresh.get<wire::QueueStatusResponse>("jobs", wire::QueueStatusRequest{}).record.owner,
              fresh.get<wire::ListUsersResponse>("", wire::ListUsersRequest{.after = "", .own = true}).users.at(0).id);
}

TEST_F(Backup, a_backup_that_is_older_than_the_retention_loses_nothing) {
    wire::CreateQueueRequest create;
    create.attributes.retention_ms = 60'000;
    old.make("jobs", create);
    old.send("jobs", "old");
    take();
    Place fresh({.storage_nodes = 1});
    fresh.pass(Duration::seconds(300));
    EXPECT_EQ(fresh.restore_from(store).value().queues_made_younger, 1u);
    fresh.pass(Duration::seconds(50));
    EXPECT_EQ(fresh.peek("jobs").size(), 1u);
    fresh.pass(Duration::seconds(10));
    EXPECT_EQ(fresh.peek("jobs").size(), 0u);
}

TEST_F(Backup, a_restore_that_rests_for_longer_than_the_retention_loses_nothing) {
    old.make("jobs", {{.retention_ms = 60'000}, {}});
    for (int i = 0; i < 1100; ++i) old.send("jobs", "");
    take();
    Place fresh({.storage_nodes = 1});
    const RestoreOptions slow{nullptr,
                              [&fresh](uint64_t done) { fresh.pass(Duration::seconds(done > 1000 ? 200 : 0)); }};
    EXPECT_EQ(restore(fresh.calls, Contents::open(store, {}).value(), slow).value().queues_kept_longer,
              std::vector<std::string>{"jobs"});
    fresh.pass(Duration::seconds(30));
    EXPECT_EQ(fresh.get<wire::QueueStatusResponse>("jobs", wire::QueueStatusRequest{}).counters.ready, 1100u);
}

TEST_F(Backup, parts_become_one_queue_that_is_open_at_every_balancer_when_the_restore_returns) {
    sim::ClusterShape shape{.balance = metadata::Balance::on};
    shape.tuning.part_work_max = 40;
    shape.tuning.load_period = Duration::seconds(2);
    Place hot(shape);
    hot.make("jobs", {{.partitions = 2}, {}});
    const auto has_two_parts_in_use = [&hot] {
        const auto parts = hot.get<wire::QueueStatusResponse>("jobs", wire::QueueStatusRequest{}).parts;
        return parts.size() == 2 && parts[1].counters.ready > 0;
    };
    uint64_t sent = 0;
    for (; sent < 5000 && !has_two_parts_in_use(); ++sent, hot.pass(Duration::milliseconds(5))) hot.send("jobs", "one");
    ASSERT_TRUE(has_two_parts_in_use() && create(hot.calls, store, {}));
    Place fresh;
    std::vector<Calls> others;
    for (int i = 0; i < 6; ++i) others.push_back(fresh.site.calls_of(fresh.site.add_client()));
    const auto look = [&](uint64_t) {
        wire::Request status = request_of(wire::QueueStatusRequest{});
        status.queue_name = "jobs";
        for (Calls& other : others) EXPECT_TRUE(other.ask_all({status}));
    };
    ASSERT_TRUE(restore(fresh.calls, Contents::open(store, {}).value(), {nullptr, look}));
    for (const Calls& other : others) {
        fresh.ask_through(other);
        EXPECT_EQ(fresh.get<wire::ReceiveResponse>("jobs", wire::ReceiveRequest{1, 0}).messages.size(), 1u);
    }
    EXPECT_EQ(fresh.get<wire::QueueStatusResponse>("jobs", wire::QueueStatusRequest{}).counters.live(), sent);
}

struct PartitionedBackup : Backup {
    void SetUp() override {
        wire::CreateQueueRequest create{{.partitions = 3}, {}};
        create.policies = metadata::QueuePolicies{.min_partitions = 3};
        hot.make("jobs", create);
        hot.make("plain");
        hot.send("plain", "one");
        const auto partitions = [this] {
            return hot.get<wire::QueueStatusResponse>("jobs", wire::QueueStatusRequest{}).parts;
        };
        for (int i = 0; i < 100 && partitions().size() < 3; ++i) hot.pass(Duration::seconds(1));
        for (size_t i = 0; i < count; ++i, hot.pass(Duration::milliseconds(20)))
            hot.send("jobs", std::to_string(i) + std::string(i % 4 == 0 ? 400'000 : 0, ' '));
        ASSERT_EQ(partitions().size(), 3u);
        for (const auto& partition : partitions()) ASSERT_GT(partition.counters.ready, 1u);
        ASSERT_TRUE(backup::create(hot.calls, store, {}));
    }
    // Stops the restore when `stored` messages are in the new cluster.
    Result<Restored> restore_until(Place& place, uint64_t stored) {
        uint64_t read = 0;
        const auto run_until = [&](Callback<bool()> done, Duration within) {
            place.site.world().run_until(std::move(done), within);
        };
        Calls calls(place.site.add_client(), run_until, [&] { return read > stored; });
        return restore(calls, Contents::open(store, {}).value(), {nullptr, [&read](uint64_t done) { read = done; }});
    }

    static constexpr size_t count = 60;
    Place hot{{.balance = metadata::Balance::on}};
    Place fresh{{.storage_nodes = 1}};
};

TEST_F(PartitionedBackup, messages_keep_their_order_and_send_times_also_if_the_restore_is_resumed) {
    std::map<std::string, ClusterTime> sent;
    ASSERT_TRUE(Contents::open(store, {})->visit([&sent](const std::vector<queue::SavedMessage>& page) {
        for (const queue::SavedMessage& message : page) sent[std::string(as_text(message.content))] = message.sent;
        return Result<void>();
    }));
    fresh.pass(Duration::seconds(300));
    ASSERT_FALSE(restore_until(fresh, count / 2));
    ASSERT_TRUE(restore_until(fresh, UINT64_MAX));
    EXPECT_EQ(fresh.peek("plain").size(), 1u);
    for (size_t i = 0; i < count; ++i) {
        const auto message =
            fresh.get<wire::PeekResponse>("jobs", wire::PeekRequest{MessageSeq(i + 1)}).messages.at(0).message;
        EXPECT_EQ(std::stoul(std::string(message.body())), i);
        EXPECT_EQ(message.sent, sent.at(std::string(message.content.text()))) << i;
    }
}

TEST_F(PartitionedBackup, a_restore_that_began_before_an_upgrade_is_resumed_in_its_own_order) {
    Place earlier({.storage_nodes = 1, .first_level = lossless_level});
    ASSERT_FALSE(restore_until(earlier, count / 2));
    ASSERT_FALSE(earlier.peek("jobs").empty());
    ASSERT_EQ(earlier.code("", wire::SetClusterRequest{{metadata::Setting::level, evidence_level}}), ErrorCode::ok);
    const Restored restored = restore_until(earlier, UINT64_MAX).value();
    EXPECT_TRUE(restored.comparison.warnings.at(0).starts_with("messages of partitioned queues may have later"));
    std::set<size_t> found;
    for (size_t i = 0; i < count; ++i) {
        const auto peeked = earlier.get<wire::PeekResponse>("jobs", wire::PeekRequest{MessageSeq(i + 1)});
        found.insert(std::stoul(std::string(peeked.messages.at(0).message.body())));
    }
    EXPECT_EQ(found.size(), count);
}

TEST_F(PartitionedBackup, an_earlier_release_cannot_resume_a_restore_in_send_order) {
    ASSERT_FALSE(restore_until(fresh, count / 2));
    const ClusterTime cut = Contents::open(store, {})->manifest().cut;
    EXPECT_EQ(fresh.code("", wire::UpkeepRequest{{Step::begin_restore, cut}}), ErrorCode::already_exists);
}

TEST_F(Backup, a_partitioned_queue_that_the_administrator_may_not_read_is_restored) {
    Place hot({.balance = metadata::Balance::on});
    const auto key = hot.get<wire::CreateUserResponse>("", wire::CreateUserRequest{"far", "200000000002"});
    ASSERT_EQ(hot.code("", wire::GrantRequest{"far", {metadata::Effect::allow, metadata::queue_actions, ""}}),
              ErrorCode::ok);
    hot.ask_through(hot.site.calls_of(hot.site.add_client(key.key_id, key.secret)));
    hot.make("jobs", {{.partitions = 2}, {}, metadata::QueuePolicies{.min_partitions = 2}});
    hot.pass(Duration::seconds(30));
    ASSERT_EQ(hot.get<wire::QueueStatusResponse>("jobs", wire::QueueStatusRequest{}).parts.size(), 2u);
    for (int i = 0; i < 4; ++i) hot.send("jobs", "theirs");
    ASSERT_TRUE(create(hot.calls, store, {}));
    Place fresh;
    ASSERT_TRUE(fresh.restore_from(store));
    fresh.ask_through(fresh.site.calls_of(fresh.site.add_client(key.key_id, key.secret)));
    EXPECT_EQ(fresh.peek("jobs").size(), 4u);
}

TEST_F(Backup, one_that_takes_longer_than_a_cut_s_patience_keeps_its_cut) {
    old.make("jobs");
    for (int i = 0; i < 8; ++i) old.send("jobs", std::string(1'000'000, 'x'));
    CreateOptions options{.bytes_per_second = 9000};
    options.on_setback = [](const Error& why) { ADD_FAILURE() << why.to_string(); };
    const Instant begun = old.calls.now();
    EXPECT_EQ(create(old.calls, store, options).value().manifest.messages, 8u);
    EXPECT_GT((old.calls.now() - begun).to_milliseconds(), metadata::cut_patience_ms);
}

// Pages once counted as requests to the catalogue, which held a restore to 1.3 MB/s.
TEST_F(Backup, a_restore_is_not_rationed) {
    old.make("jobs");
    for (int i = 0; i < 24; ++i) old.send("jobs", std::string(1'000'000, 'x'));
    take();
    Place fresh({.storage_nodes = 1});
    const Instant begun = fresh.calls.now();
    ASSERT_TRUE(fresh.restore_from(store));
    EXPECT_LT((fresh.calls.now() - begun).to_milliseconds(), 3000);
}

TEST_F(Backup, without_an_interval_the_last_one_holds) {
    const auto interval_after = [this](std::optional<int64_t> given) {
        EXPECT_TRUE(create(old.calls, store, {.interval_ms = given}));
        return old.get<wire::ClusterStatusResponse>("", wire::ClusterStatusRequest{})
            .settings->upkeep.backup_interval_ms;
    };
    EXPECT_EQ(interval_after({}), 24 * 3600 * 1000);
    EXPECT_EQ(interval_after(5000), 5000);
    EXPECT_EQ(interval_after({}), 5000);
}

TEST_F(Backup, messages_are_sent_again_as_often_as_is_asked_with_their_group_or_not_at_all) {
    old.make("jobs.fifo");
    old.make("small.fifo", {{.queue_bytes_max = 1024}, {}});
    old.send("jobs.fifo", "short", {"group", "a"});
    old.send("jobs.fifo", std::string(1025, 'x'), {"group", "b"});
    take();
    const Contents contents = Contents::open(store, {}).value();
    const auto again = [&](const char* from, const char* to) {
        return send_again(old.calls, contents,
                          *contents.catalogue().find_queue(metadata::QueueName{metadata::default_account, from}), to,
                          [](uint64_t) {});
    };
    EXPECT_FALSE(again("jobs.fifo", "small.fifo"));
    EXPECT_TRUE(old.peek("small.fifo").empty());
    EXPECT_FALSE(again("small.fifo", "jobs.fifo")) << "it was empty";
    EXPECT_TRUE(again("jobs.fifo", "jobs.fifo") && again("jobs.fifo", "jobs.fifo"));
    const auto messages = old.peek("jobs.fifo");
    ASSERT_EQ(messages.size(), 6u);
    EXPECT_EQ(messages.back().message.label().group, "group");
}

TEST(BackupAudit, no_read_of_a_cut_is_left_out) {
    EXPECT_TRUE(balancer::is_change(wire::CutRequest{.step = GroupStep::read, .queue = QueueId(5), .number = 1}));
    EXPECT_TRUE(balancer::is_change(wire::CutRequest{GroupStep::begin}));
}

TEST_F(Backup, a_cut_outlives_a_purge_and_a_power_cut_of_all_nodes) {
    old.make("jobs");
    for (int i = 0; i < 1100; ++i) old.send("jobs", std::to_string(i));
    const Created created = take([this] {
        ASSERT_EQ(old.code("jobs", wire::PurgeRequest{}), ErrorCode::ok);
        for (int i = 0; i < 60; ++i) old.send("jobs", "later");
        for (sim::Machine* machine : old.site.cluster().storage_machines()) machine->power_loss();
        for (sim::Machine* machine : old.site.cluster().storage_machines()) machine->start();
    });
    EXPECT_EQ(created.manifest.messages, 1100u);
    old.send("jobs", "after the backup");
    old.pass(Duration::seconds(5));
    const storage::NodeStorage& storage = *old.site.cluster().leader_of(GroupId(1))->node_storage();
    EXPECT_GT(storage.ends_of(GroupId(1)).snapshot.value, 1150u);
}

TEST_F(Backup, a_cut_holds_moves_and_other_cuts_until_it_is_given_up) {
    old.make("jobs");
    Cut first(old.calls, 1);
    ASSERT_TRUE(first.take(Duration::seconds(1)));
    old.pass(Duration::milliseconds(metadata::cut_patience_ms - 5000));
    EXPECT_EQ(old.code("jobs", wire::MoveQueueRequest{GroupId(2)}), ErrorCode::invalid_argument);
    EXPECT_EQ(Cut(old.calls, 2).take(Duration::seconds(1)).error().code, ErrorCode::already_exists);
    EXPECT_TRUE(old.calls.ask_all({first.step(GroupStep::read, GroupId(1))}));
    old.pass(Duration::seconds(6));
    EXPECT_EQ(old.calls.ask_all({first.step(GroupStep::read, GroupId(1))}).error().code, ErrorCode::not_found);
    EXPECT_EQ(first.keep().error().code, ErrorCode::not_found);
    EXPECT_EQ(old.code("jobs", wire::MoveQueueRequest{GroupId(2)}), ErrorCode::ok);
}

TEST_F(Backup, a_cut_is_announced_a_minute_ahead_at_most) {
    const ClusterTime now = old.ask("", wire::ClusterStatusRequest{})->time;
    const auto begin = [&](int64_t ms) {
        return old.code("", wire::UpkeepRequest{{Step::begin_cut, now.plus_ms(ms)}});
    };
    EXPECT_EQ(begin(-1000), ErrorCode::not_found);
    EXPECT_EQ(begin(metadata::cut_lead_ms_max + 1000), ErrorCode::invalid_argument);
    EXPECT_EQ(begin(metadata::cut_lead_ms_max - 1000), ErrorCode::ok);
    EXPECT_EQ(old.code("", wire::CutRequest{GroupStep::begin, GroupId(1), ClusterTime::never()}),
              ErrorCode::invalid_argument);
}

TEST_F(Backup, dead_letters_do_not_leave_their_source_while_a_cut_is_ahead_and_are_saved_once) {
    old.make("dead");
    wire::CreateQueueRequest create{{}, {}, metadata::QueuePolicies{"dead"}};
    create.attributes.receives_max = 1;
    old.make("jobs", create);
    old.send("jobs", "poison");
    client::Client& consumer = old.site.add_client();
    OwnedTimer timer(consumer.env().timers);
    timer.start(consumer.env().clock.now() + Duration::milliseconds(500), [&] {
        consumer.receive("jobs", {1, 0, 0}, [&](auto) { consumer.receive("jobs", {1, 0, 0}, [](auto) {}); });
    });
    size_t copies = 0;
    OwnedTimer look(consumer.env().timers);
    look.start(consumer.env().clock.now() + Duration::milliseconds(1900), [&] {
        for (const uint32_t group : {1, 2})
            copies += old.site.cluster().leader_of(GroupId(group))->led_state(GroupId(group))->message_counts().live();
    });
    EXPECT_EQ(take().manifest.messages, 1u);
    EXPECT_EQ(copies, 2u);
}

TEST_F(Backup, nothing_is_applied_in_the_first_moments_after_a_cut) {
    old.make("jobs");
    const ClusterTime cut = old.ask("", wire::ClusterStatusRequest{})->time.plus_ms(100);
    ASSERT_EQ(old.code("", wire::CutRequest{GroupStep::begin, GroupId(1), cut}), ErrorCode::ok);
    ClusterTime time;
    while (time <= cut) time = old.ask("jobs", wire::PurgeRequest{})->time;
    EXPECT_TRUE(time > cut.plus_ms(50) && time < cut.plus_ms(60)) << time.ms - cut.ms;
}

TEST_F(Backup, a_cut_gives_way_when_the_disk_is_filling) {
    sim::ClusterShape shape{.snapshot_entries = 20};
    shape.disk.quota_bytes = 24u << 20;
    Place tight(shape);
    tight.make("jobs");
    Cut cut(tight.calls, 1);
    ASSERT_TRUE(cut.take(Duration::seconds(1)));
    const std::string body(20'000, 'x');
    for (int i = 0; i < 1500; ++i) {
        tight.send("jobs", body);
        ASSERT_EQ(tight.code("jobs", wire::PurgeRequest{}), ErrorCode::ok);
        tight.pass(Duration::milliseconds(20));
    }
    EXPECT_EQ(tight.calls.ask_all({cut.step(GroupStep::read, GroupId(1))}).error().code, ErrorCode::not_found);
}

TEST_F(Backup, while_a_restore_is_open_nobody_else_makes_or_opens_queues) {
    const ClusterTime cut{7};
    metadata::RestoreQueue closed{cut, {}};
    closed.queue.name = {metadata::default_account, "jobs"};
    const wire::RestoreQueueRequest make{std::make_shared<metadata::RestoreQueue>(closed)};
    EXPECT_EQ(old.code("", make), ErrorCode::not_found);
    ASSERT_EQ(old.code("", wire::UpkeepRequest{{Step::begin_restore, cut}}), ErrorCode::ok);
    ASSERT_EQ(old.code("", make), ErrorCode::ok);
    for (sim::Machine* machine : old.site.cluster().storage_machines()) {
        for (int i = 0; i < 10; ++i)
            ASSERT_EQ(old.code("", wire::UpkeepRequest{{Step::wish_to_stop, {}, 0, {NodeId(2)}}}), ErrorCode::ok);
        machine->power_loss();
        machine->start();
    }
    EXPECT_EQ(old.code("other", wire::CreateQueueRequest{}), ErrorCode::invalid_argument);
    EXPECT_EQ(old.code("jobs", wire::SetAttributesRequest{}), ErrorCode::invalid_argument);
    EXPECT_EQ(old.code("jobs", wire::DeleteQueueRequest{}), ErrorCode::invalid_argument);
    EXPECT_EQ(old.code("", wire::UpkeepRequest{{Step::begin_restore, ClusterTime{8}}}), ErrorCode::already_exists);
    EXPECT_EQ(create(old.calls, store, {}).error().code, ErrorCode::invalid_argument);
    EXPECT_EQ(old.get<wire::QueueStatusResponse>("jobs", wire::QueueStatusRequest{}).record.attributes.paused,
              sends_paused | receives_paused);
}

TEST_F(Backup, only_an_administrator_takes_part_and_only_in_a_paused_queue) {
    old.make("jobs");
    const QueueId id = old.ask("jobs", wire::QueueStatusRequest{})->queue;
    std::string page;
    queue::append_saved({{id, MessageSeq(1)}}, page);
    const wire::RestoreMessagesRequest messages{Buffer::copy_of(page)};
    EXPECT_EQ(old.code("jobs", messages), ErrorCode::invalid_argument);
    const auto key = old.get<wire::CreateUserResponse>("", wire::CreateUserRequest{"team", ""});
    const metadata::ActionSet all = metadata::queue_actions | action_bit(metadata::Action::observe);
    ASSERT_EQ(old.code("", wire::GrantRequest{"team", {metadata::Effect::allow, all, ""}}), ErrorCode::ok);
    old.ask_through(old.site.calls_of(old.site.add_client(key.key_id, key.secret)));
    for (const wire::Operation& operation : std::initializer_list<wire::Operation>{
             messages, wire::UpkeepRequest{}, wire::CutRequest{GroupStep::read, GroupId(1)},
             wire::RestoreUserRequest{std::make_shared<metadata::RestoreUser>()},
             wire::RestoreQueueRequest{std::make_shared<metadata::RestoreQueue>()}}) {
        EXPECT_EQ(old.code("jobs", operation), ErrorCode::access_denied) << wire::operation_name(operation);
    }
}

TEST_F(Backup, a_cluster_below_the_level_writes_none_of_it) {
    Place earlier({.first_level = operated_level});
    earlier.make("jobs");
    for (const wire::Operation& operation : std::initializer_list<wire::Operation>{
             wire::RestoreMessagesRequest{}, wire::ChangeVisibilityRequest{{{{}, 0, "why"}}},
             wire::StartRedriveRequest{{"", 0, {"a"}}}, wire::UpkeepRequest{},
             wire::CutRequest{GroupStep::begin, GroupId(1)}}) {
        EXPECT_EQ(earlier.code("jobs", operation), ErrorCode::unsupported_operation) << wire::operation_name(operation);
    }
}

}  // namespace
}  // namespace quern::backup
