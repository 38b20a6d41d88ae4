#include "system/cli/queue/line_splitter.h"

#include <algorithm>

namespace quern::cli {

void LineSplitter::add(std::string_view bytes) {
    buffer_.erase(0, begin_);
    searched_ -= begin_;
    begin_ = 0;
    buffer_ += bytes;
}

bool LineSplitter::next(std::string_view& line) {
    searched_ = std::min(buffer_.find('\n', searched_), buffer_.size());
    const size_t bytes = searched_ - begin_;
    too_long_ = bytes > line_bytes_max_;
    const bool complete = searched_ < buffer_.size() || (ended_ && bytes > 0);
    if (too_long_ || !complete) return false;
    line = std::string_view(buffer_).substr(begin_, bytes);
    begin_ = searched_ = std::min(searched_ + 1, buffer_.size());
    ++number_;
    return true;
}

}  // namespace quern::cli
