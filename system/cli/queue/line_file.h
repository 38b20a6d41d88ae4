// Reads a text file line by line, without the line breaks.
#pragma once

#include <cstdio>
#include <memory>
#include <string>
#include <string_view>

#include "system/base/result.h"

namespace quern::cli {

class LineFile {
public:
    // Opens a file; "-" is standard input. Fails with not_found or permission_denied.
    static Result<LineFile> open(const std::string& path);
    // Gets the next line, valid until the next call. Returns false at the end. After a line break that ends the file
    // there is no further line.
    bool next(std::string_view& line);
    // Returns the number of the line that next() got last, from 1.
    uint64_t number() const { return number_; }
    // True if a read failed, so that the end came too early.
    bool failed() const { return std::ferror(file_.get()) != 0; }

private:
    struct Close {
        void operator()(std::FILE* file) const {
            if (file != stdin) std::fclose(file);
        }
    };
    struct Free {
        void operator()(char* line) const { std::free(line); }
    };
    std::unique_ptr<std::FILE, Close> file_;
    std::unique_ptr<char, Free> line_;
    size_t room_ = 0;
    uint64_t number_ = 0;
};

// Reads a message from standard input, to its end. On a terminal it first says how to end the message. Fails with
// io_failed, or message_too_large.
Result<std::string> read_standard_input(const char* what = "message");

}  // namespace quern::cli
