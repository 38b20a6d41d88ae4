// Fuzzes the images of queues, which come from another group by way of a balancer. A group that has adopted one must
// hold its invariants, survive a snapshot, and hand out only bytes of the image.
#include <cstdlib>

#include "system/queue/group_state.h"

using namespace quern;
using namespace quern::queue;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    constexpr QueueId queue{7};
    constexpr CatalogueVersion move{10};
    constexpr CatalogueVersion home{11};
    GroupState group;
    group.begin_entry(LogIndex(1), ClusterTime{1'000'500});
    const Reply adopted = group.apply({queue, move, {}, {}, AdoptQueue{ByteSpan(data, size), move}}, data);
    group.check_invariants();
    if (!std::holds_alternative<Done>(adopted.result)) return 0;
    if (!GroupState::restore({group.freeze()->next_chunk(SIZE_MAX)})) std::abort();
    (void)group.apply({queue, home, {}, {}, EnsureQueue{{}, home, {}, home}}, data);
    group.begin_entry(LogIndex(2), ClusterTime{1'060'000});
    (void)group.apply({queue, group.record_version(queue), {}, {}, Receive{}}, data);
    for (const GroupState::Peeked& peeked : group.peek(queue, {}, SIZE_MAX)) {
        const BodyRef& content = peeked.message.content;
        if (content.index != LogIndex(1) || size_t{content.offset_bytes} + content.size_bytes > size) std::abort();
    }
    group.check_invariants();
    return 0;
}
