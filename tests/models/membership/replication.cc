// What the leader of any term ever sent to a node may arrive now, again, or never: entries and snapshots.
#include "tests/models/membership/expansion.h"

namespace quern::models::membership {

namespace {

// How far a leader can have got with one node.
struct Sent {
    LogIndex entries = 0;
    LogIndex snapshot = 0;
};

// A leader sends to those whom its configuration names at the time. So each length that its log had in its term counts.
Sent sent_to(const Expansion& expansion, NodeId id, const Leadership& leadership) {
    const Term term = leadership.entries[leadership.size].term;
    Sent sent;
    Configuration configuration;
    for (LogIndex index = 1; index <= leadership.size; ++index) {
        const Entry& entry = leadership.entries[index];
        if (entry.is_configuration()) configuration = entry.configuration;
        if (entry.term != term || !configuration.members().contains(id)) continue;
        sent.snapshot = std::min(index, leadership.committed);
        const bool behind = expansion.setup.rules.learners_behind && !configuration.all_voters().contains(id);
        sent.entries = std::max(sent.entries, behind ? sent.snapshot : index);
    }
    return sent;
}

// Adds a step in which the node follows the leader of `part` and acknowledges it.
Node& add_arrival(const Expansion& expansion, Kind kind, NodeId id, LogPrefix part) {
    State& next = expansion.add({.kind = kind, .node = id, .term = part.term, .index = part.size});
    LogIndex& acknowledged = next.terms[part.term].acknowledged[id];
    acknowledged = std::max(acknowledged, part.size);
    Node& node = next.nodes[id];
    if (node.term < part.term) node.vote = nobody;
    node.term = part.term;
    node.become_follower();
    node.replica = Replica::member;
    node.founds = false;
    return node;
}

void add_appends(const Expansion& expansion, NodeId id, LogPrefix sent) {
    const State& state = expansion.state;
    const Node& node = state.nodes[id];
    for (LogPrefix part = {sent.term, 1}; part.size <= sent.size; ++part.size) {
        if (expansion.calm && part.size != sent.size) continue;
        const bool held = state.holds(node, part);
        if (held && node.term == part.term && state.terms[part.term].acknowledged[id] >= part.size) continue;
        Node& follower = add_arrival(expansion, Kind::append, id, part);
        if (!held) follower.log = part;
    }
}

void add_snapshots(const Expansion& expansion, NodeId id, LogPrefix sent) {
    const State& state = expansion.state;
    for (LogPrefix part = {sent.term, 1}; part.size <= sent.size; ++part.size) {
        if (expansion.calm && part.size != state.terms[part.term].committed) continue;
        if (expansion.setup.rules.floor && part.size <= state.nodes[id].floor) continue;
        add_arrival(expansion, Kind::install_snapshot, id, part).log = part;
    }
}

}  // namespace

void add_replication_steps(const Expansion& expansion, NodeId id) {
    const State& state = expansion.state;
    const Node& node = state.nodes[id];
    if (node.replica == Replica::none) return;
    for (Term term = node.term; term <= expansion.last_term(); ++term) {
        const Leadership& leadership = state.terms[term];
        if (leadership.leader == nobody || leadership.leader == id) continue;
        if (expansion.calm && (!state.is_leading(term) || expansion.gone.contains(leadership.leader))) continue;
        const Sent sent = sent_to(expansion, id, leadership);
        if (node.replica == Replica::newcomer && expansion.setup.rules.snapshot_first) {
            add_snapshots(expansion, id, {term, sent.snapshot});
        } else {
            add_appends(expansion, id, {term, sent.entries});
        }
    }
}

}  // namespace quern::models::membership
