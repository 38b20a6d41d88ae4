#include "harness/workers/script_problem.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>
#include <string_view>

namespace quern::harness::workers {

namespace {

// Empty for anything but a regular file.
std::string first_line_of_script(const std::string& path) {
    std::error_code ignored;
    if (!std::filesystem::is_regular_file(path, ignored)) return "";
    std::array<char, 512> line{};
    std::ifstream(path).get(line.data(), line.size());
    return line.data();
}

std::string windows_line_endings(const std::string& path) {
    return path + " has Windows line endings; save it with Unix ones (LF)";
}

}  // namespace

std::optional<std::string> script_problem(const std::vector<std::string>& words) {
    if (words.empty()) return std::nullopt;
    const std::string& program = words[0];
    if (program.find('/') != std::string::npos) {
        const std::string line = first_line_of_script(program);
        if (line.starts_with("#!") && line.ends_with('\r')) return windows_line_endings(program);
    }
    if (words.size() < 2 || words[1].starts_with('-')) return std::nullopt;
    const std::string name = std::filesystem::path(program).stem();
    const std::string& script = words[1];
    const bool shell = name == "sh" || name == "bash";
    if (shell && first_line_of_script(script).ends_with('\r')) return windows_line_endings(script);
    constexpr std::array<std::string_view, 6> interpreters = {"node", "perl", "php", "python", "python3", "ruby"};
    if (!shell && std::find(interpreters.begin(), interpreters.end(), name) == interpreters.end()) return std::nullopt;
    // Node.js adds a missing extension, and bash also looks in PATH, so only a name with an extension is certain.
    std::error_code error;
    if (!std::filesystem::path(script).has_extension() || std::filesystem::exists(script, error) || error)
        return std::nullopt;
    return "there is no file " + script;
}

std::optional<std::string> shell_script_problem(const std::string& command) {
    std::istringstream text(command);
    std::vector<std::string> words(std::istream_iterator<std::string>{text}, {});
    const auto special = [](const std::string& word) {
        return word.find_first_of("$`'\"\\*?[{~;&|<>()#") != std::string::npos;
    };
    words.erase(std::find_if(words.begin(), words.end(), special), words.end());
    return script_problem(words);
}

}  // namespace quern::harness::workers
