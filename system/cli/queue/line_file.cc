#include "system/cli/queue/line_file.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "system/base/limits.h"
#include "system/base/text_encoding.h"
#include "system/os/process/streams.h"
#include "system/wire/characters.h"

namespace quern::cli {

namespace {

Error read_failure(const std::string& name, const Error& cause) {
    return Error(cause.code, fmt::format("cannot read {}: {}", name, cause.detail))
        .with_outcome(Outcome::not_applied)
        .with_advice();
}

}  // namespace

Result<LineFile> LineFile::open(const std::string& path, size_t line_bytes_max, LineMode mode) {
    const LineSplitter lines(line_bytes_max, mode);
    if (path == "-") return LineFile(stdin, "standard input", lines);
    if (std::FILE* file = std::fopen(path.c_str(), "re")) return LineFile(file, path, lines);
    const ErrorCode code = errno == ENOENT   ? ErrorCode::not_found
                           : errno == EACCES ? ErrorCode::permission_denied
                                             : ErrorCode::io_failed;
    return fail(read_failure(path, Error(code, std::strerror(errno))));
}

bool LineFile::next(std::string_view& line) {
    while (!next_buffered(line)) {
        if (ended_) return false;
        take(os::read_some(descriptor()));
    }
    return true;
}

void LineFile::take(const Result<std::string>& bytes) {
    if (bytes && !bytes->empty()) return lines_.add(*bytes);
    input_ended_ = true;
    if (bytes) return lines_.end();
    error_ = read_failure(name_, bytes.error());
}

// Looks at the input until its first line has been taken.
bool LineFile::refuses_encoding() {
    if (is_wide_ || lines_.mode() == LineMode::raw || lines_.number() > lines_.skipped()) return is_wide_;
    Result<void> narrow = check_not_wide_text(lines_.buffered(), name_);
    if (narrow) return false;
    error_ = std::move(narrow.error());
    error_->detail += ", or pass --raw to send its bytes as they are";
    is_wide_ = input_ended_ = ended_ = true;
    return true;
}

void LineFile::warn_unless_text(std::string_view line) {
    if (has_warned_ || lines_.mode() == LineMode::raw || wire::is_text(line)) return;
    has_warned_ = true;
    fmt::print(
        stderr,
        "quern: warning: line {} of {} is not UTF-8 or has control characters, and SQS clients receive such lines "
        "in Base64; save it as UTF-8, or pass --raw if these bytes are intended\n",
        lines_.number(), name_);
}

bool LineFile::next_buffered(std::string_view& line) {
    if (refuses_encoding()) return false;
    if (lines_.next(line)) {
        warn_unless_text(line);
        return true;
    }
    if (lines_.too_long()) {
        input_ended_ = true;
        // The line's length is not known: the rest of it is not read.
        error_ = Error(ErrorCode::message_too_large,
                       fmt::format("the line is too long for a message (limit {} bytes)", lines_.line_bytes_max()),
                       static_cast<int64_t>(lines_.line_bytes_max()), -1)
                     .with_advice();
    }
    ended_ = input_ended_;
    return false;
}

Result<std::string> read_standard_input() {
    if (::isatty(STDIN_FILENO) != 0) {
        fmt::print(stderr, "quern: type the message, then Ctrl-D on a line of its own\n");
    }
    for (std::string text;;) {
        const Result<std::string> bytes = os::read_some(STDIN_FILENO);
        if (!bytes) return fail(read_failure("standard input", bytes.error()));
        if (bytes->empty()) return text;
        text += *bytes;
        if (text.size() > limits::message_bytes_max) {
            // How much more there is, is not known: the rest is not read.
            return fail(Error(ErrorCode::message_too_large,
                              fmt::format("standard input has more than {} MiB (limit {})",
                                          limits::message_bytes_max >> 20, limits::message_bytes_max),
                              limits::message_bytes_max, -1));
        }
    }
}

}  // namespace quern::cli
