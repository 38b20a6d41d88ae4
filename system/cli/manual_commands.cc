// quern help|manual|completion. All are made from the tree of commands, so they cannot fall behind it.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <sstream>

#include "system/base/version.h"
#include "system/cli/command.h"
#include "system/cli/output.h"
#include "system/cli/usage_errors.h"

namespace quern::cli {

namespace {

using Visitor = std::function<void(const CLI::App& command, const std::string& words)>;

std::vector<const CLI::App*> commands_of(const CLI::App& group) {
    return group.get_subcommands([](const CLI::App*) { return true; });
}

void visit_commands(const CLI::App& command, const std::string& words, const Visitor& visit) {
    visit(command, words);
    for (const CLI::App* below : commands_of(command)) visit_commands(*below, words + " " + below->get_name(), visit);
}

bool is_listed(const CLI::Option& option) {
    return !option.get_group().empty() && option.get_description() != alias_description;
}

std::string listed_name(const CLI::Option& option) {
    return option.get_lnames().size() > 1 ? option.get_name() : option.get_name(false, true);
}

class HelpFormatter final : public CLI::Formatter {
public:
    std::string make_option(const CLI::Option* option, bool is_positional) const override {
        return is_listed(*option) ? Formatter::make_option(option, is_positional) : "";
    }
    std::string make_option_name(const CLI::Option* option, bool is_positional) const override {
        return is_positional ? option->get_name(true) : listed_name(*option);
    }
};

void use_formatter(CLI::App& command, const std::shared_ptr<CLI::FormatterBase>& formatter) {
    command.formatter(formatter);
    for (CLI::App* below : command.get_subcommands([](CLI::App*) { return true; })) use_formatter(*below, formatter);
}

Result<int> print_help(const CLI::App& app, const std::vector<std::string>& words, bool json) {
    const CLI::App* command = &app;
    std::string path = app.get_name();
    for (const std::string& word : words) {
        const std::vector<const CLI::App*> below = commands_of(*command);
        const auto found = std::ranges::find(below, word, &CLI::App::get_name);
        if (found == below.end()) {
            print_usage_error(unknown_command(word, path, command_paths(app)), path + " --help", json);
            return 2;
        }
        command = *found;
        path += " " + word;
    }
    fmt::print("{}", command->get_formatter()->make_help(command, path, CLI::AppFormatMode::Normal));
    return 0;
}

// Returns one line of text for roff.
std::string roff(std::string_view text) {
    std::string line = "\\&";
    for (const char c : text) line += c == '\\' ? "\\e" : c == '-' ? "\\-" : std::string(1, c);
    return line;
}

void print_manual_part(const CLI::App& command, const std::string& words) {
    const bool is_top = command.get_parent() == nullptr;
    if (!is_top) fmt::print(".SS {}\n{}.\n", roff(words), roff(command.get_description()));
    for (const CLI::Option* option : command.get_options()) {
        if (option == command.get_help_ptr() || !is_listed(*option)) continue;
        const std::string value = option->get_expected_min() > 0 ? " " + option->get_type_name() : "";
        fmt::print(".TP\n.B {}\n{}\n", roff(listed_name(*option) + value), roff(option->get_description()));
    }
    fmt::print(".PP\n.nf\n");
    std::istringstream footer(command.get_footer());
    for (std::string line; std::getline(footer, line) && !line.starts_with("Global options");) {
        if (!line.empty()) fmt::print("{}\n", roff(line));
    }
    fmt::print(".fi\n{}", is_top ? ".SH COMMANDS\n" : "");
}

void print_manual(const CLI::App& app) {
    fmt::print(
        ".TH QUERN 1 \"\" \"quern {}\"\n.SH NAME\nquern \\- use and operate a distributed message queue\n"
        ".SH SYNOPSIS\n.B quern\n[\\fIOPTIONS\\fR] \\fICOMMAND\\fR ...\n.SH OPTIONS\n",
        program_version);
    visit_commands(app, "quern", print_manual_part);
    fmt::print(".SH SEE ALSO\n.BR quernd (8)\n");
}

void print_completion(const CLI::App& app) {
    fmt::print("# Completion for bash, made by `quern completion`.\n_quern() {{\n    local -A next=(\n");
    visit_commands(app, "quern", [&app](const CLI::App& command, const std::string& words) {
        std::set<std::string> next;
        for (const CLI::App* below : commands_of(command)) next.insert(below->get_name());
        for (const CLI::App* owner : {&command, &app}) {
            for (const CLI::Option* option : owner->get_options()) {
                if (is_listed(*option) && !option->get_lnames().empty()) next.insert(option->get_name());
            }
        }
        fmt::print("        ['{}']='{}'\n", words, fmt::join(next, " "));
    });
    fmt::print("{}", R"sh(    )
    local command=quern word
    for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
        [[ $word =~ ^[a-z-]+$ && ${next["$command $word"]:-} ]] && command+=" $word"
    done
    mapfile -t COMPREPLY < <(compgen -W "${next[$command]}" -- "${COMP_WORDS[COMP_CWORD]}")
}
complete -o default -F _quern quern
)sh");
}

}  // namespace

std::vector<std::string> command_paths(const CLI::App& app) {
    std::vector<std::string> paths;
    visit_commands(app, app.get_name(),
                   [&paths](const CLI::App&, const std::string& words) { paths.push_back(words); });
    return paths;
}

std::vector<std::string> option_names(const CLI::App& command) {
    std::vector<std::string> names;
    for (const CLI::App* owner = &command; owner != nullptr; owner = owner->get_parent()) {
        for (const CLI::Option* option : owner->get_options()) {
            for (const std::string& name : option->get_lnames()) names.push_back("--" + name);
        }
    }
    return names;
}

void arrange_help(CLI::App& app) {
    constexpr std::pair<const char*, const char*> groups[] = {
        {"Queue and message commands", "queue send receive peek delete visibility redrive"},
        {"Topic commands", "topic publish"},
        {"Monitoring commands", "explain top events consumers alerts console disk doctor"},
        {"Administration commands", "user cluster backup upgrade certificate init"},
        {"Development commands", "bench dev"},
        {"Reference commands", "errors help manual completion version"}};
    for (const auto& [heading, names] : groups) {
        for (const std::string& name : split_list(names, " ")) app.get_subcommand(name)->group(heading);
    }
    use_formatter(app, std::make_shared<HelpFormatter>());
}

void add_manual_commands(CLI::App& app, Commands& commands) {
    auto words = std::make_shared<std::vector<std::string>>();
    CLI::App* help =
        commands.add(app, "help", "Show the help of a command", "  quern help\n  quern help queue create\n");
    help->add_option("command", *words, "the command; default: list all");
    commands.run(help, [&app, words](const GlobalOptions& global) { return print_help(app, *words, global.json); });
    const auto printing = [&app](void (*print)(const CLI::App&)) {
        return [&app, print](const GlobalOptions&) -> Result<int> {
            print(app);
            return 0;
        };
    };
    commands.run(commands.add(app, "manual", "Print the manual page", "  quern manual | man -l -\n"),
                 printing(print_manual));
    commands.run(commands.add(app, "completion", "Print the bash completion script", "  source <(quern completion)\n"),
                 printing(print_completion));
}

}  // namespace quern::cli
