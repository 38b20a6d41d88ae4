// A leader dies in the middle of its work, so the logs of the others differ. Their links are slow, so requests cross.
#include <gtest/gtest.h>

#include <algorithm>

#include "system/base/prng.h"
#include "tests/unit/raft/cluster.h"

namespace quern::raft::testing {
namespace {

constexpr NodeId dead{1};

class DistantGroup {
public:
    DistantGroup(uint64_t seed, uint32_t replicas) : prng_(seed) {
        cluster_.settings().seed = seed;
        for (uint32_t id = 1; id <= replicas; ++id) members_.emplace_back(id);
        for (const NodeId id : members_) cluster_.add(id, {members_, {}, {}});
        cluster_.campaign(dead);
        cluster_.settle();
        cluster_.advance(Duration::milliseconds(500), true);
        for (uint64_t left = 10 + prng_.below(20); left > 0; --left) {
            if (prng_.below(5) == 0) (void)cluster_.propose(dead, "x");
            pass_a_millisecond();
        }
    }

    // Returns how long it takes until another replica leads and has committed all its log.
    Duration replace_the_leader() {
        const Instant begun = cluster_.now();
        cluster_.crash(dead);
        // What it has sent last reaches only some.
        std::erase_if(on_the_way_, [](const auto& sent) { return sent.second.from == dead; });
        std::map<NodeId, Instant> notices;
        for (const NodeId id : members_) notices[id] = begun + latency() + latency() + latency();
        while (!serves() && cluster_.now() - begun < Duration::seconds(5)) {
            for (const auto& [id, when] : notices) {
                if (id != dead && when == cluster_.now()) cluster_.raft(id).link_changed(dead, LinkChange::gone, when);
            }
            pass_a_millisecond();
        }
        EXPECT_EQ(cluster_.check(), "");
        return cluster_.now() - begun;
    }

private:
    Duration latency() { return Duration::milliseconds(5 + static_cast<int64_t>(prng_.below(6))); }

    void pass_a_millisecond() {
        for (const NodeId id : members_) {
            if (!cluster_.alive(id)) continue;
            cluster_.node(id).disk_held = true;
            if (prng_.below(2) == 0) cluster_.persist_all(id);
            cluster_.pump(id);
            cluster_.fire_due(id);
        }
        for (Message& message : std::exchange(cluster_.network(), {})) {
            Instant& last = last_arrival_[{message.from, message.to}];  // a link keeps the order
            last = std::max(last, cluster_.now() + latency());
            on_the_way_.emplace(last, std::move(message));
        }
        cluster_.skip(Duration::milliseconds(1));
        while (!on_the_way_.empty() && on_the_way_.begin()->first <= cluster_.now()) {
            cluster_.deliver_copy(on_the_way_.extract(on_the_way_.begin()).mapped());
        }
    }

    bool serves() {
        const NodeId leader = cluster_.leader();
        if (!leader) return false;
        const Status status = cluster_.raft(leader).status();
        return status.commit == status.last;
    }

    Cluster cluster_;
    Prng prng_;
    std::vector<NodeId> members_;
    std::multimap<Instant, Message> on_the_way_;
    std::map<std::pair<NodeId, NodeId>, Instant> last_arrival_;
};

// Votes cannot be kept from ever splitting. That costs one more attempt, but never an election timeout.
TEST(SlowLinks, nearly_every_dead_leader_is_replaced_by_the_first_attempt) {
    for (const uint32_t replicas : {3, 5}) {
        int repeated = 0;
        for (uint64_t seed = 1; seed <= 2000; ++seed) {
            const int64_t took_ms = DistantGroup(seed, replicas).replace_the_leader().to_milliseconds();
            EXPECT_LT(took_ms, 400) << replicas << " replicas, seed " << seed;
            repeated += took_ms > 150;
        }
        EXPECT_LE(repeated, replicas == 3 ? 0 : 6) << replicas << " replicas";
    }
}

}  // namespace
}  // namespace quern::raft::testing
