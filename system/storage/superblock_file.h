// The superblock's file: made once by format, read at every start.
#pragma once

#include "system/io/env.h"
#include "system/storage/superblock.h"

namespace quern::storage {

constexpr const char* superblock_path = "superblock";

// See NodeStorage::format.
void format_superblock(Env& env, const Superblock& identity, Callback<void(Result<void>)> done);
// not_found: not formatted. corrupt: no quorum of good copies. data_version_unknown: written by another format version.
void read_superblock_file(Env& env, Callback<void(Result<PickedSuperblock>)> done);
// Writes `picked` with the next sequence, one half of the copies after the other, so
// that a quorum of one version is whole at every moment.
void rewrite_superblock(Env& env, const PickedSuperblock& picked, Callback<void(Result<void>)> done);
// Makes the file durable, and then all copies equal to `picked`, unless the disk is full. The sequence stays, so the
// good copies do not change.
void repair_superblock(Env& env, const PickedSuperblock& picked, Callback<void(Result<void>)> done);

}  // namespace quern::storage
