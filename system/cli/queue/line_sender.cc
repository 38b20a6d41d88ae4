#include "system/cli/queue/line_sender.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/cli/progress.h"
#include "system/client/send_error.h"
#include "system/os/process/streams.h"

namespace quern::cli {

namespace {

// Ctrl-C also kills the program that writes the input, usually within a line, and the end of the input may be noticed
// before the signal. So a last line without a line break waits this long.
constexpr Duration wait_for_interrupt = Duration::milliseconds(20);

}  // namespace

Error refusal_of(const std::string& queue, const queue::SendResult& result, const queue::Label& label,
                 const std::string& slowest_queue) {
    if (client::names_topic(queue)) return client::entry_error(queue, result, slowest_queue);
    Error error = client::send_error(result, fmt::format("queue {} refused the message", queue));
    if (error.code == ErrorCode::invalid_argument && error.limit < 0 && !label.deduplication.empty()) {
        error.detail += ": only a FIFO queue takes a deduplication id";
    }
    return error;
}

LineSender::LineSender(Session& session, std::string queue, LineFile input, int64_t delay_ms, const queue::Label& label,
                       std::string_view attributes)
    : session_(session),
      queue_(std::move(queue)),
      fifo_(metadata::is_fifo_name(queue_)),
      input_(std::move(input)),
      delay_ms_(delay_ms),
      label_(label),
      attributes_(attributes),
      last_line_timer_(session.env().timers) {}

LineReport LineSender::run(bool show_progress) {
    Progress progress("sent", 0, show_progress);
    if (fifo_) inspect_fifo_queue();
    advance();
    session_.run_until(
        [&] {
            progress.update(report_.new_messages(), session_.env().clock.now());
            return (in_flight_.empty() && (stopped() || input_.ended())) || session_.interrupted_twice();
        },
        Instant::never());
    for (const auto& [first_line, batch] : in_flight_) {
        add_failed(batch, Error(ErrorCode::cancelled, "interrupted before the cluster responded"));
    }
    report_.blank = input_.lines().skipped();
    const uint64_t next_line = input_.lines().number() + 1;
    const std::optional<Error>& unreadable = input_.error();
    if (input_.ended() && unreadable) report_.note_failure(next_line, *unreadable);
    if (!input_.ended() || unreadable) report_.unsent_from = next_line;
    return report_;
}

// A user who may only send cannot do this, and sends all the same.
void LineSender::inspect_fifo_queue() {
    const auto status = session_.ask_for<wire::QueueStatusResponse>(on_queue(queue_, wire::QueueStatusRequest{}));
    if (status) {
        newest_ = {status->record.id, MessageSeq(status->counters.sent)};
        accepted_bytes_ = status->record.attributes.message_bytes_max;
    } else if (status.error().code == ErrorCode::access_denied ||
               status.error().code == ErrorCode::queue_does_not_exist) {
        knows_all_duplicates_ = false;
    } else if (!session_.interrupted()) {
        report_.note_failure(1, Error(status.error()).with_outcome(Outcome::not_applied));
    }
}

// Sends the lines that have arrived, and reads at most one batch ahead.
void LineSender::advance() {
    if (stopped()) return;
    bool has_lines = true;
    while (has_lines && in_flight_.size() < (fifo_ ? 1 : batches_in_flight_max)) has_lines = send_batch();
    if (reading_ || !input_.wants_input() || (has_lines && input_.lines().buffered_bytes() >= batch_bytes_max)) return;
    reading_ = true;
    os::read_in_background(session_.os(), input_.descriptor(), guard_.wrap([this](const Result<std::string>& bytes) {
        if (!bytes || !bytes->empty() || !input_.lines().ends_within_line()) return on_input(bytes);
        last_line_timer_.start(session_.env().clock.now() + wait_for_interrupt, [this] { on_input(std::string()); });
    }));
}

void LineSender::on_input(const Result<std::string>& bytes) {
    reading_ = false;
    input_.take(bytes);
    advance();
}

// Returns false if no complete line is left in the buffer.
bool LineSender::send_batch() {
    std::vector<client::OutgoingMessage> messages;
    std::vector<uint64_t> lines;
    size_t bytes = 0;
    size_t longest_bytes = 0;
    bool has_lines = true;
    // In a FIFO queue nothing may follow a line that could be refused for its length.
    while (messages.size() < batch_messages_max && bytes < batch_bytes_max &&
           (!fifo_ || longest_bytes <= accepted_bytes_)) {
        std::string_view line;
        has_lines = input_.next_buffered(line);
        if (!has_lines) break;
        messages.push_back(client::OutgoingMessage::of(line, label_, attributes_));
        messages.back().delay_ms = delay_ms_;
        lines.push_back(input_.lines().number());
        bytes += line.size() + attributes_.size();
        longest_bytes = std::max(longest_bytes, line.size() + attributes_.size());
    }
    if (messages.empty()) return false;
    const uint64_t first_line = lines.front();
    in_flight_[first_line] = {std::move(lines), longest_bytes};
    session_.client().send_batch(queue_, std::move(messages),
                                 guard_.wrap([this, first_line](const Result<client::Client::BatchSent>& result) {
                                     batch_done(first_line, result);
                                 }));
    return has_lines;
}

void LineSender::add_failed(const Batch& batch, const Error& error) {
    for (const uint64_t line : batch.lines) report_.add_failed(line, line, error);
}

void LineSender::batch_done(uint64_t first_line, const Result<client::Client::BatchSent>& result) {
    const Batch batch = std::move(in_flight_.at(first_line));
    in_flight_.erase(first_line);
    if (!result) return add_failed(batch, result.error());
    for (size_t i = 0; i < batch.lines.size(); ++i) {
        const uint64_t line = batch.lines[i];
        const queue::SendResult& one = result->results[i];
        if (one.error != ErrorCode::ok) {
            report_.add_failed(line, line, refusal_of(queue_, one, label_, result->slowest_queue));
            continue;
        }
        report_.stored.add(line, line);
        if (fifo_ && result->queue == newest_.queue && one.seq <= newest_.seq) {
            ++report_.duplicates;
        } else {
            newest_ = {result->queue, one.seq};
        }
    }
    if (report_.failed_line == 0 && report_.stored.ranges().size() > stored_ranges_max)
        report_.stored.join_before(in_flight_.empty() ? UINT64_MAX : in_flight_.begin()->first);
    accepted_bytes_ = std::max(accepted_bytes_, batch.longest_bytes);
    advance();
}

}  // namespace quern::cli
