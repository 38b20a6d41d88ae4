// Passes lines to a destination that may block for any length of time, through a bounded queue and a thread.
//
// The thread starts with the first line. A write that fails is retried every second. Lines that do not fit into the
// queue are dropped, counted, and reported once the destination has taken half of the queue. Any thread may write.
#pragma once

#include <climits>
#include <memory>
#include <string>

#include "system/base/callback.h"
#include "system/base/result.h"
#include "system/base/telemetry/log.h"

namespace quern::os {

class LineWriter {
public:
    static constexpr size_t bytes_max = size_t{4} << 20;

    // Writes `text`, and removes from it what was written. It may outlive the writer, so it owns all that it uses.
    using Destination = Callback<Result<void>(std::string& text)>;
    struct Options {
        // Is told of failures and dropped lines, from any thread; null: nobody is. It outlives the writer.
        Log* log = nullptr;
        const char* module = "";  // of these reports
        std::string name{};       // of the destination, in these reports
        // Lines are joined up to this size. A pipe does not mix so much with the lines of other writers.
        size_t joined_bytes_max = PIPE_BUF;
    };
    enum class Priority : uint8_t { normal, high };  // `high` may exceed the bound by a 16th

    LineWriter(Destination destination, Options options);
    // Flushes, reports what is left as dropped, and closes.
    ~LineWriter();
    LineWriter(const LineWriter&) = delete;
    LineWriter& operator=(const LineWriter&) = delete;

    // Never waits for the destination. Returns false if the line was dropped.
    bool write(std::string line, Priority priority = Priority::normal);
    bool is_idle() const;
    // Waits until all is written: at most five seconds, and not once a write has failed or has taken two.
    void flush();
    // Takes no more lines, and leaves those that are queued to the thread. Nothing waits for them any more.
    void close();

private:
    struct State;
    std::shared_ptr<State> state_;
};

// Returns how many lines all writers of this process have dropped.
uint64_t dropped_line_count();
// Waits until all writers are idle, but at most a second. A signal handler may call this.
void await_line_writers();

}  // namespace quern::os
