#include "harness/settle/bare_quorum.h"

#include <fmt/format.h>

#include <algorithm>

#include "harness/plan/concerns.h"

namespace quern::harness {

namespace {

struct BareQuorum {
    TestBed& bed;
    std::vector<sim::Machine*> machines;

    bool has(NodeId node) const {
        const sim::Machine* machine = bed.cluster().machine_of(node);
        return std::ranges::count(machines, machine) > 0 && bed.cluster().in_service(*machine);
    }
    bool suffices_for(GroupId group) const {
        return std::ranges::all_of(bed.auditor().decisions().voter_sets(group), [this](const auto& voters) {
            return has_quorum({voters, {}, {}}, [this](NodeId node) { return has(node); });
        });
    }
    bool suffices() const {
        return std::ranges::all_of(bed.cluster().groups(), [this](GroupId group) { return suffices_for(group); });
    }
    // A leader may still propose voters that responded just before they were killed. R25 checks that.
    bool is_stuck(GroupId group) const {
        DecisionRules& logs = bed.auditor().decisions();
        if (!logs.committed(group).index || !suffices_for(group)) return false;
        const replica::ReplicaHost* leader = bed.cluster().leader_of(group);
        return leader == nullptr || logs.end({leader->self(), group}) != logs.committed(group) ||
               logs.configuration({leader->self(), group}).joint();
    }
    // `down` names the other machines, each after a space.
    bool await_progress(Supervisor& supervisor, std::vector<GroupId> waiting, const std::string& down) const {
        const auto stuck = [&]() -> std::string {
            const std::vector<GroupId> live = bed.cluster().groups();
            std::erase_if(waiting,
                          [&](GroupId group) { return std::ranges::count(live, group) == 0 || !is_stuck(group); });
            if (waiting.empty()) return {};
            return fmt::format("group {} has a majority of each voter set, but makes no progress without{}",
                               waiting.front().value, down);
        };
        return supervisor.eventually("L38", stuck, Duration::seconds(60), Duration::milliseconds(50));
    }
};

BareQuorum undamaged_machines(TestBed& bed, const FaultInjector& faults) {
    BareQuorum core{bed, bed.cluster().storage_machines()};
    std::erase_if(core.machines,
                  [&](const sim::Machine* one) { return faults.damaged(*one) || faults.swaps_disk(one->name()); });
    return core;
}

}  // namespace

void check_progress_without(TestBed& bed, FaultInjector& faults, Supervisor& supervisor, GroupId group,
                            const sim::Machine& absent) {
    BareQuorum core = undamaged_machines(bed, faults);
    std::erase(core.machines, &absent);
    core.await_progress(supervisor, {group}, " " + absent.name());
}

bool check_bare_quorum(TestBed& bed, FaultInjector& faults, Supervisor& supervisor) {
    const std::vector<sim::Machine*>& storage = bed.cluster().storage_machines();
    BareQuorum core = undamaged_machines(bed, faults);
    if (!core.suffices()) return false;
    const uint64_t first = bounded(draw(bed.plan().seed, Concern::core, 0, 4), storage.size());
    std::string down;
    std::vector<sim::Machine*> spared;
    for (size_t i = 0; i < storage.size(); ++i) {
        sim::Machine* machine = storage[(first + i) % storage.size()];
        std::erase(core.machines, machine);
        (core.suffices() ? spared : core.machines).push_back(machine);
    }
    const std::vector<GroupId> waiting = bed.cluster().groups();
    const auto is_changing = [&](GroupId group) { return bed.auditor().decisions().voter_sets(group).size() > 1; };
    ++bed.tallies()[std::ranges::any_of(waiting, is_changing) ? "bare_quorums.changing" : "bare_quorums.settled"];
    for (sim::Machine* machine : spared) {
        down += " " + machine->name();
        if (machine->running()) machine->kill();
    }
    bed.tell("phase", "a bare quorum heals, without" + down);
    std::vector<sim::Machine*> healed;
    for (uint32_t i = 0; i < bed.world().machine_count(); ++i) {
        if (std::ranges::count(spared, &bed.world().machine(i)) == 0) healed.push_back(&bed.world().machine(i));
    }
    supervisor.keep_up(healed);
    faults.heal(healed);
    const Duration election = bed.cluster().shape().election_timeout;
    supervisor.wait(election * 2);  // a leader that lacks its quorum has stepped down by then
    if (!core.await_progress(supervisor, waiting, down)) return false;
    return core.suffices() && std::ranges::all_of(bed.cluster().groups(), [&bed](GroupId group) {
               return static_cast<bool>(bed.auditor().decisions().committed(group).index);
           });
}

}  // namespace quern::harness
