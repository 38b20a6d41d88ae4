// Looks for what is left undone, or is still held, when the faults are over and no client asks for anything. Each
// function describes the first such thing on these machines, or returns an empty text.
#pragma once

#include <string>
#include <vector>

#include "harness/testbed/test_bed.h"

namespace quern::harness {

// A body that one of them lacks and another stores.
std::string bodies_missing(sim::Cluster& cluster, const std::vector<sim::Machine*>& machines);
std::string bodies_kept(sim::Cluster& cluster, const std::vector<sim::Machine*>& storage);
// Deletions of queues that their balancers have left unfinished.
std::string deletions_left(sim::Cluster& cluster, const std::vector<sim::Machine*>& storage);
// Long polls, requests or memory.
std::string held_for_clients(sim::Cluster& cluster, const std::vector<sim::Machine*>& machines);

}  // namespace quern::harness
