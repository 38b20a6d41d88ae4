// quern-disk, which checks the data directory of a stopped node. Its exit status is 0 if all is sound, 1 if not or if it
// cannot tell, and 2 for a wrong command line.
#include <fmt/format.h>

#include <filesystem>

#include "system/base/number_text.h"
#include "system/base/size_text.h"
#include "system/base/version.h"
#include "system/disk/check.h"

namespace quern::disk {

namespace {

constexpr const char* usage =
    "Usage: quern-disk check DIR\n"
    "Reads all files in DIR, the data directory of a stopped node, and reports any damage. It changes no data.\n"
    "Run it as the node's user: it locks the directory, which needs write access.\n"
    "With several cores, each child-N directory is a separate node.\n"
    "Exit status: 0 intact, 1 damaged or unreadable, 2 usage error.\n";

int complain(const std::string& text) {
    fmt::print(stderr, "quern-disk: {}\n", text);
    return 1;
}

int check(const std::string& directory) {
    std::error_code error;
    if (!std::filesystem::exists(directory + "/LOCK", error) &&
        !std::filesystem::exists(directory + "/superblock", error))
        return complain(directory +
                        (error ? " cannot be read: " + error.message() : " is not a node's data directory"));
    os::OsOptions options;
    options.data_directory = directory;
    options.log_level = LogLevel::error;
    const Result<std::unique_ptr<os::OsEnv>> os = os::OsEnv::open(options);
    if (!os) {
        const bool runs = os.error().code == ErrorCode::already_exists;
        return complain(os.error().detail + (runs ? "; stop the node first, or rely on its background scrub" : ""));
    }
    const Result<Findings> found = check_directory(**os);
    if (!found) {
        const bool is_lost = found.error().code == ErrorCode::corrupt;
        return complain(
            found.error().detail +
            (is_lost
                 ? "; the node cannot start from " + directory +
                       ". Keep it until the cluster is healthy without it: `quern-disk salvage` can read what is left"
                 : ""));
    }
    for (const std::string& note : found->notes) fmt::print("note: {}\n", note);
    for (const std::string& damage : found->damage) fmt::print("damage: {}\n", damage);
    fmt::print("node {}: {}, {} in {} of {}: {}\n", found->node.value, counted_text(found->groups, "group"),
               counted_text(found->messages, "message"), counted_text(found->files, "file"), size_text(found->bytes),
               found->damage.empty()
                   ? "all is sound"
                   : "start the node; it will repair this from its peers, at the latest during its next scrub");
    return found->damage.empty() ? 0 : 1;
}

}  // namespace

int run(const std::vector<std::string>& words) {
    if (words.size() == 2 && words[0] == "check" && !words[1].starts_with('-')) return check(words[1]);
    const bool asks = !words.empty() && (words.back() == "--help" || words.back() == "-h");
    if (words.size() == 1 && words[0] == "--version") {
        fmt::print("quern-disk {}\n", program_version_and_commit);
        return 0;
    }
    fmt::print(asks ? stdout : stderr, "{}", usage);
    return asks ? 0 : 2;
}

}  // namespace quern::disk

int main(int argc, char** argv) { return quern::disk::run({argv + 1, argv + argc}); }
