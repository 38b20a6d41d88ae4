// Drill 21 judges how soon a leader is replaced, and that polls follow (L27). Elections also work without any of their
// refinements, only later.
#include <algorithm>

#include <fmt/format.h>

#include "harness/drills/drill_guest.h"

namespace quern::harness {

namespace {

// The balancer hears of the new leader, finds the old one silent, and moves the poll.
void poll_follows_the_leader(DrillGuest& guest) {
    const GroupDrill& drill = guest.drill();
    guest.purge();
    sim::Machine* leader = guest.await_leader();
    if (leader == nullptr) return;
    Conversation client = guest.converse(0);
    client.say(1, guest.stamped(wire::ReceiveRequest{1, 20'000, 60'000}, Duration::seconds(5)));
    drill.supervisor.wait(Duration::milliseconds(300));
    leader->pause();
    guest.put_message();
    const sim::SimTime sent = drill.bed.now();
    const bool came = messages_in(client.answer(1)) == 1;
    guest.expect(came && drill.bed.now() - sent <= Duration::milliseconds(100) + drill.ground.election_time(),
                 "a poll stays with a leader that stands still");
    leader->resume();
}

// Returns how long the leader may stand still until a follower gives it up.
Duration patience_with_leader(DrillGuest& guest) {
    const GroupDrill& drill = guest.drill();
    guest.put_message();
    sim::Machine* leader = guest.await_leader();
    if (leader == nullptr) return {};
    const std::vector<sim::Machine*>& nodes = drill.bed.cluster().storage_machines();
    const auto stands = [&](const sim::Machine* node) {
        const raft::Status status = drill.ground.status_on(*node, guest.group());
        return node != leader && status.role != raft::Role::follower;
    };
    const sim::SimTime paused = drill.bed.now();
    leader->pause();
    drill.bed.clock().run_until([&] { return std::ranges::any_of(nodes, stands); }, Duration::seconds(3));
    leader->resume();
    return drill.bed.now() - paused;
}

// Followers wait for three heartbeats and four answers to pings, and at most for the election timeout.
void patience_follows_the_network(DrillGuest& guest) {
    const GroupDrill& drill = guest.drill();
    const sim::ClusterShape& shape = drill.bed.cluster().shape();
    const Duration least = shape.heartbeat_interval * 3;
    const Duration quick = patience_with_leader(guest);
    guest.expect(quick <= least + DrillGround::head_start / 2 + drill.ground.election_time(),
                 fmt::format("followers wait {} ms for a leader on a quick network", quick.to_milliseconds()));
    const Duration one_way = Duration::milliseconds(25);
    const std::vector<sim::Machine*>& nodes = drill.bed.cluster().storage_machines();
    const auto slow_down = [&](Duration more) {
        for (size_t i = 0; i < nodes.size(); ++i) {
            for (size_t j = 0; j < i; ++j) drill.add_latency(*nodes[i], *nodes[j], more);
        }
    };
    slow_down(one_way);
    drill.supervisor.wait(shape.ping_interval * 12);
    const Duration slow = patience_with_leader(guest);
    guest.expect(slow + one_way * 3 >= std::min(least + one_way * 8, shape.election_timeout),
                 fmt::format("followers wait only {} ms for a leader on a slow network", slow.to_milliseconds()));
    slow_down(Duration::zero() - one_way);
    drill.supervisor.wait(shape.ping_interval * 8);
}

// Those who were not named wait 30 ms. A disk may be slow now and then, so the best of three counts.
void successor_stands_at_once(DrillGuest& guest) {
    const GroupDrill& drill = guest.drill();
    if (drill.ground.election_time() > Duration::milliseconds(70)) return;  // the election itself would take too long
    Duration best = Duration::seconds(1);
    for (int round = 0; round < 3 && guest.good(); ++round) {
        drill.supervisor.wait(drill.bed.cluster().shape().ping_interval * 8);
        guest.put_message();
        drill.supervisor.wait(drill.bed.cluster().shape().heartbeat_interval * 3);
        sim::Machine* leader = guest.await_leader();
        if (leader == nullptr) return;
        const sim::SimTime died = drill.bed.now();
        leader->kill();
        drill.bed.clock().run_until([&] { return guest.leader() != nullptr; }, best);
        best = std::min(best, drill.bed.now() - died);
        leader->start();
    }
    const std::string text = fmt::format("a dead leader is replaced after {} ms at best", best.to_milliseconds());
    drill.bed.tell("drill", text);
    guest.expect(best < Duration::milliseconds(30), text);
}

// The follower's log is as long as any, so only the others' trust in their leader keeps it from being elected.
void one_witness_deposes_nobody(DrillGuest& guest) {
    const GroupDrill& drill = guest.drill();
    const sim::ClusterShape& shape = drill.bed.cluster().shape();
    drill.supervisor.wait(shape.ping_interval * 8);
    guest.put_message();
    drill.supervisor.wait(shape.heartbeat_interval * 3);
    const sim::Machine* leader = guest.await_leader();
    const std::vector<sim::Machine*>& nodes = drill.bed.cluster().storage_machines();
    const auto witness = std::ranges::find_if(nodes, [&](const sim::Machine* node) {
        return node != leader && drill.ground.status_on(*node, guest.group()).leader;
    });
    if (leader == nullptr || witness == nodes.end()) return;
    drill.cut(*leader, **witness, true);
    const bool elected = drill.bed.clock().run_until(
        [&] { return drill.ground.status_on(**witness, guest.group()).role == raft::Role::leader; },
        shape.election_timeout * 2);
    guest.expect(!elected, "a follower is elected because it alone does not hear the leader");
    drill.cut(*leader, **witness, false);
    drill.supervisor.wait(shape.ping_interval * 8);
}

}  // namespace

bool drill_succession(const GroupDrill& drill) {
    if (drill.bed.cluster().balancer_machines().empty()) return false;
    DrillGuest guest(drill, drill.administrator, "L27");
    return guest.visit([&] {
        patience_follows_the_network(guest);
        poll_follows_the_leader(guest);
        successor_stands_at_once(guest);
        one_witness_deposes_nobody(guest);
    });
}

}  // namespace quern::harness
