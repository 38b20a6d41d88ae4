#include "harness/testbed/world_watch.h"

#include <utility>

#include <fmt/format.h>

#include "harness/audit/turn_steps.h"

namespace quern::harness {

namespace {

constexpr uint64_t events_between_looks = 256;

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
        if (options_.watched) note_holders(*options_.watched);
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

void WorldWatch::note_holders(queue::MessageId message) {
    std::string holders;
    for (const sim::Machine* machine : bed_.cluster().storage_machines()) {
        const replica::ReplicaHost* host = bed_.cluster().host_on(*machine);
        if (host == nullptr) continue;
        for (const auto& [group, replica] : host->groups()) {
            if (group == metadata_group || !replica->started()) continue;
            const queue::GroupState& state = host->data(group)->state();
            const bool is_closed = state.closed_by(message.queue) != CatalogueVersion{};
            const auto found = state.peek(message.queue, message.seq, 1);
            if (is_closed ? !holders_.empty() : !found.empty() && found.front().message.seq == message.seq)
                holders += fmt::format(" {} (group {}{})", machine->name(), group.value,
                                       is_closed ? ", closed for a move" : "");
        }
    }
    if (std::exchange(holders_, holders) != holders)
        bed_.tell("held", holders.empty() ? "by no running replica" : "by" + holders);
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
