// Makes one observation of what all nodes have reported. Pure.
#pragma once

#include "system/balancer/requests/cluster_requests.h"
#include "system/metadata/problems.h"

namespace quern::balancer {

// Returns the latest time up to which every node has measured. It moves by whole points, so that charts do not flicker.
ClusterTime end_of_charts(ClusterTime now, metadata::Span span);

metadata::Survey survey_of(const wire::ClusterStatusResponse& status,
                           const std::map<GroupId, metadata::GroupRecord>& groups, const NodeReports& reports);

// `named` are the queues that the look's prefix stands for.
metadata::Observation observe(metadata::Survey survey, const metadata::Look& look,
                              const std::vector<metadata::QueueRecord>& named);

}  // namespace quern::balancer
