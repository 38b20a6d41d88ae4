// quern-sim scale makes three runs of a large cluster: with few groups, with all groups, and with all queues as well.
// What an idle group or queue costs is the difference between two of them.
#include <cstdio>
#include <memory>

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include "harness/main/commands.h"
#include "harness/main/fast_malloc.h"
#include "harness/run/scale_run.h"
#include "harness/testbed/heap_use.h"
#include "system/base/limits.h"

namespace quern::harness {

namespace {

constexpr uint32_t scale_groups_per_node_max = 16;  // the planner ends those beyond

double idle_events_a_second(const ScaleResult& result) {
    return static_cast<double>(result.idle_events) * 1e9 / static_cast<double>(result.idle_for.ns);
}

std::string spread_text(const std::vector<uint64_t>& sorted) {
    return fmt::format("fewest {}, median {}, most {}", sorted.front(), sorted[sorted.size() / 2], sorted.back());
}

ScaleResult run_and_print(const ScaleShape& shape) {
    fmt::print("{} nodes, {} groups, {} queues\n", shape.nodes, shape.groups, shape.groups + shape.queues);
    std::fflush(stdout);
    ScaleResult result = run_at_scale(shape, [] { return heap_bytes() + small_block_bytes(); });
    const std::string planner =
        result.rested ? fmt::format("came to rest after {} s", result.rested_after.to_milliseconds() / 1000)
                      : "did not come to rest";
    fmt::print("  {} of {} nodes are members; the planner {}; {} operations, {} violations\n", result.joined,
               shape.nodes, planner, result.operations, result.violation_count);
    for (const Violation& v : result.violations) {
        fmt::print("VIOLATION {} at {:.6f}: {}\n", v.invariant, static_cast<double>(v.at_ns) / 1e9, v.text);
    }
    if (!result.good()) return result;
    fmt::print("  replicas of a node: {}\n  links of a node: {}\n", spread_text(result.replicas),
               spread_text(result.links));
    fmt::print("  idle, for each node: {} KiB, {:.1f} events a second\n", result.memory_bytes / shape.nodes / 1024,
               idle_events_a_second(result) / shape.nodes);
    return result;
}

// `more` has `count` more of `what` than `fewer`.
void print_idle_cost(const char* what, uint32_t count, const ScaleResult& fewer, const ScaleResult& more) {
    const double bytes = (static_cast<double>(more.memory_bytes) - static_cast<double>(fewer.memory_bytes)) / count;
    const double events = (idle_events_a_second(more) - idle_events_a_second(fewer)) / count;
    fmt::print("an idle {}: {:.0f} bytes, {:.3f} events a second; for each replica {:.0f} bytes, {:.3f} events\n", what,
               bytes, events, bytes / scale_replication, events / scale_replication);
}

int measure_at_scale(ScaleShape shape) {
    if (shape.groups == 0) shape.groups = 2 * shape.nodes;
    if (shape.groups > scale_groups_per_node_max * shape.nodes) {
        fmt::print(stderr, "--groups: at most {} for each node\n", scale_groups_per_node_max);
        return exit_usage;
    }
    const ScaleResult bare = run_and_print({shape.seed, shape.nodes, scale_groups_min, 0});
    if (!bare.good()) return exit_failed;
    const ScaleResult with_groups = run_and_print({shape.seed, shape.nodes, shape.groups, 0});
    if (!with_groups.good()) return exit_failed;
    const ScaleResult with_queues = shape.queues > 0 ? run_and_print(shape) : with_groups;
    if (!with_queues.good()) return exit_failed;
    print_idle_cost("group", shape.groups - scale_groups_min, bare, with_groups);
    if (shape.queues > 0) print_idle_cost("queue", shape.queues, with_groups, with_queues);
    return 0;
}

}  // namespace

void add_scale_command(CLI::App& app, Command& chosen) {
    auto shape = std::make_shared<ScaleShape>(ScaleShape{.groups = 0, .queues = 10'000});
    CLI::App* scale = app.add_subcommand("scale", "Grow a large cluster, and measure what it costs when idle");
    scale->footer(
        "Example: quern-sim scale --nodes 100\n"
        "Exit status: 0 passed, 1 violation, 2 usage error.");
    scale->add_option("--nodes", shape->nodes, "storage nodes; three form the cluster and the others join")
        ->check(CLI::Range(size_t{scale_founders} + 1, size_t{1000}))  // the balancers' numbers begin behind
        ->capture_default_str();
    scale->add_option("--groups", shape->groups, "data groups, each with a queue; default: two for each node")
        ->check(CLI::Range(size_t{scale_groups_min} + 1, limits::groups_max - 1));
    scale->add_option("--queues", shape->queues, "additional idle queues; 0 skips the third run")
        ->check(CLI::Range(size_t{0}, limits::queues_max / 2 - limits::groups_max))  // one user owns them all
        ->capture_default_str();
    scale->add_option("--seed", shape->seed, "seed of the runs")->check(CLI::PositiveNumber)->capture_default_str();
    scale->callback([shape, &chosen] { chosen = [shape] { return measure_at_scale(*shape); }; });
}

}  // namespace quern::harness
