// The load generator of bench/peers/run: runs one workload against one system and prints one JSON object.
#include <fmt/format.h>
#include <rapidjson/stringbuffer.h>
#include <rapidjson/writer.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <csignal>

#include "bench/peers/load/workloads.h"

namespace peers {
namespace {

constexpr const char* usage = R"(Usage: load SYSTEM WORKLOAD --ports PORT,... [OPTION VALUE]...

SYSTEM is quern, sqs, rabbitmq, nats or redis, on 127.0.0.1. The first two need the program `quern` on the PATH and
the administrator's secret in the file QUERN_SECRET_FILE; sqs also needs --sqs-ports. With one port, they use
that node even if it does not lead.

  send    sends for --warmup-ms (500) and --measure-ms (2000); latency ends at the acknowledgement
  cycle   also receives and deletes; latency ends at the receiver
  steady  a cycle at --rate whose receivers leave --backlog (0) messages waiting. Latency runs from when a send was
          due to its acknowledgement. Writes the line `measuring` to stderr after the warm-up
  flow    sends, receives and deletes --count messages
  fill    creates --queue and sends --count (100000) messages
  drain   receives and deletes the messages of a fill with the same --queue, --count and --size

  --in-flight 256  --batch 1  --rate 0 (unlimited)  --size 1024  --receivers 4  --prefetch 256
  --subscribers N  for send and cycle on quern and rabbitmq: publishes to N queues, each with one receiver; a cycle
                   counts deliveries
  --queues N       on quern and rabbitmq: sends to N queues in turn, which the receivers share out
  --queue NAME     a queue with a name is not deleted at the end
  --pids PID,...   servers whose CPU time and writes are counted
  --data FOLDER    a folder on the disk whose flushes are counted

CPU time and flushes are per message; `written` is the bytes that one of three servers writes per byte of a body.
Exit status: 0 done, 1 a request or check failed, 2 wrong usage.
)";

const std::map<std::string_view, std::unique_ptr<Backend> (*)(const Options&)> systems = {{"quern", make_quern},
                                                                                          {"sqs", make_quern},
                                                                                          {"rabbitmq", make_rabbitmq},
                                                                                          {"nats", make_nats},
                                                                                          {"redis", make_redis}};

uint64_t to_number(std::string_view name, std::string_view text) {
    uint32_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc() || end != text.data() + text.size())
        fail(fmt::format("{}: '{}' is no number", name, text));
    return number;
}

void set_option(Options& options, std::string_view name, std::string_view value) {
    const std::map<std::string_view, uint64_t*> numbers = {
        {"--in-flight", &options.in_flight}, {"--batch", &options.batch},
        {"--receivers", &options.receivers}, {"--prefetch", &options.prefetch},
        {"--size", &options.size},           {"--count", &options.count},
        {"--rate", &options.rate},           {"--subscribers", &options.subscribers},
        {"--queues", &options.spread},       {"--backlog", &options.backlog},
        {"--warmup-ms", &options.warmup_ms}, {"--measure-ms", &options.measure_ms}};
    const std::map<std::string_view, std::vector<uint64_t>*> lists = {
        {"--ports", &options.ports}, {"--sqs-ports", &options.sqs_ports}, {"--pids", &options.pids}};
    if (name == "--queue") {
        options.queue = value;
        options.keeps_queue = true;
    } else if (name == "--data") {
        options.data = value;
    } else if (numbers.contains(name)) {
        *numbers.at(name) = to_number(name, value);
    } else if (lists.contains(name)) {
        for (size_t start = 0, end = 0; end != value.npos; start = end + 1) {
            end = value.find(',', start);
            lists.at(name)->push_back(to_number(name, value.substr(start, end - start)));
        }
    } else {
        fail(fmt::format("unknown option {}", name));
    }
}

Options to_options(const std::vector<std::string_view>& words) {
    if (words.size() < 2 || words.size() % 2 != 0) fail("expected a system, a workload, and options with values");
    Options options;
    options.system = words[0];
    options.workload = words[1];
    options.queue = fmt::format("bench{}", getpid());
    for (size_t i = 2; i < words.size(); i += 2) set_option(options, words[i], words[i + 1]);

    if (!systems.contains(options.system)) fail("unknown system " + options.system);
    if (std::ranges::count(std::array{"send", "cycle", "steady", "flow", "fill", "drain"}, options.workload) == 0) {
        fail("unknown workload " + options.workload);
    }
    if (options.ports.empty()) fail("--ports is required");
    if (options.system == "sqs" && options.sqs_ports.size() != options.ports.size()) {
        fail("--sqs-ports must list as many ports as --ports");
    }
    if (options.queue.empty() || !std::ranges::all_of(options.queue, [](unsigned char c) { return std::isalnum(c); })) {
        fail("--queue takes letters and digits");
    }
    if (options.size < 32) fail("--size must be at least 32, for a message's id and send time");
    if (options.batch == 0 || options.in_flight < options.batch) fail("--batch must be from 1 to --in-flight");
    if (std::min({options.receivers, options.prefetch, options.count, options.measure_ms}) == 0) {
        fail("--receivers, --prefetch, --count and --measure-ms must be at least 1");
    }
    if (options.workload == "steady" && options.rate == 0) fail("steady needs --rate");
    if (options.workload != "steady" && options.backlog != 0) fail("--backlog needs steady");
    if (options.subscribers + options.spread == 0) return options;
    if (options.system != "quern" && options.system != "rabbitmq")
        fail("--subscribers and --queues need quern or rabbitmq");
    if (options.subscribers == 0) return options;
    if (options.spread != 0) fail("--subscribers and --queues exclude each other");
    if (options.workload != "send" && options.workload != "cycle") fail("--subscribers needs send or cycle");
    options.receivers = options.subscribers;
    return options;
}

void print(const Figures& figures, const std::string& error) {
    rapidjson::StringBuffer text;
    rapidjson::Writer writer(text);
    writer.SetMaxDecimalPlaces(4);
    writer.StartObject();
    for (const auto& [name, value] : figures.numbers) {
        writer.Key(name.c_str());
        writer.Double(value);
    }
    if (!figures.max_us_by_second.empty()) {
        writer.Key("max_us_by_second");
        writer.StartArray();
        for (const double us : figures.max_us_by_second) writer.Uint64(uint64_t(us));
        writer.EndArray();
    }
    if (!error.empty()) {
        writer.Key("error");
        writer.String(error.c_str());
    }
    writer.EndObject();
    fmt::print("{}\n", text.GetString());
}

}  // namespace
}  // namespace peers

int main(int argc, char** argv) {
    using namespace peers;
    Options options;
    try {
        options = to_options({argv + 1, argv + argc});
    } catch (const std::runtime_error& error) {
        fmt::print(stderr, "load: {}\n\n{}", error.what(), usage);
        return 2;
    }
    std::signal(SIGPIPE, SIG_IGN);
    Figures figures;
    try {
        run_workload(options, *systems.at(options.system)(options), figures);
    } catch (const std::exception& error) {
        print(figures, error.what());
        return 1;
    }
    print(figures, "");
    return 0;
}
