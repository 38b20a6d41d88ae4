// A catalogue with the topic "events", and short functions for its subscriptions.
#pragma once

#include "system/metadata/topics.h"
#include "system/metadata/validate.h"
#include "tests/unit/metadata/catalogue_fixture.h"

namespace quern::metadata {

inline QueueName topic_name(const std::string& name) { return queue_name(topic_mark + name); }
inline CreateQueue make_topic(const std::string& name) { return {topic_name(name), default_topic_attributes(), {}}; }

inline ChangeSubscription make_subscribe(const std::string& queue, const std::string& topic = "events") {
    return {.subscription = {.queue = queue_name(queue)}, .name = topic_name(topic)};
}

class TopicsTest : public CatalogueTest {
protected:
    using Step = ChangeSubscription::Step;

    explicit TopicsTest(const CatalogueBounds& bounds = {}) : CatalogueTest(bounds) {
        bootstrap();
        EXPECT_EQ(code(make_topic("events")), ErrorCode::ok);
    }

    // Also checks that a refused command changes nothing.
    ErrorCode code(const decltype(Command::operation)& operation, UserId user = UserId(1)) {
        const CatalogueVersion before = state.version;
        const ErrorCode result = error_of(run_as(user, operation));
        EXPECT_TRUE(result == ErrorCode::ok || state.version == before);
        return result;
    }
    QueueRecord events() const { return *state.find_queue(topic_name("events")); }
    std::vector<Subscription> subscriptions() const { return events().policies->subscriptions; }
    Subscription subscribe(const std::string& queue) {
        EXPECT_EQ(code(make_subscribe(queue)), ErrorCode::ok);
        return with_subject(make_subscribe(queue));
    }
    Subscription with_subject(const ChangeSubscription& change) const {
        return with_subject_only(events(), &change).policies->subscriptions.at(0);
    }
    static ChangeSubscription step_on(Step step, const Subscription& subscription, uint32_t mask = 0) {
        return {step, subscription, mask, topic_name("events")};
    }
    ChangeSubscription removal_of(const Subscription& closing) const {
        return {Step::remove, {.id = closing.id, .closed_at = closing.closed_at}, 0, {}, events().id};
    }
    UserId add_user(const std::string& name, const std::string& account) {
        const UserId id = user_of(run(CreateUser{name, account, make_key("QK" + name)})).id;
        EXPECT_EQ(code(AddGrant{name, {Effect::allow, queue_actions, ""}}), ErrorCode::ok);
        return id;
    }
};

}  // namespace quern::metadata
