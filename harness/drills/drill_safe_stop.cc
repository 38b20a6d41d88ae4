// Holds the cluster to its word (L36). Under each kind of lasting fault, an operator asks whether a node may stop, stops
// it if so, and expects service to continue. Without a fault the answer must be yes.
#include <fmt/format.h>

#include "harness/drills/drill_guest.h"
#include "system/wire/status_health.h"

namespace quern::harness {

namespace {

struct LastingFault {
    const char* name;
    std::function<void(sim::Machine&, bool)> set;
};

// Decides as `quern cluster safe-to-stop` does.
bool approves_stop(const DrillGuest& guest, NodeId node) {
    wire::Request request;
    request.operation = wire::ClusterStatusRequest{};
    const std::optional<wire::Response> response = guest.administrator().ask(request);
    if (!response) return false;
    const auto& status = std::get<wire::ClusterStatusResponse>(response->body);
    return metadata::groups_stopped_by(wire::health_of(status, response->time), {node}).empty();
}

void expect_approval(const DrillGuest& guest, NodeId node) {
    for (int tries = 0; tries < 40 && guest.good(); ++tries) {
        if (approves_stop(guest, node)) return;
        guest.drill().supervisor.wait(Duration::milliseconds(500));
    }
    guest.expect(false, fmt::format("node {} may not stop, although nothing is wrong", node.value));
}

// Cluster time runs on for a while without a majority of clocks, so a wrong clock shows only after that.
void stop_and_use(DrillGuest& guest, sim::Machine& machine, const LastingFault& fault) {
    const GroupDrill& drill = guest.drill();
    const Tuning& tuning = drill.bed.cluster().shape().tuning;
    machine.kill();
    const bool of_clock = std::string_view(fault.name).ends_with("clock");
    drill.bed.clock().run_for(Duration::seconds(3) +
                              (of_clock ? tuning.clock_sample_age_max + tuning.clock_holdover_max : Duration{}));
    const std::string what =
        fmt::format("service continues after an approved stop of {} beside {}", machine.name(), fault.name);
    guest.succeeds(guest.begin(DrillGuest::one_message()), what, Duration::seconds(25));
    guest.expect(messages_in(guest.succeeds(guest.begin(wire::ReceiveRequest{}), what, Duration::seconds(25))) > 0,
                 "this did not happen: " + what);
    machine.start();
}

// The faults strike as many voters as the group can lose, so one more stop is too much.
void try_fault(DrillGuest& guest, const std::vector<sim::Machine*>& voters, const LastingFault& fault, Prng& random) {
    const GroupDrill& drill = guest.drill();
    const sim::ClusterShape& shape = drill.bed.cluster().shape();
    const NodeId node = drill.node(voters.front());
    const std::span struck = std::span(voters).last((voters.size() - 1) / 2);
    drill.bed.tell("drill", fmt::format("may {} stop beside {}?", voters.front()->name(), fault.name));
    for (sim::Machine* machine : struck) fault.set(*machine, true);
    drill.bed.clock().run_for(shape.tuning.space_look_interval + shape.ping_interval * 4);
    if (random.chance(1, 3)) guest.put_message();
    if (approves_stop(guest, node)) stop_and_use(guest, *voters.front(), fault);
    for (sim::Machine* machine : struck) fault.set(*machine, false);
    drill.supervisor.wait(shape.ping_interval * 4);
    expect_approval(guest, node);
}

}  // namespace

bool drill_safe_stop(const GroupDrill& drill) {
    if (drill.bed.cluster().balancer_machines().empty()) return false;
    DrillGuest guest(drill, drill.administrator, "L36");
    return guest.visit([&] {
        Prng random(drill.bed.plan().seed);
        std::vector<sim::Machine*> voters = drill.bed.cluster().storage_machines();
        std::erase_if(voters,
                      [&](const sim::Machine* one) { return !drill.ground.status_on(*one, guest.group()).last; });
        const auto cut_from_others = [&](sim::Machine& machine, bool on) {
            for (const sim::Machine* other : drill.bed.cluster().storage_machines()) {
                if (other != &machine && other != voters.front()) drill.cut(machine, *other, on);
            }
        };
        const std::vector<LastingFault> faults{
            {"no fault", [](sim::Machine&, bool) {}},
            {"a stuck disk", [](sim::Machine& one, bool on) { one.disk().set_stuck(on); }},
            {"a slow disk", [](sim::Machine& one, bool on) { one.disk().set_slow_factor(on ? 30 : 1); }},
            {"a full disk", [](sim::Machine& one, bool on) { one.disk().set_full(on); }},
            {"a wrong clock",
             [](sim::Machine& one, bool on) { one.clock().jump_wall(Duration::seconds(on ? 5 : -5)); }},
            {"a dead node", [](sim::Machine& one, bool on) { on ? one.kill() : one.start(); }},
            {"a paused node", [](sim::Machine& one, bool on) { on ? one.pause() : one.resume(); }},
            {"a node that is cut off", [&](sim::Machine& one, bool on) { drill.cut_off(one, on); }},
            {"a node that only it reaches", cut_from_others},
        };
        for (const LastingFault& fault : faults) {
            std::swap(voters.front(), voters[random.below(voters.size())]);
            if (guest.good()) try_fault(guest, voters, fault, random);
        }
    });
}

}  // namespace quern::harness
