// Reads a text file line by line, without the line breaks.
#pragma once

#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "system/base/result.h"
#include "system/cli/queue/line_splitter.h"

namespace quern::cli {

class LineFile {
public:
    // Opens a file; "-" is standard input. Fails with not_found, permission_denied or io_failed.
    static Result<LineFile> open(const std::string& path, size_t line_bytes_max, LineMode mode = LineMode::raw);
    // Gets the next line, valid until the next call, and blocks until it has arrived. Returns false at the end, and
    // after an error. After a line break that ends the file there is no further line.
    bool next(std::string_view& line);

    // A caller that must not block reads descriptor() itself, and passes each result to take(). No bytes mean the end.
    int descriptor() const { return ::fileno(file_.get()); }
    void take(const Result<std::string>& bytes);
    bool wants_input() const { return !input_ended_; }
    // Like next(), but also returns false if the line has not arrived yet.
    bool next_buffered(std::string_view& line);
    const LineSplitter& lines() const { return lines_; }

    // True once next() or next_buffered() has found that no further line will come.
    bool ended() const { return ended_; }
    // Once ended(), says why the line after the last one could not be read: io_failed, message_too_large, or
    // invalid_argument for text in UTF-16 or UTF-32.
    const std::optional<Error>& error() const { return error_; }

private:
    struct Close {
        void operator()(std::FILE* file) const {
            if (file != stdin) std::fclose(file);
        }
    };
    LineFile(std::FILE* file, std::string name, LineSplitter lines)
        : file_(file), name_(std::move(name)), lines_(std::move(lines)) {}
    bool refuses_encoding();
    void warn_unless_text(std::string_view line);

    std::unique_ptr<std::FILE, Close> file_;
    std::string name_;
    LineSplitter lines_;
    bool is_wide_ = false;
    bool has_warned_ = false;
    bool input_ended_ = false;
    bool ended_ = false;
    std::optional<Error> error_;
};

// Reads a message from standard input, to its end. On a terminal it first says how to end the message. Fails with
// io_failed, or message_too_large.
Result<std::string> read_standard_input();

}  // namespace quern::cli
