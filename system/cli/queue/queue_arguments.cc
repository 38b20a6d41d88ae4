// Runs the chosen command. Before that, each queue that was given by its URL or ARN gets the name that the native
// protocol has for it, so commands see only names.
#include <fmt/format.h>

#include <algorithm>

#include "system/cli/command.h"
#include "system/cli/queue/queue_reference.h"
#include "system/cli/queue/queue_search.h"
#include "system/cli/session.h"
#include "system/metadata/validate.h"

namespace quern::cli {

namespace {

bool is_below(const CLI::App& command, std::string_view group) { return command.get_parent()->get_name() == group; }

// Returns the argument for the queue that the command works on; null if there is none.
CLI::Option* main_queue_argument(CLI::App& command) {
    if (is_below(command, "topic")) return nullptr;
    const bool is_called_name = is_below(command, "queue") || command.get_name() == "explain";
    CLI::Option* option = command.get_option_no_throw(is_called_name ? "name" : "queue");
    return option == nullptr || option->empty() ? nullptr : option;
}

void replace_values(CLI::Option& option, std::vector<std::string> values) {
    if (values == option.results()) return;
    option.clear();
    option.add_result(std::move(values))->run_callback();
}

class QueueArguments {
public:
    QueueArguments(CLI::App& command, const GlobalOptions& global) : command_(command), global_(global) {}

    Result<void> resolve() {
        if (CLI::Option* queue = main_queue_argument(command_)) {
            if (Result<void> done = resolve_main(*queue); !done) return done;
        }
        if (CLI::Option* topic = command_.get_option_no_throw("topic")) {
            if (Result<void> done = resolve_topic(*topic); !done) return done;
        }
        for (const char* name : {"--dead-letter-queue", "--allow-sources", "--to", "--from", "--queue", "--topic"}) {
            CLI::Option* option = command_.get_option_no_throw(name);
            if (option == nullptr) continue;
            std::vector<std::string> values = option->results();
            for (std::string& value : values) {
                // Requests take the plain name of a queue in the main queue's account and region.
                if (const std::string own = qualifier_of(main_); !own.empty() && trim_blanks(value).starts_with(own))
                    value = std::string(trim_blanks(value).substr(own.size()));
                if (!is_queue_reference(trim_blanks(value))) continue;
                Result<std::string> resolved = name_of_other(name, trim_blanks(value));
                if (!resolved) return fail(std::move(resolved.error()));
                value = std::move(*resolved);
            }
            replace_values(*option, std::move(values));
        }
        return {};
    }

private:
    Result<void> resolve_main(CLI::Option& option) {
        main_ = trim_blanks(option.results().front());
        if (Result<void> plain = client::check_not_topic(main_); !plain) return plain;
        if (is_queue_reference(main_)) {
            const Result<metadata::QueueName> found = locate(parse_queue_reference(main_));
            if (!found) return fail(found.error());
            // Some commands take the account separately.
            CLI::Option* account = command_.get_option_no_throw("--account");
            const bool is_own = found->account == own_account_;
            if (account != nullptr && !is_own) replace_values(*account, {found->account});
            main_ = is_own || account != nullptr ? found->name : found->in_full();
        }
        replace_values(option, {main_});
        return {};
    }

    // Also resolves the subscribed queue, whose plain name would mean a queue in the topic's account and region.
    Result<void> resolve_topic(CLI::Option& option) {
        const std::string_view typed = trim_blanks(option.results().front());
        main_ = client::marked_topic(typed);
        if (is_queue_reference(typed)) {
            const Result<metadata::QueueName> found = locate(parse_topic_arn(typed));
            if (!found) return fail(found.error());
            main_ = found->account == own_account_ ? found->name : found->in_full();
        }
        if (Result<void> valid = metadata::validate_topic_name(metadata::resolve_queue_name(main_, {}).name); !valid)
            return fail(client::topic_error(main_, std::move(valid.error())));
        replace_values(option, {main_});
        CLI::Option* queue = command_.get_option_no_throw("queue");
        if (queue == nullptr) return {};
        std::string name(trim_blanks(queue->results().front()));
        if (is_queue_reference(name)) {
            const Result<metadata::QueueName> found = locate(parse_queue_reference(name));
            if (!found) return fail(found.error());
            const bool is_beside = found->account == metadata::resolve_queue_name(main_, own_account_).account;
            name = is_beside ? found->name : found->in_full();
        }
        replace_values(*queue, {name});
        return metadata::validate_queue_name(metadata::resolve_queue_name(name, {}).name);
    }

    Result<std::string> name_of_other(std::string_view option, std::string_view reference) {
        Result<metadata::QueueName> found =
            locate(option == "--topic" ? parse_topic_arn(reference) : parse_queue_reference(reference));
        if (!found) return fail(std::move(found.error()));
        found->name = client::shown_name(found->name);
        if (is_below(command_, "backup")) return found->account == own_account_ ? found->name : found->in_full();
        // A grant holds in every region. The other options name a queue beside the command's own.
        const bool is_grant = is_below(command_, "user");
        const bool is_beside = is_grant ? found->is_of(own_account_)
                                        : found->account == metadata::resolve_queue_name(main_, own_account_).account;
        if (is_beside) return found->name;
        return fail(Error(ErrorCode::invalid_argument,
                          fmt::format("{} names {}, which is in another {}", option, found->in_full(),
                                      is_grant ? "account than yours; for a user of that account, give its name alone"
                                               : "account or region than " + printable(client::shown_name(main_))))
                        .with_advice());
    }

    Result<metadata::QueueName> locate(const Result<sqs::QueueUrl>& url) {
        if (!url) return fail(url.error());
        if (Result<void> known = learn_home(); !known) return fail(std::move(known.error()));
        metadata::QueueName at_home{url->account.empty() ? own_account_ : url->account, url->name};
        if (url->region.empty() || url->region == home_region_) return at_home;
        metadata::QueueName abroad{url->region + ':' + at_home.account, url->name};
        if (!home_region_.empty()) return abroad;
        // The cluster has no regions, or its balancer is too old to name its own.
        const Result<wire::Response> status = session_->ask(on_queue(abroad.in_full(), wire::queue_record_request));
        if (status) return abroad;
        const ErrorCode code = status.error().code;
        if (code == ErrorCode::queue_does_not_exist || code == ErrorCode::access_denied) return at_home;
        return fail(status.error());
    }

    Result<void> learn_home() {
        if (session_) return {};
        Result<std::unique_ptr<Session>> opened = Session::open(global_);
        if (!opened) return fail(std::move(opened.error()));
        session_ = std::move(*opened);
        const auto own =
            session_->ask_for<wire::ListUsersResponse>(on_queue("", wire::ListUsersRequest{.after = "", .own = true}));
        if (!own) return fail(own.error());
        if (own->users.size() != 1) {
            return fail(ErrorCode::not_supported,
                        "the cluster does not say which account is yours; give the queue's name");
        }
        own_account_ = own->users.front().account;
        home_region_ = own->region;
        return {};
    }

    CLI::App& command_;
    const GlobalOptions& global_;
    std::unique_ptr<Session> session_;
    std::string own_account_;
    std::string home_region_;
    std::string main_;  // the name of the queue that the command works on
};

Result<int> run_with_queue_names(CLI::App& command, const Action& action, const GlobalOptions& global) {
    if (Result<void> named = QueueArguments(command, global).resolve(); !named) return fail(std::move(named.error()));
    Result<int> status = action(global);
    const CLI::Option* queue = main_queue_argument(command);
    if (status || status.error().code != ErrorCode::queue_does_not_exist || queue == nullptr) return status;
    // The missing queue may also be one that an option names.
    const std::string& name = queue->results().front();
    const std::vector<std::string> words = split_list(status.error().detail, " \"';,");
    if (std::ranges::count(words, name) == 0) return status;
    const Result<std::unique_ptr<Session>> session = Session::open(global);
    if (!session) return status;
    return fail(with_whereabouts(**session, name, std::move(status.error())));
}

}  // namespace

void Commands::run(CLI::App* command, Action action) {
    command->callback([this, command, action = std::move(action)] {
        chosen_ = [command, action](const GlobalOptions& global) {
            return run_with_queue_names(*command, action, global);
        };
    });
}

}  // namespace quern::cli
