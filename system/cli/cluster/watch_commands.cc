// quern top|events|consumers|alerts
#include <fmt/format.h>
#include <unistd.h>

#include <set>

#include "system/base/telemetry/log.h"
#include "system/cli/cluster/cluster_members.h"
#include "system/cli/cluster/cluster_output.h"
#include "system/cli/command.h"
#include "system/cli/output.h"
#include "system/json/answers.h"
#include "system/metadata/problems.h"
#include "system/os/process/terminal.h"

namespace quern::cli {

namespace {

using metadata::QueueReport;

constexpr Duration refresh_interval = Duration::seconds(1);

struct Column {
    char key;  // sorts by it
    const char* name;
    int64_t QueueReport::*value;
};
constexpr Column columns[] = {{'r', "ready", &QueueReport::ready},
                              {'l', "leased", &QueueReport::leased},
                              {'e', "delayed", &QueueReport::delayed},
                              {'o', "oldest", &QueueReport::oldest_ms},
                              {'s', "sent/s", &QueueReport::sent_per_second},
                              {'d', "deleted/s", &QueueReport::deleted_per_second},
                              {'c', "consumers", &QueueReport::consumers}};

struct WatchOptions {
    metadata::Look look;
    bool once = false;
    bool follow = false;
    int64_t since_ms = 3'600'000;
};

std::string number_text(int64_t number) { return grouped(static_cast<uint64_t>(std::max<int64_t>(number, 0))); }

void print_top(const wire::ClusterStatusResponse& status, const std::string& prefix, char sorted_by, size_t lines_max) {
    const metadata::Observation& seen = *status.observation;
    print_problems(seen);
    std::vector<QueueReport> queues = seen.queues;
    const Column* by = std::ranges::find(columns, sorted_by, &Column::key);
    if (by != std::end(columns)) std::ranges::stable_sort(queues, std::greater<>(), by->value);
    queues.resize(std::min(queues.size(), lines_max - std::min(lines_max - 1, seen.problems.size() + 8)));
    std::vector<std::vector<std::string>> rows = {{"queue"}};
    for (const Column& column : columns) rows[0].push_back(column.name);
    for (const QueueReport& queue : queues) {
        rows.push_back(
            {printable(queue.name.account == metadata::default_account ? queue.name.name : queue.name.in_full())});
        for (const Column& column : columns) {
            const int64_t value = queue.*column.value;
            rows.back().push_back(queue.unknown != 0  ? "?"
                                  : column.key != 'o' ? number_text(value)
                                  : value == 0        ? "-"
                                                      : age_text(value));
        }
    }
    print_table(rows);
    if (!prefix.empty() && queues.empty()) fmt::print("No queue name starts with {}.\n", printable(prefix));
    if (!prefix.empty() || status.queues <= queues.size()) return;
    fmt::print("Not shown: {}. A queue appears a second after its first request, as long as its group has a leader.\n",
               grouped(status.queues - queues.size()));
}

Result<int> top(Session& session, const WatchOptions& options, bool json) {
    const bool is_screen = !options.once && !json && ::isatty(STDOUT_FILENO) != 0;
    std::optional<os::Terminal> terminal;
    if (is_screen) terminal.emplace();
    if (!options.once) session.catch_interrupts();
    for (char sorted_by = 'o'; !session.interrupted() && sorted_by != 'q';) {
        const Instant next = session.env().clock.now() + refresh_interval;
        const Result<wire::ClusterStatusResponse> status = observe_cluster(session, options.look);
        if (session.interrupted()) break;
        if (!status && (options.once || !error_info(status.error().code).retryable)) return fail(status.error());
        if (is_screen) fmt::print("\x1b[H\x1b[2J");
        if (!status) print_error(status.error(), json);
        if (status && json) fmt::print("{}\n", json::text_of(json::of_live(*status)));
        if (status && !json)
            print_top(*status, options.look.prefix, sorted_by, is_screen ? terminal->lines() : SIZE_MAX);
        if (options.once) break;
        if (is_screen)
            fmt::print("\nSort by r ready, l leased, e delayed, o oldest, s sent, d deleted, c consumers. q quits.\n");
        if (Result<void> flushed = flush_output(); !flushed) return fail(std::move(flushed.error()));
        std::optional<char> key;
        while (!key && !session.interrupted() && session.env().clock.now() < next) {
            session.run_until([&session] { return session.interrupted(); },
                              session.env().clock.now() + refresh_interval / 20);
            if (is_screen) key = terminal->take_key();
        }
        sorted_by = key.value_or(sorted_by);
    }
    return 0;
}

// Nodes note some events a second after they happened, so each look reaches back a little.
Result<int> events(Session& session, const WatchOptions& options, bool json) {
    constexpr int64_t overlap_ms = 5000;
    if (Result<wire::ClusterStatusResponse> first = observe_cluster(session, {}); !first)
        return fail(std::move(first.error()));
    metadata::Look look;
    look.events_max = metadata::observed_events_max;
    look.events_after = {std::max<int64_t>(session.client().cluster_time().ms - options.since_ms, 1)};
    std::set<metadata::Event> shown;
    if (options.follow) session.catch_interrupts();
    while (!session.interrupted()) {
        const Result<wire::ClusterStatusResponse> status = observe_cluster(session, look);
        if (session.interrupted()) break;
        if (!status && (!options.follow || !error_info(status.error().code).retryable)) return fail(status.error());
        const std::vector<metadata::Event> found =
            status ? status->observation->events : std::vector<metadata::Event>();
        for (const metadata::Event& event : found) {
            if (!shown.insert(event).second) continue;
            fmt::print("{}\n", json ? json::text_of(json::of_event(event))
                                    : time_text(event.time) + "  " + printable(event.text, 400) +
                                          (event.by.empty() ? "" : " by " + printable(event.by)));
        }
        if (Result<void> flushed = flush_output(); !flushed) return fail(std::move(flushed.error()));
        const bool more = found.size() == look.events_max;
        if (!found.empty())
            look.events_after.ms =
                std::max(look.events_after.ms + (more ? 1 : 0), found.back().time.ms - (more ? 1 : overlap_ms));
        std::erase_if(shown, [&look](const metadata::Event& event) { return event.time <= look.events_after; });
        if (!more && !options.follow) break;
        if (!more)
            session.run_until([&session] { return session.interrupted(); },
                              session.env().clock.now() + refresh_interval);
    }
    return 0;
}

Result<int> consumers(Session& session, const WatchOptions& options, bool json) {
    metadata::Look look = options.look;
    look.one_queue = true;
    const Result<wire::ClusterStatusResponse> status = observe_cluster(session, look);
    if (!status) return fail(status.error());
    if (look.prefix.empty() || status->observation->queues.empty())
        return fail(ErrorCode::queue_does_not_exist, "there is no queue " + printable(look.prefix));
    if (status->observation->queues.front().unknown != 0)
        return fail(ErrorCode::unavailable, "the leader of the queue, or of one of its partitions, does not respond");
    if (json) {
        fmt::print("{}\n", json::text_of(json::of_live(*status)["queue_list"][0]));
        return 0;
    }
    const QueueReport& queue = status->observation->queues.front();
    std::vector<std::vector<std::string>> rows = {
        {"user, key and address", "leases", "oldest lease", "deleted/s", "last asked"}};
    for (const metadata::ConsumerReport& one : queue.consumer_list) {
        rows.push_back({printable(one.name), number_text(one.leases),
                        one.leases == 0 ? "-" : age_text(one.oldest_lease_ms), number_text(one.deleted_per_second),
                        age_text(one.silent_ms) + " ago"});
    }
    if (rows.size() > 1) print_table(rows);
    fmt::print("{}, as seen by its leader in the last {}\n",
               counted_text(static_cast<uint64_t>(queue.consumers), "consumer"), age_text(queue.consumers_known_ms));
    return 0;
}

using Watch = Result<int> (*)(Session&, const WatchOptions&, bool json);

std::shared_ptr<WatchOptions> watches(Commands& commands, CLI::App* command, Watch watch) {
    auto options = std::make_shared<WatchOptions>();
    commands.run(command, [options, watch](const GlobalOptions& global) -> Result<int> {
        Result<std::unique_ptr<Session>> session = Session::open(global);
        return session ? watch(**session, *options, global.json) : fail(std::move(session.error()));
    });
    return options;
}

}  // namespace

void add_watch_commands(CLI::App& app, Commands& commands) {
    CLI::App* command =
        commands.add(app, "top", "Show problems and the queues with the longest waits, updated every second",
                     "  quern top\n"
                     "  quern top orders-         the first 50 queues with this prefix\n"
                     "  quern top --once --json\n");
    std::shared_ptr<WatchOptions> options = watches(commands, command, top);
    command->add_option("prefix", options->look.prefix, "only queues whose names start with this");
    command->add_option("--account", options->look.account, "the queues' account; default: your own");
    command->add_flag("--once", options->once, "print once and exit");

    command = commands.add(app, "events", "Show changes to leaders, nodes, queues and users, and who made them",
                           "  quern events\n  quern events --since 2d --follow\n");
    options = watches(commands, command, events);
    add_duration(command, "--since", options->since_ms, "how far back; default 1h");
    command->add_flag("--follow", options->follow, "keep running until Ctrl-C");

    command = commands.add(app, "consumers", "Show a queue's consumers and the leases that each holds",
                           "  quern consumers jobs\n");
    options = watches(commands, command, consumers);
    command->add_option("queue", options->look.prefix, "the queue")->required();
    command->add_option("--account", options->look.account, "the queue's account; default: your own");

    command = commands.add(app, "alerts", "Print Prometheus alerting rules, one for each problem",
                           "  quern alerts > /etc/prometheus/quern.yml\n");
    commands.run(command, [](const GlobalOptions&) -> Result<int> {
        fmt::print("{}", metadata::alert_rules());
        return 0;
    });
}

}  // namespace quern::cli
