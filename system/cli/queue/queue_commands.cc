// quern queue create|list|show|set|tag|delete|purge
#include "system/cli/queue/queue_commands.h"

#include <fmt/format.h>

#include "system/cli/command.h"
#include "system/cli/output.h"
#include "system/cli/pairs.h"
#include "system/cli/queue/attribute_options.h"
#include "system/cli/queue/policy_document.h"
#include "system/cli/queue/queue_listing.h"
#include "system/cli/queue/queue_output.h"
#include "system/cli/users.h"
#include "system/metadata/problems.h"
#include "system/metadata/validate.h"

namespace quern::cli {

namespace {

// A node of an earlier release stores statements with conditions as ones without effect.
Result<void> check_policy_stored(const metadata::QueueRecord& queue, const wire::SetAttributesRequest& given) {
    const std::string& document = given.policies->document;
    if (document.empty() || queue.policies->document != document ||
        queue.policies->statements == given.policies->statements)
        return {};
    return fail(Error(ErrorCode::unsupported_operation,
                      "the policy's statements with conditions have no effect on this cluster's release; finish the "
                      "upgrade, then set it again")
                    .with_advice());
}

}  // namespace

Result<void> check_alert_tag(const std::map<std::string, std::string>& tags) {
    if (metadata::tagged_alert_after_ms(tags)) return {};
    return fail(ErrorCode::invalid_argument, "the tag alert-after must be a time such as 90s, 30m, 2h or 1d, or never");
}

Result<wire::Response> ask_cluster(const GlobalOptions& global, wire::Request request) {
    Result<std::unique_ptr<Session>> session = Session::open(global);
    if (!session) return fail(std::move(session.error()));
    return (*session)->ask(std::move(request));
}

// A queue file has a key of its own for the policy, so AttributeOptions lacks this option.
void add_policy_option(CLI::App* command, std::string& document, const std::string& description) {
    command->add_option("--policy", document, description)
        ->type_name("JSON")
        ->check([](const std::string& text) { return std::string(text.empty() ? "must not be empty" : ""); })
        ->excludes(command->get_option("--no-policy"));
}

Result<wire::SetAttributesRequest> with_policy(wire::SetAttributesRequest given, const std::string& document,
                                               const std::string& queue, const GlobalOptions& global) {
    if (document.empty()) return given;
    Result<std::unique_ptr<Session>> session = Session::open(global);
    if (!session) return fail(std::move(session.error()));
    const auto own =
        (*session)->ask_for<wire::ListUsersResponse>(on_queue("", wire::ListUsersRequest{.after = "", .own = true}));
    if (!own) return fail(own.error());
    if (own->users.size() != 1)
        return fail(ErrorCode::not_supported,
                    "the cluster does not say which account is yours; use `quern queue policy`");
    const Result<metadata::QueuePolicies> policy =
        policies_of_document(document, metadata::resolve_queue_name(queue, own->users.front().account),
                             {own->region, newest_level, (*session)->encrypted()});
    if (!policy) return fail(policy.error());
    given.policies = metadata::merge_policies(*given.policies, *policy, metadata::policy_bit);
    given.mask |= metadata::policy_bit;
    return given;
}

Result<void> check_created(const metadata::QueueRecord& queue, const wire::SetAttributesRequest& given,
                           const std::map<std::string, std::string>& tags) {
    if (Result<void> stored = check_policy_stored(queue, given); !stored) return stored;
    // A node that knows these options refuses a queue that lacks them. One of an earlier release overlooks them.
    if (given.policies->has_extensions() && !queue.policies->has_extensions()) {
        return fail(
            Error(ErrorCode::unsupported_operation,
                  fmt::format("queue \"{}\" exists now, but a node of an earlier release ignored --min-partitions "
                              "or --late-deletes; finish the upgrade, then use `quern queue set`",
                              queue.name.name))
                .with_advice());
    }
    std::string difference = metadata::describe_difference(
        queue.attributes, metadata::merge_attributes(queue.attributes, given.attributes, given.mask));
    const metadata::QueuePolicies asked = metadata::merge_policies(*queue.policies, *given.policies, given.mask);
    if (difference.empty() && queue.policies->min_partitions != asked.min_partitions)
        difference = fmt::format("min_partitions is {}, not {}", queue.policies->min_partitions, asked.min_partitions);
    if (difference.empty() && *queue.policies != asked)
        difference = queue.is_topic() ? "its policy differs"
                                      : "its dead-letter queue, allowed sources, policy or late-deletes setting differ";
    if (!difference.empty()) {
        return fail(ErrorCode::queue_already_exists,
                    fmt::format("queue \"{}\" exists with other attributes: {}", queue.name.name, difference));
    }
    if (std::ranges::includes(queue.tags, tags)) return {};
    return fail(Error(ErrorCode::queue_already_exists,
                      fmt::format("queue \"{}\" exists without these tags; set them with `quern {} tag`",
                                  queue.name.name, client::kind_of(queue.name.name)))
                    .with_advice());
}

namespace {

constexpr const char* queue_policy_help = "the queue's IAM policy; `quern queue policy` reads one from stdin";

void add_queue_create(CLI::App& group, Commands& commands) {
    struct Options {
        std::string name;
        AttributeOptions attributes;
        std::string policy;
        std::vector<std::string> tags;
    };
    auto options = std::make_shared<Options>();
    CLI::App* command = commands.add(group, "create", "Create a queue",
                                     "  quern queue create jobs\n"
                                     "  quern queue create jobs --visibility 5m --max-messages 100000\n"
                                     "  quern queue create jobs --tag team=billing\n"
                                     "  quern queue create orders.fifo --content-deduplication on\n"
                                     "  quern queue create jobs --dead-letter-queue failed --max-receives 5\n");
    command
        ->add_option("name", options->name, "1 to 80 of A-Z a-z 0-9 - _; a name ending in .fifo creates a FIFO queue")
        ->required();
    options->attributes.add_to(command);
    add_policy_option(command, options->policy, queue_policy_help);
    command->add_option("--tag", options->tags, "KEY=VALUE; may be repeated")
        ->allow_extra_args(false)
        ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
    commands.run(command, [options](const GlobalOptions& global) -> Result<int> {
        const auto given = with_policy(options->attributes.given(), options->policy, options->name, global);
        if (!given) return fail(given.error());
        const wire::CreateQueueRequest create{given->attributes, parse_tags(options->tags), given->policies};
        if (const Result<void> valid = check_alert_tag(create.tags); !valid) return fail(valid.error());
        Result<wire::Response> response = ask_cluster(global, on_queue(options->name, create));
        if (!response) return fail(std::move(response.error()));
        const metadata::QueueRecord& record = std::get<wire::QueueResponse>(response->body).record;
        if (const Result<void> agrees = check_created(record, *given, create.tags); !agrees)
            return fail(agrees.error());
        if (global.json) {
            print_queue_json(record, nullptr);
        } else if (record.attributes != create.attributes || *record.policies != *create.policies) {
            fmt::print("queue {} already exists, and keeps its other attributes\n", options->name);
        } else {
            fmt::print("created queue {}\n", options->name);
        }
        return 0;
    });
}

void add_queue_list(CLI::App& group, Commands& commands) {
    struct Options {
        std::string prefix;
        std::string account;
        std::string owner;
        bool ownerless = false;
    };
    auto options = std::make_shared<Options>();
    CLI::App* command =
        commands.add(group, "list", "List queues, one name per line",
                     "  quern queue list --prefix billing-\n"
                     "  quern queue list --owner team-a       this and the following: administrators only\n"
                     "  quern queue list --ownerless          queues whose owner was deleted\n"
                     "  quern queue list --account 111122223333\n"
                     "  quern queue list --account '*'        all accounts and regions\n");
    command->add_option("--prefix", options->prefix, "only names that start with this prefix");
    command->add_option("--account", options->account, "12 digits, REGION:ACCOUNT, or * for all; default: your own");
    CLI::Option* owner = command->add_option("--owner", options->owner, "only queues owned by this user");
    command->add_flag("--ownerless", options->ownerless, "only queues whose owner was deleted")->excludes(owner);
    commands.run(command, [options](const GlobalOptions& global) -> Result<int> {
        Result<std::unique_ptr<Session>> session = Session::open(global);
        if (!session) return fail(std::move(session.error()));
        Result<std::vector<std::string>> names = std::vector<std::string>();
        if (options->ownerless) {
            names = list_owned(**session, UserId(), options->prefix, options->account);
        } else if (!options->owner.empty()) {
            Result<User> user = find_user(**session, options->owner);
            if (!user) return fail(std::move(user.error()));
            const std::string& account = options->account.empty() ? user->account : options->account;
            names = list_owned(**session, user->id, options->prefix, account);
        } else {
            Result<std::vector<ListedQueue>> queues = list_queues(**session, options->prefix, options->account);
            if (!queues) return fail(std::move(queues.error()));
            for (ListedQueue& queue : *queues) names->push_back(std::move(queue.name));
        }
        if (!names) return fail(std::move(names.error()));
        print_names("queues", *names, global.json);
        return 0;
    });
}

void add_queue_show(CLI::App& group, Commands& commands) {
    auto name = std::make_shared<std::string>();
    CLI::App* command = commands.add(group, "show", "Show a queue's attributes and exact counters",
                                     "  quern queue show jobs\n  quern queue show jobs --json\n");
    command->add_option("name", *name, "the queue")->required();
    commands.run(command, [name](const GlobalOptions& global) -> Result<int> {
        Result<std::unique_ptr<Session>> session = Session::open(global);
        if (!session) return fail(std::move(session.error()));
        Result<wire::Response> response = (*session)->ask(on_queue(*name, wire::QueueStatusRequest{}));
        if (!response) return fail(std::move(response.error()));
        const auto* status = std::get_if<wire::QueueStatusResponse>(&response->body);
        if (status == nullptr) return fail(ErrorCode::protocol_error, "the response contains no status");
        if (global.json) {
            print_queue_json(status->record, status);
        } else {
            print_queue(*status);
        }
        return 0;
    });
}

void add_queue_set(CLI::App& group, Commands& commands) {
    struct Options {
        std::string name;
        AttributeOptions attributes;
        std::string policy;
    };
    auto options = std::make_shared<Options>();
    CLI::App* command =
        commands.add(group, "set", "Change attributes; the others stay as they are",
                     "  quern queue set jobs --visibility 10m\n"
                     "  quern queue set jobs --max-messages 0\n"
                     "  quern queue set jobs --queue_messages_max none     as `quern queue show` prints it\n");
    command->add_option("name", options->name, "the queue")->required();
    options->attributes.add_to(command);
    add_policy_option(command, options->policy, queue_policy_help);
    // A command that changes nothing is an error in the command line, not a success.
    command->parse_complete_callback([options] {
        if (options->attributes.given().mask == 0 && options->policy.empty() && !options->name.empty()) {
            throw CLI::RequiredError("at least one attribute");
        }
    });
    commands.run(command, [options](const GlobalOptions& global) -> Result<int> {
        const auto set = with_policy(options->attributes.given(), options->policy, options->name, global);
        if (!set) return fail(set.error());
        Result<wire::Response> response = ask_cluster(global, on_queue(options->name, *set));
        if (!response) return fail(std::move(response.error()));
        const metadata::QueueRecord& record = std::get<wire::QueueResponse>(response->body).record;
        if (const Result<void> stored = check_policy_stored(record, *set); !stored) return fail(stored.error());
        if (global.json) {
            print_queue_json(record, nullptr);
        } else {
            fmt::print("queue {} is changed\n", options->name);
        }
        return 0;
    });
}

// "a,b" means two keys, unless the queue has a tag with that very key.
Result<std::vector<std::string>> keys_to_remove(Session& session, const std::string& queue,
                                                const std::vector<std::string>& arguments) {
    const auto has_comma = [](const std::string& text) { return text.find(',') != std::string::npos; };
    if (std::ranges::none_of(arguments, has_comma)) return arguments;
    const auto status = session.ask_for<wire::QueueStatusResponse>(on_queue(queue, wire::queue_record_request));
    if (!status && status.error().code != ErrorCode::access_denied) return fail(status.error());
    std::vector<std::string> keys;
    for (const std::string& argument : arguments) {
        keys.push_back(argument);
        if (!has_comma(argument) || (status && status->record.tags.contains(argument))) continue;
        if (status) keys.pop_back();
        for (std::string& key : split_list(argument)) keys.push_back(std::move(key));
    }
    return keys;
}

Result<int> show_owner(Session& session, const std::string& queue, bool json) {
    auto status = session.ask_for<wire::QueueStatusResponse>(on_queue(queue, wire::queue_record_request));
    if (!status) return fail(std::move(status.error()));
    if (!status->record.owner)
        return fail(ErrorCode::not_supported, "the queue was created by a version without owners");
    Result<std::optional<User>> owner = find_user(session, status->record.owner);
    if (!owner) return fail(std::move(owner.error()));
    print_owner(queue, *owner ? (*owner)->name : "", json);
    return 0;
}

void add_queue_owner(CLI::App& group, Commands& commands) {
    struct Options {
        std::string queue;
        std::string user;
    };
    auto options = std::make_shared<Options>();
    CLI::App* command =
        commands.add(group, "owner", "Show or change a queue's owner, whose memory and disk share it counts against",
                     "  quern queue owner jobs             shows the owner, initially the queue's creator\n"
                     "  quern queue owner jobs team-a      makes team-a the owner\n");
    command->add_option("name", options->queue, "the queue")->required();
    command->add_option("user", options->user, "a user of the same account");
    commands.run(command, [options](const GlobalOptions& global) -> Result<int> {
        Result<std::unique_ptr<Session>> session = Session::open(global);
        if (!session) return fail(std::move(session.error()));
        if (options->user.empty()) return show_owner(**session, options->queue, global.json);
        Result<wire::Response> response =
            (*session)->ask(on_queue(options->queue, wire::SetOwnerRequest{options->user}));
        if (!response) return fail(std::move(response.error()));
        print_done("changed", options->queue, fmt::format("queue {} now belongs to {}", options->queue, options->user),
                   global.json);
        return 0;
    });
}

void add_queue_delete(CLI::App& group, Commands& commands) {
    auto name = std::make_shared<std::string>();
    CLI::App* command =
        commands.add(group, "delete", "Delete a queue with all its messages", "  quern queue delete jobs\n");
    command->add_option("name", *name, "the queue")->required();
    commands.run(command, [name](const GlobalOptions& global) -> Result<int> {
        Result<wire::Response> response = ask_cluster(global, on_queue(*name, wire::DeleteQueueRequest{}));
        if (!response) return fail(std::move(response.error()));
        print_done("deleted", *name, fmt::format("queue {} is deleted", *name), global.json);
        return 0;
    });
}

void add_queue_purge(CLI::App& group, Commands& commands) {
    auto name = std::make_shared<std::string>();
    CLI::App* command = commands.add(group, "purge", "Remove all messages sent so far, but keep the queue",
                                     "  quern queue purge jobs\n");
    command->add_option("name", *name, "the queue")->required();
    commands.run(command, [name](const GlobalOptions& global) -> Result<int> {
        Result<std::unique_ptr<Session>> session = Session::open(global);
        if (!session) return fail(std::move(session.error()));
        auto purged = (*session)->ask_for<wire::PurgeResponse>(on_queue(*name, wire::PurgeRequest{}));
        if (!purged) return fail(std::move(purged.error()));
        if (global.json) {
            fmt::print("{{\"purged\":{}}}\n", purged->purged);
        } else {
            fmt::print("purged {} messages from {}\n", grouped(purged->purged), *name);
        }
        return 0;
    });
}

}  // namespace

void add_tag_command(CLI::App& group, Commands& commands) {
    struct Options {
        std::string name;
        std::vector<std::string> set;
        std::vector<std::string> remove;
    };
    auto options = std::make_shared<Options>();
    const std::string& kind = group.get_name();
    CLI::App* command = commands.add(group, "tag", "Set or remove tags; the others stay as they are",
                                     fmt::format("  quern {0} tag jobs team=billing stage=test\n"
                                                 "  quern {0} tag jobs --remove stage\n",
                                                 kind));
    command->add_option(kind == "topic" ? "topic" : "name", options->name, "the " + kind)->required();
    command->add_option("tags", options->set, "KEY=VALUE")->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
    command->add_option("--remove", options->remove, "KEY; may be repeated")
        ->expected(1)
        ->allow_extra_args(false)
        ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
    command->parse_complete_callback([options] {
        if (options->set.empty() && options->remove.empty() && !options->name.empty()) {
            throw CLI::RequiredError("at least one tag");
        }
    });
    commands.run(command, [options](const GlobalOptions& global) -> Result<int> {
        wire::TagQueueRequest change{parse_tags(options->set), {}};
        if (const Result<void> valid = check_alert_tag(change.set); !valid) return fail(valid.error());
        Result<std::unique_ptr<Session>> session = Session::open(global);
        if (!session) return fail(std::move(session.error()));
        Result<std::vector<std::string>> keys = keys_to_remove(**session, options->name, options->remove);
        if (!keys) return fail(std::move(keys.error()));
        change.remove = std::move(*keys);
        Result<wire::Response> response = (*session)->ask(on_queue(options->name, change));
        if (!response) return fail(std::move(response.error()));
        const std::string name = client::shown_name(options->name);
        print_done("changed", name, fmt::format("the tags of {} {} are changed", client::kind_of(options->name), name),
                   global.json);
        return 0;
    });
}

void add_queue_commands(CLI::App& app, Commands& commands) {
    CLI::App* group = commands.add(app, "queue", "Create, list, show, change, delete and purge queues",
                                   "  quern queue create jobs --visibility 5m\n"
                                   "  quern queue list\n"
                                   "  quern queue show jobs\n");
    group->require_subcommand(1);
    add_queue_create(*group, commands);
    add_queue_list(*group, commands);
    add_queue_show(*group, commands);
    add_queue_set(*group, commands);
    add_tag_command(*group, commands);
    add_queue_owner(*group, commands);
    add_queue_delete(*group, commands);
    add_queue_purge(*group, commands);
    add_flow_commands(*group, commands);
    add_policy_command(*group, commands);
}

}  // namespace quern::cli
