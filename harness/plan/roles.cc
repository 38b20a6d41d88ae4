#include "harness/plan/roles.h"

#include <algorithm>
#include <optional>

#include "harness/plan/concerns.h"
#include "sim/faults/plan_generate.h"

namespace quern::harness {

namespace {

using Names = std::vector<std::string>;

Names some_of(Names names, size_t count, Prng& random) {
    while (names.size() > count) names.erase(names.begin() + static_cast<ptrdiff_t>(random.below(names.size())));
    return names;
}

// Returns the machines that have the role; nothing if there is no such role.
std::optional<Names> holders(const std::string& role, const Roles& roles, const Names& side_a, Prng& random) {
    const auto followers = roles.replicas.begin() + (roles.replicas.empty() ? 0 : 1);
    if (role == "@leader") return Names(roles.replicas.begin(), followers);
    if (role == "@followers") return Names(followers, roles.replicas.end());
    if (role == "@majority") return some_of(roles.replicas, roles.replicas.size() / 2 + 1, random);
    if (role == "@balancer") return some_of(roles.balancers, 1, random);
    if (role == "@balancers") return roles.balancers;
    if (role == "@clients") return roles.clients;
    if (role != "@others") return std::nullopt;
    Names others = roles.cluster;
    for (const std::string& name : side_a) std::erase(others, name);
    return others;
}

// Says what may happen to whom.
struct RolePattern {
    std::vector<sim::FaultKind> kinds;
    Names a;
    Names b;
};

std::vector<RolePattern> role_patterns() {
    using enum sim::FaultKind;
    const std::vector of_links = {clog, partition, partition_one_way, slow_link, corrupt_bytes, reset, half_open};
    return {
        {{kill, power_loss, pause, disk_slow, disk_stuck, disk_full}, {"@leader", "@leader", "@majority"}, {}},
        {of_links, {"@leader"}, {"@followers", "@others", "@balancers"}},
        {of_links, {"@followers", "@balancer"}, {"@leader"}},
        {{group_cut}, {"@leader", "@followers", "@majority"}, {}},
        {{group_cut}, {"@balancer", "@balancers"}, {}},
        {of_links, {"@clients"}, {"@balancer", "@balancers"}},
        {of_links, {"@balancer", "@balancers"}, {"@clients"}},
        {{short_reads, short_writes, back_pressure}, {"@clients"}, {}},
        {{refuse}, {"@balancer", "@balancers", "@leader"}, {}},
    };
}

}  // namespace

void place_roles(sim::Fault& fault, const Roles& roles, uint64_t seed) {
    Prng random(draw(seed, Concern::roles, fault.id, 1));
    for (Names* side : {&fault.a, &fault.b}) {
        Names placed;
        for (const std::string& name : *side) {
            for (const std::string& machine : holders(name, roles, fault.a, random).value_or(Names{name})) {
                const bool on_both_sides =
                    is_role(name) && side == &fault.b && std::count(fault.a.begin(), fault.a.end(), machine) > 0;
                if (!on_both_sides) placed.push_back(machine);
            }
        }
        *side = std::move(placed);
    }
}

std::vector<sim::Fault> draw_role_faults(uint64_t seed, Duration length, int64_t data_groups) {
    constexpr uint64_t faults_max = 8;
    const std::vector<RolePattern> patterns = role_patterns();
    Prng random(draw(seed, Concern::roles, 0, 0));
    const auto any = [&random](const auto& list) { return list[random.below(list.size())]; };
    sim::PlanShape shape;
    shape.length = length;
    sim::PlanKnobs knobs;
    knobs.crash_rots_per_cent = 0;
    knobs.lasts_max = Duration::seconds(random.below(2) == 0 ? 2 : 15);
    std::vector<sim::Fault> faults(1 + random.below(faults_max));
    for (uint32_t i = 0; i < faults.size(); ++i) {
        const RolePattern pattern = any(patterns);
        sim::Fault& fault = faults[i];
        fault = sim::draw_fault(seed, any(pattern.kinds), 2 * sim::own_ordinal + i, shape, knobs);
        fault.a = {any(pattern.a)};
        if (!pattern.b.empty()) fault.b = {any(pattern.b)};
        fault.parameters["group"] = static_cast<int64_t>(random.below(static_cast<uint64_t>(data_groups) + 1));
    }
    return faults;
}

}  // namespace quern::harness
