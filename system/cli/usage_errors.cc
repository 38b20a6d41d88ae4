#include "system/cli/usage_errors.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "system/base/telemetry/log.h"
#include "system/cli/suggestion.h"

namespace quern::cli {

namespace {

std::string last_word_of(const std::string& path) { return path.substr(path.rfind(' ') + 1); }

std::vector<std::string> names_below(const std::string& path, const std::vector<std::string>& all_paths) {
    std::vector<std::string> names;
    for (const std::string& one : all_paths) {
        if (one == path + " " + last_word_of(one)) names.push_back(last_word_of(one));
    }
    return names;
}

// A command of another group may do something else altogether, so only its very name is a reason to suggest it. Within
// a group that is done only for the message commands, which people look for under `quern queue` or `quern topic`.
std::vector<std::string> commands_like(const std::string& word, const std::string& path,
                                       const std::vector<std::string>& all_paths) {
    std::vector<std::string> found;
    for (const std::string& one : all_paths) {
        const bool is_message_command = path == "quern queue" || (path == "quern topic" && word == "publish");
        if (path == "quern" ? last_word_of(one) == word : is_message_command && one == "quern " + word)
            found.push_back(one);
    }
    const std::string nearby = likely_meant(word, names_below(path, all_paths));
    if (found.empty() && !nearby.empty()) found.push_back(path + " " + nearby);
    return found;
}

}  // namespace

std::string available_commands(const std::string& path, const std::vector<std::string>& all_paths) {
    const std::vector<std::string> names = names_below(path, all_paths);
    return names.empty() ? "" : fmt::format("; available commands: {}", fmt::join(names, ", "));
}

std::string unknown_command(const std::string& word, const std::string& path,
                            const std::vector<std::string>& all_paths) {
    const std::vector<std::string> similar = commands_like(word, path, all_paths);
    const std::string hint = similar.empty() ? "" : fmt::format(" (did you mean `{}`?)", fmt::join(similar, "` or `"));
    return fmt::format("unknown command '{}'{}{}", printable(word, 60), hint, available_commands(path, all_paths));
}

std::string unknown_option(const std::string& word, const std::string& path, const std::vector<std::string>& options) {
    const std::string name = word.substr(0, word.find('='));
    if (std::ranges::count(options, name) > 0) return fmt::format("{} must come after the command `{}`", name, path);
    const std::string unknown = fmt::format("unknown option '{}'", printable(name, 60));
    if (path.starts_with("quern queue ") && bare_letters(name).starts_with("fifo"))
        return fmt::format("{}: {}, as in `quern queue create orders.fifo`", unknown, fifo_advice);
    if (path.starts_with("quern topic ") && bare_letters(name).starts_with("fifo"))
        return unknown + ": " + fifo_topic_advice;
    if (const std::string meant = likely_meant(name, options); !meant.empty())
        return fmt::format("{} (did you mean {}?)", unknown, meant);
    return path == "quern send" || path == "quern publish" ? unknown + "; put -- before a message that begins with -"
                                                           : unknown;
}

}  // namespace quern::cli
