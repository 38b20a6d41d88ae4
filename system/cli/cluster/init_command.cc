// quern init
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "system/base/shell_word.h"
#include "system/cli/cluster/cluster_folders.h"
#include "system/cli/command.h"
#include "system/cli/typed_options.h"
#include "system/os/entropy.h"

namespace quern::cli {

namespace {

std::string own_host_name() {
    std::array<char, 256> name{};
    return ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "";
}

// The brackets of an IPv6 address are a pattern to a shell.
std::string endpoints_word(const std::vector<std::string>& endpoints) {
    const std::string text = fmt::format("{}", fmt::join(endpoints, ","));
    return text.find('[') == std::string::npos ? text : shell_word(text);
}

void print_next_steps(const FolderRequest& request, const Folders& folders) {
    const std::string directory = std::filesystem::absolute(request.directory).lexically_normal().string();
    const std::string path = shell_word(directory);
    const bool on_one_machine = std::ranges::all_of(request.hosts, is_loopback);
    fmt::print("{} has a directory for each host, {} TLS.\n\n", directory, folders.encrypted ? "with" : "without");
    fmt::print("{}:\n",
               on_one_machine ? "Start the nodes" : "Copy each directory to its host. Then run there, as root");
    for (const NodeFolder& node : folders.nodes) {
        if (on_one_machine) {
            fmt::print("  quernd --config {}/{}/node.toml &\n", path, node.name);
        } else {
            fmt::print("  install -g quern -m 640 {}/* /etc/quern && systemctl enable --now quern\n", node.name);
        }
    }
    if (!request.join.empty())
        return fmt::print("\n`quern cluster status`, run here or on an initial node, then shows the new nodes.\n");
    if (request.hosts.size() < 3) fmt::print("\nWith fewer than three nodes, all queues stop when one node does.\n");
    std::vector<std::string> endpoints;
    for (const NodeFolder& node : folders.nodes) endpoints.push_back(node.client_endpoint);
    fmt::print("\nTo use the cluster from here:\n  export QUERN_ENDPOINTS={} QUERN_SECRET_FILE={}/admin.secret{}\n",
               endpoints_word(endpoints), path, folders.encrypted ? " QUERN_AUTHORITY=" + path + "/authority.crt" : "");
    fmt::print("  quern cluster status\n\nEach node serves SQS clients, the first at {}\n",
               folders.nodes.front().sqs_url);
    fmt::print("\nKeep {} safe: it gives full control of the cluster. `quern init --join` needs it.\n", directory);
}

Result<int> init(FolderRequest request, bool json) {
    if (request.hosts.empty() && request.join.empty())
        return fail(ErrorCode::invalid_argument, "list the machines with --nodes, or a running node with --join");
    if (request.hosts.empty()) request.hosts = {own_host_name()};
    if (request.data.empty())
        request.data = std::ranges::all_of(request.hosts, is_loopback) ? "data" : FolderRequest{}.data;
    os::SystemEntropy entropy;
    const Result<Folders> folders = write_cluster_folders(request, entropy);
    if (!folders) return fail(folders.error());
    nlohmann::ordered_json made{{"cluster", folders->cluster},
                                {"directory", request.directory},
                                {"hosts", request.hosts},
                                {"tls", folders->encrypted}};
    for (const NodeFolder& node : folders->nodes)
        made["nodes"].push_back(
            {{"directory", node.name}, {"endpoint", node.client_endpoint}, {"sqs_url", node.sqs_url}});
    json ? fmt::print("{}\n", made.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace))
         : print_next_steps(request, *folders);
    return 0;
}

}  // namespace

void add_init_command(CLI::App& app, Commands& commands) {
    auto request = std::make_shared<FolderRequest>();
    request->data.clear();
    CLI::App* command = commands.add(app, "init", "Write configuration, secrets and certificates for each machine",
                                     "  quern init --nodes h1,h2,h3 --zones a,b,c\n"
                                     "  quern init --nodes h4 --zones a --join h1,h2     add a node later\n"
                                     "  quern init --nodes localhost,localhost,localhost --port 8400 --tls\n");
    takes_list(command->add_option("--nodes", request->hosts,
                                   "host names or addresses of the machines; with --join, the default is this machine"))
        ->type_name("HOST,...");
    CLI::Option* join = takes_list(command->add_option("--join", request->join, "hosts of the running cluster to join"))
                            ->type_name("HOST,...");
    takes_list(command->add_option("--zones", request->zones, "the zone of each machine"))->type_name("ZONE,...");
    command->add_option("--port", request->port, "client port; the peer, admin and SQS ports follow 100 apart")
        ->check(CLI::Range(1, int{first_port_max}));
    takes_list(command->add_option("--name", request->extra.names,
                                   "further names or addresses for every certificate, such as a load balancer's"))
        ->type_name("NAME,...");
    command
        ->add_option("--namespace", request->extra.kubernetes_namespace,
                     "Kubernetes namespace, if --nodes names pods; usually \"default\"")
        ->type_name("NAME");
    command->add_option("--directory", request->directory, "output directory")->capture_default_str()->type_name("DIR");
    command->add_option("--data", request->data, "the nodes' data directory; usually /var/lib/quern")->type_name("DIR");
    CLI::Option* tls = command->add_flag("--tls", request->tls, "use TLS even if all hosts are loopback addresses");
    command->add_flag("--unencrypted", request->unencrypted, "disable TLS; safe only on a trusted private network")
        ->excludes(join, tls);
    command->add_flag("--open-admin", request->open_admin, "allow other machines to reach the metrics and the console");
    commands.run(command, [request](const GlobalOptions& global) { return init(*request, global.json); });
}

}  // namespace quern::cli
