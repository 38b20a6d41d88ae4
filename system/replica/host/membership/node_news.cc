#include "system/replica/host/membership/node_news.h"

#include "system/base/tuning.h"
#include "system/replica/host/membership/needed_peers.h"

namespace quern::replica {

void NodeNews::follow_view() {
    if (const metadata::GroupRecord* record = view_.group(metadata_group)) {
        // A target that was replaced may have come into force, and the group may be stuck with those voters.
        links_.clock().set_voters(
            {record->replicas, record->target, record->target.empty() ? metadata::Nodes() : view_.interim_voters()});
    }
    set_links();
    file_.set(view_.node_list());
    nodes_changed_();
}

void NodeNews::set_links() {
    const auto needed = needed_peers(view_, host_.self(), host_.env().tuning.linked_nodes_min);
    for (const metadata::NodeRecord& node : book_.nodes())
        links_.set_node(node, out_of_touch_ || !needed || needed->contains(node.id));
}

void NodeNews::every_ping(bool out_of_touch) {
    if (std::exchange(out_of_touch_, out_of_touch) != out_of_touch) set_links();
    if (file_.wants_write()) file_.write();
}

void NodeNews::tell(NodeId peer) {
    if (links_.level(peer).first < elastic_level || !book_.is_confirmed()) return;
    const Instant deadline = host_.env().clock.now() + links_.ping_patience();
    links_.ask(peer, wire::FrameKind::query, wire::encode(wire::Query(wire::Meet{view_.node_list()})), deadline,
               [](const Result<wire::Frame>&) {});
}

void NodeNews::tell_stranger(const link::Link& link) {
    if (book_.is_confirmed()) introductions_.call(link, host_.storage().superblock().node_uuid);
}

bool NodeNews::believes(const std::vector<metadata::NodeRecord>& nodes) {
    const metadata::Nodes disputed = view_.with_other_disks(nodes);
    if (metadata::has(disputed, host_.self())) {
        // Nobody can tell here which cluster is the right one. The other one takes this node for its member.
        host_.storage_failed(has_a_double(host_.self()));
    } else if (!disputed.empty()) {
        contradictions_.write(host_.env().clock.now(), LogLevel::error, {"host", "node_doubled"},
                              has_a_double(disputed.front()).detail);
    }
    return disputed.empty();
}

}  // namespace quern::replica
