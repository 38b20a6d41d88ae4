#include "harness/testbed/world_watch.h"

#include <utility>

#include <fmt/format.h>

#include "harness/audit/turn_steps.h"

namespace quern::harness {

namespace {

constexpr uint64_t events_between_looks = 256;
// In basic blocks; this is some 10 ms.
constexpr uint64_t turn_steps_max = 4'000'000;

}  // namespace

WorldWatch::WorldWatch(TestBed& bed, RunOptions& options) : bed_(bed), options_(options) {
    turn_steps = 0;  // the end of this process's previous run has counted, too
    sim::World& world = bed_.world();
    if (options_.applied) bed_.auditor().watch_commands(&options_.applied);
    if (options_.flight) {
        world.fabric().set_observer([this](const sim::Flight& flight) {
            options_.flight(flight, bed_.world().machine(flight.from).name(), bed_.world().machine(flight.to).name());
        });
    }
    world.scheduler().set_after_event([this] {
        end_turn();
        bed_.auditor().after_event();
        if (options_.machine) note_machines();
        turn_steps = 0;
    });
}

// H3: whatever a client asks, other clients, heartbeats and elections wait no longer than this for the node.
void WorldWatch::end_turn() {
    if (memory_ && bed_.world().scheduler().executed() % events_between_looks == 0) memory_->look();
    const uint64_t nodes_ended = bed_.cluster().nodes_ended();
    const bool on_node_ended = std::exchange(nodes_ended_, nodes_ended) != nodes_ended;
    if (on_node_ended || turn_steps <= longest_turn_) return;  // nobody waits for a node while it is taken apart
    const bool told = longest_turn_ > turn_steps_max;
    longest_turn_ = turn_steps;
    if (told || turn_steps <= turn_steps_max) return;
    bed_.found("H3", fmt::format("a turn of a node's loop took {} steps; {} are the most", turn_steps, turn_steps_max));
}

void WorldWatch::note_machines() {
    sim::World& world = bed_.world();
    were_running_.resize(world.machine_count(), false);
    for (uint32_t i = 0; i < were_running_.size(); ++i) {
        const bool running = world.machine(i).running();
        if (running == were_running_[i]) continue;
        were_running_[i] = running;
        options_.machine(world.machine(i).name(), running, world.now().ns);
    }
}

}  // namespace quern::harness
