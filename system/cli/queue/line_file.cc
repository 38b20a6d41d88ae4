#include "system/cli/queue/line_file.h"

#include <fmt/format.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>

#include "system/base/limits.h"

namespace quern::cli {

Result<LineFile> LineFile::open(const std::string& path) {
    LineFile lines;
    lines.file_.reset(path == "-" ? stdin : std::fopen(path.c_str(), "re"));
    if (lines.file_ != nullptr) return lines;
    const ErrorCode code = errno == ENOENT   ? ErrorCode::not_found
                           : errno == EACCES ? ErrorCode::permission_denied
                                             : ErrorCode::io_failed;
    return fail(code, fmt::format("cannot read {}: {}", path, std::strerror(errno)));
}

bool LineFile::next(std::string_view& line) {
    char* raw = line_.release();
    const ssize_t got = ::getline(&raw, &room_, file_.get());
    line_.reset(raw);
    if (got <= 0) return false;
    auto size = static_cast<size_t>(got);
    if (raw[size - 1] == '\n') --size;
    line = {raw, size};
    ++number_;
    return true;
}

Result<std::string> read_standard_input(const char* what) {
    if (::isatty(STDIN_FILENO) != 0) {
        fmt::print(stderr, "quern: type the {}, then Ctrl-D on a line of its own\n", what);
    }
    std::string text;
    std::array<char, 16 * 1024> chunk;
    // After its end a terminal can be read again, and would wait for more.
    while (std::feof(stdin) == 0) {
        const size_t got = std::fread(chunk.data(), 1, chunk.size(), stdin);
        if (std::ferror(stdin) != 0) return fail(ErrorCode::io_failed, "cannot read standard input");
        text.append(chunk.data(), got);
        if (text.size() > limits::message_bytes_max) {
            // How much more there is, is not known: the rest is not read.
            return fail(Error(ErrorCode::message_too_large,
                              fmt::format("standard input has more than {} MiB (limit {})",
                                          limits::message_bytes_max >> 20, limits::message_bytes_max),
                              limits::message_bytes_max, -1));
        }
    }
    return text;
}

}  // namespace quern::cli
