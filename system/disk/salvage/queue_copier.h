// Puts the messages that are left in the data groups into the backup, each into the queue that the catalogue has for it.
#pragma once

#include "system/disk/salvage/backup_writer.h"
#include "system/disk/salvage/catalogue_remains.h"
#include "system/disk/salvage/group_remains.h"

namespace quern::disk {

struct SalvagedGroup {
    explicit SalvagedGroup(GroupId id) : history(id) {}
    GroupHistory history;
    GroupRemains remains;
};
using SalvagedGroups = std::map<GroupId, SalvagedGroup>;

// The groups and the catalogue are replayed and finished. Adds queues to the catalogue for messages that have none.
void copy_queues(SalvagedGroups& groups, CatalogueRemains& catalogue, ClusterTime cut, BackupWriter& writer,
                 Report& report);

}  // namespace quern::disk
