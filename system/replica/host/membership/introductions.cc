#include "system/replica/host/membership/introductions.h"

#include <fmt/format.h>

#include "system/base/tuning.h"
#include "system/link/node_name.h"

namespace quern::replica {

void Introductions::call(const link::Link& refused, const NodeUuid& own) {
    link::Link::Options options = refused.options();
    // Founders that start together refuse each other, too. But the catalogue knows no disk of theirs.
    const metadata::NodeRecord* known = view_.node(options.node);
    if (known == nullptr || !known->uuid || calls_.contains(known->id)) return;
    log_.write(
        env_.clock.now(), LogLevel::warning, {"host", "peer_is_empty"},
        fmt::format("the node at {}, the address of node {}, has an empty data directory. It can join as a new "
                    "node once a majority of the others is running. Keep this node's data: it may be the last copy",
                    options.endpoint.to_string(), known->id.value));
    options.name = link::to_string({NodeId{}, own});
    link::LinkHandler& handler = *this;
    calls_.emplace(known->id, std::make_unique<link::Link>(env_, std::move(options), handler)).first->second->start();
}

void Introductions::on_link_up(link::Link& link, const wire::HelloReply&) {
    link.request(wire::FrameKind::query, wire::encode(wire::Query(wire::Meet{view_.node_list()})),
                 env_.clock.now() + env_.tuning.join_answer_timeout,
                 guard_.wrap([this, node = link.options().node](const Result<wire::Frame>&) { hang_up(node); }));
}

// The link is still running, so it is destroyed from the loop.
void Introductions::hang_up(NodeId node) {
    env_.loop.post(guard_.wrap([this, node] { calls_.erase(node); }));
}

}  // namespace quern::replica
