#include "system/balancer/requests/data_request.h"
#include "system/base/limits.h"
#include "system/metadata/validate.h"
#include "system/wire/last_error_text.h"

namespace quern::balancer {

namespace {

Result<void> check_batch(size_t entries) {
    if (entries == 0) return fail(ErrorCode::batch_empty, "the batch has no entries");
    if (entries > limits::batch_entries_max) {
        return fail(Error(ErrorCode::batch_too_large, "the batch has too many entries", limits::batch_entries_max,
                          static_cast<int64_t>(entries)));
    }
    return {};
}

Result<void> check_count(uint32_t count) {
    if (count >= 1 && count <= limits::receive_entries_max) return {};
    return fail(Error(ErrorCode::invalid_argument,
                      "the number of messages must be from 1 to " + std::to_string(limits::receive_entries_max),
                      limits::receive_entries_max, count));
}

Result<void> check(const wire::SendRequest& request) {
    Result<void> batch = check_batch(request.entries.size());
    if (!batch) return batch;
    size_t bytes = 0;
    for (const queue::SendEntry& entry : request.entries) bytes += entry.content.size();
    // One message is checked against the queue's own limit as well, when it is applied.
    const size_t first_bytes = bytes - request.entries[0].label_bytes;
    if (request.entries.size() == 1 && first_bytes > limits::message_bytes_max) {
        return fail(Error(ErrorCode::message_too_large, "the message is larger than any queue allows",
                          limits::message_bytes_max, static_cast<int64_t>(first_bytes)));
    }
    if (bytes > limits::batch_bytes_max) {
        return fail(Error(ErrorCode::batch_too_large, "the batch has too many bytes", limits::batch_bytes_max,
                          static_cast<int64_t>(bytes)));
    }
    return {};
}
Result<void> check(const wire::ReceiveRequest& request) {
    if (request.attempt.empty() || queue::is_label_id(request.attempt)) return check_count(request.messages_max);
    return fail(ErrorCode::invalid_argument,
                "a receive attempt id must be 1 to 128 letters, digits and punctuation marks");
}
Result<void> check_error(std::string_view error) {
    if (wire::as_last_error(error) == error) return {};
    return fail(ErrorCode::invalid_argument,
                "an error text must be one line of at most 256 bytes of UTF-8, without control characters");
}
Result<void> check(const wire::StartRedriveRequest& request) {
    if (request.redrive.shares.size() >= limits::parts_max)
        return fail(ErrorCode::invalid_argument, "too many partitions");
    const queue::Choice& choice = request.redrive.choice;
    if (Result<void> error = check_error(choice.error.value_or("")); !error) return error;
    if (Result<void> name = metadata::validate_queue_name(choice.source); !name && !choice.source.empty()) return name;
    return request.redrive.destination.empty() ? Result<void>()
                                               : metadata::validate_queue_name(request.redrive.destination);
}
Result<void> check(const wire::DeleteRequest& request) { return check_batch(request.receipts.size()); }
Result<void> check(const wire::ChangeVisibilityRequest& request) {
    for (const wire::ChangeVisibilityRequest::Entry& entry : request.entries) {
        if (Result<void> error = check_error(entry.error); !error) return error;
    }
    return check_batch(request.entries.size());
}
Result<void> check(const wire::PeekRequest& request) { return check_count(request.messages_max); }
Result<void> check(const wire::RestoreMessagesRequest& request) {
    if (request.page.size() <= limits::batch_bytes_max) return {};
    return fail(Error(ErrorCode::batch_too_large, "the page has too many bytes", limits::batch_bytes_max,
                      static_cast<int64_t>(request.page.size())));
}
template <typename Other>
Result<void> check(const Other&) {
    return {};
}

Result<void> check_partitions(const wire::StartRedriveRequest& start, const Granted& granted, uint32_t level) {
    const bool has_several = granted.record->parts.all.size() > 1;
    if (level < evidence_level && (has_several || start.surveys || !start.redrive.shares.empty()))
        return fail(ErrorCode::invalid_argument, "a partitioned queue can be redriven only from feature level 8");
    if (has_several && !start.covers_parts)
        return fail(ErrorCode::invalid_argument, "upgrade this client: it cannot redrive a partitioned queue");
    if (granted.record->is_further_part() && !start.surveys)
        return fail(ErrorCode::invalid_argument, "a redrive covers the whole queue, not one partition");
    return {};
}

bool needs_upkeep_level(const wire::Operation& operation) {
    if (const auto* change = std::get_if<wire::ChangeVisibilityRequest>(&operation)) return change->has_errors();
    if (const auto* start = std::get_if<wire::StartRedriveRequest>(&operation))
        return static_cast<bool>(start->redrive.choice);
    return std::holds_alternative<wire::RestoreMessagesRequest>(operation);
}

Result<void> check_kind(const wire::Request& request) {
    const bool discards = std::holds_alternative<wire::DiscardBacklogRequest>(request.operation);
    const bool suits_both = std::holds_alternative<wire::SendRequest>(request.operation) ||
                            std::holds_alternative<wire::QueueStatusRequest>(request.operation) ||
                            std::holds_alternative<wire::RestoreMessagesRequest>(request.operation);
    if (suits_both || discards == request.is_topic) return {};
    return fail(ErrorCode::invalid_argument, std::string(wire::operation_name(request.operation)) +
                                                 (discards ? " needs a topic" : " needs a queue, not a topic"));
}

}  // namespace

Result<void> check_bounds(const wire::Request& request) {
    // A name beside an id is checked as well, since it is kept with the request.
    if (!request.queue || !request.queue_name.empty()) {
        const std::string given = metadata::resolve_queue_name(request.queue_name, {}).name;
        Result<void> name =
            request.is_topic ? metadata::validate_topic_name(given) : metadata::validate_queue_name(given);
        if (!name) return name;
    }
    if (Result<void> kind = check_kind(request); !kind) return kind;
    return std::visit([](const auto& operation) { return check(operation); }, request.operation);
}

Result<void> check_granted(const wire::Request& request, const Granted& granted, uint32_t level) {
    if (level < ordered_level && wire::needs_ordered_level(request.operation)) {
        return fail(metadata::level_too_low(ordered_level));
    }
    if (level < upkeep_level && needs_upkeep_level(request.operation)) {
        return fail(metadata::level_too_low(upkeep_level));
    }
    if (const auto* start = std::get_if<wire::StartRedriveRequest>(&request.operation)) {
        const std::string_view from = granted.record->whole_name();
        const std::string& to = start->redrive.destination;
        if (Result<void> possible = check_partitions(*start, granted, level); !possible) return possible;
        if (to.empty() || (to != from && metadata::is_fifo_name(to) == metadata::is_fifo_name(from))) return {};
        return fail(ErrorCode::invalid_argument,
                    "the destination must be another queue of the same type, FIFO or standard");
    }
    const auto* send = std::get_if<wire::SendRequest>(&request.operation);
    if (send == nullptr) return {};
    const std::string_view sender = granted.queue.foreign && !request.is_topic ? std::string_view(granted.account) : "";
    for (const queue::SendEntry& entry : send->entries) {
        if (entry.label_bytes == 0 && sender.empty()) continue;
        const std::optional<queue::Label> label = queue::decode_label(entry.content, entry.label_bytes);
        if (label && label->sender != sender) {
            return fail(ErrorCode::invalid_argument,
                        sender.empty() ? "a message can name its sender only if the queue belongs to another account"
                                       : "the queue belongs to another account, so a message must name its sender: " +
                                             granted.account + " (--sender of `quern send`)");
        }
    }
    return {};
}

}  // namespace quern::balancer
