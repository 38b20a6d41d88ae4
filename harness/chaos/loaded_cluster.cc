#include "harness/chaos/loaded_cluster.h"

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>

#include "harness/chaos/relay_hosts.h"

namespace quern::harness::chaos {

namespace {

constexpr Duration job_step_within = Duration::seconds(120);

// The times are those of a node's default configuration.
RunPlan plan_of_a_job(uint32_t hosts, uint32_t data_groups) {
    RunPlan plan;
    plan.storage_nodes = hosts;
    plan.founders = LoadedCluster::founders;
    plan.zones = LoadedCluster::zones;
    plan.data_groups = data_groups;
    plan.election_ms = 1'000;
    plan.heartbeat_ms = 100;
    QUERN_ASSERT(!small_storage(plan));
    return plan;
}

}  // namespace

LoadedCluster::LoadedCluster(os::OsEnv& os, const JobOptions& options)
    : options_(options), files_{options.folder}, host_(os, options.folder + "/story") {}

int64_t LoadedCluster::limit_ns() const { return host_.now_ns() + job_step_within.ns; }

bool LoadedCluster::expect(const Result<void>& result) {
    if (!result && !host_.interrupted()) failed(result.error().detail);
    return good();
}

bool LoadedCluster::start(uint32_t hosts, uint32_t data_groups) {
    Result<std::unique_ptr<Hosts>> made = options_.abilities.namespaces
                                              ? NamespaceHosts::make(host_.os(), hosts, options_.abilities.network)
                                              : RelayHosts::make(host_.os(), hosts);
    if (!made) return expect(fail(made.error()));
    hosts_ = std::move(*made);
    client_options_.key_id = admin_key_id;
    client_options_.secret = admin_secret;
    for (uint32_t node = 1; node <= hosts; ++node) {
        std::error_code ignored;  // the node says so
        std::filesystem::create_directories(files_.disk_folder(node), ignored);
        client_options_.endpoints.push_back(hosts_->client_endpoint_for_all(node));
    }
    if (!expect(write_cluster_files(files_, *hosts_, plan_of_a_job(hosts, data_groups)))) return false;
    nodes_ = std::make_unique<NodeProcesses>(
        host_, *hosts_, files_, hosts, options_.nodes, [this](uint32_t node, const std::string& how) {
            failed(
                fmt::format("{} {}; its last words:\n{}", host_name(node), how, last_lines(files_.log_file(node), 3)));
        });
    nodes_->start_founders(founders);
    client_ = std::make_unique<client::Client>(host_.client_env(0), client_options_);
    members_ = std::make_unique<MemberChanger>(host_, *hosts_, *nodes_, files_, *client_, founders);
    return expect(members_->await_rest(limit_ns()));
}

std::optional<wire::Response> LoadedCluster::ask(const std::string& queue, wire::Operation operation) {
    wire::Request request;
    request.queue_name = queue;
    request.operation = std::move(operation);
    Result<wire::Response> response = await_answer(host_, *client_, std::move(request), Duration::seconds(30));
    if (response) return std::move(*response);
    expect(fail(response.error().code,
                fmt::format("a request for queue {} failed: {}", queue, response.error().to_string())));
    return std::nullopt;
}

queue::Counters LoadedCluster::counters(const std::string& queue) {
    const std::optional<wire::Response> status = ask(queue, wire::QueueStatusRequest{});
    return status ? std::get<wire::QueueStatusResponse>(status->body).counters : queue::Counters{};
}

cli::Load* LoadedCluster::add_load(cli::LoadOptions options, std::optional<uint32_t> avoided) {
    wire::CreateQueueRequest creation;
    creation.attributes.visibility_ms = 12LL * 3600 * 1000;
    creation.attributes.leased_messages_max = 1'000'000'000;
    const std::string queue = options.queue;
    if (!ask(queue, creation)) return nullptr;
    options.client = client_options_;
    if (avoided) std::erase(options.client.endpoints, hosts_->client_endpoint_for_all(*avoided));
    cli::Load& load =
        *loads_.emplace_back(queue, std::make_unique<cli::Load>(host_.client_env(0), std::move(options))).second;
    load.start_sending();
    load.start_receiving();
    return &load;
}

void LoadedCluster::finish() {
    for (const auto& named : loads_) named.second->stop_sending();
    const auto is_drained = [](const auto& named) { return named.second->drained(); };
    host_.run_until([&] { return std::ranges::all_of(loads_, is_drained); }, Duration::seconds(60));
    if (host_.interrupted()) return;
    for (const auto& [queue, load] : loads_) {
        const cli::LoadCheck& check = load->check();
        if (check.missing() > 0) failed(fmt::format("{} messages of queue {} never came", check.missing(), queue));
        if (check.duplicated() > 0)
            failed(fmt::format("{} messages of queue {} came twice", check.duplicated(), queue));
        if (load->errors() == 0) continue;
        failed(fmt::format("{} calls for queue {} failed, the last with {}", load->errors(), queue,
                           load->last_error().to_string()));
    }
}

}  // namespace quern::harness::chaos
