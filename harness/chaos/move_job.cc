#include "harness/chaos/move_job.h"

#include <algorithm>

#include <fmt/format.h>

namespace quern::harness::chaos {

namespace {

constexpr const char* moved_queue = "moved";
constexpr uint32_t data_groups = 4;
constexpr Duration around_a_move = Duration::milliseconds(100);
constexpr Duration old_copy_stays = Duration::milliseconds(1'100);

// Sends messages that are delayed for longer than the job lasts.
void send_backlog(LoadedCluster& cluster, uint32_t count) {
    static const std::vector<uint8_t> body(1'024, 'b');
    for (uint32_t sent = 0; sent < count && cluster.good(); sent += 100) {
        wire::SendRequest send;
        send.entries.assign(std::min<uint32_t>(100, count - sent), {body, 1'024, 24 * 3'600'000});
        cluster.ask(moved_queue, std::move(send));
    }
}

// The longest times in which no send was acknowledged, and in which no message came to its end.
struct Silences {
    std::vector<Duration> sends;
    std::vector<Duration> cycles;
};

void measure_around(LoadedCluster& cluster, cli::Load& load, Silences& silences, Callback<void()> act) {
    load.begin_measuring();
    act();
    cluster.host().run_for(around_a_move);
    load.end_measuring();
    silences.sends.push_back(load.longest_send_silence());
    silences.cycles.push_back(load.longest_silence());
}

// Returns the p99.
Duration print_silences(const char* what, std::vector<Duration> all) {
    std::ranges::sort(all);
    const auto ms = [](Duration time) { return static_cast<double>(time.ns) / 1e6; };
    const Duration p99 = all[(all.size() * 99 + 99) / 100 - 1];
    fmt::print("longest silence of {}: median {:.1f} ms, p99 {:.1f} ms, most {:.1f} ms, of {}\n", what,
               ms(all[all.size() / 2]), ms(p99), ms(all.back()), all.size());
    return p99;
}

}  // namespace

void run_move_job(LoadedCluster& cluster, const MoveOptions& options) {
    if (!cluster.start(LoadedCluster::founders, data_groups)) return;
    cli::LoadOptions flow;
    flow.queue = moved_queue;
    flow.sends_per_second = options.rate;
    flow.in_flight = 256;
    cli::Load* load = cluster.add_load(std::move(flow));
    if (load == nullptr) return;
    send_backlog(cluster, options.backlog);
    Silences moving;
    Silences staying;
    for (uint32_t move = 1; move <= options.moves && cluster.good(); ++move) {
        cluster.host().run_for(old_copy_stays - around_a_move);
        measure_around(cluster, *load, staying, [] {});
        const std::optional<wire::Response> status = cluster.ask(moved_queue, wire::QueueStatusRequest{});
        if (!status) break;
        const wire::MoveQueueRequest request{GroupId(status->group.value % data_groups + 1)};
        measure_around(cluster, *load, moving, [&] { cluster.ask(moved_queue, request); });
    }
    cluster.finish();
    if (!cluster.good()) return;
    const uint64_t delayed = cluster.counters(moved_queue).delayed;
    if (delayed != options.backlog)
        cluster.failed(fmt::format("{} of {} waiting messages are left", delayed, options.backlog));
    print_silences("sends without a move", std::move(staying.sends));
    print_silences("sends around a move", std::move(moving.sends));
    print_silences("cycles without a move", std::move(staying.cycles));
    const Duration p99 = print_silences("cycles around a move", std::move(moving.cycles));
    if (options.pause_ms_max > 0 && p99 > Duration::milliseconds(options.pause_ms_max)) {
        cluster.failed(fmt::format("moves pause the queue for more than {} ms", options.pause_ms_max));
    }
}

}  // namespace quern::harness::chaos
