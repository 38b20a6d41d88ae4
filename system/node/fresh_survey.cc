#include "system/node/fresh_survey.h"

#include <set>

#include "system/balancer/requests/observation.h"
#include "system/replica/host/monitor/reporter.h"
#include "system/replica/host/registry/cluster_view.h"

namespace quern::node {

void FreshSurvey::take(replica::ReplicaHost& host, Done done) {
    waiting_.push_back(std::move(done));
    if (waiting_.size() > 1) return;
    std::set<NodeId> nodes{host.self()};
    for (const auto& [id, record] : host.view().nodes()) nodes.insert(id);
    for (const NodeId id : nodes) {
        host.ask_status(id, guard_.wrap([this, &host, id, count = nodes.size()](Result<wire::QueryReply> reply) {
            auto* answer = reply ? std::get_if<wire::GroupStatusAnswer>(&reply->answer) : nullptr;
            // A node of an earlier release gives no evidence, and says only in its pongs that it is impaired.
            if (answer != nullptr && !answer->evidence &&
                host.reporter().health().survey().evidence[id].impairments != 0)
                answer = nullptr;
            reports_[id] = answer == nullptr ? std::nullopt : std::optional(std::move(*answer));
            if (reports_.size() == count) finish(host);
        }));
    }
}

void FreshSurvey::finish(const replica::ReplicaHost& host) {
    const balancer::NodeReports reports = std::exchange(reports_, {});
    const replica::ClusterView& view = host.view();
    const metadata::Survey survey =
        balancer::survey_of(balancer::merge_status(view.nodes(), view.groups(), reports), view.groups(), reports);
    for (Done& done : std::exchange(waiting_, {})) done(survey);
}

}  // namespace quern::node
