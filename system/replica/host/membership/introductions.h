// Tells a node that has lost its disk which nodes the cluster has. Such a node knows only its configuration. If that
// lists nobody else who runs, it would take its empty disk for the beginning of a cluster (joiner.h).
//
// The node takes no logins of members yet, so this one logs in without its id, says Meet once, and hangs up.
#pragma once

#include <map>
#include <memory>

#include "system/base/telemetry/seldom_log.h"
#include "system/link/link.h"
#include "system/replica/host/registry/cluster_view.h"

namespace quern::replica {

class Introductions final : private link::LinkHandler {
public:
    // Both arguments outlive this object.
    Introductions(Env& env, const ClusterView& view) : env_(env), view_(view), log_(env.log) {}

    // Calls at the place where `refused` was just refused. Does nothing while an earlier call there is under way.
    void call(const link::Link& refused, const NodeUuid& own);

private:
    void hang_up(NodeId node);
    void on_link_up(link::Link& link, const wire::HelloReply& server) override;
    void on_link_down(link::Link& link, const Error&) override { hang_up(link.options().node); }
    void on_link_frame(link::Link&, wire::Frame) override {}

    Env& env_;
    const ClusterView& view_;
    std::map<NodeId, std::unique_ptr<link::Link>> calls_;
    SeldomLog log_;
    LifeGuard guard_;
};

}  // namespace quern::replica
