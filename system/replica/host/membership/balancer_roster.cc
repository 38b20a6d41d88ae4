#include "system/replica/host/membership/balancer_roster.h"

#include "system/wire/handshake.h"

namespace quern::replica {

void BalancerRoster::take(const wire::Announcement& balancer, Instant now, wire::WatchAnswer& answer) {
    if (!first_heard_) first_heard_ = now;
    forget_silent(now);
    const Key key{balancer.address.size() <= wire::address_bytes_max ? balancer.address : std::string(), balancer.node};
    forget(key);
    if (!balancer.leaving && entries_.size() < balancers_max) {
        entries_[key] = {now, balancer.busy, balancer.stores};
        by_age_.emplace(now, key);
    }
    answer.balancers = addresses_after(key.first);
    answer.balancers_complete = is_complete(now);
}

std::optional<std::vector<uint32_t>> BalancerRoster::pure_loads(Instant now) {
    if (!is_complete(now)) return std::nullopt;
    forget_silent(now);
    std::vector<uint32_t> loads;
    for (const auto& [key, entry] : entries_) {
        if (!entry.stores) loads.push_back(entry.busy);
    }
    return loads;
}

void BalancerRoster::forget(const Key& key) {
    const auto found = entries_.find(key);
    if (found == entries_.end()) return;
    by_age_.erase({found->second.heard, key});
    entries_.erase(found);
}

void BalancerRoster::forget_silent(Instant now) {
    while (!by_age_.empty() && now - by_age_.begin()->first >= silence_max) {
        entries_.erase(by_age_.begin()->second);
        by_age_.erase(by_age_.begin());
    }
}

std::vector<std::string> BalancerRoster::addresses_after(const std::string& own) const {
    const auto after = [this](const std::string& address) {
        return entries_.upper_bound({address, NodeId(UINT32_MAX)});
    };
    std::vector<std::string> addresses;
    while (addresses.size() < wire::balancers_named_max) {
        auto next = after(addresses.empty() ? own : addresses.back());
        if (next == entries_.end()) next = after({});  // those without an address come first, and are left out
        if (next == entries_.end()) break;
        const std::string& address = next->first.first;
        if (address == own || (!addresses.empty() && address == addresses.front())) break;
        addresses.push_back(address);
    }
    return addresses;
}

}  // namespace quern::replica
