#include "harness/workload/client_crew.h"

#include "harness/workload/queue_requests.h"

namespace quern::harness {

namespace {

constexpr Duration done_within = Duration::seconds(60);
constexpr const char* worker_name = "worker";

}  // namespace

void ClientCrew::add(WorkClient::Identity identity) {
    if (!clients_.empty()) identity.cluster = first().library().cluster();
    clients_.push_back(std::make_unique<WorkClient>(host_, plan_, recorder_, options_.endpoints, std::move(identity)));
}

bool ClientCrew::create_queues() {
    add({1, "", options_.admin_key_id, options_.admin_secret, plan_.worker_clients > 0 ? worker_name : ""});
    for (const uint64_t queue : workload_queues(plan_)) {
        if (is_dead_letter_queue(queue) && !create_usual_queue(queue)) return false;
    }
    for (const uint64_t queue : workload_queues(plan_)) {
        if (!is_dead_letter_queue(queue) && !create_usual_queue(queue)) return false;
    }
    return set_cluster();
}

// Makes the plan's settings, which also govern the queues that exist, and waits until every balancer has heard of them.
bool ClientCrew::set_cluster() {
    const metadata::QueueSettings wanted{plan_.encrypted_disks != 0, plan_.accepts_late_deletes != 0};
    if (wanted == metadata::QueueSettings{}) return true;
    recorder_.history().accepts_late_deletes = wanted.accepts_late_deletes;
    for (const metadata::SetCluster& setting :
         {metadata::SetCluster{metadata::Setting::encrypted_disks, plan_.encrypted_disks},
          metadata::SetCluster{metadata::Setting::late_deletes, plan_.accepts_late_deletes}}) {
        wire::Request change;
        change.operation = wire::SetClusterRequest{setting};
        if (!ask_unrecorded(std::move(change), {done_within})) return false;
    }
    wire::Request status;
    status.queue_name = queue_name(0);
    status.operation = wire::QueueStatusRequest{};
    const int64_t end_ns = host_.now_ns() + done_within.ns;
    for (size_t endpoint = 0; endpoint < options_.endpoints.size();) {
        if (host_.now_ns() >= end_ns || !host_.time_left()) return false;
        const std::optional<wire::Response> response = ask_unrecorded(status, {done_within, endpoint});
        if (response && std::get<wire::QueueStatusResponse>(response->body).settings == wanted) {
            ++endpoint;
        } else {
            host_.run_until([] { return false; }, Duration::milliseconds(20));
        }
    }
    return true;
}

// Returns nothing unless the request succeeds.
std::optional<wire::Response> ClientCrew::ask_unrecorded(wire::Request request, const client::CallOptions& options) {
    const auto result = std::make_shared<std::optional<Result<wire::Response>>>();
    first().library().call(
        std::move(request), [result](Result<wire::Response> response) { result->emplace(std::move(response)); },
        options);
    host_.run_until([&] { return result->has_value(); }, done_within);
    if (!*result || !**result || (**result)->error.code != ErrorCode::ok) return std::nullopt;
    return std::move(***result);
}

bool ClientCrew::create_probe_queue() { return create_usual_queue(queue_numbers::probe); }

bool ClientCrew::create_usual_queue(uint64_t number) {
    PlannedOperation planned;
    planned.defaults = number == queue_numbers::probe;
    planned.kind = OpKind::create_queue;
    planned.queue = number;
    Operation op;
    op.kind = planned.kind;
    wire::Request request;
    op.queue = request.queue_name = queue_name(number);
    return build_queue_request(plan_, planned, op, request) && ask_until_done(op, request);
}

void ClientCrew::add_others() {
    for (uint32_t number = 2; number <= plan_.clients; ++number) {
        const bool worker = number > plan_.clients - plan_.worker_clients;
        add(worker ? WorkClient::Identity{number, worker_name, worker_key_, worker_secret_, ""}
                   : WorkClient::Identity{number, "", options_.admin_key_id, options_.admin_secret, ""});
    }
}

void ClientCrew::start(WorkClient::Written& written) {
    for (auto& client : clients_) {
        if (written) client->write_down(&written);
        client->start();
    }
}

void ClientCrew::stop() {
    for (auto& client : clients_) client->stop();
}

// Repeats a request until it succeeds, since clients with short time-outs may give up early. It may take effect
// twice.
bool ClientCrew::ask_until_done(const Operation& op, const wire::Request& request) {
    struct Answer {
        bool came = false;
        bool ok = false;
    };
    const int64_t end_ns = host_.now_ns() + done_within.ns;
    while (host_.now_ns() < end_ns && host_.time_left()) {
        const auto answer = std::make_shared<Answer>();  // it may come when nobody waits for it any more
        first().perform(op, request, [answer](const Operation& o) { *answer = {true, o.ok()}; });
        host_.run_until([&] { return answer->came; }, done_within);
        if (answer->ok) return true;
        if (options_.pause > Duration::zero()) host_.run_until([] { return false; }, options_.pause);
    }
    return false;
}

bool ClientCrew::create_queue(uint64_t number, const QueueAttributes& attributes) {
    Operation op;
    op.kind = OpKind::create_queue;
    op.attributes = attributes;
    wire::Request request;
    request.queue_name = queue_name(number);
    request.operation = wire::CreateQueueRequest{attributes, {}};
    return ask_until_done(op, request);
}

bool ClientCrew::create_worker() {
    if (plan_.worker_clients == 0) return true;
    wire::Request request;
    request.operation = wire::CreateUserRequest{worker_name, ""};
    const std::optional<wire::Response> response = ask_unrecorded(std::move(request), {done_within});
    const auto* made = response ? std::get_if<wire::CreateUserResponse>(&response->body) : nullptr;
    if (made == nullptr) return false;
    worker_key_ = made->key_id;
    worker_secret_ = made->secret;
    return grant_worker_all();
}

bool ClientCrew::grant_worker_all() {
    Operation op;
    op.kind = OpKind::grant;
    op.subject = worker_name;
    wire::GrantRequest grant;
    grant.user = worker_name;
    grant.grant.actions = metadata::all_actions;
    wire::Request request;
    request.operation = std::move(grant);
    return ask_until_done(op, request);
}

}  // namespace quern::harness
