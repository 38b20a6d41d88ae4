// What the operator of a TopicRun does. The operator goes by the last responses, which may be out of date.
#include "harness/testbed/judging.h"
#include "harness/topics/topic_run.h"
#include "system/metadata/validate.h"

namespace quern::harness {

namespace {

using SubscriptionStep = metadata::ChangeSubscription::Step;
using TopicChange = TopicHistory::Change;

constexpr ErrorCode name_is_unknown = ErrorCode::queue_does_not_exist;

bool has_succeeded(const wire::Response& response) { return response.error.code == ErrorCode::ok; }

wire::Operation pause_request(uint8_t paused) {
    return wire::SetAttributesRequest{{.paused = paused}, metadata::attribute_bit("paused")};
}

}  // namespace

void TopicRun::change() {
    Topic& topic = topics_[random_.below(topics_.size())];
    Queue& queue = queues_[random_.below(queues_.size())];
    const std::string& subscriber = topic.subscribers[random_.below(topic.subscribers.size())];
    const auto open = topic.open.find(subscriber);
    const uint64_t lot = random_.below(100);
    if (bed_.plan().queue_moves != 0 && random_.chance(1, 4)) move(random_.chance(1, 2) ? topic.name : queue.name);
    if (!topic.id) return create(topic);
    if (lot < 45 && !queue.exists) return create(queue);
    if (lot < 20) return lot < 10 && !queue.is_paused ? remove(queue) : pause(queue, !queue.is_paused);
    if (lot < 32) return queue.is_paused ? pause(queue, false) : forbid(queue, !queue.forbids);
    if (lot < 33) return remove(topic);
    if (lot < 38) {
        pause(topic, random_.chance(1, 4) ? sends_paused : receives_paused);
        return after(Duration::milliseconds(static_cast<int64_t>(random_.below(1500))), 0, [this, &topic] {
            if (is_working_) pause(topic, 0);
        });
    }
    if (open == topic.open.end()) return subscribe(topic, subscriber, SubscriptionStep::subscribe);
    if (lot < 48) return discard(topic, open->second);
    subscribe(topic, subscriber, lot < 68 ? SubscriptionStep::unsubscribe : SubscriptionStep::set);
}

void TopicRun::create(Topic& topic) {
    auto on_created = [this, &topic](const wire::Response& response) {
        if (!has_succeeded(response)) return;
        topic.id = std::get<wire::QueueResponse>(response.body).record.id;
        for (const std::string& queue : topic.subscribers) {
            if (is_working_) subscribe(topic, queue, SubscriptionStep::subscribe);
        }
    };
    call(topic_request(topic.name, wire::CreateQueueRequest{topic.attributes, {}}), {ErrorCode::queue_already_exists},
         nullptr, std::move(on_created));
}

void TopicRun::remove(Topic& topic) {
    topic.id = {};
    topic.last = {};
    topic.open.clear();
    call(topic_request(topic.name, wire::DeleteQueueRequest{}), {name_is_unknown}, nullptr);
}

void TopicRun::pause(const Topic& topic, uint8_t paused) {
    call(topic_request(topic.name, pause_request(paused)), {name_is_unknown}, nullptr);
}

TopicHistory::Call* TopicRun::note_change(TopicChange::Kind kind, const std::string& queue) {
    return &history_.changes.emplace_back(TopicChange{.kind = kind, .queue = queue}).call;
}

// It names the topic by its id, so that the history knows the incarnation even without a response.
void TopicRun::subscribe(Topic& topic, const std::string& queue, SubscriptionStep step) {
    TopicHistory::Call* noted = note_change(TopicChange::Kind::subscription, queue);
    TopicChange& change = history_.changes.back();
    change.topic = topic.id;
    metadata::Subscription subscription{.queue = {"", queue}};
    if (step != SubscriptionStep::unsubscribe) {
        change.state = {true, random_.chance(1, 2)};
        if (random_.chance(2, 3)) {
            change.state.filter = history_.filters.size();
            history_.filters.push_back(draw_topic_filter(random_));
        }
        if (random_.chance(1, 2) && !has_small_catalogue(bed_.plan()))
            change.dead_letter_queue = metadata::is_fifo_name(queue) ? "fan-dead.fifo" : "fan-dead";
        subscription.raw = change.state.raw;
        subscription.filter = history_.filters[change.state.filter].text;
        subscription.filter_scope = history_.filters[change.state.filter].scope;
        subscription.dead_letter_queue = change.dead_letter_queue;
    }
    auto on_changed = [this, &topic, &change](const wire::Response& response) {
        const ErrorCode code = response.error.code;
        if (topic.id != change.topic) return;
        if (code == name_is_unknown) topic.id = {};
        if (code == ErrorCode::already_exists) topic.open.try_emplace(change.queue);
        if (code == ErrorCode::not_found || code == ErrorCode::ok) topic.open.erase(change.queue);
        if (code != ErrorCode::ok) return;
        for (const auto& one : std::get<wire::QueueResponse>(response.body).record.policies->subscriptions) {
            if (one.queue.name == change.queue && !one.closed_at) topic.open[change.queue] = one.id;
        }
        if (topic.open.contains(change.queue) != change.state.is_open)
            bed_.found("Q33", "the response to a change of the subscription of " + change.queue + " does not show it");
        if (!is_working_) return;
        publish_to(topic);
        if (!change.state.is_open && random_.chance(1, 2)) subscribe(topic, change.queue, SubscriptionStep::subscribe);
    };
    wire::Request request = topic_request(topic.name, subscription_change(step, std::move(subscription)));
    request.queue = topic.id;
    const ErrorCode conflict = step == SubscriptionStep::subscribe ? ErrorCode::already_exists : ErrorCode::not_found;
    call(std::move(request), {name_is_unknown, conflict}, noted, std::move(on_changed));
    if (is_working_ && random_.chance(1, 3)) publish_to(topic);
}

void TopicRun::discard(const Topic& topic, SubscriptionId subscription) {
    const uint64_t spared = random_.below(5);
    if (!subscription || topic.last.value <= spared) return;
    const queue::DiscardBacklog command{subscription, MessageSeq(topic.last.value - spared)};
    history_.discards.push_back({bed_.now().ns, command});
    call(topic_request(topic.name, wire::DiscardBacklogRequest{command}), {name_is_unknown, ErrorCode::not_found},
         nullptr);
}

void TopicRun::create(Queue& queue) {
    auto on_created = [this, &queue](const wire::Response& response) {
        queue.exists = has_succeeded(response) || response.error.code == ErrorCode::queue_already_exists;
        if (has_succeeded(response)) history_.note(std::get<wire::QueueResponse>(response.body).record);
    };
    call(request_by_name(queue.name, queue.creation), {ErrorCode::queue_already_exists},
         note_change(TopicChange::Kind::create_queue, queue.name), std::move(on_created));
}

void TopicRun::remove(Queue& queue) {
    queue.exists = queue.is_paused = queue.forbids = false;
    call(request_by_name(queue.name, wire::DeleteQueueRequest{}), {name_is_unknown},
         note_change(TopicChange::Kind::delete_queue, queue.name));
    if (random_.chance(1, 2)) return;
    after(Duration::microseconds(static_cast<int64_t>(random_.below(300'000))), 0, [this, &queue] {
        if (is_working_) create(queue);
    });
}

void TopicRun::pause(Queue& queue, bool paused) {
    queue.is_paused = paused;
    call(request_by_name(queue.name, pause_request(paused ? sends_paused : 0)), {name_is_unknown}, nullptr);
}

void TopicRun::forbid(Queue& queue, bool forbids) {
    queue.forbids = forbids;
    metadata::QueuePolicies policies;
    if (forbids) {
        policies.statements = {{metadata::Effect::deny, action_bit(metadata::Action::send), {"sns.amazonaws.com"}}};
        policies.document = R"({"Statement":[{"Effect":"Deny","Principal":{"Service":"sns.amazonaws.com"},)"
                            R"("Action":"sqs:SendMessage","Resource":"*"}]})";
    }
    call(request_by_name(queue.name, wire::SetAttributesRequest{{}, metadata::policy_bit, std::move(policies)}),
         {name_is_unknown}, note_change(forbids ? TopicChange::Kind::forbid : TopicChange::Kind::allow, queue.name));
}

// As for the other queues, a move may be refused for many reasons.
void TopicRun::move(const std::string& name) {
    const std::vector<GroupId> groups = bed_.cluster().groups();
    const GroupId to = groups[random_.between(1, groups.size() - 1)];
    bed_.tell("topics", name + " is to move to group " + std::to_string(to.value));
    ++open_calls_;
    auto end = [this, name](const Result<wire::Response>& response) {
        --open_calls_;
        if (response && has_succeeded(*response) && metadata::is_topic_name(name)) ++bed_.tallies()["topics.moved"];
    };
    clients_.front()->call(topic_request(name, wire::MoveQueueRequest{to}), std::move(end), {Duration::seconds(3)});
}

}  // namespace quern::harness
