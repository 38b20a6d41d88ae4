// Looks for what is left undone, or is still held, when the faults are over and no client asks for anything.
#pragma once

#include <vector>

#include "harness/testbed/test_bed.h"

namespace quern::harness {

// L18: checks that none of these machines lacks a body for longer than a minute that another of them stores.
void check_repaired(TestBed& bed, const std::vector<sim::Machine*>& storage);

// L7: checks that none of these machines keeps a file of bodies for longer than ten seconds.
void check_bodies(TestBed& bed, const std::vector<sim::Machine*>& storage);

// L8: checks that deletions of queues which their balancers have left are finished within a minute.
void check_deletions(TestBed& bed, const std::vector<sim::Machine*>& storage);

// L8: checks that none of them keeps a place, a request or memory for clients for longer than a minute.
void check_given_back(TestBed& bed, const std::vector<sim::Machine*>& machines);

}  // namespace quern::harness
