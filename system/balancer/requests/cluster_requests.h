// Requests on the cluster: its status, put together from what every node reports of its groups, and the transfer of a
// group's leadership. Both need the permission to administer.
#pragma once

#include "system/balancer/requests/catalogue_request.h"
#include "system/balancer/routing/leader_table.h"

namespace quern::balancer {

std::unique_ptr<ActiveRequest> make_cluster_request(const Context& context, AnswerSink& sink, Identity& identity,
                                                    Arrived arrived);

// What the nodes reported; nothing for a node that did not answer.
using NodeReports = std::map<NodeId, std::optional<wire::GroupStatusAnswer>>;
wire::ClusterStatusResponse merge_status(const std::map<NodeId, metadata::NodeRecord>& nodes,
                                         const std::map<GroupId, metadata::GroupRecord>& groups,
                                         const NodeReports& reports, ClusterTime now = {});

}  // namespace quern::balancer
