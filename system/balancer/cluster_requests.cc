#include "system/balancer/cluster_requests.h"

#include <algorithm>

#include "system/base/planted_bug.h"
#include "system/base/tuning.h"

namespace quern::balancer {

namespace {

// Asks all nodes at once, and answers with what came back within a second.
class ClusterStatus final : public CatalogueRequest {
public:
    using CatalogueRequest::CatalogueRequest;
    ~ClusterStatus() override {
        for (const auto& [node, call] : calls_) context_.upstreams.cancel(call);
    }

    void start() override { PLANTED(anybody_sees_the_cluster) ? permitted() : authorise(Target::none); }

private:
    void permitted() override {
        const Instant deadline =
            std::min(arrived_.deadline, context_.env.clock.now() + context_.env.tuning.node_answer_patience);
        for (const NodeId node : context_.upstreams.nodes()) {
            calls_[node] =
                context_.upstreams.ask({node}, wire::GroupStatus{}, deadline,
                                       [this, node](Result<wire::QueryReply> reply) { said(node, std::move(reply)); });
        }
        if (calls_.empty()) answer();
    }

    void said(NodeId node, Result<wire::QueryReply> reply) {
        const size_t erased = calls_.erase(node);
        QUERN_ASSERT(erased == 1);
        std::optional<wire::GroupStatusAnswer>& report = reports_[node];
        if (reply && reply->error.code == ErrorCode::ok) {
            if (auto* status = std::get_if<wire::GroupStatusAnswer>(&reply->answer)) {
                report = std::move(*status);
            }
        }
        if (calls_.empty()) answer();
    }

    void answer() {
        const metadata::MetadataCache& cache = context_.catalogue.cache();
        wire::ClusterStatusResponse status = merge_status(cache.nodes(), cache.groups(), reports_);
        status.cluster = context_.options.cluster;
        status.version = cache.version();
        wire::Response response;
        response.time = context_.catalogue.time();
        response.body = std::move(status);
        finish(response);
    }

    std::map<NodeId, Upstreams::RequestId> calls_;
    NodeReports reports_;
};

class TransferLeader final : public CatalogueQuery {
public:
    using CatalogueQuery::CatalogueQuery;
    void start() override { authorise(Target::none); }

private:
    void permitted() override {
        const auto& request = std::get<wire::TransferLeaderRequest>(arrived_.request.operation);
        const auto& groups = context_.catalogue.cache().groups();
        if (groups.empty())
            return finish(Error(ErrorCode::unavailable, "this balancer has not read the catalogue yet"));
        auto group = groups.find(request.group);
        if (group == groups.end()) {
            return finish(
                Error(ErrorCode::invalid_argument,
                      "there is no group " + std::to_string(request.group.value) + "; `cluster status` lists them"));
        }
        if (!metadata::has(group->second.members(), request.target)) {
            return finish(Error(ErrorCode::invalid_argument, "node " + std::to_string(request.target.value) +
                                                                 " has no replica of group " +
                                                                 std::to_string(request.group.value)));
        }
        ask_catalogue(wire::TransferLeader{request.group, request.target}, request.group);
    }
    void on_catalogue_reply(const wire::QueryReply&) override {
        const auto& request = std::get<wire::TransferLeaderRequest>(arrived_.request.operation);
        context_.leaders.learned(request.group, request.target);
        wire::Response response = response_now();
        response.body = wire::OkResponse{};
        finish(response);
    }
};

class ChangeCluster final : public CatalogueChange {
public:
    using CatalogueChange::CatalogueChange;
    void start() override { authorise(Target::none); }

private:
    void permitted() override {
        const wire::Operation& operation = arrived_.request.operation;
        if (const auto* set = std::get_if<wire::SetClusterRequest>(&operation)) return change(set->change);
        change(std::get<wire::SetNodeStateRequest>(operation).change);
    }
    void changed(const metadata::Reply&) override {
        context_.catalogue.hurry();
        wire::Response response = response_now();
        response.body = wire::OkResponse{};
        finish(response);
    }
};

}  // namespace

std::unique_ptr<ActiveRequest> make_cluster_request(const Context& context, AnswerSink& sink, Identity& identity,
                                                    Arrived arrived) {
    if (std::holds_alternative<wire::ClusterStatusRequest>(arrived.request.operation)) {
        return std::make_unique<ClusterStatus>(context, sink, identity, std::move(arrived));
    }
    if (std::holds_alternative<wire::TransferLeaderRequest>(arrived.request.operation)) {
        return std::make_unique<TransferLeader>(context, sink, identity, std::move(arrived));
    }
    return std::make_unique<ChangeCluster>(context, sink, identity, std::move(arrived));
}

}  // namespace quern::balancer
