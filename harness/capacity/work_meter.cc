#include "harness/capacity/work_meter.h"

#include <algorithm>
#include <cstring>

namespace quern::harness::capacity {

uint64_t FrameCounter::count(ByteSpan bytes) {
    constexpr size_t body_bytes_offset = 8;
    uint64_t headers = 0;
    while (bytes.size() > body_left_) {
        bytes = bytes.subspan(std::exchange(body_left_, 0));
        const size_t taken = std::min(bytes.size(), header_.size() - filled_);
        std::memcpy(header_.data() + filled_, bytes.data(), taken);
        bytes = bytes.subspan(taken);
        filled_ = (filled_ + taken) % header_.size();
        if (filled_ > 0) break;
        uint32_t body_bytes = 0;
        std::memcpy(&body_bytes, header_.data() + body_bytes_offset, sizeof body_bytes);
        body_left_ = (size_t{body_bytes} + 7) / 8 * 8;
        ++headers;
    }
    body_left_ -= bytes.size();
    return headers;
}

WorkMeter::WorkMeter(sim::World& world) : world_(world) {
    world_.fabric().set_observer([this](const sim::Flight& flight) { on_flight(flight); });
}

WorkMeter::~WorkMeter() { world_.fabric().set_observer({}); }

void WorkMeter::command_applied(NodeId self, GroupId, LogIndex, ClusterTime, const queue::Command&,
                                const queue::Reply& reply) {
    size_t messages = 0;
    if (const auto* sent = std::get_if<queue::SendReply>(&reply.result)) messages = sent->results.size();
    if (const auto* received = std::get_if<queue::ReceiveReply>(&reply.result)) messages = received->deliveries.size();
    if (const auto* deleted = std::get_if<queue::DeleteReply>(&reply.result)) messages = deleted->results.size();
    charge(self, sim::Work::command, 1);
    charge(self, sim::Work::message, messages);
}

void WorkMeter::charge(NodeId node, sim::Work work, uint64_t count) {
    if (const sim::Machine* machine = cluster_->machine_of(node)) charge(*machine, work, count);
}

void WorkMeter::charge(const sim::Machine& machine, sim::Work work, uint64_t count) {
    if (sim::Cpu* cpu = world_.scheduler().cpu(machine.owner())) cpu->charge(work, count);
}

void WorkMeter::on_flight(const sim::Flight& flight) {
    FrameCounter& counter = directions_[flight.direction];
    uint64_t frames = 0;
    for (const Buffer& part : flight.segment->data.parts()) frames += counter.count(part.span());
    charge(world_.machine(flight.from), sim::Work::frame, frames);
    charge(world_.machine(flight.to), sim::Work::frame, frames);
}

}  // namespace quern::harness::capacity
