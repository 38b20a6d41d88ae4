// quern dev [add|remove]
#include <fmt/format.h>

#include <cstdio>
#include <cstdlib>

#include "system/base/development_key.h"
#include "system/cli/command.h"
#include "system/cli/dev/dev_changes.h"
#include "system/cli/dev/dev_lock.h"
#include "system/cli/dev/dev_session.h"
#include "system/cli/dev/main_job.h"
#include "system/cli/local_console.h"
#include "system/cli/output.h"

namespace quern::cli {

namespace {

struct DevOptions {
    DevRequest request{.directory = "quern-data", .nodes = 0, .port = 0};
    std::string once;
    uint32_t node = 0;  // to remove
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

Result<int> dev(const GlobalOptions& global, const DevOptions& options) {
    std::optional<MainJobInput> input;
    if (!options.once.empty()) {
        Result<MainJobInput> opened = open_main_job_input(options.once);
        if (!opened) return fail(std::move(opened.error()));
        input = std::move(*opened);
    }
    const bool quiet = global.json;
    Result<std::unique_ptr<DevSession>> session = DevSession::start(options.request, quiet);
    if (!session) return fail(std::move(session.error()));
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
                                         "first port (each node uses three), default 7400; cannot be changed later")
                            ->check(CLI::Range(1, 65000));
    command->add_option("--region", options->request.region,
                        "SQS region whose queues need no region prefix; default us-east-1; cannot be changed later");
    CLI::Option* once =
        command->add_option("--once", options->once, "send, receive and delete each line of FILE, then stop")
            ->type_name("FILE");
    add->add_option("--port", options->request.port,
                    "first of its three ports; default: after those of the other nodes")
        ->check(CLI::Range(1, int{dev_first_port_max}));
    add->excludes(nodes)->excludes(once);
    take->add_option("node", options->node, "as `quern cluster status` shows it")->required();
    take->excludes(nodes)->excludes(once)->excludes(port);
    // The action of a command would replace that of a command below it, so one action serves all three.
    commands.run(command, [options, add, take](const GlobalOptions& global) {
        const DevRequest& request = options->request;
        if (add->parsed()) return add_dev_node(global, request.directory, request.port);
        if (take->parsed()) return remove_dev_node(global, request.directory, NodeId(options->node));
        return dev(global, *options);
    });
}

}  // namespace quern::cli
