#include "harness/testbed/memory_watch.h"

#include <algorithm>

#include <fmt/format.h>

#include "harness/testbed/heap_use.h"

namespace quern::harness {

namespace {

constexpr uint64_t heap_bytes_max = 512u << 20;
constexpr uint64_t one_read_bytes_max = 2 * limits::entry_bytes_max;  // what was asked for, and the entries around it

}  // namespace

void MemoryWatch::look_at(sim::Machine& machine) {
    const sim::ClusterShape& shape = bed_.cluster().shape();
    node::Node* node = bed_.cluster().node_on(machine);
    if (node == nullptr || node_told_) return;
    const balancer::Stats stats = node->balancer() == nullptr ? balancer::Stats{} : node->balancer()->stats();
    // The SQS gateway's sessions do not count, and only the balancer can tell them from the others.
    const bool over = stats.sessions > shape.tables.connections_max;
    if (over && shape.doors) node->balancer()->check_invariants();
    node_told_ = over && !shape.doors;
    if (node_told_) {
        return bed_.found("H4", fmt::format("{} has {} connections of clients; {} are configured", machine.name(),
                                            stats.sessions, shape.tables.connections_max));
    }
    const uint64_t held = stats.memory_bytes;
    node_told_ = held > shape.client_memory_bytes;
    if (node_told_) {
        return bed_.found("H4", fmt::format("{} holds {} bytes for its clients; {} are configured", machine.name(),
                                            held, shape.client_memory_bytes));
    }
    // A single reader may get more than that while there is no other.
    const uint64_t most = std::max(shape.body_read_bytes, one_read_bytes_max);
    const auto read = static_cast<uint64_t>(machine.env().metrics.gauge("body_read_bytes_peak").value);
    node_told_ = read > most;
    if (node_told_) {
        bed_.found(
            "H4", fmt::format("{} has read {} bytes of bodies at a time; {} are the most", machine.name(), read, most));
    }
}

void MemoryWatch::look() {
    for (sim::Machine* machine : bed_.cluster().machines()) look_at(*machine);
    const uint64_t now = heap_bytes();
    if (before_ == 0) before_ = now;
    if (now <= before_ + most_) return;
    const bool told = most_ > heap_bytes_max;
    most_ = now - before_;
    if (told || most_ <= heap_bytes_max) return;
    bed_.found("H4", fmt::format("{} MiB are held since there are hostile clients; {} are the most", most_ >> 20,
                                 heap_bytes_max >> 20));
}

}  // namespace quern::harness
