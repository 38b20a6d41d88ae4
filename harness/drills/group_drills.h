// Drills that do one thing to the group of the calm queue, in a cluster that is otherwise well. Each returns whether it
// came to something that could be judged.
#pragma once

#include "harness/drills/drill_ground.h"
#include "harness/testbed/administrator.h"

namespace quern::harness {

struct GroupDrill {
    // A balancer pings twice a second, waits a second for each answer, and gives a link up after three of them.
    static constexpr Duration link_noticed_within = Duration::seconds(5);

    TestBed& bed;
    Supervisor& supervisor;
    DrillGround& ground;
    FaultInjector& faults;
    Administrator& administrator;
    WorkClient& client;
    GroupId group{};
    std::vector<sim::Machine*> voters{};  // three or more; the first led when the drill began

    raft::Status status(const sim::Machine* voter) const { return ground.status_on(*voter, group); }
    NodeId node(const sim::Machine* voter) const { return bed.cluster().host_on(*voter)->self(); }
    // False once the run is over, or something went wrong. Then what follows would only go wrong as well.
    bool good() const { return bed.verdict().good() && bed.clock().time_left(); }
    // Cuts the link between two machines in both directions, or lifts that cut.
    void cut(const sim::Machine& one, const sim::Machine& other, bool cut) const;
    // The same between this machine and all others.
    void cut_off(const sim::Machine& machine, bool cut) const;
    // Makes the link between two machines slower in both directions, or quicker again.
    void add_latency(const sim::Machine& one, const sim::Machine& other, Duration more) const;
    // Kills the voter and starts it again. Its disk is sound, so it must find nothing amiss there (R18).
    void restart(sim::Machine& voter) const;
    // These return how many requests all balancers have taken so far, and how many attempts they have repeated.
    uint64_t requests() const { return sum_of(&balancer::Stats::requests); }
    uint64_t retries() const { return sum_of(&balancer::Stats::retries); }
    uint64_t sum_of(uint64_t balancer::Stats::*figure) const;
};

// L16: leadership goes where an administrator sends it, and leaves a node with a cut link or a full disk.
bool drill_hand_over(const GroupDrill& drill);
// L17: an idle group hibernates. It then replaces a leader that is gone, and keeps one that is not.
bool drill_sleep(const GroupDrill& drill);
// R18: the second voter recovers a batch whose head is lost from the copy of that head, without help.
bool drill_lost_head(const GroupDrill& drill);
// L21: a leader whose copy of a body has rotted hands out the message all the same, with the copy of a peer.
bool drill_rotten_body(const GroupDrill& drill);
// L22: a balancer finds a quick way to the leader, around a slow or cut link and after a hand-over.
bool drill_paths(const GroupDrill& drill);
// Q13: each hop of a send breaks just when the leader has taken it.
bool drill_doubt(const GroupDrill& drill);
// Q24: a balancer that cannot reach the catalogue neither refuses nor allows anything by what it knew before.
bool drill_stale_cache(const GroupDrill& drill);
// L23: a steady load is served from the caches, and garbage is rewritten.
bool drill_thrift(const GroupDrill& drill);
// R21: each voter loses another message, and the group none.
bool drill_scattered_rot(const GroupDrill& drill);
// L25: the client library gets past balancers that are dead, stand still or reach no node.
bool drill_lost_balancer(const GroupDrill& drill);
// L26: calls wait for a leader without a storm of retries, and go on as soon as there is one.
bool drill_outage(const GroupDrill& drill);
// L27: a leader is replaced as soon as the network allows, and polls follow.
bool drill_succession(const GroupDrill& drill);
// Q25: no cache or parked poll goes by a record that a change has overtaken.
bool drill_late_answers(const GroupDrill& drill);
// Q25: a purge or receive that comes twice takes effect once, and no consumer is misled by a late answer.
bool drill_repetitions(const GroupDrill& drill);
// R22: the second voter starts again and again, on a full disk, and with damage in its very last batch.
bool drill_last_batch(const GroupDrill& drill);
// L28: snapshots are broken off, or meet a full disk or a rotten body. Logs are cut all the same.
bool drill_snapshots(const GroupDrill& drill);
// L36: service continues after each stop that the cluster has approved.
bool drill_safe_stop(const GroupDrill& drill);
// L37: leases work, and messages stay, while a majority of clocks is wrong and afterwards.
bool drill_wrong_clocks(const GroupDrill& drill);

}  // namespace quern::harness
