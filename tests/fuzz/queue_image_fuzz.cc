// Fuzzes the images of queues, which come from another group by way of a balancer. A group that has adopted one must
// hold its invariants, survive a snapshot, and hand out only bytes of the image or of the pre-copy before it.
#include <cstdlib>

#include "system/queue/group_state.h"
#include "tests/levels.h"

using namespace quern;
using namespace quern::queue;

namespace {

constexpr QueueId fuzzed{7};
constexpr uint32_t precopied_bytes = 10;  // of each message, as in the corpus

// Returns the pre-copy of a queue with some messages.
std::string make_precopy(uint32_t level) {
    static const std::vector<uint8_t> content(precopied_bytes, 'p');
    GroupState group;
    group.begin_entry(LogIndex(1), ClusterTime{1}, level);
    (void)group.apply({fuzzed, CatalogueVersion(1), {}, {}, EnsureQueue{}}, nullptr);
    const Send send{std::vector<SendEntry>(100, {content, precopied_bytes, -1})};
    (void)group.apply({fuzzed, CatalogueVersion(1), {}, {}, send}, content.data());
    const QueueImageParts parts = group.precopy_of(fuzzed, CatalogueVersion(2)).value();
    return std::string(parts.head.text()) + std::string(100 * precopied_bytes, 'p');
}

void adopt_and_use(const uint8_t* data, size_t size, const std::string& precopy, uint32_t level) {
    constexpr QueueId queue = fuzzed;
    constexpr CatalogueVersion move{10};
    constexpr CatalogueVersion home{11};
    GroupState group;
    group.begin_entry(LogIndex(1), ClusterTime{1'000'500}, level);
    (void)group.apply({queue, move, {}, {}, AdoptQueue{as_bytes(precopy), move}}, as_bytes(precopy).data());
    if (!group.closed_by(queue)) std::abort();
    group.begin_entry(LogIndex(2), ClusterTime{1'000'500}, level);
    const Reply adopted = group.apply({queue, move, {}, {}, AdoptQueue{ByteSpan(data, size), move}}, data);
    group.check_invariants();
    if (!std::holds_alternative<Done>(adopted.result)) return;
    if (!GroupState::restore({group.freeze()->next_chunk(SIZE_MAX)})) std::abort();
    (void)group.apply({queue, home, {}, {}, EnsureQueue{{}, home, {}, home}}, data);
    group.begin_entry(LogIndex(3), ClusterTime{1'060'000}, level);
    (void)group.apply({queue, group.record_version(queue), {}, {}, Receive{}}, data);
    for (const GroupState::Peeked& peeked : group.peek(queue, {}, SIZE_MAX)) {
        const BodyRef& content = peeked.message.content;
        const size_t entry_bytes = content.index == LogIndex(1) ? precopy.size() : size;
        if (!content.index || content.index > LogIndex(2)) std::abort();
        if (size_t{content.offset_bytes} + content.size_bytes > entry_bytes) std::abort();
    }
    group.check_invariants();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    static const std::string old_precopy = make_precopy(old_level);
    static const std::string newest_precopy = make_precopy(newest_level);
    adopt_and_use(data, size, old_precopy, old_level);
    adopt_and_use(data, size, newest_precopy, newest_level);
    return 0;
}
