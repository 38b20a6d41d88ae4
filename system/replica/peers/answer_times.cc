#include "system/replica/peers/answer_times.h"

#include <algorithm>
#include <functional>

namespace quern::replica {

void AnswerTimes::add(Duration took, Instant now) {
    shortest_ = std::min(shortest_.value_or(took), took);
    const Instant sent = now - took;
    if (sent >= newest_until_) {
        std::shift_right(latest_.begin(), latest_.end(), 1);
        latest_.front() = Duration::zero();
        newest_until_ = std::max(now, sent + ping_interval_ / 2);
    }
    latest_.front() = std::max(latest_.front(), took);
}

Duration AnswerTimes::usual_worst() const {
    auto counted = latest_;
    for (size_t i = 0; i < counted.size(); ++i) {
        const Duration newer = i > 0 ? latest_[i - 1] : Duration::zero();
        const Duration older = i + 1 < latest_.size() ? latest_[i + 1] : Duration::zero();
        const Duration alone = latest_[i] > patience_max_ ? Duration::zero() : patience_max_ / 8;
        counted[i] = std::min(latest_[i], std::max({newer, older, alone}));
    }
    std::nth_element(counted.begin(), counted.begin() + left_out, counted.end(), std::greater<>());
    return counted[left_out];
}

}  // namespace quern::replica
