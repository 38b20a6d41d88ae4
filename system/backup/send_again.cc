// The messages of one queue of a backup are sent to a queue of a running cluster, as after a purge by mistake.
#include <fmt/format.h>

#include "system/backup/restore.h"

namespace quern::backup {

namespace {

// Each message for a FIFO queue gets an id of its own in each run: its first one may be that of another, sent more than
// five minutes apart.
std::string content_for(const queue::SavedMessage& message, bool is_fifo, ClusterTime run, uint32_t& label_bytes) {
    const queue::Label old = *queue::decode_label(message.content, message.label_bytes);
    const std::string id =
        is_fifo ? fmt::format("backup-{}-{}-{}", run.ms, message.id.queue.value, message.id.seq.value) : "";
    std::string content(as_text(message.content.first(message.content.size() - message.label_bytes)));
    label_bytes = queue::append_label({old.group, id, old.priority}, content);
    return content;
}

// Returns why the target would refuse some of the messages, as far as that can be known beforehand.
Result<void> check_target(const wire::QueueStatusResponse& target, const metadata::QueueRecord& source,
                          queue::Usage usage, size_t largest_bytes) {
    const QueueAttributes& has = target.record.attributes;
    const auto refuse = [&target](std::string_view why) {
        return fail(
            Error(ErrorCode::invalid_argument, fmt::format("nothing was sent: {} {}", target.record.name.name, why))
                .with_advice());
    };
    if (metadata::is_fifo_name(target.record.name.name) != metadata::is_fifo_name(source.name.name))
        return refuse("is of a different type; both must be FIFO queues, or neither");
    if (has.priority_levels < source.attributes.priority_levels)
        return refuse("has fewer priority levels than the backed-up queue");
    if (usage.messages == 0)
        return refuse(
            "would get nothing because the queue is empty in this backup; choose another with `quern backup list` and "
            "--cut");
    if (largest_bytes > has.message_bytes_max)
        return refuse(fmt::format("does not accept messages of {} bytes, the size of the largest one", largest_bytes));
    if ((has.queue_messages_max != 0 && target.counters.live() + usage.messages > has.queue_messages_max) ||
        (has.queue_bytes_max != 0 && target.counters.live_bytes + usage.bytes > has.queue_bytes_max)) {
        return refuse(fmt::format("has no room for {} more messages totalling {} bytes", usage.messages, usage.bytes));
    }
    return {};
}

}  // namespace

Result<SentAgain> send_again(Calls& calls, const Contents& contents, const metadata::QueueRecord& queue,
                             const std::string& target, const OnProgress& on_progress) {
    const auto ask = [&](wire::Operation operation) -> Result<wire::Response> {
        wire::Request request = request_of(std::move(operation));
        request.queue_name = target;
        Result<Calls::Answers> answers = calls.ask_all({std::move(request)});
        return answers ? Result<wire::Response>(std::move(answers->front())) : fail(answers.error());
    };
    const auto status = body_of<wire::QueueStatusResponse>(ask(wire::QueueStatusRequest{}));
    if (!status) return fail(status.error());
    queue::Usage usage;
    size_t largest_bytes = 0;
    uint64_t dead_letters = 0;
    Result<void> done = contents.visit(
        [&](const std::vector<queue::SavedMessage>& messages) {
            for (const queue::SavedMessage& message : messages) {
                usage += {1, message.content.size()};
                largest_bytes = std::max(largest_bytes, message.content.size() - message.label_bytes);
                dead_letters += message.source ? 1 : 0;
            }
            return Result<void>();
        },
        &queue);
    if (done) done = check_target(*status, queue, usage, largest_bytes);
    if (!done) return fail(done.error());
    uint64_t sent = 0;
    done = contents.visit(
        [&](const std::vector<queue::SavedMessage>& messages) -> Result<void> {
            if (messages.empty()) return {};
            std::vector<std::string> kept(messages.size());
            wire::SendRequest send;
            for (size_t i = 0; i < messages.size(); ++i) {
                queue::SendEntry& entry = send.entries.emplace_back();
                kept[i] = content_for(messages[i], metadata::is_fifo_name(target), status->now, entry.label_bytes);
                entry.content = as_bytes(kept[i]);
                entry.body_bytes = messages[i].body_bytes;
                entry.delay_ms = std::max<int64_t>(messages[i].due.ms - status->now.ms, 0);
            }
            const auto answer = body_of<wire::SendResponse>(ask(std::move(send)));
            if (!answer) return fail(answer.error());
            on_progress(sent += std::ranges::count(answer->results, ErrorCode::ok, &queue::SendResult::error));
            for (const queue::SendResult& result : answer->results) {
                if (result.error != ErrorCode::ok) return fail(result.error, "the queue rejected a message");
            }
            return {};
        },
        &queue);
    if (done) return SentAgain{sent, dead_letters};
    done.error().detail += fmt::format("; {} of {} messages were sent", sent, usage.messages);
    return fail(done.error());
}

}  // namespace quern::backup
