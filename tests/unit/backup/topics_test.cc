// Backups of topics, and what their subscribers get after a restore.
#include <nlohmann/json.hpp>

#include "system/backup/prune.h"
#include "system/queue/group_state.h"
#include "system/sqs/message_id.h"
#include "system/sqs/text.h"
#include "tests/unit/backup/backed_up.h"

namespace quern::backup {
namespace {

using SubscriptionStep = metadata::ChangeSubscription::Step;

// A cluster that has, or will get by a restore, the topic "news".
struct WithTopic : BackedUp {
    explicit WithTopic(bool fifo = false, const sim::ClusterShape& shape = single_node)
        : BackedUp(shape), suffix(fifo ? ".fifo" : "") {}

    void make_topic() { make(topic, {metadata::default_topic_attributes(), {}}); }
    metadata::QueueRecord change(const metadata::ChangeSubscription& one) {
        return get<wire::QueueResponse>(
                   topic, wire::ChangeSubscriptionRequest{std::make_shared<metadata::ChangeSubscription>(one)})
            .record;
    }
    // Makes the queue too.
    metadata::Subscription subscribe(const std::string& queue, const QueueAttributes& attributes = {},
                                     bool raw = true) {
        make(queue + suffix, {attributes, {}});
        return change({SubscriptionStep::subscribe, {.queue = {"", queue + suffix}, .raw = raw}})
            .policies->subscriptions.back();
    }
    void publish(const Bodies& all) {
        for (const std::string& body : all)
            send(topic, body, suffix.empty() ? queue::Label{} : queue::Label{"group", body});
    }
    // Returns the bodies of a queue once it has been opened for sends, and the deliveries have had their time.
    Bodies bodies_in_the_end(const std::string& queue) {
        set(queue + suffix, "paused", {});
        pass(Duration::seconds(20));
        return bodies(queue + suffix);
    }
    // Runs `meanwhile` while the backup point is ahead, when batches begin and arrive, but none ends.
    Manifest back_up_during(const std::function<void()>& meanwhile) {
        Calls own(site.add_client(), [&](Callback<bool()> done, Duration within) {
            if (within > Duration::seconds(6)) meanwhile();
            site.world().run_until(std::move(done), within);
        });
        return create(own, store, {.lead = Duration::seconds(8)}).value().manifest;
    }

    const std::string suffix;
    const std::string topic = "~news" + suffix;
};

TEST(BackupOfTopics, each_queue_gets_exactly_its_own_messages_once_and_in_order) {
    for (const bool fifo : {false, true}) {
        WithTopic old(fifo, {});
        old.make_topic();
        const SubscriptionId healthy = old.subscribe("healthy").id;
        old.subscribe("stuck", {.paused = sends_paused});
        old.subscribe("tight", {.queue_messages_max = 3});
        old.publish({"1", "2"});
        old.subscribe("late");
        old.pass(Duration::seconds(2));
        const Manifest manifest = old.back_up_during([&] {
            old.publish({"3"});
            old.pass(Duration::seconds(1));
            old.publish({"4", "5"});
            // Message 3 is now both in the queue and in the backlog.
            EXPECT_EQ(old.bodies("healthy" + old.suffix), (Bodies{"1", "2", "3"}));
            const queue::BacklogStatus backlog = old.status(old.topic).transfers.backlogs.at(0);
            EXPECT_EQ(std::pair(backlog.subscription, backlog.messages), std::pair(healthy, uint64_t{3}));
        });
        old.publish({"afterwards"});
        EXPECT_EQ(std::tuple(manifest.queues, manifest.topics, manifest.messages), std::tuple(4u, 1u, 5u + 3 + 3 + 1));

        WithTopic fresh(fifo);
        ASSERT_TRUE(fresh.restore_from(old.store));
        EXPECT_EQ(fresh.status(old.topic).record.policies, old.status(old.topic).record.policies);
        EXPECT_EQ(fresh.status(old.topic).record.attributes, old.status(old.topic).record.attributes);
        fresh.publish({"6"});
        fresh.set("tight" + old.suffix, "queue_messages_max", {});
        for (const char* queue : {"healthy", "stuck", "tight"})
            EXPECT_EQ(fresh.bodies_in_the_end(queue), (Bodies{"1", "2", "3", "4", "5", "6"})) << queue;
        EXPECT_EQ(fresh.bodies_in_the_end("late"), (Bodies{"3", "4", "5", "6"}));
        EXPECT_EQ(fresh.status(old.topic).counters.live(), 0u);
    }
}

TEST(BackupOfTopics, a_message_that_all_its_queues_have_is_not_saved_in_the_topic) {
    WithTopic old;
    old.make_topic();
    old.subscribe("healthy");
    EXPECT_EQ(old.back_up_during([&] { old.publish({"1"}); }).messages, 1u);
    WithTopic fresh;
    ASSERT_TRUE(fresh.restore_from(old.store));
    fresh.publish({"2"});
    EXPECT_EQ(fresh.bodies_in_the_end("healthy"), (Bodies{"1", "2"}));
}

// All simulated clusters have the same id, so the backups are made to name others.
TEST(BackupOfTopics, an_envelope_keeps_its_id_and_time_through_two_restores_into_other_clusters) {
    const auto rename_cluster = [](WithTopic& place, ClusterId mask) {
        Manifest manifest = place.back_up();
        manifest.cluster = {manifest.cluster.high ^ mask.high, manifest.cluster.low ^ mask.low};
        EXPECT_TRUE(put_manifest(place.store, manifest));
        return manifest.cluster;
    };
    WithTopic first;
    first.make_topic();
    first.publish({"for nobody"});
    first.subscribe("wrapped", {.paused = sends_paused}, false);
    first.publish({"hello"});
    const ClusterId cluster = rename_cluster(first, {0xf123456789abcdef, 0xfedcba9876543210});
    WithTopic second;
    second.pass(Duration::seconds(60));
    ASSERT_TRUE(second.restore_from(first.store));
    rename_cluster(second, {0x1111, 0x2222});
    WithTopic third;
    third.pass(Duration::seconds(120));
    ASSERT_TRUE(third.restore_from(second.store));

    const auto envelope_in = [](WithTopic& place) {
        return nlohmann::json::parse(place.bodies_in_the_end("wrapped").at(0));
    };
    const auto id_in = [id = first.status(first.topic).record.id](ClusterId of) {
        const Uuid uuid = sqs::uuid_of({id, MessageSeq(2)}, of);
        return sqs::uuid_text(uuid.high, uuid.low);
    };
    nlohmann::json expected = envelope_in(first);
    expected["MessageId"] = id_in(cluster);
    EXPECT_EQ(envelope_in(second).dump(), expected.dump());
    expected["MessageId"] = id_in({cluster.high ^ 0x1111, cluster.low ^ 0x2222});
    EXPECT_EQ(envelope_in(third).dump(), expected.dump());
}

TEST(BackupOfTopics, a_closing_subscription_keeps_its_backlog_through_a_slow_restore) {
    WithTopic old;
    old.make_topic();
    const metadata::Subscription leaving = old.subscribe("leaving", {.paused = sends_paused});
    old.publish({"1", "2"});
    old.change({SubscriptionStep::unsubscribe, leaving});
    old.back_up();
    WithTopic fresh;
    // The topic exists by then, and is still empty.
    const RestoreOptions slow{nullptr, [&fresh](uint64_t) { fresh.pass(Duration::seconds(120)); }};
    ASSERT_TRUE(restore(fresh.calls, Contents::open(old.store, {}).value(), slow));
    fresh.publish({"3"});
    EXPECT_EQ(fresh.bodies_in_the_end("leaving"), (Bodies{"1", "2"}));
    fresh.pass(Duration::seconds(120));
    EXPECT_EQ(fresh.status(fresh.topic).record.find_subscription(leaving.id), nullptr);
}

TEST(BackupOfTopics, a_restore_that_is_interrupted_anywhere_resumes_and_discards_nothing) {
    WithTopic old;
    old.make_topic();
    old.subscribe("empty");
    old.subscribe("filled");
    old.send("filled", "0");
    // The first message holds up the second, which the restored topic delivers as soon as it is open.
    old.back_up_during([&] {
        old.publish({"1"});
        old.pass(Duration::seconds(1));
        old.publish({"2"});
        old.purge("empty");
    });
    const Contents contents = Contents::open(old.store, {}).value();
    int interruptions = 0;
    for (bool is_whole = false; !is_whole && interruptions < 100; ++interruptions) {
        WithTopic fresh;
        int waits = 0;
        Calls impatient(
            fresh.site.add_client(),
            [&](Callback<bool()> done, Duration within) {
                ++waits, fresh.site.world().run_until(std::move(done), within);
            },
            [&] { return waits > interruptions; });
        is_whole = restore(impatient, contents, {}).has_value();
        fresh.pass(Duration::seconds(3));
        if (const auto resumed = restore(fresh.calls, contents, {}); !resumed) {
            ASSERT_TRUE(resumed.error().detail.starts_with("the cluster is not empty")) << resumed.error().detail;
        }
        EXPECT_EQ(fresh.bodies_in_the_end("empty"), Bodies{"2"}) << interruptions;
        EXPECT_EQ(fresh.bodies("filled"), (Bodies{"0", "1", "2"})) << interruptions;
    }
    EXPECT_TRUE(interruptions > 5 && interruptions < 100) << interruptions;
}

TEST(BackupOfTopics, an_old_backlog_neither_expires_nor_changes_its_topic) {
    WithTopic old;
    old.make_topic();
    old.subscribe("stuck", {.paused = sends_paused});
    old.publish({"1"});
    Manifest manifest = old.back_up();
    const ClusterTime published = old.status(old.topic).transfers.backlogs.at(0).oldest_sent;
    // The message is made 30 days older.
    std::string bytes;
    queue::SavedMessage message = Contents::open(old.store, {}).value().read(manifest.pages.at(0), bytes).value().at(0);
    message.sent = published.plus_ms(-30 * one_day_ms);
    std::string page;
    queue::append_saved(message, page);
    manifest.pages.at(0).sha256 = sha256_text(page);
    ASSERT_TRUE(old.store.add(data_name(sha256_text(page)), page) && put_manifest(old.store, manifest));
    WithTopic fresh;
    fresh.pass(Duration::seconds(30));
    const Restored restored = fresh.restore_from(old.store).value();
    EXPECT_TRUE(restored.queues_made_younger == 0 && restored.queues_kept_longer.empty());
    EXPECT_EQ(fresh.status(fresh.topic).transfers.backlogs.at(0).oldest_sent, message.sent);
    EXPECT_EQ(fresh.bodies_in_the_end("stuck"), Bodies{"1"});
}

TEST(BackupOfTopics, only_a_backup_with_topics_has_the_new_format_and_a_prune_keeps_its_pages) {
    WithTopic old;
    const auto format = [&] {
        return nlohmann::json::parse(old.store.get(latest_manifest).value()).at("format").get<int>();
    };
    old.back_up();
    EXPECT_EQ(format(), 1);
    old.make_topic();
    old.subscribe("stuck", {.paused = sends_paused});
    old.publish({"1"});
    old.back_up();
    EXPECT_EQ(format(), 3);
    EXPECT_EQ(prune(old.store, {.grace_ms = 0, .now = old.store.now}).value().removed.size(), 1u);
    EXPECT_EQ(Contents::open(old.store, {}).value().verify([](uint64_t) {}).value().size(), 1u);
    ASSERT_EQ(old.code(old.topic, wire::DeleteQueueRequest{}), ErrorCode::ok);
    old.back_up();
    EXPECT_EQ(format(), 1);
}

TEST(BackupOfTopics, backup_send_and_a_cluster_below_the_level_refuse_before_they_write) {
    WithTopic old;
    old.make_topic();
    old.subscribe("stuck", {.paused = sends_paused});
    old.make("jobs");
    old.publish({"1"});
    old.back_up();
    old.expect_refusal(old.topic, "jobs", "topic news comes back only with `quern backup restore`");
    Place fresh({.storage_nodes = 1, .first_level = lossless_level});
    EXPECT_TRUE(fresh.restore_from(old.store, true).error().detail.starts_with("the backup has topics"));
    EXPECT_EQ(fresh.get<wire::ClusterStatusResponse>("", wire::ClusterStatusRequest{}).settings->upkeep.restoring.ms,
              0);
}

TEST(BackupOfTopics, a_cluster_below_the_level_refuses_a_grant_for_a_topic_before_it_writes) {
    WithTopic old;
    ASSERT_EQ(old.code("", wire::CreateUserRequest{"shop", ""}), ErrorCode::ok);
    ASSERT_EQ(old.code("", wire::GrantRequest{"shop", {metadata::Effect::allow, metadata::queue_actions, "~news$"}}),
              ErrorCode::ok);
    old.back_up();
    Place fresh({.storage_nodes = 1, .first_level = lossless_level});
    EXPECT_TRUE(fresh.restore_from(old.store, true).error().detail.starts_with("the backup has topics"));
}

TEST(BackupOfTopics, verify_refuses_a_recipient_that_is_no_subscription) {
    WithTopic old;
    old.make_topic();
    const SubscriptionId stuck = old.subscribe("stuck", {.paused = sends_paused}).id;
    old.publish({"1"});
    Manifest manifest = old.back_up();
    std::string bytes;
    queue::SavedMessage message = Contents::open(old.store, {}).value().read(manifest.pages.at(0), bytes).value().at(0);
    for (const auto& recipients : {std::vector<queue::SavedRecipient>{{stuck.next()}}, {}}) {
        message.recipients = recipients;
        std::string page;
        queue::append_saved(message, page);
        manifest.pages.at(0).sha256 = sha256_text(page);
        ASSERT_TRUE(old.store.add(data_name(sha256_text(page)), page) && put_manifest(old.store, manifest));
        EXPECT_EQ(Contents::open(old.store, {}).value().verify([](uint64_t) {}).error().code, ErrorCode::corrupt);
    }
}

std::string page_with(const std::vector<queue::SavedRecipient>& recipients, uint64_t seq = 1,
                      uint32_t receive_count = 0) {
    std::string page;
    queue::append_saved({.id = {QueueId(1), MessageSeq(seq)}, .receive_count = receive_count, .recipients = recipients},
                        page);
    return page;
}

std::vector<queue::SavedRecipient> first_recipients(size_t count) {
    std::vector<queue::SavedRecipient> all(count);
    for (size_t i = 0; i < count; ++i) all[i].subscription = SubscriptionId(i + 1);
    return all;
}

TEST(TopicPages, recipients_stand_in_front_of_an_unchanged_message_and_must_be_sound) {
    const std::vector<queue::SavedRecipient> two{{SubscriptionId(5), true}, {SubscriptionId(7), false, QueueId(3), 9}};
    const std::string page = page_with(two);
    EXPECT_EQ(page, std::string("\0\2\5\1\7\2\3\11", 8) + page_with({}));
    EXPECT_EQ(queue::decode_page(as_bytes(page)).value().at(0).recipients, two);
    EXPECT_TRUE(queue::decode_page(as_bytes(page_with(first_recipients(limits::subscriptions_max)))));
    for (const std::string& bad :
         {page_with({two[1], two[0]}), page_with({two[0], two[0]}), page_with({queue::SavedRecipient{}}),
          page_with({{SubscriptionId(5), false, QueueId(3), 0}}), page_with(two, 1, 1),
          page_with({{SubscriptionId(queue::stand_in_bit)}}),
          page_with(first_recipients(limits::subscriptions_max + 1)), std::string("\0\0", 2) + page_with({}),
          std::string("\0\1\5\4", 4) + page_with({})})
        EXPECT_FALSE(queue::decode_page(as_bytes(bad))) << testing::PrintToString(bad);
}

TEST(TopicPages, a_topic_takes_only_messages_with_recipients_and_a_queue_only_others) {
    for (const bool is_topic : {false, true}) {
        metadata::QueueRecord record;
        record.name.name = is_topic ? "~news" : "jobs";
        record.attributes.paused = sends_paused | receives_paused;
        queue::GroupState state;
        state.begin_entry(LogIndex(1), ClusterTime{100}, newest_level);
        state.apply({QueueId(1), CatalogueVersion(1), {}, {}, queue::EnsureQueue{record.attributes_in_group(), {}}},
                    nullptr);
        const auto takes = [&state](const std::string& page) {
            const queue::Command command{
                QueueId(1), CatalogueVersion(1), {}, {}, queue::RestoreMessages{as_bytes(page)}};
            return std::holds_alternative<queue::Done>(state.apply(command, as_bytes(page).data()).result);
        };
        EXPECT_EQ(takes(page_with({})), !is_topic);
        EXPECT_EQ(takes(page_with(first_recipients(limits::subscriptions_max))), is_topic);
        EXPECT_FALSE(takes(page_with({{SubscriptionId(1000)}}, 2)));
        state.check_invariants();
    }
}

}  // namespace
}  // namespace quern::backup
