#include "harness/workers/output_tail.h"

#include <fmt/format.h>

#include <algorithm>

#include "harness/consumer/words.h"
#include "system/base/typed_words.h"

namespace quern::harness::workers {

namespace {

constexpr size_t last_line_bytes_max = 300;

bool continues_character(char c) { return (static_cast<unsigned char>(c) & 0xc0U) == 0x80U; }

// Removes escape sequences such as colours, and replaces other control characters by spaces.
std::string plain_line(std::string_view line) {
    std::string plain;
    for (size_t at = 0; at < line.size(); ++at) {
        if (line.substr(at).starts_with("\x1b[")) {
            at = std::min(line.find_first_not_of("0123456789;?", at + 2), line.size());
        } else {
            plain += static_cast<unsigned char>(line[at]) < ' ' ? ' ' : line[at];
        }
    }
    return std::string(trim_blanks(plain));
}

}  // namespace

void OutputTail::add(std::string_view bytes) {
    total_bytes_ += bytes.size();
    tail_ += bytes.substr(bytes.size() - std::min(bytes.size(), kept_bytes));
    tail_.erase(0, tail_.size() - std::min(tail_.size(), kept_bytes));
}

std::string OutputTail::text() const {
    if (total_bytes_ == tail_.size()) return tail_;
    std::string_view kept = tail_;
    if (const size_t end = kept.find('\n'); end < kept.size() / 2) kept.remove_prefix(end + 1);
    while (!kept.empty() && continues_character(kept.front())) kept.remove_prefix(1);
    return fmt::format("[{} earlier bytes omitted]\n{}", total_bytes_ - kept.size(), kept);
}

std::string OutputTail::last_line() const {
    std::string line;
    for (std::string_view rest = tail_; line.empty() && !rest.empty();) {
        const size_t end = rest.find_last_of("\r\n");
        line = plain_line(rest.substr(end == std::string_view::npos ? 0 : end + 1));
        rest = rest.substr(0, end == std::string_view::npos ? 0 : end);
    }
    return consumer::shortened(line, last_line_bytes_max);
}

}  // namespace quern::harness::workers
