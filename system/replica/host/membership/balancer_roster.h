// The balancers that have lately announced themselves to the leader of group 0. Nothing of this is stored or
// replicated: each balancer says it again with its next watch, so a new leader begins with an empty roster. The
// planner's seat owns it. Pure.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "system/wire/peer_messages.h"

namespace quern::replica {

class BalancerRoster {
public:
    // Further balancers work as well, but are neither named nor counted.
    static constexpr size_t balancers_max = 4096;
    // A balancer that has been silent for so long is taken out. It watches twice a second.
    static constexpr Duration silence_max = Duration::seconds(5);

    // Takes what a balancer says of itself, and names others in the answer: those whose addresses follow its own in a
    // ring. So in a large cluster all are named about equally often. `now` never goes back.
    void take(const wire::Announcement& balancer, Instant now, wire::WatchAnswer& answer);
    // Returns how busy each pure balancer is; nothing while some may not have been heard yet.
    std::optional<std::vector<uint32_t>> pure_loads(Instant now);

private:
    // The processes of one host may share an address, and balancers that were configured alike share a number.
    using Key = std::pair<std::string, NodeId>;
    struct Entry {
        Instant heard;
        uint32_t busy = 0;
        bool stores = false;
    };
    bool is_complete(Instant now) const { return first_heard_ && now - *first_heard_ >= silence_max; }
    void forget(const Key& key);
    void forget_silent(Instant now);
    std::vector<std::string> addresses_after(const std::string& own) const;

    std::map<Key, Entry> entries_;
    std::set<std::pair<Instant, Key>> by_age_;
    std::optional<Instant> first_heard_;
};

}  // namespace quern::replica
