// Knows which queue names have lost their queue lately. A repeated request by name may have reached another queue
// before only if the name had one since the request was first sent. This is known for the time in which the balancer
// has followed the catalogue without a gap, and for what the catalogue's change log held when that began. Pure.
#pragma once

#include <deque>
#include <map>
#include <utility>

#include "system/base/limits.h"
#include "system/base/time.h"
#include "system/metadata/types.h"

namespace quern::balancer {

class FreedNames {
public:
    // Beyond `names_max` the oldest name is forgotten.
    explicit FreedNames(size_t names_max) : names_max_(names_max) {}

    // Begins anew, since the catalogue is followed from now on. The names freed since `known_since` will be added.
    void begin(ClusterTime known_since) {
        last_.clear();
        by_age_.clear();
        known_since_ = known_since;
    }
    void add(const metadata::QueueName& name, ClusterTime now) {
        last_[name] = now;
        by_age_.emplace_back(now, name);
        while (by_age_.size() > names_max_ || by_age_.front().first.plus_ms(kept_ms) < now) forget_oldest();
    }
    // True if the name may have lost a queue at `time` or later.
    bool since(const metadata::QueueName& name, ClusterTime time) const {
        const bool ever = known_since_ > ClusterTime{};  // else `time` may be that of a client that never heard any
        if (ever && time <= known_since_) return true;
        const auto found = last_.find(name);
        return found != last_.end() && found->second >= time;
    }

private:
    // How long a name is kept. No request is repeated for longer.
    static constexpr int64_t kept_ms = 2 * limits::request_horizon_ms_max;

    void forget_oldest() {
        const auto& [time, name] = by_age_.front();
        known_since_ = std::max(known_since_, time);
        const auto found = last_.find(name);
        if (found != last_.end() && found->second == time) last_.erase(found);
        by_age_.pop_front();
    }

    size_t names_max_;
    std::map<metadata::QueueName, ClusterTime> last_;
    std::deque<std::pair<ClusterTime, metadata::QueueName>> by_age_;
    ClusterTime known_since_ = ClusterTime::never();
};

}  // namespace quern::balancer
