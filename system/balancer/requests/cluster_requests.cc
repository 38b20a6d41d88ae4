#include "system/balancer/requests/cluster_requests.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/balancer/requests/observation.h"
#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"

namespace quern::balancer {

namespace {

// Asks all nodes at once, and answers with what came back within a second. If the look has a prefix, the catalogue is
// asked first which queues that means.
//
// The result must describe the cluster, not this balancer's view of it, because a client's next request may go to
// another balancer. So it waits for the first copy of the catalogue, and retries a node whose link is down. A node
// that a certificate keeps it from connecting to is asked through the others, whose older connections may still work.
class ClusterStatus final : public CatalogueQuery {
public:
    using CatalogueQuery::CatalogueQuery;
    ~ClusterStatus() override {
        context_.catalogue.cancel(refreshing_);
        for (const auto& [node, call] : calls_) context_.upstreams.cancel(call);
    }

    void start() override { PLANTED(anybody_sees_the_cluster) ? permitted() : authorise(Target::none); }

private:
    // Leaves time to respond with what is known if the wait is in vain.
    Instant wait_deadline() const {
        const Instant now = context_.env.clock.now();
        return now + std::min(context_.env.tuning.node_answer_patience, (arrived_.deadline - now) / 2);
    }

    void permitted() override {
        if (!context_.catalogue.cache().groups().empty()) return collect();
        refreshing_ = context_.catalogue.refresh(identity_.tenant, wait_deadline(), [this](Result<void>) {
            refreshing_ = {};
            collect();
        });
    }

    void collect() {
        const metadata::Look* asked = std::get<wire::ClusterStatusRequest>(arrived_.request.operation).look.get();
        if (asked == nullptr) return ask_nodes();
        if (asked->prefix.size() > limits::queue_name_bytes_max || asked->account.size() > limits::queue_name_bytes_max)
            return finish(Error(ErrorCode::invalid_argument, "the prefix or account is too long"));
        look_ = std::make_shared<metadata::Look>(*asked);
        look_->queues.clear();
        look_->until = end_of_charts(context_.catalogue.time(), look_->span);
        if (look_->prefix.empty()) return ask_nodes();
        const uint32_t count_max = look_->one_queue ? 1 : metadata::observed_queues_max;
        const std::string& account = look_->account.empty() ? granted().account : look_->account;
        ask_catalogue(wire::ListQueues{account, look_->prefix, "", count_max, granted().user, "", true});
    }

    void on_catalogue_reply(const wire::QueryReply& reply) override {
        if (const auto* found = std::get_if<wire::QueueListAnswer>(&reply.answer)) {
            for (const metadata::QueueRecord& queue : found->records) {
                if (queue.is_topic() || (look_->one_queue && queue.name.name != look_->prefix)) continue;
                named_.push_back(queue);
                if (queue.parts.all.empty()) look_->queues.push_back(queue.id);
                for (const metadata::Parts::Part& part : queue.parts.all) look_->queues.push_back(part.id);
            }
        }
        ask_nodes();
    }

    void ask_nodes() {
        const Instant deadline =
            std::min(arrived_.deadline, context_.env.clock.now() + context_.env.tuning.node_answer_patience);
        for (const NodeId node : context_.upstreams.nodes()) {
            calls_[node] = context_.upstreams.ask({node}, wire::GroupStatus{false, look_}, deadline,
                                                  [this, node, deadline](Result<wire::QueryReply> reply) {
                                                      const ErrorCode code = reply ? ErrorCode::ok : reply.error().code;
                                                      const bool link_down = code == ErrorCode::connection_refused ||
                                                                             code == ErrorCode::connection_reset;
                                                      link_down ? retry(node, deadline) : said(node, std::move(reply));
                                                  });
        }
        if (calls_.empty()) answer();
    }

    void retry(NodeId node, Instant deadline) {
        calls_[node] = context_.upstreams.reconnect_and_ask(
            node, wire::GroupStatus{false, look_}, std::min(deadline, wait_deadline()),
            [this, node, deadline](Result<wire::QueryReply> reply) {
                if (reply || reply.error().code != ErrorCode::certificate_refused) return said(node, std::move(reply));
                refusals_[node] = std::move(reply.error());
                ask_through_others(node, {}, deadline);
            });
    }

    void ask_through_others(NodeId node, NodeId last_tried, Instant deadline) {
        for (const NodeId relay : context_.upstreams.nodes()) {
            if (relay <= last_tried || relay == node || context_.env.clock.now() >= deadline) continue;
            if (!context_.upstreams.connected(relay) || context_.upstreams.suspect(relay)) continue;
            calls_[node] = context_.upstreams.ask({node, relay}, wire::GroupStatus{false, look_}, deadline,
                                                  [this, node, relay, deadline](Result<wire::QueryReply> reply) {
                                                      reply ? said(node, std::move(reply))
                                                            : ask_through_others(node, relay, deadline);
                                                  });
            return;
        }
        said(node, fail(refusals_.at(node)));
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
        wire::ClusterStatusResponse status =
            merge_status(cache.nodes(), cache.groups(), reports_, context_.catalogue.time_of_day());
        status.cluster = context_.options.cluster;
        status.version = cache.version();
        wire::Response response;
        response.time = context_.catalogue.time();
        if (look_ != nullptr) {
            metadata::Survey survey = survey_of(status, cache.groups(), reports_);
            survey.time = response.time;
            metadata::Observation seen = observe(std::move(survey), *look_, named_);
            name_refusals(seen);
            status.observation = std::make_shared<metadata::Observation>(std::move(seen));
        }
        response.body = std::move(status);
        finish(response);
    }

    // A node that has taken part in a TLS handshake is not down.
    void name_refusals(metadata::Observation& seen) const {
        const auto& silent = metadata::problem_kinds()[static_cast<size_t>(metadata::ProblemCode::node_silent)];
        for (metadata::Problem& problem : seen.problems) {
            const auto refusal = refusals_.find(problem.node);
            if (problem.code != silent.name || refusal == refusals_.end()) continue;
            const bool is_sentence = seen.sentence == problem.text;
            problem.text = fmt::format("Node {} is running, but cannot be reached: {}.", problem.node.value,
                                       refusal->second.detail);
            if (is_sentence) seen.sentence = problem.text;
        }
    }

    std::map<NodeId, Upstreams::RequestId> calls_;
    std::map<NodeId, Error> refusals_;  // of certificates
    CatalogueClient::Waiter refreshing_;
    NodeReports reports_;
    std::shared_ptr<metadata::Look> look_;      // null: the status alone is wanted
    std::vector<metadata::QueueRecord> named_;  // the queues of the look's prefix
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
        if (const auto* set = std::get_if<wire::SetClusterRequest>(&operation)) {
            metadata::SetCluster wanted = set->change;
            // A script that raises the level after an upgrade also works on a cluster that is beyond that level.
            if (wanted.setting == metadata::Setting::level && wanted.value >= lossless_level)
                wanted.value = std::max<int64_t>(wanted.value, context_.catalogue.level());
            return change(wanted);
        }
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
