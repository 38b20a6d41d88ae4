// Holds the messages of purged and dropped queues. They are out of sight already; their memory and bodies are freed in
// slices. Until then they count for the queue's owner, so that nobody takes the room of others by purging in a loop.
#pragma once

#include <deque>
#include <map>
#include <vector>

#include "system/base/body_ref.h"
#include "system/queue/messages/message_table.h"

namespace quern::queue {

struct RetiredTable {
    QueueId queue;
    UserId owner;
    MessageTable messages;
};

class RetiredMessages {
public:
    void retire(RetiredTable table) {
        const uint64_t count = table.messages.size();
        if (count == 0) return;
        messages_ += count;
        messages_of_[table.owner] += count;
        tables_.push_back(std::move(table));
    }
    // Frees whole pages, oldest tables first, of at most `messages_max` messages together, but at least one page.
    // Their bodies are appended to `dead`.
    void free_slice(size_t messages_max, std::vector<BodyRef>& dead);
    bool empty() const { return tables_.empty(); }
    uint64_t messages() const { return messages_; }
    uint64_t messages_of(UserId owner) const {
        const auto found = messages_of_.find(owner);
        return found == messages_of_.end() ? 0 : found->second;
    }
    const std::deque<RetiredTable>& tables() const { return tables_; }

private:
    std::deque<RetiredTable> tables_;
    uint64_t messages_ = 0;
    std::map<UserId, uint64_t> messages_of_;
};

}  // namespace quern::queue
