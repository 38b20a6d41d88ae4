#include "system/cli/bench_queues.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <optional>

#include "system/cli/output.h"
#include "system/cli/progress.h"

namespace quern::cli {

namespace {

// Each balancer has a limit of its own for changes of the catalogue. So the requests under way are shared out evenly
// among the endpoints, and each answer is followed by a request to the same one.
class QueueCreations {
public:
    QueueCreations(Session& session, const BenchOptions& options, std::string prefix)
        : session_(session), options_(options), prefix_(std::move(prefix)) {}

    // Returns how many seconds it took.
    Result<double> run(size_t endpoints, bool show_progress);

private:
    void ask_next(size_t endpoint);

    Session& session_;
    const BenchOptions& options_;
    const std::string prefix_;
    uint64_t asked_ = 0;
    uint64_t answered_ = 0;
    std::optional<Error> error_;
    LifeGuard guard_;
};

void QueueCreations::ask_next(size_t endpoint) {
    if (asked_ == options_.queues || error_) return;
    auto answered = [this, endpoint](Result<wire::Response> response) {
        const Error& error = response ? response->error : response.error();
        if (error.code != ErrorCode::ok && !error_) error_ = error;
        ++answered_;
        ask_next(endpoint);
    };
    wire::Request request = on_queue(fmt::format("{}{}", prefix_, asked_++), wire::CreateQueueRequest{});
    session_.client().call(std::move(request), guard_.wrap(std::move(answered)), {.endpoint = endpoint});
}

Result<double> QueueCreations::run(size_t endpoints, bool show_progress) {
    Progress progress("create, queues", options_.queues, show_progress);
    const Instant began = session_.env().clock.now();
    for (size_t i = 0; i < options_.in_flight; ++i) ask_next(i % endpoints);
    const auto over = [&] { return answered_ == options_.queues || error_ || session_.interrupted(); };
    while (!over()) {  // each call ends at its deadline
        session_.run_until(over, session_.env().clock.now() + Duration::seconds(1));
        progress.update(answered_, session_.env().clock.now());
    }
    if (session_.interrupted()) return fail(ErrorCode::cancelled, "interrupted");
    if (error_) return fail(*error_);
    return static_cast<double>((session_.env().clock.now() - began).ns) / 1e9;
}

}  // namespace

Result<int> run_queue_bench(Session& session, const BenchOptions& options, const GlobalOptions& global) {
    const Result<Target> target = resolve_target(global);
    if (!target) return fail(target.error());
    const std::string prefix = fmt::format("bench-{:016x}-", session.env().entropy.next());
    const Result<double> seconds = QueueCreations(session, options, prefix).run(target->endpoints.size(), !global.json);
    if (!seconds) return fail(seconds.error());
    const double rate = static_cast<double>(options.queues) / *seconds;
    if (global.json) {
        const nlohmann::ordered_json object{{"operation", options.operation},
                                            {"in_flight", options.in_flight},
                                            {"queues", options.queues},
                                            {"prefix", prefix},
                                            {"seconds", *seconds},
                                            {"rate", rate}};
        fmt::print("{}\n", object.dump());
        return 0;
    }
    fmt::print("create: {} queues in {:.1f} s, {} in flight\n", grouped(options.queues), *seconds, options.in_flight);
    fmt::print("  rate     {} queues/s\n", grouped(static_cast<uint64_t>(rate)));
    fmt::print("  the queues were kept; `quern queue list --prefix {}` lists them\n", prefix);
    return 0;
}

}  // namespace quern::cli
