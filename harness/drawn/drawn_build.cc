#include "harness/drawn/drawn_build.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iomanip>
#include <map>
#include <sstream>

#include <fmt/format.h>

#include "harness/drawn/drawn_switch.h"

namespace quern::harness {

namespace {

// For each room, the text of its files by their paths.
using Sources = std::map<std::string, std::map<std::string, std::string>>;

std::string text_of_file(const std::string& path) {
    std::ostringstream text;
    text << std::ifstream(path).rdbuf();
    return text.str();
}

// A file that stays the same is not touched, so that it is not compiled again.
void write_if_other(const std::string& path, const std::string& text) {
    if (text_of_file(path) != text) std::ofstream(path) << text;
}

// The file `rooms` names the root of the tree, and then one room on each line.
Sources read_sources(const std::string& build_folder) {
    std::ifstream list(build_folder + "/drawn/rooms");
    std::string root;
    std::getline(list, root);
    Sources sources;
    for (std::string room; std::getline(list, room);) {
        std::error_code ignored;
        for (const auto& entry : std::filesystem::recursive_directory_iterator(root + "/system/" + room, ignored)) {
            if (entry.path().extension() != ".cc") continue;
            sources[room][entry.path().lexically_relative(root)] = text_of_file(entry.path());
        }
    }
    return sources;
}

// These files serve people or the harness, which uses them, too.
bool only_watches(const std::string& file) {
    const std::string stem = std::filesystem::path(file).stem();
    if (stem.ends_with("invariants") || stem.starts_with("audit") || stem == "line_counter") return true;
    return file.starts_with("system/base/") && !stem.starts_with("session") && !stem.starts_with("token");
}

std::vector<DrawnBug> draw_from(const Sources& sources, const DrawOptions& options) {
    std::vector<DrawnBug> possible;
    for (const auto& [room, files] : sources) {
        if (!options.rooms.empty() && std::count(options.rooms.begin(), options.rooms.end(), room) == 0) continue;
        for (const auto& [file, text] : files) {
            if (only_watches(file)) continue;
            for (DrawnBug& bug : possible_bugs(file, text, room)) possible.push_back(std::move(bug));
        }
    }
    fmt::print(stderr, "drawing {} of {} possible bugs\n", options.count, possible.size());
    return draw_bugs(std::move(possible), options.count, options.seed);
}

// Modules without a mutant are copied too: their libraries also hold the originals of other modules.
void write_rooms(const std::string& build_folder, const Sources& sources, const std::vector<DrawnBug>& bugs) {
    for (const auto& [room, files] : sources) {
        std::string copy = "#include \"harness/drawn/drawn_switch.h\"\n";
        for (const auto& [file, text] : files) copy += with_switches(file, text, bugs);
        std::string name = room;
        std::replace(name.begin(), name.end(), '/', '_');
        write_if_other(fmt::format("{}/drawn/{}.cc", build_folder, name), copy);
    }
}

bool compile(const std::string& build_folder, uint32_t jobs) {
    std::string quoted = "'";
    for (const char c : build_folder) quoted += c == '\'' ? "'\\''" : std::string(1, c);
    const std::string command =
        fmt::format("cmake --build {0}' --target quern-sim-drawn -j {1} -- -k 0 >{0}/drawn/log' 2>&1", quoted, jobs);
    return std::system(command.c_str()) == 0;
}

// Takes out the bugs at whose lines the compiler points, and returns how many. The others keep their numbers, so that
// rooms which compiled stay as they are.
size_t take_out_blamed(std::vector<DrawnBug>& bugs, const std::string& log) {
    size_t count = 0;
    for (DrawnBug& bug : bugs) {
        for (uint32_t line = bug.line; line <= bug.last_line && !bug.file.empty(); ++line) {
            if (log.find(fmt::format("\n{}:{}:", bug.file, line)) == log.npos) continue;
            bug = {};
            ++count;
        }
    }
    return count;
}

std::string list_of(const std::vector<DrawnBug>& bugs) {
    std::ostringstream list;
    for (const DrawnBug& bug : bugs) {
        list << std::quoted(bug.name) << ' ' << std::quoted(bug.room) << ' ' << std::quoted(bug.file) << ' ' << bug.line
             << ' ' << static_cast<size_t>(bug.kind) << ' ' << std::quoted(bug.words) << '\n';
    }
    return list.str();
}

}  // namespace

std::string source_folder(const std::string& build_folder) {
    std::string root;
    std::getline(std::ifstream(build_folder + "/drawn/rooms"), root);
    return root;
}

Result<void> build_drawn_program(const std::string& build_folder, const DrawOptions& options) {
    const Sources sources = read_sources(build_folder);
    if (sources.empty()) {
        return fail(ErrorCode::not_found,
                    "drawn bugs need the source tree and its build; run the quern-sim that lies "
                    "in build/release/bin");
    }
    if (options.count > drawn_bugs_max) {
        return fail(ErrorCode::invalid_argument,
                    fmt::format("at most {} bugs can be drawn at a time, not {}", drawn_bugs_max, options.count));
    }
    for (const std::string& room : options.rooms) {
        if (sources.contains(room)) continue;
        std::string known;
        for (const auto& [name, files] : sources) known += " " + name;
        return fail(ErrorCode::invalid_argument, fmt::format("there is no room {}; the rooms are:{}", room, known));
    }
    std::vector<DrawnBug> bugs = draw_from(sources, options);
    std::remove((build_folder + "/drawn/bugs").c_str());
    fmt::print(stderr, "building quern-sim-drawn\n");
    for (;;) {
        write_rooms(build_folder, sources, bugs);
        if (compile(build_folder, options.jobs)) break;
        const size_t blamed = take_out_blamed(bugs, text_of_file(build_folder + "/drawn/log"));
        if (blamed == 0) return fail(ErrorCode::io_failed, "the build failed; see " + build_folder + "/drawn/log");
        fmt::print(stderr, "{} bugs do not compile; building again without them\n", blamed);
    }
    write_if_other(build_folder + "/drawn/bugs", list_of(bugs));
    return {};
}

Result<std::vector<DrawnBug>> built_bugs(const std::string& build_folder) {
    std::ifstream list(build_folder + "/drawn/bugs");
    if (!list) return fail(ErrorCode::not_found, "no bugs were drawn yet; run quern-sim hunt --drawn N first");
    std::vector<DrawnBug> bugs;
    DrawnBug bug;
    size_t kind = 0;
    while (list >> std::quoted(bug.name) >> std::quoted(bug.room) >> std::quoted(bug.file) >> bug.line >> kind >>
               std::quoted(bug.words) &&
           kind < bug_kind_names.size() && bugs.size() < drawn_bugs_max) {
        bug.kind = static_cast<BugKind>(kind);
        bugs.push_back(bug);
    }
    return bugs;
}

}  // namespace quern::harness
