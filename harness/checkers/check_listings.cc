// Q22: a page of queues, or of the sources of a dead-letter queue, has the names that it must have and no others.
#include <algorithm>
#include <functional>
#include <string>

#include <fmt/format.h>

#include "harness/checkers/checkers.h"
#include "harness/checkers/objections.h"
#include "system/base/limits.h"

namespace quern::harness {

namespace {

bool is_in_range(const Operation& op, const std::string& name) {
    return name > op.after && name.starts_with(op.prefix);
}

// Says whether a listing without a page size would have the queue.
Truth belongs_in_listing(const QueueTimeline& queue, const Operation& op) {
    const Truth exists = queue_exists(queue, during(op));
    if (op.kind == OpKind::list_queues) return exists;
    const auto names_it = [&op](const std::string& target) { return target == op.queue; };
    return exists & truth_of(queue.dead_letter_queue(), during(op), names_it);
}

// Returns what is wrong with a page, or an empty string. `complete` says that the timeline knows every queue.
std::string fault_of_page(const AttributeTimeline& timeline, const Operation& op, bool complete) {
    const size_t page_size = op.messages_max == 0 ? limits::listed_queues_max : op.messages_max;
    if (op.names.size() > page_size) return "has more names than its size";
    if (op.more && op.names.size() < page_size) return "is not full, but says that more follow";
    if (std::ranges::adjacent_find(op.names, std::greater_equal<>()) != op.names.end()) return "is out of order";
    for (const std::string& name : op.names) {
        const QueueTimeline& queue = timeline.queue(name);
        if (!is_in_range(op, name)) return fmt::format("has {}, which is outside its range", name);
        if (queue.known() ? belongs_in_listing(queue, op) == Truth::no : complete) {
            return fmt::format("has {}, which cannot belong there", name);
        }
    }
    bool may_continue = !complete;
    for (const auto& [name, queue] : timeline.queues()) {
        if (!is_in_range(op, name) || std::ranges::binary_search(op.names, name)) continue;
        const Truth belongs = belongs_in_listing(queue, op);
        const bool is_left_for_later = op.more && name > op.names.back();
        if (belongs == Truth::yes && !is_left_for_later) return fmt::format("lacks {}", name);
        may_continue = may_continue || (is_left_for_later && belongs != Truth::no);
    }
    return op.more && !may_continue ? "says that more follow, but none can" : "";
}

}  // namespace

void check_listings(const History& history, const AttributeTimeline& timeline, const CheckOptions& options,
                    Verdict& verdict) {
    for (const Operation& op : history.operations) {
        if (!op.ok() || (op.kind != OpKind::list_queues && op.kind != OpKind::list_sources)) continue;
        const bool complete = op.kind == OpKind::list_sources || !options.lists_other_queues;
        const std::string wrong = fault_of_page(timeline, op, complete);
        if (!wrong.empty()) verdict.add("Q22", fmt::format("a page {}: {}", wrong, to_string(op)), op.returned_ns);
    }
}

}  // namespace quern::harness
