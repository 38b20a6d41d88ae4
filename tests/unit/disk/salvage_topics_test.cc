// Salvage of topics, whose groups may be ahead of or behind those of their queues.
#include "system/disk/check.h"
#include "system/queue/routes.h"
#include "system/wire/publication.h"
#include "tests/unit/backup/backed_up.h"
#include "tests/unit/disk/scripted_cluster.h"

namespace quern::disk {
namespace {

// The topic "news" and the queue "stuck" are in group 1, and the queue "healthy" is in group 2. Both are subscribed.
struct TopicScript : Script {
    explicit TopicScript(bool fifo = false, const std::string& dead_letter_queue = "")
        : Script(newest_level), suffix(fifo ? ".fifo" : "") {
        create(topic, metadata::default_topic_attributes());
        for (const char* queue : {"healthy", "stuck"}) create(queue + suffix);
        healthy = subscribe("healthy", dead_letter_queue);
        stuck = subscribe("stuck");
    }

    SubscriptionId subscribe(const std::string& queue, const std::string& dead_letter_queue = "") {
        metadata::ChangeSubscription one{.name = record(topic).name};
        one.subscription.queue = {metadata::default_account, queue + suffix};
        one.subscription.dead_letter_queue = dead_letter_queue;
        one.subscription.may_send = true;
        change(one);
        ensure(topic);
        return record(topic).policies->subscriptions.back().id;
    }
    // The result refers to `contents`.
    queue::SendEntry labelled(const std::string& body, const std::string& behind = "") {
        std::string& content = contents.emplace_back(body + behind);
        const uint32_t label_bytes =
            queue::append_label(suffix.empty() ? queue::Label{} : queue::Label{"group", body}, content);
        queue::SendEntry entry{as_bytes(content), static_cast<uint32_t>(body.size()), -1, label_bytes};
        queue::hash_label(entry, {});
        return entry;
    }
    void publish(const std::string& body, std::vector<queue::Recipient> recipients, const std::string& behind = "") {
        const std::vector<queue::Route> routes{{std::move(recipients)}};
        apply(topic, queue::Send{{labelled(body, behind)}, false, queue::encode_routes(routes)});
        published.push_back(body);
    }
    void publish(const std::string& body) { publish(body, {{healthy, true}, {stuck, true}}); }
    // Delivers the backlog of "healthy", to that queue unless it is diverted to another.
    void deliver(const std::string& diverted_to = "") {
        const std::string target = diverted_to.empty() ? "healthy" + suffix : diverted_to;
        apply(topic, queue::BeginTransfer{.target = record(target).id,
                                          .subscription = healthy,
                                          .diverts_through = MessageSeq(diverted_to.empty() ? 0 : published.size())});
        const uint64_t batch = states[1].transfer_work(record(topic).id, healthy).batch;
        queue::AdmitTransfer admit{.source = QueueId(healthy.value), .batch = batch, .begun = now, .like_sends = true};
        for (const queue::Delivery& one : states[1].batch(record(topic).id, healthy)) {
            admit.numbers.push_back(one.seq);
            admit.entries.push_back(labelled(published.at(one.seq.value - 1)));
        }
        apply(target, admit);
        apply(topic, queue::EndTransfer{.batch = batch, .through = admit.numbers.back(), .subscription = healthy});
    }

    const std::string suffix;
    const std::string topic = "~news" + suffix;
    SubscriptionId healthy;
    SubscriptionId stuck;
    Bodies published;
    std::deque<std::string> contents;
};

std::vector<queue::SavedMessage> saved_in(const Salvaged& result, const std::string& name,
                                          std::deque<std::string>& contents) {
    std::vector<queue::SavedMessage> all;
    const auto keep = [&](const std::vector<queue::SavedMessage>& page) {
        for (const queue::SavedMessage& one : page)
            all.emplace_back(one).content = as_bytes(contents.emplace_back(as_text(one.content)));
        return Result<void>();
    };
    EXPECT_TRUE(result.contents.value().visit(keep, result.record(name)));
    return all;
}

// Returns what the queue has, followed by what the topic has for it.
Bodies destined_for(Salvaged& result, const TopicScript& script, const std::string& queue,
                    SubscriptionId subscription) {
    Bodies bodies = result.queues[queue + script.suffix];
    std::deque<std::string> contents;
    for (const queue::SavedMessage& one : saved_in(result, script.topic, contents)) {
        if (std::ranges::count(one.recipients, subscription, &queue::SavedRecipient::subscription) > 0)
            bodies.emplace_back(as_text(one.content.first(one.body_bytes)));
    }
    return bodies;
}

TEST(SalvageTopics, each_recipient_has_each_message_once_however_far_topic_and_queue_have_come) {
    TopicScript script;
    script.publish("1");
    script.publish("2", {{script.healthy, true}});
    script.publish("3");
    const Lengths least = script.lengths();
    script.deliver();
    script.publish("4");
    const size_t with_the_last = script.logs[1].size();
    script.deliver();
    for (size_t one = least.at(1); one <= script.logs[1].size(); ++one) {
        for (size_t two = least.at(2); two <= script.logs[2].size(); ++two) {
            SCOPED_TRACE(testing::Message() << "lengths " << one << " " << two);
            Stopped node(script, {{0, least.at(0)}, {1, one}, {2, two}});
            Salvaged result({&node});
            Bodies of_healthy{"1", "2", "3"};
            Bodies of_stuck{"1", "3"};
            if (one >= with_the_last || two == script.logs[2].size()) of_healthy.emplace_back("4");
            if (one >= with_the_last) of_stuck.emplace_back("4");
            EXPECT_EQ(destined_for(result, script, "healthy", script.healthy), of_healthy);
            EXPECT_EQ(destined_for(result, script, "stuck", script.stuck), of_stuck);
            const size_t ended = (one + 1 >= with_the_last ? 1 : 0) + (one == script.logs[1].size() ? 1 : 0);
            EXPECT_EQ(result.says("that topic news had delivered"), ended > two - least.at(2)) << result.said;
            EXPECT_TRUE(result.complete && !result.says("~")) << result.said;
        }
    }
}

TEST(SalvageTopics, a_later_delivery_does_not_vouch_for_a_message_that_was_diverted) {
    TopicScript script(false, "dead");
    script.create("other");
    script.create("dead");
    ASSERT_EQ(script.record("dead").group, GroupId(1));
    script.publish("1");
    const size_t before = script.logs[1].size();
    script.deliver("dead");
    script.publish("2");
    script.deliver();
    Stopped node(script, {{0, script.logs[0].size()}, {1, before}, {2, script.logs[2].size()}});
    Salvaged result({&node});
    EXPECT_EQ(destined_for(result, script, "healthy", script.healthy), (Bodies{"2", "1"}));
    Stopped whole(script);
    Salvaged all({&whole});
    EXPECT_EQ(destined_for(all, script, "healthy", script.healthy), Bodies{"2"});
    EXPECT_EQ(all.queues["dead"], Bodies{"1"});
}

TEST(SalvageTopics, a_restored_topic_delivers_only_when_it_is_resumed_and_then_once_and_in_order) {
    for (const bool fifo : {false, true}) {
        TopicScript script(fifo);
        script.publish("1");
        script.publish("2", {{script.healthy, true}});
        script.deliver();
        script.publish("3");
        script.apply(script.topic, queue::BeginTransfer{.target = script.record("stuck" + script.suffix).id,
                                                        .subscription = script.stuck});
        script.deliver();
        // The last batch has arrived, and has not ended.
        Lengths lengths = script.lengths();
        --lengths.at(1);
        Stopped node(script, lengths);
        node.snapshot(1, lengths.at(1));
        NodeFiles files("node", node.world.env, node.world.disk, [&node](Callback<bool()>) { node.world.run(); });
        const Findings findings = check_directory(files).value();
        EXPECT_TRUE(findings.damage.empty() && findings.messages == 2 + 3) << findings.messages;
        Salvaged result({&node});
        EXPECT_EQ(std::pair(result.manifest->queues, result.manifest->topics), std::pair(uint64_t{2}, uint64_t{1}));
        EXPECT_TRUE(result.complete && result.says("deliveries paused")) << result.said;

        backup::BackedUp fresh;
        ASSERT_TRUE(backup::restore(fresh.calls, result.contents.value(), {}));
        fresh.pass(Duration::seconds(5));
        EXPECT_EQ(fresh.bodies("stuck" + script.suffix), Bodies{});
        fresh.set(script.topic, "paused", {});
        fresh.pass(Duration::seconds(5));
        EXPECT_EQ(fresh.bodies("healthy" + script.suffix), (Bodies{"1", "2", "3"}));
        EXPECT_EQ(fresh.bodies("stuck" + script.suffix), (Bodies{"1", "3"}));
    }
}

TEST(SalvageTopics, a_backlog_without_its_record_becomes_a_queue_of_readable_messages) {
    for (const bool fifo : {false, true}) {
        TopicScript script(fifo);
        const wire::AttributeList attributes{{"colour", "String", "red"}};
        script.publish("hello", {{script.healthy, true}, {script.stuck, false}},
                       wire::encode_publication({"Greeting", {attributes, {}}}).value());
        const auto queue_of = [&](SubscriptionId one) {
            return "salvaged-" + std::to_string(script.record(script.topic).id.value) + "-" +
                   std::to_string(one.value) + script.suffix;
        };
        // The catalogue is missing, lacks the topic, or lacks both subscriptions.
        for (const size_t length : {0, 1, 4}) {
            Lengths lengths = script.lengths();
            length == 0 ? void(lengths.erase(0)) : void(lengths[0] = length);
            Stopped node(script, lengths);
            Salvaged result({&node});
            ASSERT_EQ(result.queues[queue_of(script.healthy)], Bodies{"hello"}) << result.said;
            std::deque<std::string> contents;
            const queue::SavedMessage raw = saved_in(result, queue_of(script.healthy), contents).at(0);
            EXPECT_EQ(as_text(raw.content.subspan(5, raw.content.size() - 5 - raw.label_bytes)),
                      wire::encode_user_attributes(attributes).value());
            const std::string envelope = result.queues[queue_of(script.stuck)].at(0);
            EXPECT_TRUE(envelope.starts_with('{') && envelope.find("\"Greeting\"") != std::string::npos) << envelope;
            EXPECT_EQ(result.manifest->messages, 2u);
            EXPECT_TRUE(!result.complete && result.says(length == 4 ? "of topic news" : "of the topic with id"))
                << result.said;
        }
    }
}

TEST(SalvageTopics, the_backlog_of_a_topic_that_was_being_deleted_is_no_loss) {
    TopicScript script;
    script.publish("1");
    script.change(metadata::DeleteQueue{script.record(script.topic).name});
    Stopped node(script);
    const Salvaged result({&node});
    EXPECT_EQ(result.all, (Bodies{"1", "1"}));
    EXPECT_TRUE(result.complete && result.says("topic news was being deleted") && result.manifest->topics == 0)
        << result.said;
}

TEST(SalvageTopics, publishes_after_a_lost_entry_keep_their_recipients_and_get_unused_ids) {
    TopicScript script;
    script.publish("before");
    script.publish("the lost one");
    script.publish("after", {{script.stuck, true}});
    script.publish("for nobody", {});
    Stopped node(script);
    node.spoil("wal", "the lost one");
    Salvaged result({&node});
    EXPECT_EQ(destined_for(result, script, "healthy", script.healthy), Bodies{"before"});
    EXPECT_EQ(destined_for(result, script, "stuck", script.stuck), (Bodies{"before", "after"}));
    std::deque<std::string> contents;
    EXPECT_GT(saved_in(result, script.topic, contents).back().id.seq.value, UINT32_MAX);
}

TEST(SalvageTopics, a_subscription_from_after_a_lost_entry_gets_no_backlog_of_another) {
    TopicScript script;
    script.create("the-lost-queue");
    const Buffer lost = script.logs[0].back();
    const SubscriptionId first = script.subscribe("first");
    const SubscriptionId second = script.subscribe("second");
    script.publish("for the first", {{first, true}});
    script.change(metadata::ChangeSubscription{metadata::ChangeSubscription::Step::unsubscribe,
                                               *script.record(script.topic).find_subscription(first), 0,
                                               script.record(script.topic).name});
    Stopped node(script);
    node.spoil("wal", lost.text());
    Salvaged result({&node});
    // Without the lost entry, the second subscription has the id of the first.
    const metadata::Subscription& shifted = *result.record(script.topic)->find_subscription(first);
    ASSERT_TRUE(shifted.queue.name == "second" && second == first.next());
    EXPECT_FALSE(shifted.closed_at);
    EXPECT_EQ(result.queues[script.topic], Bodies{});
    EXPECT_EQ(result.all, Bodies{"for the first"});
}

}  // namespace
}  // namespace quern::disk
