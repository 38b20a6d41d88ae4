#include "system/cli/command.h"

namespace quern::cli {

CLI::App* Commands::add(CLI::App& parent, const std::string& name, const std::string& description,
                        const std::string& examples) {
    CLI::App* command = parent.add_subcommand(name, description);
    command->fallthrough();
    command->footer("Examples:\n" + examples + "\nGlobal options: see `quern --help`.");
    return command;
}

CLI::Option* add_duration(CLI::App* command, const std::string& name, int64_t& milliseconds,
                          const std::string& description, Bounds bounds) {
    return rewrite_option(command->add_option(name, milliseconds, description)->type_name(duration_range(bounds)),
                          [bounds](const std::string& text) { return plain_digits(parse_duration(text, bounds)); });
}

CLI::Option* add_bytes(CLI::App* command, const std::string& name, int64_t& bytes, const std::string& description,
                       Bounds bounds) {
    return takes_size(command->add_option(name, bytes, description), bounds);
}

}  // namespace quern::cli
