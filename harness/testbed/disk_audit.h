// Judges what nodes with sound disks keep there, and what they make of it when they start. Peers and later starts hide
// such mistakes until a second one comes.
#pragma once

#include "harness/testbed/test_bed.h"

namespace quern::harness {

// R22: a node that has just started has found no damage. Whatever a crash has torn was never acknowledged.
void check_no_damage_found(TestBed& bed, const sim::Machine& machine);
// R11: true if the newest WAL segment is lost although the node has used it, so that it must not start.
bool has_lost_end_of_log(sim::Machine& machine);
// R11: the catalogue of a settled cluster has the uuid of this node's disk.
void check_disk_is_known(TestBed& bed, const sim::Machine& machine);
// L7, R18: a node at rest has only files in its log's folder that recovery knows, and each batch of its newest segment
// repeats the head of the one before.
void check_log_files(TestBed& bed, sim::Machine& machine);

}  // namespace quern::harness
