// Reads from a simulated disk which of a group's stored bodies survive every power cut that could come now. Damage
// that lies over the bytes does not count. It shares storage's format of records, but not its notion of what is durable.
#pragma once

#include <string>
#include <vector>

#include "sim/world/platter.h"
#include "system/base/body_ref.h"
#include "system/storage/bodies/body_format.h"

namespace quern::harness {

class DurableBodies {
public:
    // `owner` identifies the replica; its number is ignored. The platter must not change while this object lives.
    DurableBodies(const sim::Platter& platter, const storage::BodySegmentId& owner);

    // True if a power cut could not change any of the group's files.
    bool settled() const;
    // Returns a file that has a footer although its records are not durable; empty if there is none. A start would
    // believe that footer.
    std::string early_footer() const;
    // Reads all files, so it is slow. The result is sorted.
    std::vector<BodyRef> safe() const;

private:
    struct File {
        std::string path;
        sim::InodeRef inode;
        bool name_is_durable = false;
    };

    uint32_t tag_of(const File& file) const;

    const sim::Platter& platter_;
    storage::BodySegmentId owner_;
    std::vector<File> files_;  // without removed ones, even if the removal is not durable yet
};

}  // namespace quern::harness
