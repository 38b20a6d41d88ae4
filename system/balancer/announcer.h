// What a balancer tells the leader of group 0 of itself with each watch, and what it hears there of other balancers.
// Clients get their addresses when they log in. The CatalogueClient owns it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "system/balancer/balancer.h"
#include "system/base/telemetry/recent_rate.h"
#include "system/wire/peer_messages.h"

namespace quern::balancer {

class Announcer {
public:
    // Begins to announce a balancer that listens at `at`, if its options say so.
    void start(const Options& options, const Endpoint& at, bool stores);
    // Says from now on that the balancer is about to stop. Returns false if it does not announce itself.
    bool leave();
    // Measures the load, and returns what the next watch says.
    std::optional<wire::Announcement> next(Env& env);
    // Takes the answer to a watch. A new leader may not have heard of all yet, so then the earlier ones are kept.
    void take(const wire::WatchAnswer& answer);

    // Returns the addresses for a client at `from`. One on another machine gets no loopback addresses.
    std::vector<std::string> others_for(const Endpoint& from) const;
    // Returns the share of time in which the loop has worked lately, in thousandths.
    uint32_t busy() const { return busy_; }

private:
    std::optional<wire::Announcement> own_;
    std::vector<std::string> others_;  // at most wire::balancers_named_max
    RecentRate busy_rate_;
    uint32_t busy_ = 0;
};

}  // namespace quern::balancer
