#include "harness/settle/core.h"

#include <algorithm>

#include "harness/plan/concerns.h"

namespace quern::harness {

namespace {

// Returns the storage machines in the order in which they join the core: sound ones first, and otherwise as the seed
// draws it.
std::vector<sim::Machine*> ranked(const std::vector<sim::Machine*>& storage, uint64_t seed,
                                  const FaultInjector& faults) {
    std::vector<std::pair<uint64_t, sim::Machine*>> ranks;
    for (sim::Machine* machine : storage) {
        const uint64_t rank = draw(seed, Concern::core, machine->identity(), 0) >> 1;
        const uint64_t last = faults.damaged(*machine) ? uint64_t{1} << 63 : 0;
        ranks.emplace_back(rank | last, machine);
    }
    std::sort(ranks.begin(), ranks.end());
    std::vector<sim::Machine*> machines;
    for (const auto& [rank, machine] : ranks) machines.push_back(machine);
    return machines;
}

// Returns how many storage machines the core has. A plan may name more than there are.
uint64_t core_size(const RunPlan& plan, uint64_t all, uint64_t sound) {
    if (plan.core_size > 0) return static_cast<uint64_t>(plan.core_size);
    if (plan.founders > 0) return all;  // moves need their targets; see bare_quorum.h
    if (sound < all && draw(plan.seed, Concern::core, 0, 2) % 2 == 0) return all;
    const auto spare = static_cast<uint64_t>((plan.replication - 1) / 2);
    const uint64_t size = all - bounded(draw(plan.seed, Concern::core, 0, 1), spare + 1);
    return std::max(all - spare, std::min(size, sound));
}

}  // namespace

std::vector<sim::Machine*> choose_core(TestBed& bed, const FaultInjector& faults) {
    const RunPlan& plan = bed.plan();
    const auto& storage = bed.cluster().storage_machines();
    const auto damaged = std::count_if(storage.begin(), storage.end(),
                                       [&faults](const sim::Machine* machine) { return faults.damaged(*machine); });
    const uint64_t size = core_size(plan, storage.size(), storage.size() - static_cast<uint64_t>(damaged));
    std::vector<sim::Machine*> core = ranked(storage, plan.seed, faults);
    core.resize(std::min<size_t>(size, core.size()));
    const auto& balancers = bed.cluster().balancer_machines();
    for (size_t i = 0; i < balancers.size(); ++i) {
        const bool last_chance = i + 1 == balancers.size() && core.size() == size;
        const bool drawn = draw(plan.seed, Concern::core, balancers[i]->identity(), 0) % 2 == 0;
        if (last_chance || drawn) core.push_back(balancers[i]);
    }
    return core;
}

std::vector<sim::Machine*> storage_of(const std::vector<sim::Machine*>& core, TestBed& bed,
                                      const FaultInjector& faults) {
    const auto& storage = bed.cluster().storage_machines();
    std::vector<sim::Machine*> there;
    for (sim::Machine* machine : core) {
        if (std::find(storage.begin(), storage.end(), machine) == storage.end()) continue;
        if (!bed.cluster().in_service(*machine)) continue;
        if (bed.cluster().host_on(*machine) != nullptr || !faults.damaged(*machine)) there.push_back(machine);
    }
    return there;
}

}  // namespace quern::harness
