#include "system/cli/program.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <system_error>

#include "system/base/telemetry/log.h"
#include "system/base/version.h"
#include "system/cli/command.h"
#include "system/cli/dev/emulator_directory.h"
#include "system/cli/output.h"
#include "system/cli/queue/apply_command.h"
#include "system/cli/usage_errors.h"
#include "system/io/endpoint_text.h"
#include "system/os/process/streams.h"

namespace quern::cli {

namespace {

constexpr const char* footer =
    "Examples:\n"
    "  quern dev                                 a cluster of three nodes on this machine\n"
    "  quern queue create jobs                   in another terminal\n"
    "  quern send jobs 'hello'\n"
    "  quern receive jobs --delete\n"
    "  quern dev --emulator                      a stand-in for Amazon SQS, for test suites\n\n"
    "Without --endpoint, --key and --secret-file a command uses QUERN_ENDPOINTS (separated by\n"
    "commas), QUERN_KEY and QUERN_SECRET_FILE, or what `quern dev` wrote to ./quern-data, or\n"
    "/etc/quern/client.toml. --authority, --certificate and --certificate-key default to\n"
    "QUERN_AUTHORITY, QUERN_CERTIFICATE, QUERN_CERTIFICATE_KEY.\n"
    "Exit status: 0 success, 1 failure, 2 usage error.";

void add_global_options(CLI::App& app, GlobalOptions& options) {
    app.add_option("--endpoint", options.endpoints, "address of a balancer, or several with commas; may be repeated")
        ->type_name("HOST:PORT")
        ->expected(1)
        ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
        ->check([](const std::string& text) {
            const Result<EndpointList> list = parse_endpoints(text);
            return list ? std::string() : list.error().detail;
        });
    app.add_flag("--only-endpoints", options.only_endpoints,
                 "never fail over to other balancers that the cluster advertises; or QUERN_ONLY_ENDPOINTS=1");
    app.add_option("--key", options.key_id, "access key id");
    app.add_option("--secret-file", options.secret_file, "file containing the key's secret")->type_name("FILE");
    app.add_option("--authority", options.authority,
                   "use TLS and trust this CA certificate; \"system\": the CAs that this machine trusts")
        ->type_name("FILE");
    app.add_option("--certificate", options.certificate, "client certificate, for clusters that require one")
        ->type_name("FILE");
    app.add_option("--certificate-key", options.certificate_key,
                   "the certificate's private key, if it is in a separate file")
        ->type_name("FILE");
    takes_seconds(app.add_option("--timeout", options.timeout_seconds, "how long to wait for a response"),
                  {100, 3'600'000})
        ->default_str("30s");
    app.add_flag("--json", options.json, "print results and errors as JSON, for scripts");
}

// Returns the command as far as it was understood, for its help: "quern queue create".
std::string command_path(const CLI::App& app) {
    std::string path = app.get_name();
    for (const CLI::App* level = &app; !level->get_subcommands().empty();) {
        level = level->get_subcommands().front();
        path += " " + level->get_name();
    }
    return path;
}

const CLI::App& deepest_command(const CLI::App& app) {
    const CLI::App* level = &app;
    while (!level->get_subcommands().empty()) level = level->get_subcommands().front();
    return *level;
}

// Says how to send a message of several words, of which `surplus` are those after the first. Returns nothing if that
// is not the mistake.
std::string advice_on_quotes(const CLI::App& command, const std::vector<std::string>& surplus) {
    const std::string& verb = command.get_name();
    if ((verb != "send" && verb != "publish") || command.get_option("body")->empty()) return {};
    std::string message = command.get_option("body")->as<std::string>();
    for (const std::string& word : surplus) {
        if (word.starts_with('-')) return {};
        message += " " + word;
    }
    if (message.find('\'') != std::string::npos || printable(message) != message)
        return "a message of several words needs quotes";
    return "a message of several words needs quotes: quern " + verb + " " +
           printable(command.get_option(verb == "send" ? "queue" : "topic")->as<std::string>()) + " '" +
           printable(message) + "'";
}

// True if CLI11 has read this one of the `arguments` as an option.
bool is_option_word(const std::string& word, const std::vector<std::string>& arguments) {
    const bool is_number = word.size() > 1 && word[1] >= '0' && word[1] <= '9';
    return word.size() > 1 && word.starts_with('-') && !is_number &&
           std::ranges::find(arguments, word) < std::ranges::find(arguments, "--");
}

// A word that was not understood comes first, since it often causes the error that CLI11 reports.
std::string usage_message(const CLI::App& app, const CLI::ParseError& error,
                          const std::vector<std::string>& arguments) {
    const CLI::App& command = deepest_command(app);
    const std::string path = command_path(app);
    const std::vector<std::string> all_paths = command_paths(app);
    const std::string available = available_commands(path, all_paths);
    std::vector<std::string> unknown = app.remaining(true);
    std::erase(unknown, "--");
    for (const std::string& word : unknown) {
        if (is_option_word(word, arguments)) return unknown_option(word, path, option_names(command));
        if (!available.empty()) return unknown_command(word, path, all_paths);
    }
    const auto code = static_cast<CLI::ExitCodes>(error.get_exit_code());
    if (code == CLI::ExitCodes::ExtrasError && !unknown.empty()) {
        const std::string advice = advice_on_quotes(command, app.remaining(true));
        return advice.empty() ? "unexpected argument '" + printable(unknown.front(), 60) + "'" : advice;
    }
    if (code == CLI::ExitCodes::RequiredError && command.get_require_subcommand_min() > 0)
        return "a command is required" + available;
    std::string message = error.what();
    // CLI11 says "--partitions: 1 required 1..64 missing".
    if (code == CLI::ExitCodes::ArgumentMismatch && message.ends_with(" missing"))
        return message.substr(0, message.find(':')) + " needs a value";
    return message;
}

int complain(const CLI::App& app, const CLI::ParseError& error, const std::vector<std::string>& arguments) {
    std::string message = usage_message(app, error, arguments);
    for (char& c : message) {
        if (c == '\n') c = ' ';
    }
    print_usage_error(message, command_path(app) + " --help", std::ranges::count(arguments, "--json") > 0);
    return 2;
}

// Reads "quern queue help create" as "quern help queue create".
void move_help_to_front(const CLI::App& app, int argc, char** argv) {
    if (argc < 3 || std::string_view(argv[2]) != "help") return;
    const auto is_that_group = [&](const CLI::App* command) {
        return command->get_name() == argv[1] && command->get_require_subcommand_min() > 0;
    };
    if (!app.get_subcommands(is_that_group).empty()) std::swap(argv[1], argv[2]);
}

}  // namespace

int run(int argc, char** argv) {
    CLI::App app{"quern: a distributed message queue", "quern"};
    app.footer(footer);
    app.require_subcommand(1);
    app.set_version_flag("--version", std::string("quern ") + program_version_and_commit);
    GlobalOptions options;
    Commands commands;
    add_global_options(app, options);
    add_queue_commands(app, commands);
    add_apply_command(*app.get_subcommand("queue"), commands);
    add_send_command(app, commands);
    add_receive_commands(app, commands);
    add_redrive_commands(app, commands);
    add_topic_commands(app, commands);
    add_publish_command(app, commands);
    add_explain_command(app, commands);
    add_watch_commands(app, commands);
    add_console_command(app, commands);
    add_user_commands(app, commands);
    add_cluster_commands(app, commands);
    add_backup_commands(app, commands);
    add_care_commands(app, commands);
    add_certificate_commands(app, commands);
    add_bench_command(app, commands);
    add_dev_command(app, commands);
    add_init_command(app, commands);
    add_errors_command(app, commands);
    add_manual_commands(app, commands);
    CLI::App* show_version = commands.add(app, "version", "Show the version", "  quern version\n");
    commands.run(show_version, [](const GlobalOptions& global) -> Result<int> {
        if (global.json) {
            fmt::print("{{\"version\":\"{}\",\"commit\":\"{}\"}}\n", program_version, program_commit);
        } else {
            fmt::print("quern {}\n", program_version_and_commit);
        }
        return 0;
    });
    accept_typed_values(app);
    arrange_help(app);
    move_help_to_front(app, argc, argv);
    try {
        app.parse(argc, argv);
    } catch (const CLI::ParseError& error) {
        if (error.get_exit_code() == 0) return app.exit(error);  // --help, --version
        return complain(app, error, std::vector<std::string>(argv + std::min(argc, 1), argv + argc));
    }
    use_local_emulator(options);
    Result<int> status = commands.chosen()(options);
    if (status) return *status;
    print_error(status.error(), options.json);
    return 1;
}

// A command has not succeeded if its output was lost.
int run_and_flush(int argc, char** argv) {
    os::reserve_standard_descriptors();
    std::string why;
    try {
        const int status = run(argc, argv);
        const Result<void> flushed = flush_output();
        if (flushed || status != 0) return status;
        why = flushed.error().detail + "; the command itself succeeded";
    } catch (const std::system_error& error) {  // fmt::print() throws it
        why = std::ferror(stdout) == 0 ? error.what() : "cannot write to standard output: " + error.code().message();
    }
    std::fprintf(stderr, "quern: io_failed: %s\n", why.c_str());
    return 1;
}

}  // namespace quern::cli
