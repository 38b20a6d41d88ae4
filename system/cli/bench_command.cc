// quern bench
#include <fmt/format.h>

#include <cstdio>

#include "system/cli/bench_queues.h"
#include "system/cli/bench_run.h"
#include "system/cli/command.h"
#include "system/cli/session.h"

namespace quern::cli {

// An option that is ignored could put much more load on a cluster than was meant.
static void check_options_apply(const CLI::App& command, const std::string& operation) {
    for (const CLI::Option* option : command.parse_order()) {
        const std::string name = option->get_name();
        if (name == "--operation" || name == "--in-flight" || (name == "--queues") == (operation == "create")) continue;
        throw CLI::ValidationError(name + " does not apply to --operation " + operation);
    }
}

// A rate may have a fraction, so it is read in millionths.
static Result<std::string> typed_send_rate(const std::string& text) {
    const Result<uint64_t> millionths = parse_millionths(without_per_second(text));
    if (millionths && *millionths > 0) return fmt::format("{}e-6", *millionths);
    return fail(ErrorCode::invalid_argument, "must be a number above zero, such as 0.5, 200 or 10k");
}

void add_bench_command(CLI::App& app, Commands& commands) {
    auto options = std::make_shared<BenchOptions>();
    CLI::App* command = commands.add(app, "bench", "Benchmark a cluster, using a separate queue",
                                     "  quern bench\n"
                                     "  quern bench --operation send --in-flight 1 --size 1KiB\n"
                                     "  quern bench --operation cycle --in-flight 64 --seconds 30 --verify --json\n"
                                     "  quern bench --operation create --queues 10000\n");
    command->add_option("--operation", options->operation, "what to measure: send, receive, cycle, or create (queues)")
        ->check(CLI::IsMember({"send", "receive", "cycle", "create"}))
        ->capture_default_str();
    command->add_option("--in-flight", options->in_flight, "concurrent requests")
        ->check(CLI::Range(1, 4096))
        ->capture_default_str();
    add_bytes(command, "--size", options->size_bytes, "message body size; default 1KiB")
        ->type_name(size_range({0, limits::message_bytes_max}));
    command->add_option("--producers", options->producers, "number of sending clients")
        ->check(CLI::Range(1, 256))
        ->capture_default_str();
    command->add_option("--consumers", options->consumers, "number of receiving clients")
        ->check(CLI::Range(1, 256))
        ->capture_default_str();
    rewrite_option(
        command->add_option("--rate", options->sends_per_second, "sends per second, evenly spaced; default: unlimited")
            ->type_name("N/s"),
        typed_send_rate);
    takes_duration(
        command->add_option("--seconds", options->seconds, "how long to measure, after a one-second warm-up"), 1000,
        {1000, 86'400'000})
        ->capture_default_str();
    command->add_option("--batch", options->batch, "messages per send")
        ->check(CLI::Range(1, 1000))
        ->capture_default_str();
    command->add_option("--receive-batch", options->receive_batch, "maximum messages per receive")
        ->check(CLI::Range(1, 1000))
        ->capture_default_str();
    command->add_option("--queues", options->queues, "number of queues for `create`; they are not deleted afterwards")
        ->check(CLI::Range(size_t{1}, limits::queues_max))
        ->capture_default_str();
    command
        ->add_option("--partitions", options->partitions,
                     "maximum partitions of the queue; at most one is added per minute")
        ->check(CLI::Range(size_t{1}, limits::parts_max))
        ->capture_default_str();
    command
        ->add_option("--groups", options->groups, "use a FIFO queue and send round-robin to this many message groups")
        ->check(CLI::Range(1, 100'000'000));
    command->add_option("--backlog", options->backlog, "messages to keep waiting in the queue during a cycle")
        ->check(CLI::Range(0, 100'000'000));
    command->add_flag("--verify", options->verify,
                      "afterwards, receive all acknowledged messages; fail if any is missing or duplicated");
    command->parse_complete_callback([options, command] { check_options_apply(*command, options->operation); });
    commands.run(command, [options](const GlobalOptions& global) -> Result<int> {
        Result<std::unique_ptr<Session>> session = Session::open(global);
        if (!session) return fail(std::move(session.error()));
        (*session)->catch_interrupts();
        if (options->operation == "create") return run_queue_bench(**session, *options, global);
        return run_bench(**session, *options, global);
    });
}

}  // namespace quern::cli
