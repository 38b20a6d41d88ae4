#include "harness/chaos/grow_job.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include <fmt/format.h>

#include "system/os/process/child_process.h"

namespace quern::harness::chaos {

namespace {

class GrowJob {
public:
    GrowJob(LoadedCluster& cluster, const GrowOptions& options) : cluster_(cluster), options_(options) {}
    void run();

private:
    static constexpr uint32_t hosts = 2 * LoadedCluster::founders;
    static constexpr uint32_t wiped = 2;  // only the clients of the first queue use this host's balancer
    static constexpr uint32_t batch = 10;

    // A queue was untouched by a phase if this is the same before and after.
    struct Place {
        GroupId group;
        Term term;
        std::vector<NodeId> replicas;
        bool operator==(const Place&) const = default;
    };

    static std::string queue_name(size_t load) { return fmt::format("flow{}", load); }
    std::vector<Place> places();
    void add_loads();
    void drop_loads(size_t kept);
    void remove_aside(const std::string& folder);
    void phase(const char* name, void (GrowJob::*change)());
    void judge(const char* name, bool cut, uint64_t rate, uint64_t untouched_p99_ns);

    // The changes. Each returns when it has ended.
    void join();
    void wipe();
    void cut_a_zone();
    void leave();

    LoadedCluster& cluster_;
    const GrowOptions& options_;
    std::vector<cli::Load*> loads_;  // those that send
    uint64_t first_p99_ns_ = 0;
    size_t untouched_by_changes_ = 0;  // queues, of all phases whose p99 is judged
};

void GrowJob::run() {
    if (!cluster_.start(hosts, options_.queues)) return;
    cli::LoadOptions leases;
    leases.operation = cli::LoadOperation::receive;
    leases.queue = "leased";
    leases.sends_per_second = 20;
    leases.producers = leases.consumers = leases.in_flight = 1;
    const cli::Load* leased = cluster_.add_load(std::move(leases));
    fmt::print("{:<20}{:>8}{:>8}{:>8}{:>9}{:>12}{:>11}{:>14}\n", "phase", "seconds", "asked", "rate", "p99_ms",
               "silence_ms", "untouched", "their_p99_ms");
    add_loads();
    phase("three nodes", nullptr);
    phase("three more join", &GrowJob::join);
    add_loads();
    phase("twice the load", nullptr);
    phase("a disk is wiped", &GrowJob::wipe);
    phase("a zone is cut off", &GrowJob::cut_a_zone);
    drop_loads(options_.queues / 2);
    phase("three nodes leave", &GrowJob::leave);
    cluster_.finish();
    if (!cluster_.good()) return;
    if (options_.judge_speed && untouched_by_changes_ == 0) cluster_.failed("no queue was untouched; raise --queues");
    const uint64_t left = cluster_.counters("leased").leased;
    if (left == 0 || left != leased->sent())
        cluster_.failed(fmt::format("{} of {} leases are left", left, leased->sent()));
}

void GrowJob::add_loads() {
    for (uint32_t i = 0; i < options_.queues && cluster_.good(); ++i) {
        cli::LoadOptions load;
        load.queue = queue_name(loads_.size());
        load.size_bytes = options_.size_bytes;
        load.sends_per_second = static_cast<double>(options_.rate) / options_.queues / batch;
        load.batch = batch;
        load.in_flight = 256;
        load.producers = 1;
        load.consumers = 2;
        const auto avoided = loads_.empty() ? std::nullopt : std::optional(wiped);
        if (cli::Load* added = cluster_.add_load(std::move(load), avoided)) loads_.push_back(added);
    }
    cluster_.host().run_for(Duration::seconds(1));
}

void GrowJob::drop_loads(size_t kept) {
    for (; loads_.size() > kept; loads_.pop_back()) loads_.back()->stop_sending();
}

// Returns one for each load.
std::vector<GrowJob::Place> GrowJob::places() {
    std::vector<Place> places(loads_.size());
    const std::optional<wire::Response> cluster = cluster_.ask("", wire::ClusterStatusRequest{});
    for (size_t i = 0; i < places.size() && cluster; ++i) {
        const std::optional<wire::Response> queue = cluster_.ask(queue_name(i), wire::QueueStatusRequest{});
        for (const auto& group : std::get<wire::ClusterStatusResponse>(cluster->body).groups) {
            if (!queue || group.id != queue->group) continue;
            places[i] = {group.id, group.term, {}};
            for (const auto& replica : group.replicas) places[i].replicas.push_back(replica.node);
        }
    }
    return places;
}

// The p99 and the silence are those of the worst queue.
void GrowJob::phase(const char* name, void (GrowJob::*change)()) {
    if (!cluster_.good()) return;
    const std::vector<Place> before = places();
    const int64_t began_ns = cluster_.host().now_ns();
    for (cli::Load* load : loads_) load->begin_measuring();
    if (change != nullptr) (this->*change)();
    cluster_.members().pass_time(began_ns + Duration::seconds(options_.seconds).ns);
    const double seconds = static_cast<double>(cluster_.host().now_ns() - began_ns) / 1e9;
    uint64_t messages = 0;
    uint64_t p99_ns = 0;
    Duration silence;
    for (cli::Load* load : loads_) {
        load->end_measuring();
        messages += load->measured();
        p99_ns = std::max(p99_ns, load->latency_ns().quantile(990'000));
        silence = std::max(silence, load->longest_silence());
    }
    const auto rate = static_cast<uint64_t>(static_cast<double>(messages) / seconds);
    const std::vector<Place> after = places();
    size_t untouched = 0;
    uint64_t their_p99_ns = 0;
    for (size_t i = 0; i < loads_.size(); ++i) {
        if (before[i] != after[i] || (i == 0 && change == &GrowJob::wipe)) continue;
        ++untouched;
        their_p99_ns = std::max(their_p99_ns, loads_[i]->latency_ns().quantile(990'000));
    }
    fmt::print("{:<20}{:>8.1f}{:>8}{:>8}{:>9.1f}{:>12}{:>11}{:>14}\n", name, seconds,
               options_.rate * loads_.size() / options_.queues, rate, static_cast<double>(p99_ns) / 1e6,
               silence.to_milliseconds(), untouched,
               untouched == 0 ? "-" : fmt::format("{:.1f}", static_cast<double>(their_p99_ns) / 1e6));
    std::fflush(stdout);
    if (change != nullptr && change != &GrowJob::cut_a_zone) untouched_by_changes_ += untouched;
    if (first_p99_ns_ == 0) first_p99_ns_ = p99_ns;
    if (cluster_.good()) judge(name, change == &GrowJob::cut_a_zone, rate, their_p99_ns);
}

void GrowJob::judge(const char* name, bool cut, uint64_t rate, uint64_t untouched_p99_ns) {
    const uint64_t asked = options_.rate * loads_.size() / options_.queues;
    const bool strict = options_.judge_speed && !cut;
    const uint64_t least = strict ? asked * 9 / 10 : std::min<uint64_t>(asked, options_.rate) / 4;
    if (rate < least) cluster_.failed(fmt::format("{}: {} messages a second are less than {}", name, rate, least));
    if (!strict || untouched_p99_ns <= std::max<uint64_t>(2 * first_p99_ns_, 20'000'000)) return;
    cluster_.failed(fmt::format("{}: the p99 of an untouched queue is more than twice that of the first phase", name));
}

void GrowJob::join() {
    for (uint32_t node = LoadedCluster::founders + 1; node <= hosts; ++node) {
        cluster_.expect(cluster_.members().begin({FaultClass::join, 0, node}, cluster_.limit_ns()));
    }
    if (cluster_.expect(cluster_.members().await_spread(cluster_.limit_ns()))) {
        cluster_.expect(cluster_.members().await_rest(cluster_.limit_ns()));
    }
}

// Lets another process remove the folder. That takes some 80 ms, which the clients in this one would count as latency.
void GrowJob::remove_aside(const std::string& folder) {
    os::ChildOptions command;
    command.program = "rm";
    command.arguments = {"-rf", "--", folder};
    bool removed = false;
    const auto child =
        os::ChildProcess::start(cluster_.host().os(), command, [&](os::ChildExit how) { removed = how.ok(); });
    if (child) cluster_.host().run_until([&] { return !(*child)->running(); }, Duration::seconds(60));
    if (!removed) cluster_.failed(folder + " cannot be removed");
}

// The node writes into files that are gone, until it stops by itself or its machine is restarted.
void GrowJob::wipe() {
    NodeProcesses& nodes = cluster_.nodes();
    nodes.expect_end(wiped);
    nodes.halt(wiped);  // or it might make a file in a folder that is about to be removed
    remove_aside(cluster_.files().data_folder(wiped));
    nodes.go_on(wiped);
    cluster_.host().run_for(Duration::milliseconds(500));
    nodes.take_down(wiped);
    nodes.expect_end(wiped, false);
    const bool begun = cluster_.expect(cluster_.members().begin({FaultClass::wipe, 0, wiped}, cluster_.limit_ns()));
    nodes.bring_up(wiped);
    if (begun) cluster_.expect(cluster_.members().await_rest(cluster_.limit_ns()));
}

// Packets vanish, also those of clients. The cut lasts until all have noticed it, and the phase twice as long.
void GrowJob::cut_a_zone() {
    const Duration length = Duration::seconds(std::max<int64_t>(5, options_.seconds));
    sim::Fault cut;
    cut.kind = sim::FaultKind::partition;
    cut.a = {host_name(LoadedCluster::zones), host_name(2 * LoadedCluster::zones)};
    if (!cluster_.expect(cluster_.hosts().set_links(links_under({&cut}, host_names(hosts))))) return;
    cluster_.host().run_for(length);
    std::vector<uint64_t> before;
    for (const cli::Load* load : loads_) before.push_back(load->measured());
    const auto all_go_on = [&] {
        return std::ranges::equal(loads_, before,
                                  [](const cli::Load* load, uint64_t then) { return load->measured() > then; });
    };
    if (!cluster_.host().run_until(all_go_on, Duration::seconds(20)))
        cluster_.failed("a queue stands still without the zone");
    cluster_.expect(cluster_.hosts().set_links({}));
    cluster_.host().run_for(length);
    cluster_.expect(cluster_.members().await_rest(cluster_.limit_ns()));
}

// Returns the files of messages and snapshots on the hosts of the founders.
std::vector<std::string> files_of_founders(const ClusterFiles& files) {
    std::vector<std::string> paths;
    for (uint32_t node = 1; node <= LoadedCluster::founders; ++node) {
        for (const char* folder : {"/bodies", "/snapshots"}) {
            std::error_code gone;  // a running node may remove a folder meanwhile
            std::filesystem::recursive_directory_iterator at(files.data_folder(node) + folder, gone);
            for (; !gone && at != end(at); at.increment(gone)) {
                if (!at->is_directory(gone)) paths.push_back(at->path().string());
            }
        }
    }
    return paths;
}

void GrowJob::leave() {
    // The second host has got its replicas by snapshots at least.
    const auto has_files = [this] { return !files_of_founders(cluster_.files()).empty(); };
    if (!cluster_.host().run_until(has_files, Duration::seconds(30))) cluster_.failed("no node has anything to erase");
    for (uint32_t node = 1; node <= LoadedCluster::founders && cluster_.good(); ++node) {
        cluster_.expect(cluster_.members().begin({FaultClass::drain, 0, node}, cluster_.limit_ns()));
    }
    if (!cluster_.good() || !cluster_.expect(cluster_.members().await_rest(cluster_.limit_ns()))) return;
    for (const std::string& path : files_of_founders(cluster_.files()))
        cluster_.failed("a node that has left keeps " + path);
}

}  // namespace

void run_grow_job(LoadedCluster& cluster, const GrowOptions& options) { GrowJob(cluster, options).run(); }

}  // namespace quern::harness::chaos
