// Whole pages of a message table: searching by time, slices of removal, restoring, checking.
#include <algorithm>

#include "system/queue/messages/message_table.h"

namespace quern::queue {

namespace {

unsigned last_bit(uint64_t mask) { return 63 - static_cast<unsigned>(std::countl_zero(mask)); }

int64_t last_sent(const MessagePage& page) { return page.record(last_bit(page.live)).sent_ms; }

int64_t last_sent(const PageDirectory& directory) { return last_sent(*directory.pages[last_bit(directory.live)]); }

}  // namespace

MessageSeq MessageTable::first_sent_after(int64_t sent_ms) const {
    if (!index_) return no_message;
    auto later = [sent_ms](const Entry& e) {
        // Only the last directory can be empty; nothing lies behind it.
        return e.directory->live == 0 || last_sent(*e.directory) > sent_ms;
    };
    auto it = std::partition_point(index_->directories.begin(), index_->directories.end(),
                                   [&](const Entry& e) { return !later(e); });
    if (it == index_->directories.end()) return no_message;
    const PageDirectory& directory = *it->directory;
    for (uint32_t pages = directory.live; pages != 0; pages &= pages - 1) {
        const auto slot = static_cast<unsigned>(std::countr_zero(pages));
        const MessagePage& page = *directory.pages[slot];
        if (last_sent(page) <= sent_ms) continue;
        for (uint64_t left = page.live; left != 0; left &= left - 1) {
            const auto bit = static_cast<unsigned>(std::countr_zero(left));
            if (page.record(bit).sent_ms <= sent_ms) continue;
            return MessageSeq{(it->number * directory_pages + slot) * page_messages + bit};
        }
    }
    return no_message;
}

void MessageTable::erase_page(uint64_t number) {
    const size_t at = directory_with(number);
    const auto slot = static_cast<unsigned>(number % directory_pages);
    PageDirectory& directory = index_->directories[at].directory.edit();
    QUERN_ASSERT((directory.live >> slot & 1) != 0);
    MessagePage& page = directory.pages[slot].edit();
    index_->size -= static_cast<uint64_t>(std::popcount(page.live));
    page.live = 0;
    page.marks = {};
    update_marks(number, directory, page);
    page_emptied(at, slot);
}

void MessageTable::append_page(uint64_t number, Shared<MessagePage> page) {
    if (!index_) index_ = std::make_unique<Index>();
    QUERN_ASSERT(page->live != 0 && (index_->size == 0 || number > index_->tail_page));
    PageDirectory& directory = directory_for_append(number / directory_pages);
    const auto slot = static_cast<unsigned>(number % directory_pages);
    index_->tail_page = number;
    index_->size += static_cast<uint64_t>(std::popcount(page->live));
    directory.live |= uint32_t{1} << slot;
    directory.pages[slot] = std::move(page);
    update_marks(number, directory, *directory.pages[slot]);
}

size_t MessageTable::memory_bytes() const {
    if (!index_) return 0;
    size_t bytes = sizeof(Index) + index_->directories.capacity() * sizeof(Entry);
    for (const std::vector<uint64_t>& list : index_->marked) bytes += list.capacity() * sizeof(uint64_t);
    for (const Entry& entry : index_->directories) {
        bytes += sizeof(PageDirectory);
        for (const Shared<MessagePage>& page : entry.directory->pages) {
            if (page) bytes += page->bytes();
        }
    }
    return bytes;
}

bool MessageTable::consistent() const {
    if (!index_) return true;
    uint64_t live = 0;
    std::array<std::vector<uint64_t>, 2> marked;
    for (size_t i = 0; i < index_->directories.size(); ++i) {
        const Entry& entry = index_->directories[i];
        if (i > 0 && index_->directories[i - 1].number >= entry.number) return false;
        const PageDirectory& directory = *entry.directory;
        for (unsigned slot = 0; slot < directory_pages; ++slot) {
            const Shared<MessagePage>& page = directory.pages[slot];
            const uint64_t in_page = page ? page->live : 0;
            if (((directory.live >> slot & 1) != 0) != (in_page != 0)) return false;
            for (unsigned m = 0; m < 2; ++m) {
                const uint64_t marks = page ? page->marks[m] : 0;
                if (((directory.marks[m] >> slot & 1) != 0) != (marks != 0)) return false;
                if ((marks & ~in_page) != 0) return false;
            }
            if (!page) continue;
            if ((page->marks[0] & page->marks[1]) != 0) return false;
            if ((page->live & ~page->stored) != 0) return false;
            if (static_cast<uint32_t>(std::popcount(page->stored)) > page->capacity) return false;
            live += static_cast<uint64_t>(std::popcount(in_page));
        }
        for (unsigned m = 0; m < 2; ++m) {
            if (directory.marks[m] != 0) marked[m].push_back(entry.number);
        }
    }
    return live > 0 && live == index_->size && marked == index_->marked;
}

}  // namespace quern::queue
