// Fuzzes group snapshots, which come from disks and peers. A state that was restored must hold its invariants, encode
// to the same bytes, and work.
#include <cstdlib>
#include <string>

#include "system/queue/snapshot/group_image.h"
#include "tests/levels.h"

namespace {

using namespace quern;
using namespace quern::queue;

std::string encoded(const GroupState& group) {
    std::string bytes;
    const auto frozen = group.freeze();
    for (Buffer c = frozen->next_chunk(1000); !c.empty(); c = frozen->next_chunk(1000)) {
        bytes += c.text();
    }
    return bytes;
}

// Goes on at `level`, or at the snapshot's own level if that is higher.
void restore_and_use(ByteSpan bytes, size_t cut, uint32_t level) {
    Result<GroupState> group =
        GroupState::restore({Buffer::copy_of(bytes.subspan(0, cut)), Buffer::copy_of(bytes.subspan(cut))});
    if (!group) return;
    group->check_invariants();
    const bool earlier_version = bytes[5] < group_state_version;  // is encoded as the present version
    if (!earlier_version && encoded(*group) != as_text(bytes)) std::abort();
    if (group->index().value > UINT64_MAX / 2) return;
    group->begin_entry(group->index().next(), ClusterTime{group->time().ms + 60'000}, level);
    for (const QueueId queue : group->queues()) {
        Command receive;
        receive.queue = queue;
        receive.record_version = group->record_version(queue);
        receive.operation = Receive{};
        (void)group->apply(receive, bytes.data());
    }
    group->check_invariants();
}

}  // namespace

// The first byte says where the rest is cut into two chunks.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    if (size == 0) return 0;
    const ByteSpan bytes(data + 1, size - 1);
    for (const uint32_t level : tested_levels) restore_and_use(bytes, bytes.size() * data[0] / 256, level);
    return 0;
}
