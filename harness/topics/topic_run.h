// Clients publish to a standard and a FIFO topic, and consume from the subscribed queues. Meanwhile an operator changes
// the subscriptions, and deletes, recreates, pauses, forbids and moves their queues. After the heal all backlogs must
// empty (L40). Then the history is checked against the logs, and the topics and queues are deleted.
#pragma once

#include <array>
#include <memory>

#include "harness/testbed/workload.h"
#include "harness/topics/topic_history.h"

namespace quern::harness {

wire::Request topic_request(std::string name, wire::Operation operation);
// Sets all that can be said of a subscription.
wire::Operation subscription_change(metadata::ChangeSubscription::Step step, metadata::Subscription subscription);

class TopicRun final : public Workload {
public:
    explicit TopicRun(const Script& script);
    bool prepare() override;
    void start(Duration length) override;
    void stop() override;
    void check(Stage stage) override;

private:
    struct Topic {
        std::string name;
        std::vector<std::string> subscribers;
        QueueAttributes attributes{};
        // The rest is what the last responses have said.
        QueueId id{};  // 0: it has to be created
        MessageSeq last{};
        std::map<std::string, SubscriptionId> open{};
        const TopicMessage* latest = nullptr;
    };
    struct Queue {
        std::string name;
        wire::CreateQueueRequest creation{};
        bool exists = false;
        bool is_paused = false;
        bool forbids = false;
    };
    using Done = Callback<void(const wire::Response&)>;

    // topic_run.cc
    void draw_queues();
    void repeat(uint64_t count, Duration length, void (TopicRun::*step)());
    // Starts a call. Its errors need a fault, unless they are among `expected`. `noted` gets its time and outcome.
    void call(wire::Request request, std::vector<ErrorCode> expected, TopicHistory::Call* noted, Done done = {});
    void call_by_sdk(const wire::Request& publish, TopicHistory::Call* noted, Done done);
    // Returns what is to be called with the result.
    client::Client::Done<wire::Response> begin_call(const wire::Request& request, std::vector<ErrorCode> expected,
                                                    TopicHistory::Call* noted, Done done);
    void check_error(const std::string& call, const Error& error, const std::vector<ErrorCode>& expected);
    bool await_calls();
    void publish() { publish_to(topics_[random_.below(topics_.size())]); }
    void publish_to(Topic& topic);
    void on_published(Topic& topic, TopicHistory::Publish& publish, const wire::Response& response);
    void consume() { consume_from(queues_[random_.below(queues_.size())].name); }
    void consume_from(const std::string& queue);
    // topic_changes.cc
    void change();
    void create(Topic& topic);
    void remove(Topic& topic);
    void pause(const Topic& topic, uint8_t paused);
    void subscribe(Topic& topic, const std::string& queue, metadata::ChangeSubscription::Step step);
    void discard(const Topic& topic, SubscriptionId subscription);
    void create(Queue& queue);
    void remove(Queue& queue);
    void pause(Queue& queue, bool paused);
    void forbid(Queue& queue, bool forbids);
    void move(const std::string& name);
    TopicHistory::Call* note_change(TopicHistory::Change::Kind kind, const std::string& queue);
    // topic_settling.cc
    void settle();
    std::string settle(const Topic& topic);
    std::string settle(Queue& queue);
    wire::Response status_of(const std::string& name);
    void check_totals(const wire::QueueStatusResponse& status, int64_t requested_ns);

    Prng random_{draw(bed_.plan().seed, Concern::topics, 0, 0)};
    std::vector<Topic> topics_;
    std::vector<Queue> queues_;
    TopicHistory history_;
    std::shared_ptr<TopicJournal> journal_ = std::make_shared<TopicJournal>();
    CatalogueVersion version_;  // the newest that has been noted
    std::array<std::unique_ptr<client::Client>, 2> clients_;
    std::unique_ptr<SqsClient> sdk_;  // null unless the cluster has gateways, and remembers their calls
    uint64_t messages_ = 0;
    size_t open_calls_ = 0;
    bool is_working_ = false;
};

}  // namespace quern::harness
