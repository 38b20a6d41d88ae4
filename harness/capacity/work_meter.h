// Charges machines for the work that the simulated world cannot see: frames, log entries, requests, commands and
// messages. It must outlive the cluster that it observes.
#pragma once

#include <array>
#include <map>

#include "sim/cluster.h"
#include "system/replica/observer.h"
#include "system/wire/frame.h"

namespace quern::harness::capacity {

// Follows the frames of one direction of a connection. It trusts the bytes, which no fault changes here.
class FrameCounter {
public:
    // Takes the next bytes, and returns how many frame headers they complete.
    uint64_t count(ByteSpan bytes);

private:
    std::array<uint8_t, wire::frame_header_bytes> header_{};
    size_t filled_ = 0;
    size_t body_left_ = 0;
};

class WorkMeter final : public replica::ReplicaObserver {
public:
    explicit WorkMeter(sim::World& world);
    ~WorkMeter() override;
    WorkMeter(const WorkMeter&) = delete;
    WorkMeter& operator=(const WorkMeter&) = delete;

    // To be called before the world runs.
    void observe(sim::Cluster& cluster) { cluster_ = &cluster; }

    void command_applied(NodeId self, GroupId, LogIndex, ClusterTime, const queue::Command&,
                         const queue::Reply& reply) override;
    void applied(NodeId self, GroupId, const raft::Entry&, uint64_t) override { charge(self, sim::Work::entry, 1); }
    void answers_applied(NodeId self, GroupId, LogIndex) override { charge(self, sim::Work::request, 1); }
    void message_leaves(NodeId, const raft::Message&) override {}
    void restored(NodeId, GroupId, LogIndex, uint64_t) override {}
    uint64_t read_begins(GroupId) override { return 0; }
    void read_ends(NodeId, GroupId, uint64_t, LogIndex) override {}

private:
    void charge(NodeId node, sim::Work work, uint64_t count);
    void charge(const sim::Machine& machine, sim::Work work, uint64_t count);
    void on_flight(const sim::Flight& flight);

    sim::World& world_;
    sim::Cluster* cluster_ = nullptr;
    std::map<uint64_t, FrameCounter> directions_;
};

}  // namespace quern::harness::capacity
