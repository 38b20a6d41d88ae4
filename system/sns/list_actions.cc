// The listings of topics and subscriptions.
#include <fmt/format.h>

#include <deque>

#include "system/base/base64.h"
#include "system/metadata/validate.h"
#include "system/sns/actions.h"
#include "system/sns/subscription_attributes.h"

namespace quern::sns {

namespace {

constexpr uint32_t page_items_max = 100;
// One ListSubscriptions reads at most so many topics. Its page may therefore be short, though more follow.
constexpr uint32_t searched_topics_max = 1000;

// What a NextToken stands for: the last item of its page.
struct Position {
    std::string topic{};  // empty: the start
    SubscriptionId subscription{};

    std::string token() const { return to_base64(fmt::format("{}:{}", subscription.value, topic)); }
};

Position position_in(const Input& input) {
    const std::string_view token = input.text("NextToken").value_or("");
    if (token.empty()) return {};
    const std::string text = from_base64(token).value_or("");
    const size_t colon = text.find(':');
    const int64_t id = sqs::parse_integer(text.substr(0, colon)).value_or(-1);
    Position position{text.substr(colon + 1), SubscriptionId(static_cast<uint64_t>(id))};
    if (id < 0 || !metadata::validate_topic_name(position.topic)) input.complain(invalid("NextToken"));
    return position;
}

wire::ListQueuesRequest topics_after(const Position& position, uint32_t count) {
    return {.prefix = std::string(1, metadata::topic_mark), .after = position.topic, .count_max = count};
}

class ListTopics final : public TopicAction {
public:
    using TopicAction::TopicAction;

    Step begin(const Input& input) override { return ask({}, topics_after(position_in(input), page_items_max)); }
    Step answered(const wire::Response& response) override {
        static constexpr Collection topics = member_list("Topics");
        const auto* page = std::get_if<wire::ListQueuesResponse>(&response.body);
        if (page == nullptr) return misunderstood();
        output_.begin(topics);
        for (const std::string& name : page->names) {
            output_.begin_item();
            output_.text("TopicArn", caller_.arn_of(name));
            output_.end();
        }
        output_.end();
        if (page->more && !page->names.empty()) output_.text("NextToken", Position{page->names.back()}.token());
        return Done{};
    }
};

// Subscriptions are in the records of their topics, so this reads one record after another until its page is full.
class ListSubscriptions final : public TopicAction {
public:
    using TopicAction::TopicAction;

    Step begin(const Input& input) override {
        static constexpr Collection subscriptions = member_list("Subscriptions");
        at_ = position_in(input);
        output_.begin(subscriptions);
        if (queue_.empty()) return ask({}, topics_after(at_, searched_topics_max));
        const std::string name = metadata::resolve_queue_name(queue_, caller_.account).name;
        if (!at_.topic.empty() && at_.topic != name) return invalid("NextToken");
        at_.topic = name;
        return ask(queue_, wire::queue_record_request);
    }
    Step answered(const wire::Response& response) override {
        if (const auto* page = std::get_if<wire::ListQueuesResponse>(&response.body)) {
            unread_.assign(page->names.begin(), page->names.end());
            has_more_topics_ = page->more && !unread_.empty();
            is_searching_ = true;
            return at_.topic.empty() ? next_topic() : ask(at_.topic, wire::queue_record_request);
        }
        const metadata::QueueRecord* topic = record_in(response);
        if (topic == nullptr) return misunderstood();
        for (const metadata::Subscription& one : topic->policies->subscriptions) {
            if (one.closed_at || one.id <= at_.subscription) continue;
            if (count_++ == page_items_max) return finish(true);
            output_.begin_item();
            for (const auto& [name, value] : summary_of(topic->name, one, caller_)) output_.text(name, value);
            output_.end();
            at_.subscription = one.id;
        }
        return next_topic();
    }
    Step refused(const Error& error) override {
        const bool is_hidden = error.code == ErrorCode::queue_does_not_exist || error.code == ErrorCode::access_denied;
        return is_searching_ && is_hidden ? next_topic() : translated(error);
    }

private:
    Step next_topic() {
        if (unread_.empty()) return finish(has_more_topics_);
        at_ = {std::move(unread_.front())};
        unread_.pop_front();
        return ask(at_.topic, wire::queue_record_request);
    }
    Step finish(bool more) {
        output_.end();
        if (more) output_.text("NextToken", at_.token());
        return Done{};
    }

    Position at_;
    std::deque<std::string> unread_;
    uint32_t count_ = 0;
    bool is_searching_ = false;
    bool has_more_topics_ = false;
};

}  // namespace

std::unique_ptr<sqs::Action> list_topics(const Scope& scope) { return std::make_unique<ListTopics>(scope); }
std::unique_ptr<sqs::Action> list_subscriptions(const Scope& scope) {
    return std::make_unique<ListSubscriptions>(scope);
}

}  // namespace quern::sns
