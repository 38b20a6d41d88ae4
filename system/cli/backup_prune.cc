#include "system/cli/backup_prune.h"

#include <fmt/format.h>

#include <csignal>

#include "system/backup/prune.h"
#include "system/base/number_text.h"
#include "system/base/size_text.h"
#include "system/base/typed_words.h"
#include "system/cli/backup_place.h"
#include "system/cli/output.h"
#include "system/cli/progress.h"
#include "system/json/answers.h"
#include "system/os/clock.h"
#include "system/os/entropy.h"

namespace quern::cli {

namespace {

constexpr Bounds prune_durations{0, 100LL * 366 * 24 * 3600 * 1000};

struct PruneArguments {
    BackupPlace place;
    uint64_t keep = 0;
    int64_t keep_within_ms = -1;
    int64_t grace_ms = backup::PruneOptions().grace_ms;
    bool dry_run = false;
};

volatile std::sig_atomic_t prune_interrupted = 0;

// So that the lock is released. A signal that is ignored, as under nohup, stays so.
void catch_prune_signals() {
    for (const int number : {SIGINT, SIGTERM, SIGHUP}) {
        if (std::signal(number, [](int) { prune_interrupted = 1; }) == SIG_IGN) std::signal(number, SIG_IGN);
    }
}

// Elsewhere a number alone means seconds. Here that would remove backups that the user meant to keep for days.
// In restic and Borg, 6m means six months. After hours, as in 1h30m, it can only mean minutes.
Result<std::string> plain_prune_duration(const std::string& text) {
    const Result<int64_t> ms = parse_duration(text, prune_durations);
    if (ms && *ms != parse_duration(text, prune_durations, 1).value_or(*ms))
        return fail(ErrorCode::invalid_argument, "must have a unit, such as 30d or 12h");
    const std::string lower = to_lower_ascii(trim_blanks(text));
    if (ms && lower.ends_with('m') && lower.find('h') == std::string::npos)
        return fail(ErrorCode::invalid_argument, "could mean minutes or months; write min, or use days, such as 180d");
    return plain_digits(ms);
}

json::Json json_of_prune(const backup::Pruned& pruned, bool dry_run) {
    const auto list_of = [](const std::vector<ClusterTime>& cuts) {
        json::Json list = json::Json::array();
        for (const ClusterTime cut : cuts) list.push_back({{"cut", cut.ms}, {"time", time_text(cut)}});
        return list;
    };
    return {{"dry_run", dry_run},
            {"kept", list_of(pruned.kept)},
            {"removed", list_of(pruned.removed)},
            {"of_other_clusters", pruned.of_other_clusters},
            {"files_removed", pruned.files_removed},
            {"bytes_removed", pruned.bytes_removed},
            {"files_deferred", pruned.files_deferred},
            {"bytes_deferred", pruned.bytes_deferred}};
}

void print_prune(const backup::Pruned& pruned, bool dry_run) {
    const char* removed = dry_run ? "would remove" : "removed";
    for (const ClusterTime cut : pruned.removed) fmt::print("{} {} ({})\n", removed, cut.ms, time_text(cut));
    fmt::print("{} {} ({}, {}) and {} {}\n", removed, counted_text(pruned.removed.size(), "backup"),
               counted_text(pruned.files_removed, "file"), size_text(pruned.bytes_removed), dry_run ? "keep" : "kept",
               grouped(pruned.kept.size()));
    if (pruned.of_other_clusters > 0)
        fmt::print("left alone: {} of other clusters\n", counted_text(pruned.of_other_clusters, "backup"));
    if (pruned.files_deferred > 0) {
        fmt::print(
            "left for a later prune: {} ({}), because a backup is running or has failed; if none is running, "
            "--grace 0 removes them now\n",
            counted_text(pruned.files_deferred, "unused file"), size_text(pruned.bytes_deferred));
    }
}

Result<int> prune_backups(const GlobalOptions& global, const PruneArguments& arguments) {
    const os::SystemClock clock({});
    backup::PruneOptions options{.keep = arguments.keep,
                                 .grace_ms = arguments.grace_ms,
                                 .dry_run = arguments.dry_run,
                                 .id = os::SystemEntropy().next()};
    options.now = [&clock] { return ClusterTime{clock.wall().earliest.ns / 1'000'000}; };
    if (arguments.keep_within_ms >= 0) options.keep_since = options.now().plus_ms(-arguments.keep_within_ms);
    options.interrupted = [] { return prune_interrupted != 0; };
    Progress progress("messages verified", 0, !global.json);
    options.on_progress = [&](uint64_t done) { progress.update(done, clock.now()); };
    options.on_damaged = [](ClusterTime cut, const Error& why) {
        print_backup_notice(fmt::format("warning: backup {} does not count as intact: {}", cut.ms, why.detail));
    };
    const Result<std::unique_ptr<backup::Store>> store = open_backup_place(arguments.place, options.interrupted);
    if (!store) return fail(store.error());
    catch_prune_signals();
    const Result<backup::Pruned> pruned = backup::prune(**store, options);
    progress.clear();
    if (!pruned) return fail(pruned.error());
    if (global.json) fmt::print("{}\n", json::text_of(json_of_prune(*pruned, arguments.dry_run)));
    if (!global.json) print_prune(*pruned, arguments.dry_run);
    return 0;
}

}  // namespace

void add_backup_prune_command(CLI::App& group, Commands& commands) {
    const auto arguments = std::make_shared<PruneArguments>();
    CLI::App* command =
        commands.add(group, "prune", "Remove old backups and the files that only they need; no cluster is needed",
                     "  quern backup prune /mnt/backups/quern --keep 7 --dry-run\n"
                     "  quern backup prune s3://backups/quern --keep 3 --keep-within 30d\n");
    add_backup_place(command, arguments->place);
    rewrite_option(command->add_option("--keep", arguments->keep, "keep the newest N backups")->type_name("N"),
                   [](const std::string& text) { return plain_digits(parse_count(text, 1)); });
    const auto add_age = [command](const char* name, int64_t& ms, const char* description) {
        rewrite_option(command->add_option(name, ms, description)->type_name("DURATION"), plain_prune_duration);
    };
    add_age("--keep-within", arguments->keep_within_ms, "keep the backups up to this age, and always the latest");
    add_age("--grace", arguments->grace_ms,
            "an unfinished backup counts as running for this long after its last write (default: 24h)");
    command->add_flag("--dry-run", arguments->dry_run, "show what would be removed, and change nothing");
    command->parse_complete_callback([arguments] {
        if (arguments->keep == 0 && arguments->keep_within_ms < 0) throw CLI::RequiredError("--keep or --keep-within");
    });
    commands.run(command, [arguments](const GlobalOptions& global) { return prune_backups(global, *arguments); });
}

}  // namespace quern::cli
