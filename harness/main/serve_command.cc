// `quern-sim serve`: the gateway of `quern-sim test` without workers, for the fixtures of a user's own tests.
#include <algorithm>
#include <cstdio>
#include <memory>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "harness/gateway/gateway.h"
#include "harness/gateway/queues/create_queues.h"
#include "harness/main/commands.h"
#include "harness/main/topic_options.h"
#include "system/cli/typed_options.h"
#include "system/os/process/signals.h"
#include "system/os/text_file.h"

namespace quern::harness {

namespace {

constexpr size_t served_file_bytes_max = size_t{1} << 20U;

struct ServeArguments {
    uint16_t port = 9324;
    std::vector<std::string> queues;
    std::string queues_file;
    gateway::TopicOptions topics;
    int64_t work_limit_ms = 2000;
    uint64_t seed = 1;
    bool json = false;
};

void print_json_line(const nlohmann::ordered_json& line) {
    std::puts(line.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace).c_str());
}

// Returns the text of a queue file with all queues and topics.
Result<std::string> served_queues(const ServeArguments& arguments) {
    std::string text;
    gateway::DeclaredNames names;
    if (!arguments.queues_file.empty()) {
        Result<std::string> read = os::read_text_file(arguments.queues_file, served_file_bytes_max);
        if (!read) return read;
        text = *read + '\n';
        Result<gateway::DeclaredNames> declared = gateway::declared_names(text, arguments.queues_file);
        if (!declared) return fail(std::move(declared.error()));
        names = std::move(*declared);
    }
    for (const std::string& name : arguments.queues) {
        if (std::ranges::count(names.queues, name) > 0) continue;
        const std::string declaration = gateway::queue_declaration(name);
        if (auto checked = gateway::declared_names(declaration, "--queue"); !checked) {
            return fail(std::move(checked.error()));
        }
        text += declaration;
        names.queues.push_back(name);
    }
    return gateway::topic_declarations(arguments.topics, names).map([&](const std::string& topics) {
        return text + topics;
    });
}

void announce_endpoint(const gateway::Gateway& served, const gateway::DeclaredNames& names, bool json) {
    if (json) {
        nlohmann::ordered_json urls = nlohmann::ordered_json::object();
        for (const std::string& name : names.queues) urls[name] = served.queue_url(name);
        nlohmann::ordered_json arns = nlohmann::ordered_json::object();
        for (const std::string& name : names.topics) arns[name] = gateway::Gateway::topic_arn(name);
        print_json_line({{"endpoint", served.endpoint()},
                         {"port", served.port()},
                         {"region", "us-east-1"},
                         {"queues", urls},
                         {"topics", arns}});
    } else {
        std::printf("A simulated cluster serves SQS and SNS at %s, with any credentials.\n", served.endpoint().c_str());
        for (const std::string& name : names.queues) std::printf("  %s\n", served.queue_url(name).c_str());
        for (const std::string& name : names.topics) std::printf("  %s\n", gateway::Gateway::topic_arn(name).c_str());
        std::puts("Control it with POST /rules, /reset and /advance?by=15m, and GET /rules and /timeline.");
    }
    (void)std::fflush(stdout);
}

Result<void> serve_until_stopped(const ServeArguments& arguments) {
    Result<std::string> queues = served_queues(arguments);
    if (!queues) return fail(std::move(queues.error()));
    const Result<gateway::DeclaredNames> names = gateway::declared_names(*queues, "--topic");
    if (!names) return fail(names.error());
    Result<std::unique_ptr<os::OsEnv>> process = os::OsEnv::open({});
    if (!process) return fail(std::move(process.error()));
    Env env = (*process)->env();
    const os::StopSignals signals(**process, [&process](int) { (*process)->stop(); });
    gateway::Gateway served(env, {.port = arguments.port}, nullptr);
    if (Result<void> listening = served.listen(); !listening) return listening;
    Result<void> begun = served.begin_run({.queues = std::move(*queues),
                                           .work_limit = Duration::milliseconds(arguments.work_limit_ms),
                                           .delivery = consumer::Delivery::concurrent,
                                           .seed = arguments.seed});
    if (!begun) return begun;
    announce_endpoint(served, *names, arguments.json);
    (*process)->run();
    return {};
}

int serve_gateway(const ServeArguments& arguments) {
    const Result<void> served = serve_until_stopped(arguments);
    if (served) return 0;
    const std::string reason = served.error().detail.empty() ? served.error().to_string() : served.error().detail;
    if (arguments.json) {
        print_json_line({{"error", reason}});
    } else {
        (void)std::fprintf(stderr, "quern-sim serve: %s\n", reason.c_str());
    }
    return exit_usage;
}

}  // namespace

void add_serve_command(CLI::App& app, Command& chosen) {
    auto arguments = std::make_shared<ServeArguments>();
    CLI::App* command =
        app.add_subcommand("serve", "Serve SQS and SNS from a simulated cluster, with faults and virtual time");
    command->footer("Example: quern-sim serve --port 0 --json --queue orders");
    command->add_option("--port", arguments->port, "port on 127.0.0.1; 0 picks a free one")->capture_default_str();
    command->add_option("--queue", arguments->queues, "create this queue; may be repeated")->type_name("NAME");
    command
        ->add_option("--queues", arguments->queues_file,
                     "create the queues and topics of a file for `quern queue apply`")
        ->type_name("FILE");
    add_topic_options(*command, arguments->topics);
    CLI::Option* work_limit = command->add_option(
        "--work-limit", arguments->work_limit_ms,
        "how long a silent consumer that holds a message keeps time from being skipped (default 2s)");
    cli::rewrite_option(work_limit->type_name("DURATION"), [](const std::string& text) {
        return cli::plain_digits(parse_duration(text, {1, int64_t{3600} * 1000}));
    });
    command->add_option("--seed", arguments->seed, "seed of the simulated cluster")->capture_default_str();
    command->add_flag("--json", arguments->json, "print one line of JSON when ready");
    command->callback([arguments, &chosen] { chosen = [arguments] { return serve_gateway(*arguments); }; });
}

}  // namespace quern::harness
