#include "system/balancer/routing/wait_lines.h"

#include <utility>

#include "system/base/tuning.h"

namespace quern::balancer {

template <typename Key>
typename WaitLines<Key>::Place WaitLines<Key>::wait(Key key, UserId user, Callback<void()> go_on) {
    Line& line = lines_[key];
    const Place place{++line.held[user], ++last_number_};
    line.calls.emplace(place, Waiting{user, std::move(go_on)});
    return place;
}

template <typename Key>
void WaitLines<Key>::leave(Key key, const Place& place) {
    const auto line = lines_.find(key);
    QUERN_ASSERT(line != lines_.end());
    const auto call = line->second.calls.find(place);
    QUERN_ASSERT(call != line->second.calls.end());
    const auto held = line->second.held.find(call->second.user);
    if (--held->second == 0) line->second.held.erase(held);
    line->second.calls.erase(call);
    if (line->second.calls.empty()) lines_.erase(line);
}

template <typename Key>
void WaitLines<Key>::wake(Key key) {
    if (!lines_.contains(key)) return;
    if (news_.empty()) env_.loop.post(guard_.wrap([this] { tell(); }));
    news_.push_back({key, last_number_, {}});
}

template <typename Key>
void WaitLines<Key>::tell() {
    for (size_t n = 0; n < env_.tuning.calls_resumed_per_turn && !news_.empty(); ++n) {
        // The lines take turns.
        if (tell_one()) news_.push_back(news_.front());
        news_.pop_front();
    }
    if (!news_.empty()) env_.loop.post(guard_.wrap([this] { tell(); }));
}

// Looks at the next call for the first news, and lets it go on if it waited for them. Returns false if there is none.
template <typename Key>
bool WaitLines<Key>::tell_one() {
    News& news = news_.front();
    const auto line = lines_.find(news.key);
    if (line == lines_.end()) return false;
    const auto call = line->second.calls.upper_bound(news.told);
    if (call == line->second.calls.end()) return false;
    news.told = call->first;
    if (news.told.number > news.last) return true;
    Callback<void()> go_on = std::move(call->second.go_on);
    leave(news.key, Place(news.told));
    go_on();
    return true;
}

template class WaitLines<GroupId>;
template class WaitLines<QueueId>;

}  // namespace quern::balancer
