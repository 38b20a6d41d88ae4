// The first use of an id is filed under the id alone, and uses in other groups under id and group. So most messages take
// one item, and what was seen still counts after the scope has changed.
#include "system/queue/deduplication.h"

#include "system/base/planted_bug.h"

namespace quern::queue {

namespace {

IdHash within_group(const SendEntry& entry) {
    return {entry.deduplication.high, entry.deduplication.low ^ entry.group};
}

}  // namespace

MessageSeq first_send_of(const SeenIds& seen, const SendEntry& entry, const Attributes& attributes, ClusterTime now) {
    const FirstSend* first = seen.find(entry.deduplication, now);
    const bool per_group = attributes.group_deduplication != 0 && !PLANTED(scope_ignored);
    if (per_group && (first == nullptr || first->group != entry.group)) first = seen.find(within_group(entry), now);
    return first == nullptr ? MessageSeq{} : first->seq;
}

void remember_send(SeenIds& seen, const SendEntry& entry, MessageSeq seq, ClusterTime now) {
    seen.free(now, 2);  // so the table shrinks at least as fast as it grew
    const bool is_taken = seen.find(entry.deduplication, now) != nullptr;
    seen.put(is_taken ? within_group(entry) : entry.deduplication, {seq, entry.group},
             now.plus_ms(deduplication_window_ms));
}

}  // namespace quern::queue
