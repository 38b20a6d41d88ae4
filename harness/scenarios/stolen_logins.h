// H6: nobody gets another identity by what he has overheard, or by a secret that he should not have.
#pragma once

#include "harness/hostile/attacker.h"
#include "harness/testbed/test_bed.h"

namespace quern::harness {

// Tries two logins: one that passes through a thief's hands, and one with the cluster's secret but without a
// certificate. There must be no faults, and `ground` must have its users.
void try_stolen_logins(TestBed& bed, const hostile::Ground& ground);

}  // namespace quern::harness
