// Lets a fault name its machines by what they do at the moment when it begins:
//
//     fault 227001 kill at=2.5 for=1 a=@leader group=2
//     fault 208002 half_open at=4 for=1 a=@balancers b=@clients
//
//   @leader     the leader of `group`; if there is none, the replica with the highest term
//   @followers  its other replicas
//   @majority   a drawn majority of its replicas
//   @balancer   a drawn one of the machines to which clients connect
//   @balancers  all of these
//   @clients    the honest clients
//   @others     the machines of the cluster that are not on the side `a`
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "sim/faults/fault_plan.h"

namespace quern::harness {

// Says which machines do what at one moment.
struct Roles {
    std::vector<std::string> replicas;  // of the fault's group, its leader first
    std::vector<std::string> balancers;
    std::vector<std::string> clients;
    std::vector<std::string> cluster;
};

inline bool is_role(const std::string& name) { return name.starts_with('@'); }
constexpr std::array<std::string_view, 7> fault_roles = {"@leader",    "@followers", "@majority", "@balancer",
                                                         "@balancers", "@clients",   "@others"};
// Replaces the roles in the fault by machines.
void place_roles(sim::Fault& fault, const Roles& roles, uint64_t seed);
// Draws a few faults with roles, which begin and end within `length`. None of them destroys synced data.
std::vector<sim::Fault> draw_role_faults(uint64_t seed, Duration length, int64_t data_groups);

}  // namespace quern::harness
