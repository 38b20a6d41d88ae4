// The pages of a node's admin port that need no login, and change nothing:
//   /health                  200 while the process works
//   /ready                   200 while requests may be sent to the node, else 503 and the reason; the body of a 200
//                            says which requests the cluster refuses, if any
//   /drained, /safe-to-stop  likewise (departure.h), and both below /host
//   /metrics                 for Prometheus; its size does not depend on what users do
//   /metrics/queues          the queues that this node leads (queue_metrics.h)
//   /metrics/topics          likewise its topics
// A client without a required certificate gets only the first two, and no reasons.
// All other paths are the console's. The node owns this object.
#pragma once

#include "system/http/port.h"
#include "system/node/fresh_survey.h"
#include "system/node/queue_metrics.h"

namespace quern::node {

class Node;

class NodePages final : public http::Pages {
public:
    NodePages(Env& env, Node& node) : env_(env), node_(node), queues_(env) {}
    void answer(http::Request request, const http::Visitor& visitor, http::Reply reply) override;
    // Returns nothing for a path that is none of the above, or whose response has to wait.
    std::optional<http::Response> page(std::string_view path, std::string_view query = {});

private:
    void answer_safe_to_stop(bool whole_host, http::Reply reply);
    // Returns what `reason` says of the storage role. A node without one has no reason.
    std::string of_storage(const std::function<std::string(replica::ReplicaHost&)>& reason);

    Env& env_;
    Node& node_;
    QueueMetrics queues_;
    FreshSurvey surveys_;
};

}  // namespace quern::node
