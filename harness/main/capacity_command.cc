// quern-sim capacity prints the benchmarks of harness/capacity, as tables or as one JSON object.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <memory>
#include <nlohmann/json.hpp>

#include "harness/capacity/calibration.h"
#include "harness/main/commands.h"
#include "system/base/limits.h"
#include "system/cli/typed_options.h"
#include "system/os/text_file.h"

namespace quern::harness {

namespace {

struct CapacityOptions {
    std::string costs_file;
    std::string only;
    std::vector<uint32_t> nodes{3, 6, 12, 24, 48};
    uint32_t queues_per_node = 8;
    capacity::QueueLoad load;
    int64_t window_ms = 200;
    capacity::ResizeRun resize;
    uint64_t seed = 1;
    bool json = false;
};

class CapacityReport {
public:
    CapacityReport(const CapacityOptions& options, capacity::Calibration calibration)
        : options_(options), calibration_(std::move(calibration)) {}

    int run();

private:
    using Json = nlohmann::ordered_json;

    template <typename... Values>
    void line(fmt::format_string<Values...> format, Values&&... values) const {
        if (options_.json) return;
        fmt::print("{}\n", fmt::format(format, std::forward<Values>(values)...));
        std::fflush(stdout);
    }
    static double milliseconds(Duration time) { return static_cast<double>(time.ns) / 1e6; }
    static double ratio(double part, double whole) { return whole > 0 ? part / whole : 0; }
    static Json json_of(const capacity::Latency& latency);
    bool wanted(std::string_view table) const { return options_.only.empty() || options_.only == table; }
    Result<Json> measure(capacity::ThroughputRun run);
    void count(const capacity::Delivery& delivery);
    Result<void> compare_with_real_runs();
    Result<void> scale(bool partitioned);
    Result<void> resize();
    Json resize_phase(const char* name, const capacity::ResizePhase& phase) const;

    const CapacityOptions& options_;
    const capacity::Calibration calibration_;
    capacity::Delivery delivery_;
    Json json_ = Json::object();
};

CapacityReport::Json CapacityReport::json_of(const capacity::Latency& latency) {
    return {{"messages", latency.messages},
            {"p50_ms", milliseconds(latency.p50)},
            {"p99_ms", milliseconds(latency.p99)},
            {"max_ms", milliseconds(latency.longest)}};
}

void CapacityReport::count(const capacity::Delivery& delivery) {
    delivery_.acknowledged += delivery.acknowledged;
    delivery_.lost += delivery.lost;
    delivery_.duplicated += delivery.duplicated;
    delivery_.errors += delivery.errors;
}

// Returns the figures of one run.
Result<CapacityReport::Json> CapacityReport::measure(capacity::ThroughputRun run) {
    run.seed = options_.seed;
    run.window = Duration::milliseconds(options_.window_ms);
    const Result<capacity::Throughput> result = capacity::measure_throughput(calibration_.costs, run);
    if (!result) return fail(result.error());
    count(result->delivery);
    if (result->messages == 0) {
        return fail(ErrorCode::timed_out, "no message was completed within the window; choose a longer --window");
    }
    const auto messages = static_cast<double>(result->messages);
    Json nodes = Json::array();
    Duration busy;
    for (const capacity::NodeUse& node : result->nodes) {
        Json counts = Json::object();
        for (size_t work = 0; work < node.counts.size(); ++work) {
            const double unit = work == static_cast<size_t>(sim::Work::byte) ? 1024 : 1;
            counts[sim::work_names[work]] = static_cast<double>(node.counts[work]) / unit / messages;
        }
        nodes.push_back({{"busy", milliseconds(node.busy) / milliseconds(run.window)},
                         {"replicas", node.replicas},
                         {"leaders", node.leaders},
                         {"work_per_message", counts}});
        busy = busy + node.busy;
    }
    return Json{{"nodes", run.nodes},
                {"groups", run.groups},
                {"queues", run.queues},
                {"partitions", run.partitions},
                {"rate", messages * 1000 / milliseconds(run.window)},
                {"cpu_us_per_message", milliseconds(busy) * 1000 / messages},
                {"busy", milliseconds(busy) / milliseconds(run.window) / run.nodes},
                {"latency", json_of(result->latency)},
                {"by_node", nodes}};
}

Result<void> CapacityReport::compare_with_real_runs() {
    line("\nThree nodes that share a core: real runs, and the same runs simulated");
    line("{:<42}{:>27}{:>27}{:>18}{:>17}", "", "messages/s", "CPU us per message", "p50 ms", "core busy");
    line("{0:<36}{1:>6}{2:>10}{3:>10}{4:>7}{2:>10}{3:>10}{4:>7}{2:>8}{3:>10}{2:>7}{3:>10}", "load", "fitted", "real",
         "simulated", "error");
    json_["calibration"] = Json::array();
    for (const capacity::RealRun& real : calibration_.runs) {
        Result<Json> row = measure(real.same);
        if (!row) return fail(row.error());
        const auto real_rate = static_cast<double>(real.rate);
        const double real_cpu = milliseconds(real.cpu) * 1000;
        const double rate = row->at("rate");
        const double cpu = row->at("cpu_us_per_message");
        line("{:<36}{:>6}{:>10}{:>10.0f}{:>+6.0f}%{:>10.1f}{:>10.1f}{:>+6.0f}%{:>8.2f}{:>10.2f}{:>6.0f}%{:>9.0f}%",
             real.name, real.fitted ? "yes" : "no", real.rate, rate, 100 * (rate / real_rate - 1), real_cpu, cpu,
             100 * (cpu / real_cpu - 1), milliseconds(real.p50), row->at("latency").at("p50_ms").get<double>(),
             real_rate * real_cpu / 1e4, rate * cpu / 1e4);
        (*row)["name"] = real.name;
        (*row)["fitted"] = real.fitted;
        (*row)["real"] = {{"rate", real.rate}, {"cpu_us_per_message", real_cpu}, {"p50_ms", milliseconds(real.p50)}};
        json_["calibration"].push_back(std::move(*row));
    }
    return {};
}

// The partitioned queue gets as many clients as all the queues of the other table together.
Result<void> CapacityReport::scale(bool partitioned) {
    line("\nSimulated throughput of {}; {} producers and {} consumers for each node, {} sends in flight from each",
         partitioned ? "one partitioned queue" : "many queues", options_.queues_per_node, options_.queues_per_node,
         options_.load.in_flight);
    line("{:>5}{:>12}{:>12}{:>11}{:>8}{:>20}{:>7}", "nodes", partitioned ? "partitions" : "queues", "messages/s",
         "of linear", "p99 ms", "CPU us per message", "busy");
    Json rows = Json::array();
    double first_per_node = 0;
    for (const uint32_t nodes : options_.nodes) {
        capacity::ThroughputRun run{.nodes = nodes, .groups = 2 * nodes, .load = options_.load};
        const uint32_t clients = nodes * options_.queues_per_node;
        if (partitioned) {
            run.groups = run.partitions = std::min<uint32_t>(nodes, limits::parts_max);
            run.load.producers = run.load.consumers = clients;
            run.load.in_flight *= clients;
        } else {
            run.queues = clients;
        }
        Result<Json> row = measure(run);
        if (!row) return fail(row.error());
        const double rate = row->at("rate");
        if (rows.empty()) first_per_node = rate / nodes;
        (*row)["of_linear"] = rate / nodes / first_per_node;
        line("{:>5}{:>12}{:>12.0f}{:>10.0f}%{:>8.1f}{:>20.1f}{:>6.0f}%", nodes, run.queues * run.partitions, rate,
             100 * row->at("of_linear").get<double>(), row->at("latency").at("p99_ms").get<double>(),
             row->at("cpu_us_per_message").get<double>(), 100 * row->at("busy").get<double>());
        rows.push_back(std::move(*row));
    }
    json_[partitioned ? "partitions" : "queues"] = std::move(rows);
    return {};
}

CapacityReport::Json CapacityReport::resize_phase(const char* name, const capacity::ResizePhase& phase) const {
    Json json{{"moving_ms", phase.moving.to_milliseconds()}, {"moved_groups", phase.moved_groups}};
    for (const auto& [kind, queues] : {std::pair("untouched", phase.untouched), std::pair("moved", phase.moved)}) {
        const double factor = ratio(milliseconds(queues.during.p99), milliseconds(queues.before.p99));
        json[kind] = {{"queues", queues.count},
                      {"before", json_of(queues.before)},
                      {"during", json_of(queues.during)},
                      {"p99_ratio", factor}};
        if (queues.during.messages == 0) {
            line("{:<7}{:>9.2f}{:>5} {}", name, milliseconds(phase.moving) / 1000, queues.count, kind);
            continue;
        }
        line("{:<7}{:>9.2f}{:>5} {:<10}{:>15.2f}{:>15.2f}{:>7.2f}{:>19.1f}", name, milliseconds(phase.moving) / 1000,
             queues.count, kind, milliseconds(queues.before.p99), milliseconds(queues.during.p99), factor,
             milliseconds(queues.during.longest));
    }
    return json;
}

Result<void> CapacityReport::resize() {
    capacity::ResizeRun run = options_.resize;
    run.seed = options_.seed;
    run.queues = run.nodes * options_.queues_per_node;
    run.size_bytes = options_.load.size_bytes;
    const Result<capacity::Resize> result = capacity::measure_resize(calibration_.costs, run);
    if (!result) return fail(result.error());
    count(result->delivery);
    line("\nSimulated latency while {} nodes join {}, and then {} are drained; {} messages/s, nodes {}% busy",
         run.changed_nodes, run.nodes, run.changed_nodes, result->rate, result->busy_percent);
    line("{:<7}{:>9}{:>16}{:>15}{:>15}{:>7}{:>19}", "phase", "moving s", "queues", "p99 before ms", "p99 during ms",
         "ratio", "longest during ms");
    json_["resize"] = {{"nodes", run.nodes},
                       {"changed_nodes", run.changed_nodes},
                       {"rate", result->rate},
                       {"busy", result->busy_percent / 100.0},
                       {"join", resize_phase("join", result->join)},
                       {"drain", resize_phase("drain", result->drain)}};
    return {};
}

int CapacityReport::run() {
    json_["simulated"] = true;
    json_["seed"] = options_.seed;
    line("These figures are simulated, with CPU costs from {}. A message is sent, received and deleted.",
         options_.costs_file);
    Result<void> done;
    if (wanted("calibration")) done = compare_with_real_runs();
    if (done && wanted("queues")) done = scale(false);
    if (done && wanted("partitions")) done = scale(true);
    if (done && wanted("resize")) done = resize();
    if (!done) {
        fmt::print(stderr, "quern-sim: {}\n", done.error().to_string());
        return exit_failed;
    }
    line("\n{}: {} messages acknowledged, {} lost, {} duplicated, {} failed requests",
         delivery_.good() ? "PASSED" : "FAILED", delivery_.acknowledged, delivery_.lost, delivery_.duplicated,
         delivery_.errors);
    json_["acknowledged"] = delivery_.acknowledged;
    json_["lost"] = delivery_.lost;
    json_["duplicated"] = delivery_.duplicated;
    json_["errors"] = delivery_.errors;
    if (options_.json) fmt::print("{}\n", json_.dump());
    return delivery_.good() ? 0 : exit_failed;
}

int report_capacity(const CapacityOptions& options) {
    Result<capacity::Calibration> calibration =
        os::read_text_file(options.costs_file, 1 << 20).and_then(capacity::calibration_of);
    if (!calibration) {
        fmt::print(stderr, "--costs {}: {}\n", options.costs_file, calibration.error().detail);
        return exit_usage;
    }
    return CapacityReport(options, std::move(*calibration)).run();
}

}  // namespace

void add_capacity_command(CLI::App& app, Command& chosen) {
    auto options = std::make_shared<CapacityOptions>();
    CLI::App* command =
        app.add_subcommand("capacity", "Simulate throughput by cluster size, and latency while nodes join and drain");
    command->footer(
        "Example: quern-sim capacity --costs bench/scaling/costs.json\n"
        "Exit status: 0 passed, 1 a message was lost or duplicated or a run failed, 2 usage error.");
    command->add_option("--costs", options->costs_file, "CPU costs, as bench/scaling/calibrate.sh writes them")
        ->type_name("FILE")
        ->required();
    command->add_option("--only", options->only, "print one table instead of all four")
        ->check(CLI::IsMember({"calibration", "queues", "partitions", "resize"}));
    const auto count = [command](const char* name, auto& value, const char* help, uint32_t least, uint32_t most) {
        return command->add_option(name, value, help)->check(CLI::Range(least, most))->capture_default_str();
    };
    cli::takes_list(count("--nodes", options->nodes, "cluster sizes; the first is the base for linear scaling", 3, 64));
    count("--queues-per-node", options->queues_per_node, "each queue has one producer and one consumer", 2, 32);
    count("--in-flight", options->load.in_flight, "sends in flight from each producer", 1, 256);
    cli::takes_size(command->add_option("--size", options->load.size_bytes, "message body size; default 1KiB"),
                    {8, 16 * 1024});
    cli::takes_duration(command->add_option("--window", options->window_ms,
                                            "simulated time in which throughput is counted; default 200ms"),
                        1, {10, 10'000});
    count("--resize-nodes", options->resize.nodes, "nodes before the resize", 4, 48);
    count("--resize-by", options->resize.changed_nodes, "nodes that join, and nodes that are drained", 1, 4);
    count("--resize-stored", options->resize.stored_messages, "messages to copy with each group", 0, 20'000);
    cli::takes_percent(command->add_option("--resize-busy", options->resize.busy_percent,
                                           "approximate CPU use of the nodes before the resize"),
                       1)
        ->capture_default_str();
    command->add_option("--seed", options->seed, "seed of the runs")->check(CLI::PositiveNumber)->capture_default_str();
    command->add_flag("--json", options->json, "print one JSON object, with the work of each node");
    command->callback([options, &chosen] { chosen = [options] { return report_capacity(*options); }; });
}

}  // namespace quern::harness
