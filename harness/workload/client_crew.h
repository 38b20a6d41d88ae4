// Owns the honest clients of a run, simulated or with real processes: it makes the queues and the user that they need,
// and has them work.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "harness/workload/work_client.h"

namespace quern::harness {

class ClientCrew {
public:
    struct Options {
        std::vector<Endpoint> endpoints;  // of the cluster
        std::string admin_key_id;
        std::string admin_secret;
        Duration pause = Duration::zero();  // before a failed request is repeated
    };
    // All must outlive this object.
    ClientCrew(WorkloadHost& host, const RunPlan& plan, Recorder& recorder, Options options)
        : host_(host), plan_(plan), recorder_(recorder), options_(std::move(options)) {}

    // These prepare the clients and must be called in this order, without faults. The first two return false if that
    // failed. The first client, an administrator's, makes the plan's queues and the user of those clients whose
    // permissions come and go.
    bool create_queues();
    bool create_worker();
    bool create_probe_queue();
    void add_others();

    // Lets all clients work. If `written` is set, it is called with each operation that they ask.
    void start(WorkClient::Written& written);
    void stop();

    // Returns the administrator's client, which can be asked for more. Only after create_queues().
    WorkClient& first() const { return *clients_.front(); }
    const std::vector<std::unique_ptr<WorkClient>>& all() const { return clients_; }
    // Repeats the request by the first client until it succeeds. Returns false if there is no time left.
    bool create_queue(uint64_t number, const QueueAttributes& attributes);

private:
    void add(WorkClient::Identity identity);
    bool set_cluster();
    std::optional<wire::Response> ask_unrecorded(wire::Request request, const client::CallOptions& options);
    bool create_usual_queue(uint64_t number);
    bool ask_until_done(const Operation& op, const wire::Request& request);
    bool grant_worker_all();

    WorkloadHost& host_;
    const RunPlan& plan_;
    Recorder& recorder_;
    Options options_;
    std::vector<std::unique_ptr<WorkClient>> clients_;
    std::string worker_key_;
    std::string worker_secret_;
};

}  // namespace quern::harness
