// Salvages the disks of a healed cluster, with whatever damage the faults have left on them. Unless the report admits a
// loss, the result must be the cluster's state (Q34).
#pragma once

#include "harness/backups/backup_points.h"
#include "harness/testbed/supervisor.h"

namespace quern::harness {

void check_salvage(TestBed& bed, const FaultInjector& faults, Supervisor& supervisor, BackupPoints& points);

}  // namespace quern::harness
