// The first use of an id is filed under the id alone, and uses in other groups under id and group. So most messages take
// one item, and what was seen still counts after the scope has changed.
#include "system/queue/messages/deduplication.h"

#include "system/base/planted/planted_bug.h"

namespace quern::queue {

namespace {

IdHash within_group(const SendEntry& entry) {
    return {entry.deduplication.high, entry.deduplication.low ^ entry.group};
}

}  // namespace

MessageSeq SeenIds::find(const IdHash& id, ClusterTime now) const {
    const MessageSeq seq = messages_.get(id);
    return seq && now < uses_.find(seq)->until ? seq : MessageSeq{};
}

MessageSeq SeenIds::first_send_of(const SendEntry& entry, const Attributes& attributes, ClusterTime now) const {
    const MessageSeq first = find(entry.deduplication, now);
    const bool per_group = attributes.group_deduplication != 0 && !PLANTED(scope_ignored);
    return per_group && (!first || uses_.find(first)->group != entry.group) ? find(within_group(entry), now) : first;
}

void SeenIds::remember(const SendEntry& entry, MessageSeq seq, ClusterTime now) {
    free(now, 2);  // so the table shrinks at least as fast as it grew
    const IdHash id = find(entry.deduplication, now) ? within_group(entry) : entry.deduplication;
    if (const MessageSeq expired = messages_.get(id)) uses_.erase(expired);
    messages_.set(id, seq);
    uses_.edit(seq) = {id, entry.group, now.plus_ms(deduplication_window_ms)};
}

size_t SeenIds::free(ClusterTime now, size_t count_max) {
    size_t count = 0;
    for (; count < count_max && first_expiry() <= now; ++count) {
        messages_.set(uses_.first()->value.id, {});
        uses_.erase(uses_.first()->key);
    }
    return count;
}

bool SeenIds::restore(MessageSeq seq, const Use& use) {
    if (!seq || uses_.find(seq) != nullptr || messages_.get(use.id)) return false;
    messages_.set(use.id, seq);
    uses_.edit(seq) = use;
    return true;
}

}  // namespace quern::queue
