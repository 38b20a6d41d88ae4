// quern-disk, which checks or salvages the data directories of stopped nodes.
#include <fmt/format.h>

#include <filesystem>

#include "system/base/number_text.h"
#include "system/base/size_text.h"
#include "system/base/version.h"
#include "system/disk/check.h"
#include "system/disk/output.h"
#include "system/disk/reader/read_only_disk.h"
#include "system/disk/salvage_command.h"
#include "system/os/os_env.h"

namespace quern::disk {

namespace {

constexpr const char* usage =
    "Usage: quern-disk check DIR\n"
    "       quern-disk salvage DIR... --to FOLDER [--key-file FILE]\n"
    "DIR is the data directory of a stopped node. Both commands only read it.\n"
    "\n"
    "check reads all files in DIR and reports any damage. With several cores, each child-N directory is a separate "
    "node.\n"
    "Exit status: 0 intact, 1 damaged or unreadable, 2 usage error.\n"
    "\n"
    "salvage turns the surviving directories of a cluster that has lost its majority into a backup, for\n"
    "`quern backup restore`. Name all of them; child-N directories are included. FOLDER must be new or empty.\n"
    "It needs no secret, and says what may be missing or come again, also in FOLDER/salvage-report.txt.\n"
    "--key-file encrypts the backup; the report is then only printed.\n"
    "Exit status: 0 complete, 3 the backup is usable but lacks damaged or missing data, 1 no backup, 2 usage error.\n"
    "The runbook is \"A majority is lost\" in docs/operating/recovery.md.\n"
    "\n"
    "Both commands exit with 4 instead of 0 if their output cannot be written.";

int check(const std::string& directory) {
    std::error_code error;
    if (!std::filesystem::exists(directory + "/LOCK", error) &&
        !std::filesystem::exists(directory + "/superblock", error))
        return complain(directory +
                        (error ? " cannot be read: " + error.message() : " is not a node's data directory"));
    os::OsOptions options;
    options.log_level = LogLevel::error;
    const Result<std::unique_ptr<os::OsEnv>> os = os::OsEnv::open(options);
    if (!os) return complain(os.error().detail);
    const Result<std::unique_ptr<Disk>> disk = open_read_only_disk((*os)->env().loop, directory);
    if (!disk) {
        const bool runs = disk.error().code == ErrorCode::already_exists;
        return complain(disk.error().detail + (runs ? "; stop the node first, or rely on its background scrub" : ""));
    }
    NodeFiles files(directory, (*os)->env(), **disk,
                    [&os](Callback<bool()> done) { (*os)->run_until(std::move(done), Instant::never()); });
    const Result<Findings> found = check_directory(files);
    if (!found) {
        const bool is_lost = found.error().code == ErrorCode::corrupt && !found.error().advises;
        return complain(
            found.error().detail +
            (is_lost
                 ? "; the node cannot start from " + directory +
                       ". Keep it until the cluster is healthy without it: `quern-disk salvage` can read what is left"
                 : ""));
    }
    Output output;
    for (const std::string& note : found->notes) output.print_line("note: " + note);
    for (const std::string& damage : found->damage) output.print_line("damage: " + damage);
    const bool is_sound = found->damage.empty();
    output.print_line(fmt::format(
        "node {}: {}, {} in {} of {}: {}", found->node.value, counted_text(found->groups, "group"),
        counted_text(found->messages, "message"), counted_text(found->files, "file"), size_text(found->bytes),
        is_sound ? "all is sound"
                 : "start the node; it will repair this from its peers, at the latest during its next scrub"));
    return output.finish(is_sound ? 0 : 1, is_sound ? "the check found no damage" : "the check found damage");
}

int show(const std::string& text) {
    Output output;
    output.print_line(text);
    return output.finish(0);
}

}  // namespace

int run(const std::vector<std::string>& words) {
    if (words.size() == 2 && words[0] == "check" && !words[1].starts_with('-')) return check(words[1]);
    if (!words.empty() && words[0] == "salvage") {
        if (const std::optional<int> status = run_salvage_command({words.begin() + 1, words.end()})) return *status;
    }
    if (words.size() == 1 && words[0] == "--version")
        return show(fmt::format("quern-disk {}", program_version_and_commit));
    if (!words.empty() && (words.back() == "--help" || words.back() == "-h")) return show(usage);
    std::fprintf(stderr, "%s\n", usage);
    return 2;
}

}  // namespace quern::disk

int main(int argc, char** argv) { return quern::disk::run({argv + 1, argv + argc}); }
