// The only producer and consumer of a FIFO queue. It takes its messages through a client::Subscription, and judges that
// this keeps to its credit (C4) and to the order of each group (Q7), and that each message is as it was sent, once (Q10, Q12).
#pragma once

#include <map>
#include <set>

#include "system/base/prng.h"
#include "system/client/subscription.h"

namespace quern::harness {

class Subscriber {
public:
    static constexpr const char* queue = "push.fifo";

    using Found = Callback<void(const char* invariant, std::string text)>;
    // `client` must outlive this object. Its connection takes `requests_max` requests at once.
    Subscriber(client::Client& client, uint64_t seed, size_t requests_max, Found found);
    void start();
    // From now on it sends nothing, and finishes each message quickly.
    void finish() { finishing_ = true; }
    void stop();
    // Counts the acknowledged messages that are not finished.
    size_t unfinished() const { return unfinished_.size(); }
    // True if a receive has failed with `overloaded` in that much time before now.
    bool was_throttled_within(Duration time) const {
        return throttled_at_ && client_.env().clock.now() - *throttled_at_ <= time;
    }

private:
    void later(uint64_t ms_max, Callback<void()> what);
    void send();
    void identify(std::string_view body, std::string_view group, MessageSeq seq);
    void begin_work(const wire::ReceivedMessage& message);
    void end_work(const wire::ReceivedMessage& message);

    client::Client& client_;
    Prng random_;
    Found found_;
    const size_t credit_;
    bool finishing_ = false;
    std::optional<Instant> throttled_at_;
    std::map<std::string, MessageSeq, std::less<>> sent_;  // by body, which starts with the group; 0: no id is known
    std::set<std::pair<std::string, MessageSeq>> unfinished_;  // acknowledged ones, by group
    std::set<MessageSeq> finished_;
    std::optional<client::Subscription> subscription_;
    LifeGuard guard_;
};

}  // namespace quern::harness
