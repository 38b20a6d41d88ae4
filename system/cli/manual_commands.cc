// quern manual|completion. Both are made from the tree of commands, so they cannot fall behind it.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <sstream>

#include "system/base/version.h"
#include "system/cli/command.h"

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
        if (option == command.get_help_ptr() || option->get_group().empty()) continue;
        const bool has_value = option->nonpositional() && option->get_expected_min() > 0;
        fmt::print(".TP\n.B {}{}\n{}\n", roff(option->get_name(false, true)), has_value ? " VALUE" : "",
                   roff(option->get_description()));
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
                if (option->get_group().empty()) continue;
                for (const std::string& name : option->get_lnames()) next.insert("--" + name);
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

void add_manual_commands(CLI::App& app, Commands& commands) {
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
