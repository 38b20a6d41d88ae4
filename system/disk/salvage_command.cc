#include "system/disk/salvage_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <deque>
#include <filesystem>

#include "system/backup/encrypted_store.h"
#include "system/base/number_text.h"
#include "system/base/shell_word.h"
#include "system/base/size_text.h"
#include "system/disk/output.h"
#include "system/disk/reader/read_only_disk.h"
#include "system/disk/salvage/salvage.h"
#include "system/files/folder_store.h"
#include "system/json/texts.h"
#include "system/os/os_env.h"
#include "system/os/secret_file.h"

namespace quern::disk {

namespace {

namespace fs = std::filesystem;

constexpr int salvage_incomplete = 3;
constexpr const char* report_file = "salvage-report.txt";

volatile std::sig_atomic_t stop_signal = 0;

Failure refuse(std::string why) { return fail(ErrorCode::invalid_argument, std::move(why)); }

bool holds_node(const fs::path& directory) {
    std::error_code error;
    return std::ranges::any_of(std::array{"superblock", "wal", "snapshots"}, [&](const char* name) {
        return fs::exists(directory / name, error) || error == std::errc::permission_denied;
    });
}

Result<std::vector<fs::path>> entries_of(const fs::path& directory) {
    std::vector<fs::path> entries;
    std::error_code error;
    for (fs::directory_iterator at(directory, error); !error && at != fs::directory_iterator(); at.increment(error))
        entries.push_back(at->path());
    if (error) return refuse(fmt::format("cannot read {}: {}", directory.string(), error.message()));
    std::ranges::sort(entries);
    return entries;
}

// Returns each node's directory once. With several cores, the other nodes of a host lie below the first.
Result<std::vector<fs::path>> node_directories(const std::vector<std::string>& given) {
    std::vector<fs::path> found;
    for (const std::string& directory : given) {
        Result<std::vector<fs::path>> nodes = entries_of(directory);
        if (!nodes) return nodes;
        std::erase_if(*nodes, [](const fs::path& path) { return !path.filename().string().starts_with("child-"); });
        nodes->insert(nodes->begin(), directory);
        std::erase_if(*nodes, std::not_fn(holds_node));
        if (nodes->empty()) return refuse(directory + " is not a node's data directory");
        for (const fs::path& node : *nodes) {
            std::error_code error;
            const auto is_same = [&](const fs::path& other) { return fs::equivalent(node, other, error); };
            if (std::ranges::none_of(found, is_same)) found.push_back(node);
        }
    }
    return found;
}

// The folder of the backup. It was empty before, so all that a failed salvage has left in it can go.
class TargetFolder {
public:
    explicit TargetFolder(fs::path path) : path_(std::move(path)) {}

    Result<void> prepare(const std::vector<fs::path>& sources) {
        const std::string name = path_.string();
        if (name.starts_with("s3://")) return refuse("--to must be a local folder; copy the backup to S3 afterwards");
        std::error_code error;
        for (fs::path above = fs::weakly_canonical(fs::absolute(path_, error), error); above.has_relative_path();
             above = above.parent_path()) {
            for (const fs::path& source : sources) {
                if (!fs::equivalent(above, source, error)) continue;
                return refuse(fmt::format("{} is inside {}, which must stay unchanged; choose another folder", name,
                                          source.string()));
            }
        }
        made_ = fs::create_directory(path_, error);
        if (error) return refuse(fmt::format("cannot make the folder {}: {}", name, error.message()));
        if (made_) fs::permissions(path_, fs::perms::owner_all, error);
        const Result<std::vector<fs::path>> entries = entries_of(path_);
        if (!entries) return fail(entries.error());
        const auto is_of_file_system = [](const fs::path& entry) { return entry.filename() == "lost+found"; };
        if (std::ranges::all_of(*entries, is_of_file_system)) return {};
        return refuse(name + " is not empty; choose a new or empty folder");
    }

    void discard() const {
        std::error_code error;
        for (const char* name : {backup::latest_manifest, "manifests", "data"}) fs::remove_all(path_ / name, error);
        if (made_) fs::remove(path_, error);
    }

private:
    fs::path path_;
    bool made_ = false;
};

void catch_stop_signals() {
    std::signal(SIGXFSZ, SIG_IGN);  // the write fails instead
    for (const int number : {SIGINT, SIGTERM, SIGHUP}) {
        if (std::signal(number, [](int which) { stop_signal = which; }) == SIG_IGN) std::signal(number, SIG_IGN);
    }
}

Result<std::unique_ptr<backup::Store>> open_target(const std::string& target, const std::string& key_file) {
    if (key_file.empty()) return files::open_folder_store(target);
    const Result<Key> key = os::read_secret_file(key_file).and_then(backup::parse_key);
    if (!key) return fail(key.error());
    return backup::open_encrypted_store(files::open_folder_store(target), *key);
}

// Ends the report of a finished backup, and keeps a copy beside it. Returns the exit status.
int finish_report(Output& output, const backup::Manifest& manifest, const std::string& target,
                  const std::string& key_file, bool is_complete) {
    output.print_line(fmt::format("salvaged {} in {}{} and {} as of {}: {}", counted_text(manifest.messages, "message"),
                                  counted_text(manifest.queues, "queue"),
                                  manifest.topics == 0 ? "" : ", " + counted_text(manifest.topics, "topic"),
                                  counted_text(manifest.users, "user"), json::time_text(manifest.cut),
                                  size_text(manifest.bytes)));
    if (!is_complete) output.print_line("the backup is usable but incomplete; see `damage` and `missing` above");
    output.print_line(fmt::format("next, with a new cluster: quern backup restore {}{} {}", shell_word(target),
                                  key_file.empty() ? "" : " --key-file " + shell_word(key_file),
                                  manifest.users > 0 ? "--old-secret-file OLD_CLUSTER_SECRET" : "--without-users"));
    std::string outcome =
        fmt::format("the backup in {} is {}", target, is_complete ? "finished" : "usable but incomplete");
    if (!key_file.empty()) {
        output.print_line("this report names queues, so it is not saved in the encrypted backup");
    } else if (const Result<void> kept = files::open_folder_store(target)->publish(report_file, output.text()); kept) {
        outcome += ", and the report is in " + (fs::path(target) / report_file).string();
    } else {
        complain(kept.error().detail + "; " + outcome);
    }
    return output.finish(is_complete ? 0 : salvage_incomplete, outcome);
}

Result<int> salvage_into(const std::vector<std::string>& given, const std::string& target,
                         const std::string& key_file) {
    const Result<std::unique_ptr<backup::Store>> store = open_target(target, key_file);
    if (!store) return fail(store.error());
    Result<std::vector<fs::path>> nodes = node_directories(given);
    if (!nodes) return fail(nodes.error());
    os::OsOptions options;
    options.log_level = LogLevel::error;
    const Result<std::unique_ptr<os::OsEnv>> os = os::OsEnv::open(options);
    if (!os) return fail(os.error());
    TargetFolder folder(target);
    // Every read passes here, so a signal is noticed at once.
    const RunUntil run_until = [&](Callback<bool()> done) {
        (*os)->run_until(std::move(done), Instant::never());
        if (stop_signal == 0) return;
        folder.discard();
        complain("interrupted; no backup was written");
        std::_Exit(128 + stop_signal);
    };
    std::vector<std::unique_ptr<Disk>> disks;
    std::deque<NodeFiles> files;
    std::vector<NodeFiles*> directories;
    for (const fs::path& node : *nodes) {
        Result<std::unique_ptr<Disk>> disk = open_read_only_disk((*os)->env().loop, node.string());
        if (!disk && disk.error().code == ErrorCode::already_exists) disk.error().detail += "; stop the node first";
        if (!disk) return fail(disk.error());
        disks.push_back(std::move(*disk));
        directories.push_back(&files.emplace_back(node.string(), (*os)->env(), *disks.back(), run_until));
    }
    catch_stop_signals();
    nodes->insert(nodes->end(), given.begin(), given.end());
    if (const Result<void> prepared = folder.prepare(*nodes); !prepared) return fail(prepared.error());
    Output output;
    // A file that may not be read ends the salvage with an error, and must not be called damaged until then.
    Report report([&](const std::string& line) {
        if (std::ranges::none_of(files, [](const NodeFiles& one) { return one.obstacle().has_value(); }))
            output.print_line(line);
    });
    const Result<backup::Manifest> manifest = salvage(directories, **store, report);
    if (!manifest) {
        folder.discard();
        return fail(manifest.error().code, manifest.error().detail + "; no backup was written");
    }
    return finish_report(output, *manifest, target, key_file, report.is_complete());
}

}  // namespace

std::optional<int> run_salvage_command(const std::vector<std::string>& words) {
    std::vector<std::string> directories;
    std::string target;
    std::string key_file;
    const auto is_path = [](const std::string& word) { return !word.empty() && !word.starts_with('-'); };
    for (size_t i = 0; i < words.size(); ++i) {
        if (is_path(words[i])) {
            directories.push_back(words[i]);
            continue;
        }
        const std::string option = words[i].substr(0, words[i].find('='));
        std::string* value = option == "--to" ? &target : option == "--key-file" ? &key_file : nullptr;
        if (value == nullptr || !value->empty()) return std::nullopt;
        if (option != words[i]) {
            *value = words[i].substr(option.size() + 1);
        } else if (++i < words.size()) {
            *value = words[i];
        }
        if (!is_path(*value)) return std::nullopt;
    }
    if (directories.empty() || target.empty()) return std::nullopt;
    const Result<int> status = salvage_into(directories, target, key_file);
    return status ? *status : complain(status.error().detail);
}

}  // namespace quern::disk
