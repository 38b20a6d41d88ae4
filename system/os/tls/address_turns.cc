#include "system/os/tls/address_turns.h"

#include <utility>

#include "system/base/assert.h"

namespace quern::os {

template <typename Change>
void AddressTurns::change(Askers::iterator asker, Change how) {
    order_.erase(place(*asker));
    waiting_ -= asker->second.waiting.size();
    how(asker->second);
    waiting_ += asker->second.waiting.size();
    if (!asker->second.waiting.empty()) {
        order_.insert(place(*asker));
    } else if (asker->second.turns_had == 0) {
        askers_.erase(asker);
    }
}

void AddressTurns::push(const std::string& address, Instant now, Step step) {
    change(askers_.try_emplace(address).first, [&](Asker& asker) {
        asker.newest_left = --left_;
        asker.waiting.push_back({now, std::move(step)});
    });
    if (waiting_ <= waiting_max) return;
    change(askers_.find(std::get<std::string>(*order_.rbegin())), [](Asker& last) { last.waiting.pop_front(); });
}

AddressTurns::Step AddressTurns::pop(Instant now) {
    forget_turns(now);
    QUERN_ASSERT(!order_.empty());
    const auto first = askers_.find(std::get<std::string>(*order_.begin()));
    turns_had_.emplace_back(now + lately, first->first);
    Step step;
    change(first, [&](Asker& asker) {
        ++asker.turns_had;
        if (asker.waiting.front().since + in_time >= now) {
            step = std::move(asker.waiting.front().step);
            asker.waiting.pop_front();
        } else {
            step = std::move(asker.waiting.back().step);
            asker.waiting.pop_back();
        }
    });
    return step;
}

void AddressTurns::forget_turns(Instant now) {
    while (!turns_had_.empty() && (turns_had_.front().first <= now || turns_had_.size() > turns_remembered_max)) {
        change(askers_.find(turns_had_.front().second), [](Asker& asker) { --asker.turns_had; });
        turns_had_.pop_front();
    }
}

}  // namespace quern::os
