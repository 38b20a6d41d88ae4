#include "system/balancer/announcer.h"

#include <algorithm>
#include <utility>

#include "system/base/tuning.h"
#include "system/wire/handshake.h"

namespace quern::balancer {

void Announcer::start(const Options& options, const Endpoint& at, bool stores) {
    if (!options.announce) return;
    // The configured name is preferred to the address that it stands for, since certificates have names.
    const std::string& host = is_wildcard(options.client_at.host) ? options.advertised_host : options.client_at.host;
    own_ = wire::Announcement{.node = options.self, .stores = stores};
    if (!is_wildcard(host)) own_->address = Endpoint{host, at.port}.to_string();
}

bool Announcer::leave() {
    if (own_) own_->leaving = true;
    return own_.has_value();
}

std::optional<wire::Announcement> Announcer::next(Env& env) {
    busy_ = busy_rate_.take_busy(env.clock.now(), env.loop.busy(), env.tuning.load_period);
    if (own_) own_->busy = busy_;
    return own_;
}

void Announcer::take(const wire::WatchAnswer& answer) {
    const std::vector<std::string> earlier = std::exchange(others_, answer.balancers);
    if (answer.balancers_complete) return;
    for (const std::string& address : earlier) {
        if (others_.size() >= wire::balancers_named_max) return;
        if (std::ranges::count(others_, address) == 0) others_.push_back(address);
    }
}

std::vector<std::string> Announcer::others_for(const Endpoint& from) const {
    std::vector<std::string> addresses;
    for (const std::string& address : others_) {
        const Result<Endpoint> at = Endpoint::parse(address);
        if (at && (is_loopback(from.host) || !is_loopback(at->host))) addresses.push_back(address);
    }
    return addresses;
}

}  // namespace quern::balancer
