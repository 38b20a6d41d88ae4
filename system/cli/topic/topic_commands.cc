// quern topic create|list|show|set|tag|delete|pause|resume
#include <fmt/format.h>

#include "system/cli/command.h"
#include "system/cli/pairs.h"
#include "system/cli/queue/attribute_options.h"
#include "system/cli/queue/queue_commands.h"
#include "system/cli/queue/queue_listing.h"
#include "system/cli/queue/queue_output.h"
#include "system/cli/topic/topic_output.h"
#include "system/json/topics.h"
#include "system/metadata/validate.h"

namespace quern::cli {

namespace {

struct TopicSettings {
    std::string topic;
    AttributeOptions attributes;
    std::string policy;
    std::vector<std::string> tags;

    void add_to(CLI::App* command) {
        attributes.add_for_topic(command);
        add_policy_option(command, policy, "the topic's IAM policy");
    }
};

Result<metadata::QueueRecord> change_topic(const GlobalOptions& global, const std::string& topic,
                                           wire::Operation operation) {
    Result<std::unique_ptr<Session>> session = Session::open(global);
    if (!session) return fail(std::move(session.error()));
    auto changed = (*session)->ask_for<wire::QueueResponse>(on_queue(topic, std::move(operation)));
    if (!changed) return fail(std::move(changed.error()));
    return std::move(changed->record);
}

void print_changed_topic(const metadata::QueueRecord& record, const std::string& sentence, bool json) {
    fmt::print("{}\n", json ? json::text_of(json::of_topic(record, nullptr)) : sentence);
}

Result<int> create_topic(const GlobalOptions& global, const TopicSettings& options) {
    const auto given = with_policy(options.attributes.given(), options.policy, options.topic, global);
    if (!given) return fail(given.error());
    const wire::CreateQueueRequest create{
        metadata::merge_attributes(metadata::default_topic_attributes(), given->attributes, given->mask),
        parse_tags(options.tags), given->policies};
    if (const Result<void> valid = check_alert_tag(create.tags); !valid) return fail(valid.error());
    const Result<metadata::QueueRecord> record = change_topic(global, options.topic, create);
    if (!record) return fail(record.error());
    if (const Result<void> agrees = check_created(*record, *given, create.tags); !agrees)
        return fail(client::topic_error(options.topic, agrees.error()));
    const bool is_as_new = record->attributes == create.attributes && *record->policies == *create.policies;
    const std::string name = client::shown_name(options.topic);
    print_changed_topic(*record,
                        is_as_new
                            ? "created topic " + name
                            : "topic " + name + " already exists, and keeps its subscriptions and other attributes",
                        global.json);
    return 0;
}

void add_topic_create(CLI::App& group, Commands& commands) {
    auto options = std::make_shared<TopicSettings>();
    CLI::App* command = commands.add(group, "create", "Create a topic",
                                     "  quern topic create orders\n"
                                     "  quern topic create orders --max-messages 1M --tag team=billing\n"
                                     "  quern topic create orders.fifo --content-deduplication on\n");
    command
        ->add_option("topic", options->topic,
                     "1 to 256 of A-Z a-z 0-9 - _; a name ending in .fifo creates a FIFO topic")
        ->required();
    options->add_to(command);
    command->add_option("--tag", options->tags, "KEY=VALUE; may be repeated")
        ->allow_extra_args(false)
        ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
    commands.run(command, [options](const GlobalOptions& global) { return create_topic(global, *options); });
}

void add_topic_list(CLI::App& group, Commands& commands) {
    auto options = std::make_shared<wire::ListQueuesRequest>();
    CLI::App* command =
        commands.add(group, "list", "List topics, one name per line",
                     "  quern topic list --prefix billing-\n"
                     "  quern topic list --account '*'        administrators: all accounts and regions\n");
    command->add_option("--prefix", options->prefix, "only names that start with this prefix");
    command->add_option("--account", options->account, "12 digits, REGION:ACCOUNT, or * for all; default: your own");
    commands.run(command, [options](const GlobalOptions& global) -> Result<int> {
        Result<std::unique_ptr<Session>> session = Session::open(global);
        if (!session) return fail(std::move(session.error()));
        const Result<std::vector<std::string>> names = list_topics(**session, options->prefix, options->account);
        if (!names) return fail(names.error());
        print_names("topics", *names, global.json);
        return 0;
    });
}

void add_topic_show(CLI::App& group, Commands& commands) {
    auto topic = std::make_shared<std::string>();
    CLI::App* command = commands.add(group, "show", "Show a topic's attributes, counters, subscriptions and backlogs",
                                     "  quern topic show orders\n  quern topic show orders --json\n");
    command->add_option("topic", *topic, "the topic")->required();
    commands.run(command, [topic](const GlobalOptions& global) -> Result<int> {
        Result<std::unique_ptr<Session>> session = Session::open(global);
        if (!session) return fail(std::move(session.error()));
        const auto status =
            (*session)->ask_for<wire::QueueStatusResponse>(on_queue(*topic, wire::QueueStatusRequest{}));
        if (!status) return fail(status.error());
        if (global.json) {
            fmt::print("{}\n", json::text_of(json::of_topic(status->record, &*status)));
        } else {
            print_topic(*status);
            for (const metadata::Subscription& subscription : status->record.policies->subscriptions) {
                if (status->transfers.discarded > 0)
                    warn_of_missing_queues(**session, *topic, status->record.name, subscription);
            }
        }
        return 0;
    });
}

void add_topic_set(CLI::App& group, Commands& commands) {
    auto options = std::make_shared<TopicSettings>();
    CLI::App* command = commands.add(group, "set", "Change attributes; the others stay as they are",
                                     "  quern topic set orders --max-bytes 4GiB\n");
    command->add_option("topic", options->topic, "the topic")->required();
    options->add_to(command);
    command->parse_complete_callback([options] {
        if (options->attributes.given().mask == 0 && options->policy.empty() && !options->topic.empty())
            throw CLI::RequiredError("at least one attribute");
    });
    commands.run(command, [options](const GlobalOptions& global) -> Result<int> {
        const auto set = with_policy(options->attributes.given(), options->policy, options->topic, global);
        if (!set) return fail(set.error());
        const Result<metadata::QueueRecord> record = change_topic(global, options->topic, *set);
        if (!record) return fail(record.error());
        print_changed_topic(*record, "topic " + client::shown_name(options->topic) + " is changed", global.json);
        return 0;
    });
}

void add_topic_delete(CLI::App& group, Commands& commands) {
    auto topic = std::make_shared<std::string>();
    CLI::App* command =
        commands.add(group, "delete", "Delete a topic with its subscriptions and undelivered messages; queues stay",
                     "  quern topic delete orders\n");
    command->add_option("topic", *topic, "the topic")->required();
    commands.run(command, [topic](const GlobalOptions& global) -> Result<int> {
        const Result<wire::Response> response = ask_cluster(global, on_queue(*topic, wire::DeleteQueueRequest{}));
        if (!response) return fail(response.error());
        const std::string name = client::shown_name(*topic);
        print_done("deleted", name, fmt::format("topic {} is deleted", name), global.json);
        return 0;
    });
}

void add_topic_pause(CLI::App& group, Commands& commands, bool pauses) {
    auto options = std::make_shared<PauseOptions>();
    CLI::App* command = pauses
                            ? commands.add(group, "pause", "Pause publishes, deliveries or both",
                                           "  quern topic pause orders\n  quern topic pause orders --deliveries\n")
                            : commands.add(group, "resume", "Resume a paused topic", "  quern topic resume orders\n");
    command->add_option("topic", options->queue, "the topic")->required();
    command->add_flag("--publishes", options->sends, "only publishes");
    command->add_flag("--deliveries", options->receives, "only deliveries to the subscribed queues");
    commands.run(command, [options, pauses](const GlobalOptions& global) -> Result<int> {
        const Result<uint8_t> paused = change_pause(global, *options, pauses);
        if (!paused) return fail(paused.error());
        const std::string name = client::shown_name(options->queue);
        print_done(pauses ? "paused" : "resumed", name,
                   fmt::format("topic {} {} publishes, and delivers {}", name,
                               (*paused & sends_paused) != 0 ? "refuses" : "takes",
                               (*paused & receives_paused) != 0 ? "nothing" : "messages"),
                   global.json);
        return 0;
    });
}

}  // namespace

void add_topic_commands(CLI::App& app, Commands& commands) {
    CLI::App* group = commands.add(app, "topic", "Manage topics, which copy each message to the subscribed queues",
                                   "  quern topic create orders\n"
                                   "  quern topic subscribe orders billing --filter '{\"event\": [\"paid\"]}'\n"
                                   "  quern publish orders 'order 7' --attribute event=paid\n"
                                   "  quern topic show orders\n");
    group->require_subcommand(1);
    add_topic_create(*group, commands);
    add_topic_list(*group, commands);
    add_topic_show(*group, commands);
    add_topic_set(*group, commands);
    add_tag_command(*group, commands);
    add_topic_delete(*group, commands);
    for (const bool pauses : {true, false}) add_topic_pause(*group, commands, pauses);
    add_subscription_commands(*group, commands);
}

}  // namespace quern::cli
