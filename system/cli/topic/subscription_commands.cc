// quern topic subscribe|unsubscribe|discard
#include <fmt/format.h>

#include "system/base/partial_failure.h"
#include "system/cli/command.h"
#include "system/cli/output.h"
#include "system/cli/queue/queue_commands.h"
#include "system/cli/queue/queue_reference.h"
#include "system/cli/session.h"
#include "system/cli/topic/topic_output.h"
#include "system/json/topics.h"

namespace quern::cli {

namespace {

using metadata::ChangeSubscription;

struct SubscriptionName {
    std::string topic;
    std::string queue;

    void add_to(CLI::App* command) {
        command->add_option("topic", topic, "the topic")->required();
        command->add_option("queue", queue, "the queue; ACCOUNT:NAME if it is not in the topic's account")->required();
    }
    const metadata::Subscription* find_in(const metadata::QueueRecord& record) const {
        return client::find_subscription(record, client::subscription_of(queue).queue);
    }
    Failure not_subscribed() const {
        return fail(ErrorCode::not_found,
                    fmt::format("queue {} is not subscribed to topic {}; `quern topic show` lists the subscriptions",
                                printable(queue), client::shown_name(topic)));
    }
};

struct SubscribeArguments {
    SubscriptionName name;
    std::string filter;
    std::string filter_scope;
    std::string dead_letter_queue;
    bool raw = false;
    bool envelope = false;
    bool no_filter = false;
    bool no_dead_letter_queue = false;

    wire::ChangeSubscriptionRequest change(ChangeSubscription::Step step) const {
        metadata::Subscription wanted = client::subscription_of(name.queue);
        wanted.raw = !envelope;
        wanted.filter = trim_blanks(filter);
        if (filter_scope == "body") wanted.filter_scope = metadata::FilterScope::body;
        wanted.dead_letter_queue = dead_letter_queue;
        uint32_t mask = 0;
        if (raw || envelope) mask |= ChangeSubscription::raw_bit;
        if (no_filter || !filter.empty()) mask |= ChangeSubscription::filter_bit;
        if (no_filter || !filter_scope.empty()) mask |= ChangeSubscription::filter_scope_bit;
        if (no_dead_letter_queue || !dead_letter_queue.empty()) mask |= ChangeSubscription::dead_letter_queue_bit;
        return client::subscription_change(step, std::move(wanted), mask);
    }
};

Result<int> subscribe_queue(const GlobalOptions& global, const SubscribeArguments& options) {
    Result<std::unique_ptr<Session>> opened = Session::open(global);
    if (!opened) return fail(std::move(opened.error()));
    Session& session = **opened;
    const SubscriptionName& name = options.name;
    const auto ask = [&](ChangeSubscription::Step step) {
        return session.ask_for<wire::QueueResponse>(on_queue(name.topic, options.change(step)));
    };
    Result<wire::QueueResponse> response = ask(ChangeSubscription::Step::subscribe);
    const bool differs = !response && response.error().code == ErrorCode::already_exists;
    if (differs) response = ask(ChangeSubscription::Step::set);
    if (!response) return fail(std::move(response.error()));
    const metadata::Subscription* subscription = name.find_in(response->record);
    if (subscription == nullptr)
        return fail(
            Error(ErrorCode::protocol_error, "the response lacks the subscription").with_outcome(Outcome::applied));
    if (global.json) {
        json::Json object{{"topic", client::shown_name(name.topic)}};
        object.update(json::of_subscription(response->record.name, *subscription));
        fmt::print("{}\n", json::text_of(object));
    } else {
        fmt::print("queue {} {} subscribed to topic {}: {}\n", name.queue, differs ? "is now" : "is",
                   client::shown_name(name.topic), delivery_text(*subscription));
    }
    warn_of_missing_queues(session, name.topic, response->record.name, *subscription);
    return 0;
}

void add_topic_subscribe(CLI::App& group, Commands& commands) {
    auto options = std::make_shared<SubscribeArguments>();
    CLI::App* command =
        commands.add(group, "subscribe", "Subscribe a queue, or change the given options of its subscription",
                     "  quern topic subscribe orders archive\n"
                     "  quern topic subscribe orders billing --filter '{\"event\": [\"paid\", \"refunded\"]}'\n"
                     "  quern topic subscribe orders review --filter-scope body --filter \"$(cat filter.json)\"\n"
                     "  quern topic subscribe orders billing --no-filter      the other options stay as they are\n");
    options->name.add_to(command);
    const auto not_empty = [](const std::string& text) {
        return std::string(trim_blanks(text).empty() ? "must not be empty" : "");
    };
    CLI::Option* filter =
        command->add_option("--filter", options->filter, "an SNS filter policy; default: all messages")
            ->type_name("JSON")
            ->check(not_empty);
    command
        ->add_option("--filter-scope", options->filter_scope,
                     "what the filter looks at; default: as before, or attributes")
        ->check(CLI::IsMember({"attributes", "body"}))
        ->needs(filter);
    command->add_flag("--no-filter", options->no_filter, "remove the filter")->excludes(filter);
    CLI::Option* raw = command->add_flag("--raw", options->raw, "deliver messages as they were published; the default");
    command->add_flag("--envelope", options->envelope, "wrap each message in the JSON envelope of SNS")->excludes(raw);
    CLI::Option* dead = command
                            ->add_option("--dead-letter-queue", options->dead_letter_queue,
                                         "gets the messages while the queue is missing or its policy forbids them")
                            ->check(not_empty);
    command->add_flag("--no-dead-letter-queue", options->no_dead_letter_queue, "remove the dead-letter queue")
        ->excludes(dead);
    commands.run(command, [options](const GlobalOptions& global) { return subscribe_queue(global, *options); });
}

Result<int> unsubscribe_queue(const GlobalOptions& global, const SubscriptionName& name) {
    Result<std::unique_ptr<Session>> opened = Session::open(global);
    if (!opened) return fail(std::move(opened.error()));
    Session& session = **opened;
    // The cluster accepts any name, since an unsubscribe may be a retry. Not every user may look.
    const auto before = session.ask_for<wire::QueueStatusResponse>(on_queue(name.topic, wire::queue_record_request));
    if (before && name.find_in(before->record) == nullptr) return name.not_subscribed();
    if (!before && before.error().code != ErrorCode::access_denied) return fail(before.error());
    const auto change =
        client::subscription_change(ChangeSubscription::Step::unsubscribe, client::subscription_of(name.queue));
    if (const Result<wire::Response> done = session.ask(on_queue(name.topic, change)); !done) return fail(done.error());
    const std::string topic = client::shown_name(name.topic);
    if (global.json) {
        fmt::print("{}\n", json::text_of(json::Json{{"topic", topic}, {"unsubscribed", name.queue}}));
    } else {
        fmt::print("queue {} is unsubscribed from topic {}; it still gets what was published before\n", name.queue,
                   topic);
    }
    return 0;
}

// Returns the subscription and the last message to discard. Messages that are published later are never touched.
Result<queue::DiscardBacklog> discard_bound(Session& session, const SubscriptionName& name,
                                            const std::string& through) {
    const auto status = session.ask_for<wire::QueueStatusResponse>(on_queue(name.topic, wire::QueueStatusRequest{}));
    if (!status) return fail(status.error());
    const metadata::Subscription* subscription = name.find_in(status->record);
    if (subscription == nullptr) return name.not_subscribed();
    const queue::BacklogStatus* backlog = json::backlog_of(*status, subscription->id);
    queue::DiscardBacklog bound{subscription->id, backlog != nullptr ? backlog->last : MessageSeq()};
    if (through.empty()) return bound;
    const Result<queue::MessageId> id = message_named(through, session.client().cluster());
    if (!id) return fail(id.error());
    if (id->queue != status->record.id) {
        return fail(ErrorCode::invalid_argument,
                    "--through: that message was not published to this topic; its copies in queues have other ids");
    }
    bound.through = std::min(bound.through, id->seq);
    return bound;
}

// Adds to `count`. A request spares the batch that is being delivered, which comes back if its queue refuses it.
Result<void> discard_through(Session& session, const std::string& topic, queue::DiscardBacklog bound, uint64_t& count) {
    const Clock& clock = session.env().clock;
    for (Instant deadline = clock.now() + session.timeout(); clock.now() < deadline;) {
        const auto removed = session.ask_for<wire::PurgeResponse>(on_queue(topic, wire::DiscardBacklogRequest{bound}));
        if (!removed) return fail(removed.error());
        count += removed->purged;
        if (removed->purged > 0) {
            deadline = clock.now() + session.timeout();
            continue;
        }
        const auto status = session.ask_for<wire::QueueStatusResponse>(on_queue(topic, wire::QueueStatusRequest{}));
        if (!status) return fail(status.error());
        const queue::BacklogStatus* left = json::backlog_of(*status, bound.subscription);
        if (left == nullptr || left->first > bound.through) return {};
        session.run_until([] { return false; }, clock.now() + Duration::milliseconds(100));
    }
    return fail(Error(ErrorCode::timed_out, "a batch is still being delivered, and cannot be discarded; try again")
                    .with_outcome(Outcome::not_applied)
                    .with_advice());
}

Result<int> discard_backlog(const GlobalOptions& global, const SubscriptionName& name, const std::string& through) {
    Result<std::unique_ptr<Session>> session = Session::open(global);
    if (!session) return fail(std::move(session.error()));
    const Result<queue::DiscardBacklog> bound = discard_bound(**session, name, through);
    if (!bound) return fail(bound.error());
    uint64_t count = 0;
    const Result<void> done = bound->through ? discard_through(**session, name.topic, *bound, count) : Result<void>();
    if (!done && count == 0) return fail(done.error());
    if (!done) {
        Error error = partial_failure(done.error());
        error.detail.insert(0, fmt::format("discarded {}, and then: ", counted_text(count, "message")));
        return fail(std::move(error));
    }
    if (global.json) {
        fmt::print("{{\"discarded\":{}}}\n", count);
    } else {
        fmt::print("discarded {} that queue {} had yet to get from topic {}\n", counted_text(count, "message"),
                   name.queue, client::shown_name(name.topic));
    }
    return 0;
}

}  // namespace

void add_subscription_commands(CLI::App& group, Commands& commands) {
    add_topic_subscribe(group, commands);

    auto name = std::make_shared<SubscriptionName>();
    CLI::App* unsubscribe = commands.add(group, "unsubscribe", "End a subscription; its backlog is still delivered",
                                         "  quern topic unsubscribe orders billing\n");
    name->add_to(unsubscribe);
    commands.run(unsubscribe, [name](const GlobalOptions& global) { return unsubscribe_queue(global, *name); });

    auto through = std::make_shared<std::string>();
    CLI::App* discard =
        commands.add(group, "discard", "Remove the backlog of one subscription; its queue never gets these messages",
                     "  quern topic discard orders billing\n"
                     "  quern topic discard orders billing --through MESSAGE-ID\n");
    name->add_to(discard);
    discard
        ->add_option("--through", *through,
                     "only this message and older ones; an id from `quern topic show` or `quern publish`")
        ->type_name("ID")
        ->check([](const std::string& id) { return std::string(id.empty() ? "must not be empty" : ""); });
    commands.run(discard,
                 [name, through](const GlobalOptions& global) { return discard_backlog(global, *name, *through); });

    for (CLI::App* command : {group.get_subcommand("subscribe"), unsubscribe, discard})
        command->group("Subscription commands");
}

}  // namespace quern::cli
