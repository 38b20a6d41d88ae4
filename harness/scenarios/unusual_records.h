// Generates queues in which each field is likely to differ from its default, and compares records field by field.
#pragma once

#include <string_view>
#include <vector>

#include "system/base/prng.h"
#include "system/metadata/types.h"

namespace quern::harness {

// Fills in the attributes, tags and policies that fit the queue's name, apart from its statements.
void draw_unusual_settings(metadata::QueueRecord& queue, bool may_have_partitions, bool encrypted_disks, Prng& random);

// These return the names of the fields that users set, and in which the two differ.
std::vector<std::string_view> differing_fields(const metadata::QueueRecord& a, const metadata::QueueRecord& b);
std::vector<std::string_view> differing_fields(const metadata::UserRecord& a, const metadata::UserRecord& b);

}  // namespace quern::harness
