#include "system/backup/send_order.h"

#include <deque>

namespace quern::backup {

namespace {

constexpr size_t merged_bytes_target = 1u << 20;

// The messages of one partition that have not been merged yet.
struct PartitionReader {
    std::deque<const Manifest::Page*> pages;
    std::string bytes;
    std::deque<queue::SavedMessage> messages;  // they refer to `bytes`
};
using Partitions = std::map<QueueId, PartitionReader>;

Result<void> refill(const Contents& contents, QueueId id, PartitionReader& reader) {
    for (; reader.messages.empty() && !reader.pages.empty(); reader.pages.pop_front()) {
        const auto page = contents.read(*reader.pages.front(), reader.bytes);
        if (!page) return fail(page.error());
        std::ranges::copy_if(*page, std::back_inserter(reader.messages),
                             [id](const queue::SavedMessage& message) { return message.id.queue == id; });
    }
    return {};
}

Result<void> merge(const Contents& contents, Partitions partitions, const Contents::Visit& visit) {
    std::vector<queue::SavedMessage> merged;
    std::deque<std::string> copies;  // of their contents, since a reader's next page replaces its bytes
    for (size_t bytes = 0;;) {
        PartitionReader* oldest = nullptr;
        for (auto& [id, reader] : partitions) {
            if (Result<void> filled = refill(contents, id, reader); !filled) return filled;
            if (reader.messages.empty()) continue;
            if (oldest == nullptr || reader.messages.front().sent < oldest->messages.front().sent) oldest = &reader;
        }
        if (oldest == nullptr || bytes >= merged_bytes_target || merged.size() == queue::page_messages_max) {
            if (Result<void> visited = visit(merged); !visited || oldest == nullptr) return visited;
            merged.clear();
            copies.clear();
            bytes = 0;
        }
        queue::SavedMessage& message = merged.emplace_back(oldest->messages.front());
        oldest->messages.pop_front();
        message.content = as_bytes(copies.emplace_back(as_text(message.content)));
        bytes += message.content.size();
    }
}

}  // namespace

Result<void> visit_in_send_order(const Contents& contents, const Contents::Visit& visit) {
    const auto is_partition = [&contents](QueueId id) {
        const metadata::QueueRecord* record = contents.catalogue().find_queue(id);
        return record != nullptr && record->parts.all.size() > 1;
    };
    const auto is_of_one_partition = [&](const Manifest::Page& page) {
        return page.first == page.last && is_partition(page.first);
    };
    std::map<QueueId, Partitions> partitioned;
    const auto defer = [&](QueueId id, const Manifest::Page& page) {
        std::deque<const Manifest::Page*>& pages = partitioned[contents.whole_of(id).id][id].pages;
        if (pages.empty() || pages.back() != &page) pages.push_back(&page);
    };
    contents.read_ahead([&](const Manifest::Page& page) { return !is_of_one_partition(page); });
    std::string bytes;
    for (const Manifest::Page& page : contents.manifest().pages) {
        if (is_of_one_partition(page)) {
            defer(page.first, page);
            continue;
        }
        const auto messages = contents.read(page, bytes);
        if (!messages) return fail(messages.error());
        std::vector<queue::SavedMessage> plain;
        for (const queue::SavedMessage& message : *messages)
            is_partition(message.id.queue) ? defer(message.id.queue, page) : plain.push_back(message);
        if (Result<void> visited = plain.empty() ? Result<void>() : visit(plain); !visited) return visited;
    }
    for (auto& [queue, partitions] : partitioned) {
        if (Result<void> merged = merge(contents, std::move(partitions), visit); !merged) return merged;
    }
    return {};
}

}  // namespace quern::backup
