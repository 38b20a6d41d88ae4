// Makes the disks of a drained cluster small, then fills them and purges the messages, several times. Sends must
// resume after each purge without an operator (L9).
#pragma once

#include "harness/testbed/administrator.h"

namespace quern::harness {

// Call after the heal. The disks have their old size again afterwards.
void fill_and_purge_disks(TestBed& bed, Supervisor& supervisor, ClientCrew& crew);

}  // namespace quern::harness
