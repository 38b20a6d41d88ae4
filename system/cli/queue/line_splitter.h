// Splits bytes that arrive in pieces into lines. It stops at a line that is too long, without waiting for its end.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace quern::cli {

class LineSplitter {
public:
    explicit LineSplitter(size_t line_bytes_max) : line_bytes_max_(line_bytes_max) {}

    void add(std::string_view bytes);
    // Marks the end of the input. Bytes after the last line break are then a line.
    void end() { ended_ = true; }

    // Gets the next line without its line break, valid until add(). Returns false if no complete line is buffered.
    bool next(std::string_view& line);
    // Returns the number of the line that next() got last, from 1.
    uint64_t number() const { return number_; }
    // True if next() has stopped at a line that is too long. No further line follows.
    bool too_long() const { return too_long_; }
    size_t line_bytes_max() const { return line_bytes_max_; }
    size_t buffered_bytes() const { return buffer_.size() - begin_; }
    bool ends_within_line() const { return !buffer_.empty() && buffer_.back() != '\n'; }

private:
    size_t line_bytes_max_;
    std::string buffer_;
    size_t begin_ = 0;     // of the next line
    size_t searched_ = 0;  // there is no line break from `begin_` to here
    uint64_t number_ = 0;
    bool ended_ = false;
    bool too_long_ = false;
};

}  // namespace quern::cli
