// quern backup create|list|verify|restore|send|prune
#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <csignal>

#include "system/backup/differences.h"
#include "system/backup/prune_markers.h"
#include "system/backup/restore.h"
#include "system/base/size_text.h"
#include "system/base/telemetry/log.h"
#include "system/cli/backup_place.h"
#include "system/cli/backup_prune.h"
#include "system/cli/command.h"
#include "system/cli/output.h"
#include "system/cli/progress.h"
#include "system/cli/session.h"
#include "system/json/answers.h"
#include "system/metadata/validate.h"
#include "system/os/clock.h"
#include "system/os/secret_file.h"
#include "system/queue/receipt.h"

namespace quern::cli {

namespace {

struct BackupOptions {
    BackupPlace place;
    int64_t cut = 0;
    int64_t rate = 0;
    int64_t every_ms = -1;
    std::string old_secret_file;
    bool without_users = false;
    bool allow_differences = false;
    bool skip_damaged = false;
    std::string queue;
    std::string target;
    uint64_t skip = 0;
};

// What a command works with.
struct Work {
    const GlobalOptions& global;
    const BackupOptions& options;
    backup::Store& store;
    Session* session = nullptr;  // both are null for a command that needs no cluster
    backup::Calls* calls = nullptr;

    Result<backup::Contents> contents() const { return backup::Contents::open(store, {options.cut}); }
    backup::OnProgress shown_in(Progress& progress) const {
        return [&progress](uint64_t done) { progress.update(done, os::SystemClock({}).now()); };
    }
};

Result<std::string> plain_backup_rate(const std::string& text) {
    const Result<int64_t> rate = parse_size(without_per_second(text));
    if (rate && (*rate == 0 || *rate >= 64 * 1024)) return std::to_string(*rate);
    return fail(ErrorCode::invalid_argument, "must have a unit, such as 100MiB/s, and be at least 64KiB/s");
}

json::Json json_of(const backup::Manifest& manifest) {
    return {{"cut", manifest.cut.ms},        {"time", time_text(manifest.cut)}, {"queues", manifest.queues},
            {"users", manifest.users},       {"messages", manifest.messages},   {"bytes", manifest.bytes},
            {"left_out", manifest.left_out}, {"topics", manifest.topics}};
}

std::string summary_of(const backup::Manifest& manifest) {
    return fmt::format(
        "{} in {}{} as of {}{}", counted_text(manifest.messages, "message"), counted_text(manifest.queues, "queue"),
        manifest.topics == 0 ? "" : " and " + counted_text(manifest.topics, "topic"), time_text(manifest.cut),
        manifest.left_out == 0 ? "" : " (without " + counted_text(manifest.left_out, "damaged message") + ")");
}

int print_result(const Work& work, const backup::Manifest& manifest, const json::Json& more, const std::string& text) {
    json::Json object = json_of(manifest);
    object.update(more);
    fmt::print("{}\n", work.global.json ? json::text_of(object) : text);
    return 0;
}

Result<int> create_backup(const Work& work) {
    Progress progress("messages", 0, !work.global.json);
    backup::CreateOptions options{static_cast<int64_t>(work.session->env().entropy.next() >> 1),
                                  static_cast<uint64_t>(work.options.rate)};
    if (work.options.every_ms >= 0) options.interval_ms = work.options.every_ms;
    const Result<backup::NodeSettings> settings = backup::ask_settings(*work.calls);
    if (!settings) return fail(settings.error());
    options.settings = *settings;
    options.on_progress = work.shown_in(progress);
    options.on_setback = [&progress](const Error& why) {
        progress.clear();
        fmt::print(stderr, "quern: {}; retrying with a new backup point\n", why.detail);
    };
    options.on_prune = [&](const std::string& lock) {
        progress.clear();
        fmt::print(stderr,
                   "quern: waiting for a prune to finish; if it was killed, wait up to ten minutes or delete {}/{}\n",
                   work.store.place(), lock);
    };
    if (work.options.skip_damaged) {
        options.on_damaged = [&progress](const metadata::QueueName& name, queue::MessageId id) {
            progress.clear();
            fmt::print(stderr, "quern: skipping damaged message {} of {}\n", queue::message_id_to_text(id),
                       backup::kind_and_name(name));
        };
    }
    const Result<backup::Created> made = backup::create(*work.calls, work.store, options);
    progress.clear();
    if (!made) return fail(made.error());
    return print_result(work, made->manifest, {{"bytes_written", made->bytes_written}},
                        fmt::format("backed up {}: {}, of which {} are new", summary_of(made->manifest),
                                    size_text(made->manifest.bytes), size_text(made->bytes_written)));
}

Result<int> list_backups(const Work& work) {
    std::vector<std::vector<std::string>> rows{{"cut", "time", "queues", "messages", "size", "topics"}};
    bool has_topics = false;
    json::Json list = json::Json::array();
    bool is_complete = true;
    for (ClusterTime cut; list.empty() || cut.ms != 0;) {
        const Result<backup::Manifest> manifest = backup::get_manifest(work.store, cut);
        if (!manifest && !list.empty()) {
            if (manifest.error().code == ErrorCode::not_found &&
                cut < backup::oldest_kept(work.store).value_or(ClusterTime{}))
                break;
            fmt::print(stderr, "quern: {}; the file names in manifests/ are the --cut values of earlier backups\n",
                       manifest.error().detail);
            is_complete = false;
            break;
        }
        if (!manifest) return fail(manifest.error());
        list.push_back(json_of(*manifest));
        rows.push_back({std::to_string(manifest->cut.ms), time_text(manifest->cut), grouped(manifest->queues),
                        grouped(manifest->messages), size_text(manifest->bytes), grouped(manifest->topics)});
        has_topics |= manifest->topics > 0;
        cut = manifest->previous;
    }
    for (size_t i = 0; !has_topics && i < rows.size(); ++i) rows[i].pop_back();
    work.global.json ? fmt::print("{}\n", json::text_of({{"backups", list}})) : print_table(rows);
    return is_complete ? 0 : 1;
}

Result<int> verify_backup(const Work& work) {
    const Result<backup::Contents> contents = work.contents();
    if (!contents) return fail(contents.error());
    Progress progress("messages", contents->manifest().messages, !work.global.json);
    const auto read = contents->verify(work.shown_in(progress));
    progress.clear();
    if (!read) return fail(read.error());
    return print_result(work, contents->manifest(), {{"sound", true}},
                        "the backup is intact: " + summary_of(contents->manifest()));
}

// Returns a line for each way in which the restored cluster differs from the backup.
std::string notes_on(const backup::Restored& restored) {
    std::string text;
    const auto note = [&text](std::string_view what, const std::vector<std::string>& names) {
        if (!names.empty()) text += fmt::format("\n{}: {}", what, fmt::join(names, ", "));
    };
    note("these users already existed and keep their keys", restored.users_kept);
    if (restored.queues_made_younger > 0) {
        text += fmt::format("\nmessages in {} were about to expire; their send times were advanced",
                            counted_text(restored.queues_made_younger, "queue"));
    }
    note("the restore took so long that the retention of these queues was extended", restored.queues_kept_longer);
    note("these queues held more than their size limit, which was raised so that they drop nothing",
         restored.queues_enlarged);
    for (const std::string& difference : restored.comparison.differences) text += "\n" + difference;
    for (const std::string& warning : restored.comparison.warnings) text += "\nwarning: " + warning;
    if (restored.turned_on_late_deletes)
        text +=
            "\nthe old cluster accepted late deletes, so the restore has run `quern cluster set late_deletes=accept`";
    return text;
}

Result<int> restore_backup(const Work& work) {
    std::optional<ClusterKeys> keys;
    if (!work.options.without_users) {
        if (work.options.old_secret_file.empty())
            return fail(Error(ErrorCode::invalid_argument,
                              "restoring users requires --old-secret-file (the old cluster's cluster.secret); or pass "
                              "--without-users")
                            .with_advice());
        auto secrets = os::read_cluster_secrets(work.options.old_secret_file);
        if (!secrets) return fail(secrets.error());
        secrets->resize(std::min(secrets->size(), ClusterKeys::secrets_max));
        keys.emplace(*secrets);
    }
    const Result<backup::Contents> contents = work.contents();
    if (!contents) return fail(contents.error());
    Progress progress("messages", contents->manifest().messages, !work.global.json);
    const Result<backup::Restored> restored = backup::restore(
        *work.calls, *contents, {keys ? &*keys : nullptr, work.shown_in(progress), work.options.allow_differences});
    progress.clear();
    if (!restored) return fail(restored.error());
    const bool have_expired = !restored->queues_expired.empty();
    if (have_expired || !restored->queues_maybe_expired.empty()) {
        return fail(
            Error(
                ErrorCode::timed_out,
                fmt::format("the restore has finished, but took so long that messages {}: {}; restore into a new "
                            "cluster, or purge them and use `quern backup send`",
                            have_expired ? "expired in some or all of these queues"
                                         : "may have expired in these queues, which you are not allowed to read",
                            fmt::join(have_expired ? restored->queues_expired : restored->queues_maybe_expired, ", ")))
                .with_outcome(Outcome::applied)
                .with_advice());
    }
    const uint64_t users = restored->users - restored->users_kept.size();
    std::string text =
        fmt::format("restored {}, and {}", summary_of(contents->manifest()), counted_text(users, "user"));
    text += notes_on(*restored);
    if (users > 0)
        text += "\nkeys and grants that were revoked after the backup are valid again; see `quern user list`";
    return print_result(work, contents->manifest(),
                        {{"users", users},
                         {"users_kept", restored->users_kept},
                         {"queues_made_younger", restored->queues_made_younger},
                         {"queues_kept_longer", restored->queues_kept_longer},
                         {"queues_enlarged", restored->queues_enlarged},
                         {"differences", restored->comparison.differences},
                         {"warnings", restored->comparison.warnings},
                         {"queues_with_old_user_ids", restored->queues_with_old_user_ids}},
                        text);
}

Result<int> send_from_backup(const Work& work) {
    const Result<backup::Contents> contents = work.contents();
    if (!contents) return fail(contents.error());
    const metadata::QueueName name = metadata::resolve_queue_name(work.options.queue, metadata::default_account);
    const metadata::QueueRecord* queue = contents->catalogue().find_queue(name);
    // A topic of that name is refused with its own reason.
    if (queue == nullptr) queue = contents->catalogue().find_queue({name.account, metadata::topic_mark + name.name});
    if (queue == nullptr) {
        return fail(Error(ErrorCode::not_found, "the backup has no queue " + printable(work.options.queue) +
                                                    "; for a queue of another account, write ACCOUNT:NAME")
                        .with_advice());
    }
    Progress progress("messages", 0, !work.global.json);
    const auto on_wait = [&](ErrorCode why) {
        progress.clear();
        fmt::print(stderr, "quern: waiting until {} accepts more messages ({}); Ctrl-C stops and says how to resume\n",
                   work.options.target, error_name(why));
    };
    const Result<backup::SentAgain> sent = backup::send_again(*work.calls, *contents, *queue, work.options.target,
                                                              work.shown_in(progress), {work.options.skip, on_wait});
    progress.clear();
    if (!sent) return fail(sent.error());
    std::string text = fmt::format("sent {} to {}, as of {}", counted_text(sent->messages, "message"),
                                   work.options.target, time_text(contents->manifest().cut));
    if (const uint64_t left_out = contents->manifest().left_out; left_out > 0)
        text +=
            fmt::format("\nthe backup lacks {}, in this or other queues", counted_text(left_out, "damaged message"));
    if (sent->never_due > 0) {
        text += fmt::format("\n{} will expire before becoming due, since no retention is as long as the delay",
                            counted_text(sent->never_due, "message"));
    }
    if (sent->dead_letters > 0 && !sent->origins_kept)
        text += "\ndead letters among them lost their source queue and last error, so a redrive needs --to";
    return print_result(work, contents->manifest(),
                        {{"sent", sent->messages},
                         {"dead_letters", sent->dead_letters},
                         {"origins_kept", sent->origins_kept},
                         {"never_due", sent->never_due}},
                        text);
}

// A terminal that goes away ends the command as Ctrl-C does, so that it gives its cut back. What nohup has set stays.
void stop_on_hangup() {
    const auto stop = [](int) {
        ::dup2(::open("/dev/null", O_WRONLY), STDERR_FILENO);
        ::raise(SIGTERM);
    };
    if (std::signal(SIGHUP, stop) == SIG_IGN) std::signal(SIGHUP, SIG_IGN);
}

Result<int> run_backup_command(const GlobalOptions& global, const BackupOptions& options, bool needs_cluster,
                               Result<int> (*action)(const Work&)) {
    Session* current = nullptr;
    // Signals arrive through the loop, which does not run while the store waits.
    const auto interrupted = [&current] {
        return current != nullptr && current->run_until([&current] { return current->interrupted(); },
                                                        current->env().clock.now() + Duration::milliseconds(1));
    };
    const Result<std::unique_ptr<backup::Store>> store = open_backup_place(options.place, interrupted);
    if (!store) return fail(store.error());
    if (!needs_cluster) return action({global, options, **store});
    const Result<std::unique_ptr<Session>> opened = Session::open(global);
    if (!opened) return fail(opened.error());
    Session& session = **opened;
    current = &session;
    session.catch_interrupts();
    stop_on_hangup();
    const auto run_until = [&session](Callback<bool()> done, Duration within) {
        session.run_until(std::move(done), session.env().clock.now() + within);
    };
    backup::Calls calls(session.client(), run_until, [&session] { return session.interrupted(); });
    return action({global, options, **store, &session, &calls});
}

}  // namespace

void add_backup_commands(CLI::App& app, Commands& commands) {
    CLI::App* group =
        commands.add(app, "backup", "Back up a running cluster, or restore a backup",
                     "  quern backup create /mnt/backups/quern\n  quern backup verify s3://backups/quern\n");
    group->require_subcommand(1);
    const auto options = std::make_shared<BackupOptions>();
    const auto add = [&](const char* name, const char* description, const char* examples, bool needs_cluster,
                         Result<int> (*action)(const Work&)) {
        CLI::App* command = commands.add(*group, name, description, examples);
        add_backup_place(command, options->place);
        if (action != create_backup && action != list_backups) {
            rewrite_option(
                command->add_option("--cut", options->cut, "use an earlier backup, as numbered by `quern backup list`"),
                [](const std::string& text) -> Result<std::string> {
                    if (const Result<uint64_t> cut = parse_count(text, 0, INT64_MAX)) return std::to_string(*cut);
                    return fail(ErrorCode::invalid_argument,
                                "must be a number from the first column of `quern backup list`");
                })
                ->type_name("CUT");
        }
        commands.run(command, [=](const GlobalOptions& global) {
            return run_backup_command(global, *options, needs_cluster, action);
        });
        return command;
    };
    CLI::App* command = add("create", "Save a point-in-time copy of all queues, topics, messages and users",
                            "  quern backup create /mnt/backups/quern --rate 100MiB/s\n  quern backup create "
                            "s3://backups/quern --every 1h\n",
                            true, create_backup);
    rewrite_option(command->add_option("--rate", options->rate, "maximum read rate")->type_name("SIZE"),
                   plain_backup_rate);
    add_duration(
        command, "--every", options->every_ms,
        "expected backup interval; backup_old is raised after twice this (default: unchanged, initially 24h; 0: never)",
        {0, 366LL * 24 * 3600 * 1000});
    command->add_flag("--skip-damaged", options->skip_damaged, "report and skip messages that no replica can read");
    add("list", "List the backups in a location, newest first", "  quern backup list /mnt/backups/quern\n", false,
        list_backups);
    add("verify", "Read and verify a whole backup; no cluster is needed", "  quern backup verify /mnt/backups/quern\n",
        false, verify_backup);
    command =
        add("restore", "Restore a backup into a cluster of any size that has no queues or topics",
            "  quern backup restore /mnt/backups/quern --old-secret-file old/cluster.secret\n", true, restore_backup);
    command
        ->add_flag("--without-users", options->without_users,
                   "do not restore users; you become the owner of all queues")
        ->excludes(command
                       ->add_option("--old-secret-file", options->old_secret_file,
                                    "the old cluster's secret, needed to decrypt its users' secrets")
                       ->type_name("FILE"));
    command->add_flag("--allow-differences", options->allow_differences,
                      "restore even if regions, settings or policies would work differently than in the old cluster");
    command = add("send", "Send the messages of one backed-up queue to a queue in this cluster",
                  "  quern backup send /mnt/backups/quern orders --to orders   after an accidental purge\n", true,
                  send_from_backup);
    command->add_option("queue", options->queue, "the queue's name in the backup")->required();
    command->add_option("--to", options->target, "the destination queue; it must exist")->required();
    command->add_option("--skip", options->skip, "resume an interrupted run that has sent this many messages")
        ->check([](const std::string& text) { return text.empty() ? "must be a number of messages" : ""; });
    add_backup_prune_command(*group, commands);
}

}  // namespace quern::cli
