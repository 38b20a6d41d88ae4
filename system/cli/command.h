// Builds the command line. Each file of commands adds its own. The action of the chosen command runs after the whole
// command line was read.
#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <memory>
#include <string>

#include "system/cli/options.h"
#include "system/cli/typed_options.h"

namespace quern::cli {

// Does the work of a command. On success it returns the exit status: 0, or 1 after errors that it has printed itself.
using Action = std::function<Result<int>(const GlobalOptions&)>;

class Commands {
public:
    // Adds a command below `parent`. `examples` are lines that --help shows.
    CLI::App* add(CLI::App& parent, const std::string& name, const std::string& description,
                  const std::string& examples);
    // The action gets queue names where the command line has URLs or ARNs (queue/queue_arguments.cc). For the argument
    // `topic` it gets the name that requests use (client/topics.h).
    void run(CLI::App* command, Action action);
    const Action& chosen() const { return chosen_; }

private:
    Action chosen_;
};

// These add options with units (base/quantity.h). A value in another form or out of bounds is a usage error. Without
// the option the variable keeps its value. Integer options need no helper: see accept_typed_values().
CLI::Option* add_duration(CLI::App* command, const std::string& name, int64_t& milliseconds,
                          const std::string& description, Bounds bounds = {});
CLI::Option* add_bytes(CLI::App* command, const std::string& name, int64_t& bytes, const std::string& description,
                       Bounds bounds = {});

// Help, manual and completion leave out an option with this description, and all long names of an option but the first.
constexpr const char* alias_description = "alias";

void add_queue_commands(CLI::App& app, Commands& commands);
void add_flow_commands(CLI::App& group, Commands& commands);
void add_policy_command(CLI::App& group, Commands& commands);
void add_redrive_commands(CLI::App& app, Commands& commands);
void add_errors_command(CLI::App& app, Commands& commands);
void add_send_command(CLI::App& app, Commands& commands);
void add_publish_command(CLI::App& app, Commands& commands);
void add_topic_commands(CLI::App& app, Commands& commands);
void add_subscription_commands(CLI::App& group, Commands& commands);
void add_receive_commands(CLI::App& app, Commands& commands);
void add_user_commands(CLI::App& app, Commands& commands);
void add_cluster_commands(CLI::App& app, Commands& commands);
void add_member_commands(CLI::App& cluster, Commands& commands);
void add_move_command(CLI::App& group, Commands& commands);
void add_stop_command(CLI::App& group, Commands& commands);
void add_backup_commands(CLI::App& app, Commands& commands);
void add_care_commands(CLI::App& app, Commands& commands);
void add_certificate_commands(CLI::App& app, Commands& commands);
void add_bench_command(CLI::App& app, Commands& commands);
void add_dev_command(CLI::App& app, Commands& commands);
void add_watch_commands(CLI::App& app, Commands& commands);
void add_explain_command(CLI::App& parent, Commands& commands);
void add_console_command(CLI::App& app, Commands& commands);
void add_init_command(CLI::App& app, Commands& commands);
void add_manual_commands(CLI::App& app, Commands& commands);

// Groups the commands in --help, and hides aliases. Call it after all commands were added.
void arrange_help(CLI::App& app);
// Returns all commands: "quern", "quern queue", "quern queue create" and so on.
std::vector<std::string> command_paths(const CLI::App& app);
// Returns the long options that `command` accepts, including the global ones.
std::vector<std::string> option_names(const CLI::App& command);

}  // namespace quern::cli
