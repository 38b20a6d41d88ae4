#include "harness/invariants/decision_rules.h"

#include <fmt/format.h>

namespace quern::harness {

namespace {

std::string members_text(const raft::Configuration& members) {
    std::string text;
    for (const auto& [label, nodes] : {std::pair{"voters", &members.voters},
                                       {", old voters", &members.voters_old},
                                       {", learners", &members.learners}}) {
        if (!nodes->empty()) text += label;
        for (const NodeId node : *nodes) text += fmt::format(" s{}", node.value);
    }
    return "[" + text + "]";
}

std::string entry_text(LogPosition entry) {
    return fmt::format("entry {} of term {}", entry.index.value, entry.term.value);
}

}  // namespace

void DecisionRules::found(const char* invariant, Who who, const std::string& text) {
    found_(invariant, replica_name(who) + " " + text);
}

const raft::Configuration& DecisionRules::Step::earlier_members() const {
    return was().end.index ? group.tree.configuration(was().end).members : replica.founders;
}

void DecisionRules::starts(Who who, raft::Configuration founders) {
    groups_[who.group].replicas[who.node] = {std::move(founders)};
}

void DecisionRules::erased(Who who) { groups_[who.group].replicas.erase(who.node); }

void DecisionRules::arrives(const raft::Message& message, Instant now) {
    using enum raft::MessageKind;
    if (message.kind == append_request || message.kind == heartbeat_request) return;
    Replica& replica = groups_[message.group].replicas[message.to];
    if (message.kind == vote_request && LogPosition{message.log_term, message.index} >= replica.state.end)
        replica.eligible.emplace(message.term, message.from);
    if (message.term != replica.state.term || message.joining) return;
    Peer& peer = replica.peers[message.from];
    if (message.kind == append_response || message.kind == heartbeat_response) peer.responded = now;
    if (message.reject) return;
    if (message.kind == vote_response) peer.voted = true;
    if (message.kind == append_response) peer.acknowledged = std::max(peer.acknowledged, message.index);
}

void DecisionRules::leaves(const raft::Message& message) {
    if (message.kind != raft::MessageKind::vote_response || message.reject) return;
    if (groups_[message.group].replicas[message.from].eligible.contains({message.term, message.to})) return;
    found("R4", {message.from, message.group},
          fmt::format("votes in term {} for s{}, whose log is behind its own", message.term.value, message.to.value));
}

void DecisionRules::stepped(Who who, const State& state, const View& view) {
    Group& group = groups_[who.group];
    Replica& replica = group.replicas[who.node];
    if (state == replica.state) return;
    const Step step{who, group, replica, state, view};
    const bool is_new_term = state.term != replica.state.term;
    if (is_new_term) replica.peers.clear();
    if (is_new_term && state.role == raft::Role::candidate) check_candidacy(step);
    if (state.role == raft::Role::leader && !step.has_led()) check_election(step);
    if (state.commit != replica.state.commit || state.commit > state.end.index) check_commit(step);
    if (state.role == raft::Role::leader || step.has_led()) note_appended(step);
    if (state.end != replica.state.end || state.snapshot != replica.state.snapshot) check_log(step);
    replica.state = state;
}

// A voter whose removal may not be committed can still run (thesis 4.2.2).
void DecisionRules::check_candidacy(const Step& step) {
    const auto is_voter = [node = step.who.node](const raft::Configuration& members) {
        return std::ranges::count(members.voters, node) + std::ranges::count(members.voters_old, node) > 0;
    };
    if (is_voter(step.earlier_members())) return;
    if (step.group.tree.any_configuration(step.was().end, step.was().commit, is_voter)) return;
    found("R12", step.who, "runs for election, but its log says " + members_text(step.earlier_members()));
}

void DecisionRules::check_election(const Step& step) {
    const auto has_voted = [&](NodeId node) { return node == step.who.node || step.replica.peers[node].voted; };
    if (has_quorum(step.earlier_members(), has_voted)) return;
    found("R1", step.who,
          fmt::format("leads term {} without the votes of a quorum of {}", step.now.term.value,
                      members_text(step.earlier_members())));
}

// R7 checks that an acknowledgement is durable when it leaves, so only the leader's own disk is read here.
void DecisionRules::check_commit(const Step& step) {
    const State& now = step.now;
    if (now.commit < step.was().commit || now.commit > now.end.index) {
        return found("R6", step.who,
                     fmt::format("moves its commit index from {} to {}; its log ends at {}", step.was().commit.value,
                                 now.commit.value, now.end.index.value));
    }
    const LogPosition entry{step.view.term_at(now.commit), now.commit};
    LogPosition& committed = step.group.committed;
    if (step.group.tree.includes(committed, entry)) return;
    const auto has_acknowledged = [&](NodeId node) { return step.replica.peers[node].acknowledged >= entry.index; };
    const auto holds = [&](NodeId node) {
        return node == step.who.node ? step.view.is_on_disk(entry) : has_acknowledged(node);
    };
    if (!step.has_led() || entry.term != now.term) {
        found("R4", step.who, fmt::format("is the first to commit {}, but does not lead that term", entry_text(entry)));
    } else if (!step.group.tree.includes(entry, committed)) {
        found("R4", step.who, fmt::format("commits a log without the committed {}", entry_text(committed)));
    } else if (!has_quorum(step.earlier_members(), has_acknowledged) && !has_quorum(step.earlier_members(), holds)) {
        found("R9", step.who,
              fmt::format("commits {} before a quorum of {} has stored it", entry_text(entry),
                          members_text(step.earlier_members())));
    }
    committed = entry;
}

void DecisionRules::note_appended(const Step& step) {
    LogPosition end = step.was().end;
    if (step.view.term_at(end.index) != end.term)
        return found("R2", step.who, "leads, and drops its " + entry_text(end));
    while (end.index < step.now.end.index) {
        std::optional<raft::Configuration> members = step.view.configuration_in(end.index.next());
        if (members && end.index) check_change(step, end, *members);
        end = step.group.tree.append(end, step.now.term);
        if (members) step.group.tree.configure(end, std::move(*members));
    }
}

void DecisionRules::check_change(const Step& step, LogPosition after, const raft::Configuration& next) {
    const auto& [index, last] = step.group.tree.configuration(after);
    const auto report = [&](const char* invariant, const std::string& text) {
        found(invariant, step.who, fmt::format("appends {} {}", members_text(next), text));
    };
    if (index > step.now.commit) report("R12", "while its last configuration is not committed");
    if (step.view.term_at(step.now.commit) != step.now.term)
        report("R12", "before it has committed an entry of its term");
    const bool is_next_step =
        next.joint() ? !last.joint() && next.voters_old == last.voters : next.voters == last.voters;
    if (!is_next_step) report("R12", "directly after " + members_text(last));
    const auto responds = [&](NodeId node) {
        const std::optional<Instant> responded = step.replica.peers[node].responded;
        return node == step.who.node || (responded && step.view.is_recent(*responded));
    };
    // Once the joint configuration is committed, the leader has no choice.
    if (!last.joint() && !has_quorum(next, responds)) report("R25", "although no quorum of them responds");
}

void DecisionRules::check_log(const Step& step) {
    const LogTree& tree = step.group.tree;
    const State& now = step.now;
    if (now.end.index < step.was().end.index && tree.includes(step.was().end, now.end))
        found("R3", step.who, fmt::format("drops {} without a conflict", entry_text(step.was().end)));
    if (!now.end.index) return;
    // Terms never fall within a log, so it is enough to compare both ends of each term.
    for (LogPosition last = now.end; last.index && last.index >= now.snapshot; last = tree.before(last.term)) {
        const LogIndex first = std::max(tree.before(last.term).index.next(), now.snapshot);
        const bool matches = step.view.term_at(first) == last.term && step.view.term_at(last.index) == last.term;
        if (!matches || !tree.includes(last, last))
            return found("R3", step.who, fmt::format("has a log that no leader wrote, up to {}", entry_text(now.end)));
        if (now.end.term == step.was().end.term && now.snapshot == step.was().snapshot) break;
    }
    const auto compare = [&](const char* invariant, LogPosition end) {
        const raft::Configuration& believed = step.view.believed_configuration(end.index);
        const raft::Configuration& logged = tree.configuration(end).members;
        if (believed == logged) return;
        found(invariant, step.who,
              fmt::format("uses {}, but its log says {}", members_text(believed), members_text(logged)));
    };
    if (now.snapshot != step.was().snapshot) compare("R14", tree.at(now.end, now.snapshot));
    compare("R12", now.end);
}

std::set<std::vector<NodeId>> DecisionRules::voter_sets(GroupId id) {
    std::set<std::vector<NodeId>> sets;
    const auto add = [&sets](const raft::Configuration& members) {
        sets.insert({members.voters, members.voters_old});
        return false;
    };
    const Group& group = groups_[id];
    add(group.tree.configuration(group.committed).members);
    for (const auto& [node, replica] : group.replicas) {
        if (group.tree.includes(replica.state.end, group.committed))
            group.tree.any_configuration(replica.state.end, group.committed.index, add);
    }
    sets.erase(std::vector<NodeId>{});
    return sets;
}

}  // namespace quern::harness
