// A leader dies while each write to disk takes long. The next one must be elected all the same.
#include <gtest/gtest.h>

#include <algorithm>

#include "tests/unit/raft/cluster.h"

namespace quern::raft::testing {
namespace {

constexpr NodeId dead{1};

// A disk that does one write at a time. Outputs that come meanwhile are written together.
struct SlowDisk {
    size_t writing = 0;
    Instant done;
};

class SlowGroup {
public:
    SlowGroup(uint64_t seed, Duration write_takes) : cluster_(with_seed(seed)), write_takes_(write_takes) {
        for (const NodeId id : members_) cluster_.add(id, {members_, {}, {}});
        cluster_.campaign(dead);
        cluster_.settle();
        for (const NodeId id : members_) cluster_.raft(id).set_patience(Duration::milliseconds(300));
        cluster_.advance(Duration::milliseconds(500 + static_cast<int64_t>(seed)), true);
        cluster_.crash(dead);
        for (const NodeId id : members_) cluster_.node(id).disk_held = true;
    }
    // Runs until there is a leader and returns how long that took. `every_ms` is called in each millisecond for each
    // living node.
    Duration until_elected(const std::function<void(Raft&, Instant)>& every_ms) {
        const Instant begun = cluster_.now();
        while (!has_leader() && cluster_.now() - begun < Duration::seconds(60)) {
            cluster_.skip(Duration::milliseconds(1));
            for (const NodeId id : members_) {
                if (id == dead) continue;
                write(id);
                every_ms(cluster_.raft(id), cluster_.now());
                cluster_.pump(id);
                cluster_.fire_due(id);
            }
            for (size_t n = cluster_.network().size(); n > 0; --n) cluster_.deliver(0);
            EXPECT_EQ(cluster_.check(), "");
        }
        return cluster_.now() - begun;
    }

private:
    static Cluster::Settings with_seed(uint64_t seed) {
        Cluster::Settings settings;
        settings.seed = seed;
        return settings;
    }
    void write(NodeId id) {
        SlowDisk& disk = disks_[id];
        if (disk.writing > 0 && cluster_.now() >= disk.done) {
            for (; disk.writing > 0; --disk.writing) cluster_.persist_one(id);
        }
        if (disk.writing > 0 || cluster_.node(id).unwritten.empty()) return;
        disk = {cluster_.node(id).unwritten.size(), cluster_.now() + write_takes_};
    }
    bool has_leader() {
        return std::any_of(members_.begin(), members_.end(),
                           [this](NodeId id) { return id != dead && cluster_.raft(id).status().role == Role::leader; });
    }

    std::vector<NodeId> members_ = ids({1, 2, 3});
    Cluster cluster_;
    Duration write_takes_;
    std::map<NodeId, SlowDisk> disks_;
};

// A vote takes two writes, one after the other, however early a silent leader is missed.
TEST(SlowDisk, candidates_have_time_for_their_votes) {
    for (uint64_t seed = 1; seed <= 20; ++seed) {
        SlowGroup group(seed, Duration::milliseconds(400));
        EXPECT_LT(group.until_elected([](Raft&, Instant) {}), Duration::seconds(15)) << "seed " << seed;
    }
}

// The others would learn of each new term when they ask for pre-votes, and begin to wait again.
TEST(SlowDisk, a_candidate_whose_vote_is_not_written_begins_no_further_term) {
    const NodeId stuck(2);
    Cluster cluster;
    for (const NodeId id : ids({1, 2, 3})) cluster.add(id, {ids({1, 2, 3}), {}, {}});
    cluster.campaign(dead);
    cluster.settle();
    cluster.crash(dead);
    const Term before = cluster.raft(stuck).term();
    cluster.node(stuck).disk_held = true;
    for (int i = 0; i < 200; ++i) {
        cluster.skip(Duration::milliseconds(100));
        cluster.fire_due(stuck);
        cluster.settle();
    }
    EXPECT_EQ(cluster.raft(stuck).term(), before.next());
    cluster.persist_all(stuck);
    cluster.settle();
    EXPECT_EQ(cluster.raft(stuck).role(), Role::leader);
}

// Each time a link comes up, a node that knows no leader could stand at once, and overtake the candidate that has its
// vote.
TEST(SlowDisk, a_peer_that_comes_and_goes_keeps_nobody_from_being_elected) {
    for (uint64_t seed = 1; seed <= 20; ++seed) {
        SlowGroup group(seed, Duration::milliseconds(100));
        const Duration took = group.until_elected([](Raft& raft, Instant now) {
            if (now.ns / 1'000'000 % 25 == 0) raft.link_changed(NodeId(3), LinkChange::made, now);
        });
        EXPECT_LT(took, Duration::seconds(4)) << "seed " << seed;
    }
}

}  // namespace
}  // namespace quern::raft::testing
