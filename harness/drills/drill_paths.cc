// Drill 12 judges the way from one balancer to the leader. In other runs a client that waits too long asks another
// balancer.
#include <algorithm>

#include "harness/drills/group_drills.h"

namespace quern::harness {

namespace {

void expect_quick_send(const GroupDrill& drill, size_t endpoint, const std::string& although) {
    const auto accepted = drill.ground.begin_send({Duration::milliseconds(400), endpoint});
    drill.ground.expect("L22", "a send is accepted although " + although, drill.ground.election_time(),
                        [&] { return accepted->value_or(false); });
}

void go_around(const GroupDrill& drill, const sim::Machine& balancer) {
    const sim::Machine& leader = *drill.voters[0];
    const Duration one_way = Duration::milliseconds(450);
    // A login may have to ask the catalogue, so the client connects while that is quick.
    drill.ground.begin_send({{}, 0});
    drill.supervisor.wait(Duration::seconds(1));
    drill.add_latency(balancer, leader, one_way);
    drill.supervisor.wait(GroupDrill::link_noticed_within);
    for (int i = 0; i < 3; ++i) expect_quick_send(drill, 0, "the direct way to the leader is too slow");
    drill.add_latency(balancer, leader, Duration::zero() - one_way);
    drill.cut(balancer, leader, true);
    drill.supervisor.wait(GroupDrill::link_noticed_within);
    for (int i = 0; i < 3; ++i) expect_quick_send(drill, 0, "the direct way to the leader is cut");
    drill.cut(balancer, leader, false);
    drill.supervisor.wait(GroupDrill::link_noticed_within);
}

// Each follower gets two appends in one turn. Nothing follows that would make up for a missing acknowledgement.
void send_twice_at_once(const GroupDrill& drill) {
    const Duration held = Duration::milliseconds(10);
    for (size_t i = 1; i < drill.voters.size(); ++i) {
        drill.bed.world().fabric().clog(drill.voters[0]->index(), drill.voters[i]->index(), drill.bed.now() + held);
    }
    const auto first = drill.ground.begin_send({});
    drill.bed.clock().run_for(held / 2);
    const auto second = drill.ground.begin_send({});
    drill.ground.expect("L22", "two sends that reach the followers together are accepted",
                        held + drill.ground.election_time(),
                        [&] { return first->value_or(false) && second->value_or(false); });
}

// Followers wait for three heartbeats.
void outlast_a_short_pause(const GroupDrill& drill) {
    sim::Machine& leader = *drill.voters[0];
    drill.ground.send_one();
    leader.pause();
    const auto stands = [&](const sim::Machine* voter) { return drill.status(voter).leader != drill.node(&leader); };
    if (drill.bed.clock().run_until([&] { return std::ranges::any_of(drill.voters, stands); },
                                    drill.bed.cluster().shape().heartbeat_interval * 5 / 2)) {
        drill.bed.found("L22", "a follower gives up its leader after a short pause");
    }
    leader.resume();
    drill.supervisor.wait(Duration::seconds(1));
}

// A new leader tells all balancers, so none has to guess.
void follow_the_leader(const GroupDrill& drill, Administrator& administrator) {
    const sim::Machine* next = drill.voters[1];
    wire::Request request;
    request.operation = wire::TransferLeaderRequest{drill.group, drill.node(next)};
    const sim::SimTime asked = drill.bed.now();
    (void)administrator.ask(request);
    drill.ground.expect("L22", "an idle leader hands over at once",
                        drill.ground.election_time() - (drill.bed.now() - asked),
                        [&] { return drill.status(next).leader_ready; });
    drill.supervisor.wait(drill.ground.election_time());
    const uint64_t retries = drill.retries();
    for (size_t i = 0; i < drill.bed.cluster().client_endpoints().size(); ++i) {
        expect_quick_send(drill, i, "its group has a new leader");
    }
    if (drill.retries() > retries) drill.bed.found("L22", "a balancer has not heard of a new leader");
}

// The checkers demand that the next leader's very first answer knows of the end of these leases (L4).
void let_leases_end_without_leader(const GroupDrill& drill) {
    PlannedOperation receive = DrillGround::receive(drill.ground.calm(), 50);
    receive.messages_max = 100;
    receive.wait_ms = 0;
    sim::Machine& leader = *drill.voters[1];
    drill.ground.ask(receive);
    leader.pause();
    drill.supervisor.wait(Duration::milliseconds(100));
    drill.ground.ask(receive);
    leader.resume();
}

}  // namespace

bool drill_paths(const GroupDrill& drill) {
    const std::vector<sim::Machine*>& balancers = drill.bed.cluster().balancer_machines();
    if (!balancers.empty()) go_around(drill, *balancers.front());
    if (!drill.status(drill.voters[0]).leader_ready) return false;
    drill.ground.send_one();
    for (int i = 0; i < 3; ++i) send_twice_at_once(drill);
    outlast_a_short_pause(drill);
    follow_the_leader(drill, drill.administrator);
    if (drill.good()) let_leases_end_without_leader(drill);
    return true;
}

}  // namespace quern::harness
