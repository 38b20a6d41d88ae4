#include "system/cli/dev/main_job.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <optional>

#include "system/cli/dev/main_job_report.h"
#include "system/cli/job/line_job.h"
#include "system/cli/progress.h"

namespace quern::cli {

namespace {

constexpr Duration stuck_after = Duration::seconds(90);
constexpr Duration restart_after = Duration::seconds(1);

// A line's number is stored with it, which limits its length.
constexpr size_t line_bytes_max = limits::message_bytes_max - sizeof(uint64_t);
constexpr uint64_t copied_input_bytes_max = uint64_t{1} << 30;

struct CloseCopy {
    void operator()(std::FILE* file) const { std::fclose(file); }
};

Failure cannot_copy_input() {
    return fail(ErrorCode::io_failed,
                fmt::format("cannot copy the input to a temporary file: {}", std::strerror(errno)));
}

// Reads all lines, and writes them to `copy` unless that is null.
Result<void> check_lines(LineFile& file, std::FILE* copy) {
    uint64_t bytes = 0;
    for (std::string_view line; file.next(line);) {
        if (copy == nullptr) continue;
        bytes += line.size() + 1;
        if (bytes > copied_input_bytes_max) {
            return fail(ErrorCode::invalid_argument, "a pipe may supply at most 1 GiB; save the input to a file");
        }
        std::fwrite(line.data(), 1, line.size(), copy);
        if (std::fputc('\n', copy) == EOF || std::ferror(copy) != 0) return cannot_copy_input();
    }
    if (std::optional<Error> error = file.error()) {
        error->detail.insert(0, fmt::format("line {}: ", file.lines().number() + 1));
        return fail(std::move(*error));
    }
    if (copy != nullptr && std::fflush(copy) != 0) return cannot_copy_input();
    return {};
}

// Calls `ask` and waits for its result.
template <typename T>
Result<T> await(DevSession& session, Callback<void(Callback<void(Result<T>)>)> ask) {
    auto answer = std::make_shared<std::optional<Result<T>>>();
    ask([answer](Result<T> result) { *answer = std::move(result); });
    session.run_until([answer] { return answer->has_value(); });
    if (answer->has_value()) return std::move(**answer);
    return fail(ErrorCode::cancelled, "interrupted");
}

// Kills the leader of the queue's group when half of the lines are done, and restarts it a second later.
class LeaderKill {
public:
    LeaderKill(DevSession& session, client::Client& client, const std::string& queue)
        : session_(session), client_(client), queue_(queue), timer_(session.env().timers) {}

    bool begun() const { return begun_; }
    bool done() const { return done_; }
    NodeId victim() const { return victim_; }
    const Error& error() const { return error_; }

    void begin(LineJob& job) {
        begun_ = true;
        ask(job);
    }

private:
    void ask(LineJob& job) {
        client_.queue_status(queue_, [this, &job](Result<wire::QueueStatusResponse> status) {
            if (!status || session_.number_of(status->leader) == 0) {
                timer_.start(session_.env().clock.now() + Duration::milliseconds(50), [this, &job] { ask(job); });
                return;
            }
            victim_ = status->leader;
            number_ = session_.number_of(victim_);
            job.watch_gaps();
            session_.nodes().kill(number_);
            timer_.start(session_.env().clock.now() + restart_after, [this] { restart(); });
        });
    }
    void restart() {
        if (session_.nodes().running(number_)) {
            timer_.start(session_.env().clock.now() + Duration::milliseconds(10), [this] { restart(); });
            return;
        }
        Result<void> started = session_.nodes().start(number_);
        if (!started) error_ = std::move(started.error());
        done_ = true;
    }

    DevSession& session_;
    client::Client& client_;
    const std::string& queue_;
    OwnedTimer timer_;
    bool begun_ = false;
    bool done_ = false;
    NodeId victim_;
    uint32_t number_ = 0;  // the victim's in the directory
    Error error_;
};

void announce(const LineJob::Options& options, uint64_t lines) {
    fmt::print("main job: {} lines through {} producers and {} consumers\n", lines, options.producers,
               options.consumers);
    std::fflush(stdout);
}

}  // namespace

Result<MainJobInput> open_main_job_input(const std::string& path) {
    Result<LineFile> file = LineFile::open(path, line_bytes_max);
    if (!file) return fail(std::move(file.error()));
    struct stat kind {};
    const bool needs_copy = path == "-" || ::fstat(file->descriptor(), &kind) != 0 || !S_ISREG(kind.st_mode);
    const std::unique_ptr<std::FILE, CloseCopy> copy(needs_copy ? std::tmpfile() : nullptr);
    if (needs_copy && !copy) return cannot_copy_input();
    if (Result<void> sound = check_lines(*file, copy.get()); !sound) return fail(std::move(sound.error()));
    const uint64_t lines = file->lines().number();
    if (lines == 0) return fail(ErrorCode::invalid_argument, path + " has no lines to send");
    file = LineFile::open(copy ? fmt::format("/proc/self/fd/{}", ::fileno(copy.get())) : path, line_bytes_max);
    if (!file) return fail(std::move(file.error()));
    return MainJobInput{std::move(*file), lines};
}

Result<int> run_main_job(DevSession& session, MainJobInput& input, bool json) {
    Env& env = session.env();
    LineJob::Options options;
    options.queue = fmt::format("main-job-{:016x}", env.entropy.next());
    options.client = session.client_options();
    client::Client client(env, options.client);
    QueueAttributes attributes;
    attributes.visibility_ms = options.visibility_ms;
    auto created = await<metadata::QueueRecord>(
        session, [&](auto done) { client.create_queue(options.queue, attributes, std::move(done)); });
    if (!created) return fail(std::move(created.error()));
    if (!json) announce(options, input.lines);
    LineJob job(env, options, [&](std::string_view& line) { return input.file.next(line); });
    LeaderKill leader_kill(session, client, options.queue);
    Progress progress("received", input.lines, !json);
    const Instant began = env.clock.now();
    job.start();
    const auto stuck = [&] { return env.clock.now() - job.last_progress() > stuck_after; };
    const bool ran = session.run_until([&] {
        const LedgerTotals totals = job.ledger().totals();
        progress.update(totals.received, env.clock.now());
        if (!leader_kill.begun() && totals.acked >= input.lines / 2) leader_kill.begin(job);
        return (job.complete() && leader_kill.done()) || stuck();
    });
    progress.clear();
    if (!ran) return fail(ErrorCode::cancelled, "interrupted; the queue " + options.queue + " stays");

    MainJobReport report;
    report.totals = job.ledger().totals();
    report.complaints = job.ledger().complaints();
    report.took = job.last_progress() - began;
    report.outage = job.longest_gap();
    report.killed = leader_kill.victim();
    report.lines = input.lines;
    if (!job.complete()) {
        report.complaints.push_back("no progress for " + std::to_string(stuck_after.to_milliseconds() / 1000) +
                                    " s; the last error was: " + job.last_error().to_string());
    }
    if (job.complete() && (report.totals.lines != input.lines || input.file.error())) {
        report.complaints.push_back(
            fmt::format("the file changed or became unreadable: {} lines were read from it", report.totals.lines));
    }
    if (leader_kill.error().code != ErrorCode::ok) {
        report.complaints.push_back("node " + std::to_string(report.killed.value) +
                                    " did not start again: " + leader_kill.error().to_string());
    }
    Result<void> back = session.wait_until_healthy();
    if (!back) report.complaints.push_back("the cluster did not recover: " + back.error().to_string());
    auto status = await<wire::QueueStatusResponse>(
        session, [&](auto done) { client.queue_status(options.queue, std::move(done)); });
    if (status) {
        report.counters = status->counters;
        check_counters(report);
    } else {
        report.complaints.push_back("the counters cannot be read: " + status.error().to_string());
    }
    print_report(report, json);
    const bool well = report.complaints.empty() && job.ledger().all_well();
    if (well) {
        (void)await<metadata::QueueRecord>(session,
                                           [&](auto done) { client.delete_queue(options.queue, std::move(done)); });
    }
    return well ? 0 : 1;
}

}  // namespace quern::cli
