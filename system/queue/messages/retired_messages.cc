#include "system/queue/messages/retired_messages.h"

#include <algorithm>

namespace quern::queue {

void RetiredMessages::free_slice(size_t messages_max, std::vector<BodyRef>& dead) {
    size_t left = messages_max;
    const uint64_t before = messages_;
    while (!tables_.empty()) {
        MessageTable& table = tables_.front().messages;
        uint64_t number = 0;
        const MessagePage* page = table.next_page(0, number);
        QUERN_ASSERT(page != nullptr);
        const auto count = static_cast<size_t>(std::popcount(page->live));
        if (count > left && left < messages_max) return;
        left -= std::min(count, left);
        messages_ -= count;
        QUERN_ASSERT(before - messages_ <= std::max(messages_max, count));
        const auto of_owner = messages_of_.find(tables_.front().owner);
        of_owner->second -= count;
        if (of_owner->second == 0) messages_of_.erase(of_owner);
        for (uint64_t mask = page->live; mask != 0; mask &= mask - 1) {
            const MessageRecord& r = page->record(static_cast<unsigned>(std::countr_zero(mask)));
            dead.push_back({LogIndex{r.index}, r.offset_bytes, r.size_bytes});
        }
        table.erase_page(number);
        if (table.size() == 0) tables_.pop_front();
    }
}

}  // namespace quern::queue
