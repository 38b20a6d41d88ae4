// Sends each line of a file as a message, as soon as it has arrived. Lines that are waiting share a batch. Several
// batches are in flight at a time; to a FIFO queue one, so that no line is stored after one that failed.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "system/cli/queue/line_file.h"
#include "system/cli/queue/line_report.h"
#include "system/cli/session.h"

namespace quern::cli {

// Returns the error for a message that the queue or topic refused.
Error refusal_of(const std::string& queue, const queue::SendResult& result, const queue::Label& label,
                 const std::string& slowest_queue);

class LineSender {
public:
    // `queue` may be a topic. Each message gets the label and the encoded attributes, which must outlive this object.
    LineSender(Session& session, std::string queue, LineFile input, int64_t delay_ms, const queue::Label& label,
               std::string_view attributes);

    // Sends until the end of the file, the first error, or Ctrl-C, and waits for the batches in flight. A second Ctrl-C
    // ends that wait.
    LineReport run(bool show_progress);
    // False if duplicates of messages that were sent before this command counted as new.
    bool knows_all_duplicates() const { return knows_all_duplicates_; }

private:
    static constexpr size_t batch_messages_max = 100;
    static constexpr size_t batch_bytes_max = 256 * 1024;
    static constexpr size_t batches_in_flight_max = 8;
    // Each blank line splits a range of stored lines. Beyond this number, ranges include the blank lines.
    static constexpr size_t stored_ranges_max = 100;

    struct Batch {
        std::vector<uint64_t> lines;  // of its messages
        size_t longest_bytes = 0;
    };

    void inspect_fifo_queue();
    bool stopped() const { return report_.failed_line != 0 || session_.interrupted(); }
    void advance();
    void on_input(const Result<std::string>& bytes);
    bool send_batch();
    void add_failed(const Batch& batch, const Error& error);
    void batch_done(uint64_t first_line, const Result<client::Client::BatchSent>& result);

    Session& session_;
    std::string queue_;
    bool fifo_;
    LineFile input_;
    int64_t delay_ms_;
    queue::Label label_;
    std::string_view attributes_;
    bool reading_ = false;
    std::map<uint64_t, Batch> in_flight_;  // by their first line
    // A FIFO queue answers a duplicate with the ID of the original, which is no higher than this one.
    queue::MessageId newest_{};
    bool knows_all_duplicates_ = true;
    size_t accepted_bytes_ = limits::message_bytes_min_of_max;  // the queue is known to accept lines of this length
    LineReport report_;
    OwnedTimer last_line_timer_;
    LifeGuard guard_;
};

}  // namespace quern::cli
