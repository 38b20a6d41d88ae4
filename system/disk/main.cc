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
    "Reads all files of the stopped node whose data directory is DIR, and says what is damaged. It changes no data.\n"
    "Run it as the node's user: it takes the directory's lock, and so needs to be allowed to write there.\n"
    "With several cores, each folder child-N is a node of its own.\n"
    "Exit status: 0 sound, 1 damaged or not readable, 2 wrong command line.\n";

int complain(const std::string& text) {
    fmt::print(stderr, "quern-disk: {}\n", text);
    return 1;
}

int check(const std::string& directory) {
    std::error_code error;
    if (!std::filesystem::exists(directory + "/LOCK", error) &&
        !std::filesystem::exists(directory + "/superblock", error))
        return complain(directory +
                        (error ? " cannot be read: " + error.message() : " is no data directory of a node"));
    os::OsOptions options;
    options.data_directory = directory;
    options.log_level = LogLevel::error;
    const Result<std::unique_ptr<os::OsEnv>> os = os::OsEnv::open(options);
    if (!os) {
        const bool runs = os.error().code == ErrorCode::already_exists;
        return complain(os.error().detail + (runs ? "; stop the node first, or leave the check to its scrub" : ""));
    }
    const Result<Findings> found = check_directory(**os);
    if (!found) {
        const bool is_lost = found.error().code == ErrorCode::corrupt;
        return complain(found.error().detail +
                        (is_lost ? "; the node cannot start on this disk, so give it an empty one" : ""));
    }
    for (const std::string& note : found->notes) fmt::print("note: {}\n", note);
    for (const std::string& damage : found->damage) fmt::print("damage: {}\n", damage);
    fmt::print("node {}: {}, {} in {} of {}: {}\n", found->node.value, counted_text(found->groups, "group"),
               counted_text(found->messages, "message"), counted_text(found->files, "file"), size_text(found->bytes),
               found->damage.empty()
                   ? "all is sound"
                   : "start the node, and it repairs this from its peers, with its next scrub at the latest");
    return found->damage.empty() ? 0 : 1;
}

}  // namespace

int run(const std::vector<std::string>& words) {
    if (words.size() == 2 && words[0] == "check" && !words[1].starts_with('-')) return check(words[1]);
    const bool asks = !words.empty() && (words.back() == "--help" || words.back() == "-h");
    if (words.size() == 1 && words[0] == "--version") {
        fmt::print("quern-disk {}\n", program_version);
        return 0;
    }
    fmt::print(asks ? stdout : stderr, "{}", usage);
    return asks ? 0 : 2;
}

}  // namespace quern::disk

int main(int argc, char** argv) { return quern::disk::run({argv + 1, argv + argc}); }
