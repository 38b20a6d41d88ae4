// quern dev [add|remove]
#include <fmt/format.h>

#include <cstdio>
#include <cstdlib>

#include "system/base/development_key.h"
#include "system/cli/command.h"
#include "system/cli/dev/dev_changes.h"
#include "system/cli/dev/dev_lock.h"
#include "system/cli/dev/dev_session.h"
#include "system/cli/dev/emulator_command.h"
#include "system/cli/dev/main_job.h"
#include "system/cli/local_console.h"
#include "system/cli/output.h"

namespace quern::cli {

namespace {

struct DevOptions {
    DevRequest request{.directory = "quern-data", .nodes = 0, .port = 0};
    std::string once;
    uint32_t node = 0;  // to remove
    std::optional<std::string> queues;
    bool emulator = false;
    std::string listen = "127.0.0.1";
    std::string account;
    bool ignores_policies = false;
};

// Returns the name by which this program was called. The script of a checkout sets it.
std::string program_name() {
    const char* name = std::getenv("QUERN_COMMAND");
    return name == nullptr ? "quern" : name;
}

// Every SDK of AWS reads these variables. Older ones do not know AWS_ENDPOINT_URL, so the lines name it.
void print_sqs_lines(const DevCluster& cluster, bool has_key) {
    const std::string secret =
        has_key ? std::string(development_key::secret) : fmt::format("$(cat '{}')", cluster.secret_file());
    fmt::print(R"lines(Or as Amazon SQS:
  export AWS_ENDPOINT_URL=http://{0} AWS_DEFAULT_REGION={3} AWS_REGION={3}
  export AWS_ACCESS_KEY_ID={2} AWS_SECRET_ACCESS_KEY={1}
  aws --endpoint-url $AWS_ENDPOINT_URL sqs create-queue --queue-name jobs
  python3 -c "import boto3; print(boto3.client('sqs', endpoint_url='$AWS_ENDPOINT_URL').list_queues())"
  node -e "new (require('@aws-sdk/client-sqs').SQS)().listQueues().then(console.log)"
  curl --aws-sigv4 aws:amz:{3}:sqs -u {2}:$AWS_SECRET_ACCESS_KEY $AWS_ENDPOINT_URL -d Action=ListQueues

)lines",
               cluster.sqs_endpoint(cluster.members().front()).to_string(), secret,
               has_key ? development_key::id : "admin", cluster.region.empty() ? "us-east-1" : cluster.region);
}

void print_welcome(DevSession& session, bool default_directory, const std::string& console) {
    const DevCluster& cluster = session.cluster();
    const bool has_key = session.has_development_key();
    const std::string endpoints = endpoints_text(cluster);
    std::string pages;
    for (const uint32_t node : cluster.members()) {
        pages += fmt::format("{}http://{}/metrics", pages.empty() ? "" : " ", cluster.admin_endpoint(node).to_string());
    }
    fmt::print("Quern runs: {} nodes, healthy after {}\n", cluster.members().size(),
               duration_text(session.startup_time().to_milliseconds()));
    fmt::print("  endpoints  {}\n  data       {}\n  metrics    {}\n  console    {}\n\n", endpoints, cluster.directory,
               pages, console);
    fmt::print("Try in another terminal{}:\n", default_directory ? ", in the same directory" : "");
    if (!default_directory) {
        fmt::print("  export QUERN_ENDPOINTS={} QUERN_SECRET_FILE='{}'\n", endpoints, cluster.secret_file());
    }
    const std::string program = program_name();
    fmt::print("  {0} queue create jobs && {0} send jobs 'hello'\n  {0} receive jobs --delete\n\n", program);
    print_sqs_lines(cluster, has_key);
    fmt::print("Ctrl-C stops it; the messages stay.\n");
    std::fflush(stdout);
}

Result<QueuesFile> declared_queues(const DevOptions& options) {
    return options.queues ? read_queues_file(*options.queues) : QueuesFile{};
}

Result<void> create_declared_queues(DevSession& session, const QueuesFile& file, bool quiet) {
    const ApplyReport report =
        apply_queues(file, [&](wire::Request request) { return session.ask(std::move(request)); });
    if (report.error) return fail(*report.error);
    if (!quiet && !report.empty()) fmt::print("queues of {}: {}\n", file.name, summary_of(report));
    return {};
}

Result<int> emulate(const GlobalOptions& global, const DevOptions& options, const CLI::App& command) {
    const DevRequest& request = options.request;
    const Result<Endpoint> sqs =
        emulator_address(options.listen, command.count("--port") > 0 ? std::optional(request.port) : std::nullopt);
    if (!sqs) return fail(sqs.error());
    Result<QueuesFile> queues = declared_queues(options);
    if (!queues) return fail(std::move(queues.error()));
    const std::string directory = command.count("--data") > 0 ? request.directory : "";
    queues->enforces_policies = !options.ignores_policies;
    const EmulatorSettings settings{*sqs, request.region, options.account, options.ignores_policies};
    return run_emulator({settings, directory, std::move(*queues)}, global.json);
}

// Returns what is wrong with options whose range depends on others; empty if nothing is.
std::string_view misuse_of_dev(const DevOptions& options, const CLI::App& command) {
    const DevRequest& request = options.request;
    if (options.emulator && request.nodes > 1) return "--nodes: an emulator is a single node";
    if (!options.emulator && command.count("--port") > 0 && (request.port == 0 || request.port > 65000))
        return "--port: must be from 1 to 65000; only an emulator can choose a free port";
    if (options.once == "-" && options.queues == "-") return "--once and --queues cannot both read standard input";
    return {};
}

// Returns the option --emulator.
CLI::Option* add_emulator_options(CLI::App* command, const std::shared_ptr<DevOptions>& options) {
    CLI::Option* emulator = command->add_flag(
        "--emulator", options->emulator,
        "stand in for Amazon SQS and SNS in tests: one node, any credentials, and no data kept unless --data is given");
    command->add_option("--listen", options->listen, "the emulator's IP address; 0.0.0.0 in a container")
        ->capture_default_str()
        ->type_name("ADDRESS")
        ->needs(emulator);
    command->add_option("--account", options->account, "the emulator's AWS account; default 000000000000")
        ->type_name("DIGITS")
        ->needs(emulator);
    command
        ->add_flag("--ignore-policies", options->ignores_policies,
                   "the emulator records queue and topic policies, but does not enforce them")
        ->needs(emulator);
    command
        ->add_option_function<std::string>(
            "--queues", [options](const std::string& path) { options->queues = path; },
            "create and update these queues at start; see `quern queue apply --help`")
        ->type_name("FILE");
    return emulator;
}

Result<int> dev(const GlobalOptions& global, const DevOptions& options) {
    const Result<QueuesFile> queues = declared_queues(options);
    if (!queues) return fail(queues.error());
    std::optional<MainJobInput> input;
    if (!options.once.empty()) {
        Result<MainJobInput> opened = open_main_job_input(options.once);
        if (!opened) return fail(std::move(opened.error()));
        input = std::move(*opened);
    }
    const bool quiet = global.json;
    Result<std::unique_ptr<DevSession>> session = DevSession::start(options.request, quiet);
    if (!session) return fail(std::move(session.error()));
    if (Result<void> created = create_declared_queues(**session, *queues, quiet); !created) {
        (*session)->stop();
        return fail(std::move(created.error()));
    }
    if (input) {
        Result<int> status = run_main_job(**session, *input, quiet);
        (*session)->stop();
        return status;
    }
    const DevLock lock((*session)->cluster());
    lock.mark_running();
    LocalConsole console((*session)->env(), {"127.0.0.1", 0}, (*session)->client_options());
    const Result<std::string> link = console.start();
    print_welcome(**session, options.request.directory == "quern-data", link ? *link : link.error().to_string());
    Result<void> watched = (*session)->watch();
    fmt::print("\nstopping\n");
    std::fflush(stdout);
    (*session)->stop();
    if (!watched) return fail(std::move(watched.error()));
    fmt::print("stopped; `{} dev` starts it again with all messages\n", program_name());
    return 0;
}

}  // namespace

void add_dev_command(CLI::App& app, Commands& commands) {
    auto options = std::make_shared<DevOptions>();
    CLI::App* command =
        commands.add(app, "dev", "Run a cluster on this machine, until Ctrl-C",
                     "  quern dev\n"
                     "  quern dev --data /tmp/try --nodes 1 --port 7500\n"
                     "  quern dev --emulator --queues queues.toml    SQS at http://127.0.0.1:9324\n"
                     "  quern dev --emulator --port 0 --json         prints its port when it is ready\n"
                     "  quern dev --once words.txt   send, receive and delete each line, kill a leader\n"
                     "                               half-way, check that nothing is lost, stop\n"
                     "  quern dev add                in another terminal: add a node\n"
                     "  quern dev remove 1           remove a node\n");
    CLI::App* add = commands.add(*command, "add", "Add a node to the cluster that `quern dev` runs",
                                 "  quern dev add\n  quern dev add --data /tmp/try --port 7600\n");
    CLI::App* take = commands.add(*command, "remove", "Drain one of its nodes and erase it", "  quern dev remove 1\n");
    for (CLI::App* each : {command, add, take}) {
        each->add_option("--data", options->request.directory, "directory for all of its data")
            ->capture_default_str()
            ->type_name("DIR");
    }
    CLI::Option* nodes = command
                             ->add_option("--nodes", options->request.nodes,
                                          "number of nodes, 1 to 7, default 3; change it later with `add` and `remove`")
                             ->check(CLI::Range(1u, dev_nodes_max));
    CLI::Option* port = command
                            ->add_option("--port", options->request.port,
                                         "first port (each node uses three), default 7400; cannot be changed later. "
                                         "With --emulator: the SQS port, default 9324; 0: any free one")
                            ->check(CLI::Range(0, 65535));
    command->add_option("--region", options->request.region,
                        "SQS region whose queues need no region prefix; default us-east-1; cannot be changed later. "
                        "An emulator without it has the same queues in all regions");
    CLI::Option* once =
        command->add_option("--once", options->once, "send, receive and delete each line of FILE, then stop")
            ->type_name("FILE");
    CLI::Option* emulator = add_emulator_options(command, options)->excludes(once);
    for (CLI::App* each : {add, take}) each->excludes(emulator)->excludes(command->get_option("--queues"));
    add->add_option("--port", options->request.port,
                    "first of its three ports; default: after those of the other nodes")
        ->check(CLI::Range(1, int{dev_first_port_max}));
    add->excludes(nodes)->excludes(once);
    take->add_option("node", options->node, "as `quern cluster status` shows it")->required();
    take->excludes(nodes)->excludes(once)->excludes(port);
    // The action of a command would replace that of a command below it, so one action serves all three.
    commands.run(command, [options, command, add, take](const GlobalOptions& global) -> Result<int> {
        if (const std::string_view misuse = misuse_of_dev(*options, *command); !misuse.empty()) {
            print_usage_error(std::string(misuse), "quern dev --help", global.json);
            return 2;
        }
        const DevRequest& request = options->request;
        if (add->parsed()) return add_dev_node(global, request.directory, request.port);
        if (take->parsed()) return remove_dev_node(global, request.directory, NodeId(options->node));
        return options->emulator ? emulate(global, *options, *command) : dev(global, *options);
    });
}

}  // namespace quern::cli
