#include "system/replica/service/refusals.h"

#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"

namespace quern::replica {

namespace {

// If very many wait, a sixteenth of them is answered in each turn.
constexpr size_t refusals_share = 16;

}  // namespace

void Refusals::add(Callback<void()> tell) {
    if (PLANTED(refusals_recurse)) return tell();
    if (refused_.empty()) answer_later();
    refused_.push_back(std::move(tell));
}

void Refusals::answer_later() {
    env_.loop.post(guard_.wrap([this] { answer_some(); }));
}

void Refusals::answer_some() {
    QUERN_ASSERT(!refused_.empty());
    const size_t count = std::max(env_.tuning.refusals_per_turn, refused_.size() / refusals_share);
    for (size_t n = 0; n < count && !refused_.empty(); ++n) {
        Callback<void()> tell = std::move(refused_.front());
        // The last one stays in line until it was answered, so that requests refused meanwhile join the line.
        tell();
        refused_.pop_front();
    }
    if (!refused_.empty()) answer_later();
}

}  // namespace quern::replica
