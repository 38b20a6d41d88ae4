// quern user create|list|grant|revoke|delete|add-key|remove-key|share
#include <fmt/format.h>

#include "system/base/secret_text.h"
#include "system/cli/command.h"
#include "system/cli/output.h"
#include "system/cli/queue/queue_listing.h"
#include "system/cli/queue/queue_output.h"
#include "system/cli/session.h"
#include "system/cli/user_output.h"
#include "system/cli/users.h"
#include "system/os/secret_file.h"

namespace quern::cli {

namespace {

// Makes a request that has no result but success, and prints the sentence that `describe` then returns.
Result<int> change(const GlobalOptions& global, wire::Operation operation, const std::string& verb,
                   const std::string& user, const std::function<std::string(Session&)>& describe) {
    Result<std::unique_ptr<Session>> session = Session::open(global);
    if (!session) return fail(std::move(session.error()));
    wire::Request request;
    request.operation = std::move(operation);
    Result<wire::Response> response = (*session)->ask(std::move(request));
    if (!response) return fail(std::move(response.error()));
    print_done(verb, user, global.json ? "" : describe(**session), global.json);
    return 0;
}

// `secret_file` has the secret of the key that is taken over. Without such a key it is the asker's, as in all commands.
Result<int> create_user(GlobalOptions global, wire::CreateUserRequest create, const std::string& secret_file) {
    if (!create.key_id.empty()) {
        Result<std::vector<std::string>> lines = os::read_secret_file(secret_file);
        if (!lines) return fail(std::move(lines.error()));
        create.secret = secret_to_store(lines->front());
    } else if (!secret_file.empty()) {
        global.secret_file = secret_file;
    }
    Result<std::unique_ptr<Session>> session = Session::open(global);
    if (!session) return fail(std::move(session.error()));
    wire::Request request;
    request.operation = create;
    auto created = (*session)->ask_for<wire::CreateUserResponse>(std::move(request));
    if (!created) return fail(std::move(created.error()));
    if (create.key_id.empty()) {
        print_new_user(create.name, *created, global.json);
    } else if (created->key_id == create.key_id) {
        print_done(
            "created", create.name,
            fmt::format("created user {0} with key {1}; it has no permissions until you run `quern user grant {0} ...`",
                        create.name, create.key_id),
            global.json);
    } else {
        const std::string why = fmt::format(
            "the balancer is too old to import a key and generated one instead; upgrade it, run `quern user delete "
            "{}`, and try again",
            create.name);
        return fail(Error(ErrorCode::not_supported, why).with_outcome(Outcome::unknown).with_advice());
    }
    return 0;
}

void add_user_create(CLI::App& group, Commands& commands) {
    auto options = std::make_shared<wire::CreateUserRequest>();
    auto secret_file = std::make_shared<std::string>();
    CLI::App* command =
        commands.add(group, "create", "Create a user and show its key; the secret is shown only once",
                     "  quern user create worker\n"
                     "  (umask 077; quern user create worker --json | jq -r .secret > worker.secret)\n"
                     "  quern user create billing --access-key AKIAIOSFODNN7EXAMPLE --secret-file billing.secret\n");
    command->add_option("name", options->name, "the user")->required();
    command->add_option("--account", options->account, "12 digits; default: your own");
    CLI::Option* file =
        command
            ->add_option(
                "--secret-file", *secret_file,
                "the secret for --access-key. To also log in with a file: quern --secret-file YOURS user create ...")
            ->type_name("FILE");
    command->add_option("--access-key", options->key_id, "import this key instead of generating one")->needs(file);
    commands.run(command, [options, secret_file](const GlobalOptions& global) {
        return create_user(global, *options, *secret_file);
    });
}

void add_user_list(CLI::App& group, Commands& commands) {
    CLI::App* command =
        commands.add(group, "list", "List users, their keys and their permissions", "  quern user list\n");
    commands.run(command, [](const GlobalOptions& global) -> Result<int> {
        Result<std::unique_ptr<Session>> session = Session::open(global);
        if (!session) return fail(std::move(session.error()));
        Result<wire::ListUsersResponse> all = list_users(**session);
        if (!all) return fail(std::move(all.error()));
        print_users(*all, global.json);
        return 0;
    });
}

struct GrantOptions {
    std::string user;
    std::vector<std::string> actions;
    std::string prefix;
    std::string queue;  // the queue to which the grant applies
    std::string topic;  // or the topic
    bool deny = false;
    // Returns the name that requests use for the one queue or topic; empty if the grant has a prefix.
    std::string only() const { return topic.empty() ? queue : metadata::topic_mark + topic; }
    std::string names() const { return only().empty() ? prefix : only() + '$'; }

    metadata::Effect effect() const { return deny ? metadata::Effect::deny : metadata::Effect::allow; }
    // Returns the actions that were named. `all` is what the word "all" stands for.
    metadata::ActionSet action_set(metadata::ActionSet all) const {
        metadata::ActionSet set = 0;
        for (const std::string& name : actions) {
            set |= name == "all" ? all : metadata::action_bit(metadata::action_from(name));
        }
        return set;
    }
};

// Without this check, an unset shell variable would name everything.
std::string is_named(const std::string& name) { return name.empty() ? "must not be empty" : ""; }

void add_who_and_what(CLI::App* command, GrantOptions& options) {
    command->add_option("user", options.user, "the user")->required();
    takes_list(command->add_option("actions", options.actions, "all, or any of: " + all_action_names()))
        ->transform(folded_word)
        ->required()
        ->check([](const std::string& name) -> std::string {
            if (name == "all" || metadata::action_from(name) != metadata::Action::count) return {};
            return "'" + printable(name, 60) + "' is not an action; use all, or any of: " + all_action_names();
        });
}

// Returns a remark if the user's account has no queue of this name, which may be mistyped. The grant is made by now, so
// nothing is said if that cannot be found out.
std::string missing_queue_text(Session& session, const std::string& user_name, const std::string& queue) {
    const Result<User> user = find_user(session, user_name);
    if (!user) return "";
    const Result<bool> exists = queue_exists(session, queue, user->account);
    return !exists || *exists
               ? ""
               : fmt::format(" (there is no {} {} yet)", client::kind_of(queue), client::shown_name(queue));
}

void add_user_grant(CLI::App& group, Commands& commands) {
    auto options = std::make_shared<GrantOptions>();
    CLI::App* command = commands.add(group, "grant", "Allow or deny actions on queues and topics",
                                     "  quern user grant worker receive delete_message --queue jobs\n"
                                     "  quern user grant worker all --prefix jobs-    every queue action\n"
                                     "  quern user grant shop send --topic orders     publish; receive is subscribe\n"
                                     "  quern user grant operator all administer      users and the cluster, too\n"
                                     "  quern user grant worker purge --deny    overrides any allow\n");
    add_who_and_what(command, *options);
    CLI::Option* prefix =
        command->add_option("--prefix", options->prefix, "queues and topics whose names start with this; default: all");
    CLI::Option* one_queue = command->add_option("--queue", options->queue, "only this queue")->excludes(prefix);
    command->add_option("--topic", options->topic, "only this topic")->excludes(prefix, one_queue)->check(is_named);
    command->add_flag("--deny", options->deny, "deny");
    commands.run(command, [options](const GlobalOptions& global) -> Result<int> {
        // "all" makes nobody an administrator. But denying "all" on all queues includes the right to administer.
        const bool everything = options->deny && options->names().empty();
        const metadata::ActionSet all = everything ? metadata::all_actions : metadata::queue_actions;
        const wire::GrantRequest grant{
            options->user, {options->effect(), options->action_set(all), options->names()}, false};
        return change(global, grant, "granted", options->user, [&](Session& session) {
            const std::string queue = options->only();
            return granted_text(options->user, grant.grant) +
                   (queue.empty() ? "" : missing_queue_text(session, options->user, queue));
        });
    });
}

void add_user_revoke(CLI::App& group, Commands& commands) {
    auto options = std::make_shared<GrantOptions>();
    CLI::App* command = commands.add(group, "revoke", "Revoke permissions and show those that remain",
                                     "  quern user revoke worker all                  on all queues\n"
                                     "  quern user revoke worker send --prefix jobs   from that grant only\n"
                                     "  quern user revoke worker purge --deny         removes a denial\n");
    add_who_and_what(command, *options);
    CLI::Option* prefix =
        command->add_option("--prefix", options->prefix, "only grants with this prefix; default: all grants");
    CLI::Option* one_queue =
        command->add_option("--queue", options->queue, "only grants for exactly this queue")->excludes(prefix);
    command->add_option("--topic", options->topic, "only grants for exactly this topic")
        ->excludes(prefix, one_queue)
        ->check(is_named);
    command->add_flag("--deny", options->deny, "revoke a deny rule instead of an allow rule");
    commands.run(command, [options, prefix](const GlobalOptions& global) -> Result<int> {
        Result<std::unique_ptr<Session>> session = Session::open(global);
        if (!session) return fail(std::move(session.error()));
        Revocation revocation{options->effect(), options->action_set(metadata::known_actions), {}};
        // An empty prefix counts as given: it names only the grant on all queues.
        if (prefix->count() > 0 || !options->only().empty()) revocation.prefix = options->names();
        Result<Revoked> revoked = revoke(**session, options->user, revocation);
        if (!revoked) return fail(std::move(revoked.error()));
        print_revoked(options->user, revoked->left, revoked->changed, global.json);
        return 0;
    });
}

void add_user_delete(CLI::App& group, Commands& commands) {
    auto name = std::make_shared<std::string>();
    CLI::App* command =
        commands.add(group, "delete", "Delete a user and its keys, and list the queues it leaves behind",
                     "  quern user delete worker\n");
    command->add_option("name", *name, "the user")->required();
    commands.run(command, [name](const GlobalOptions& global) -> Result<int> {
        Result<std::unique_ptr<Session>> session = Session::open(global);
        if (!session) return fail(std::move(session.error()));
        const Result<User> user = find_user(**session, *name);
        if (!user) return fail(user.error());
        wire::Request request;
        request.operation = wire::DeleteUserRequest{*name};
        Result<wire::Response> response = (*session)->ask(std::move(request));
        if (!response) return fail(std::move(response.error()));
        // Only now can the user create no more queues. It is deleted, whether its queues can be listed or not.
        print_deleted(*name, list_owned(**session, user->id, "", user->account), global.json);
        return 0;
    });
}

void add_user_new_key(CLI::App& group, Commands& commands) {
    auto name = std::make_shared<std::string>();
    CLI::App* command =
        commands.add(group, "add-key", "Add a second key to a user; the secret is shown only once",
                     "  quern user add-key worker       then switch the user's programs to the new key,\n"
                     "  quern user remove-key worker QKOLDKEY...       and remove the old one\n");
    command->add_option("name", *name, "the user")->required();
    commands.run(command, [name](const GlobalOptions& global) -> Result<int> {
        Result<std::unique_ptr<Session>> session = Session::open(global);
        if (!session) return fail(std::move(session.error()));
        wire::Request request;
        request.operation = wire::AddKeyRequest{*name};
        auto created = (*session)->ask_for<wire::CreateUserResponse>(std::move(request));
        if (!created) return fail(std::move(created.error()));
        print_new_key(*name, *created, global.json);
        return 0;
    });
}

void add_user_remove_key(CLI::App& group, Commands& commands) {
    auto options = std::make_shared<wire::RemoveKeyRequest>();
    CLI::App* command = commands.add(group, "remove-key", "Remove a user's key and close the connections that use it",
                                     "  quern user remove-key worker QKOLDKEY...\n");
    command->add_option("name", options->user, "the user")->required();
    command->add_option("key-id", options->key_id, "the key, as `quern user list` shows it")->required();
    commands.run(command, [options](const GlobalOptions& global) -> Result<int> {
        Result<std::unique_ptr<Session>> session = Session::open(global);
        if (!session) return fail(std::move(session.error()));
        const Result<size_t> left = remove_key(**session, *options);
        if (!left) return fail(left.error());
        const std::string none = *left > 0 ? "" : "; it has no keys left, so add one with `quern user add-key`";
        print_done("removed", options->key_id,
                   fmt::format("user {} no longer has key {}{}", options->user, options->key_id, none), global.json);
        return 0;
    });
}

void add_user_share(CLI::App& group, Commands& commands) {
    auto options = std::make_shared<wire::SetShareRequest>();
    CLI::App* command =
        commands.add(group, "share", "Limit a user's share of the cluster's resources",
                     "  quern user share reports 10     at most a tenth of the memory, connections and\n"
                     "                                  waiting receives that a node has for clients\n");
    command->add_option("name", options->user, "the user")->required();
    takes_percent(command->add_option("percent", options->share, "the share; a new user has 100"), 1)->required();
    commands.run(command, [options](const GlobalOptions& global) -> Result<int> {
        return change(global, *options, "changed", options->user, [&](Session&) {
            return fmt::format("user {} may use {} % of shared resources", options->user, options->share);
        });
    });
}

}  // namespace

void add_user_commands(CLI::App& app, Commands& commands) {
    CLI::App* group = commands.add(app, "user", "Manage users, their keys and their permissions",
                                   "  quern user create worker\n"
                                   "  quern user grant worker send receive --queue jobs\n"
                                   "  quern user list\n");
    group->require_subcommand(1);
    add_user_create(*group, commands);
    add_user_list(*group, commands);
    add_user_grant(*group, commands);
    add_user_revoke(*group, commands);
    add_user_delete(*group, commands);
    add_user_new_key(*group, commands);
    add_user_remove_key(*group, commands);
    add_user_share(*group, commands);
}

}  // namespace quern::cli
