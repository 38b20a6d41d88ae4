// A queue of steps that wait, each asked for by an address. The address that had the fewest turns lately comes first;
// of those with as many, the newest. So neither one address that asks without end nor thousands that ask once each keep
// out somebody who comes now; whoever has waited for long has probably given up.
//
// The steps of one address run in the order in which they came, while they wait for at most `in_time`. Beyond that the
// newest runs first, for the same reason. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <tuple>

#include "system/base/callback.h"
#include "system/base/client_limits.h"
#include "system/base/time.h"

namespace quern::os {

class AddressTurns {
public:
    using Step = Callback<void()>;

    // The most steps that wait: more than can be in the handshake at one port. Beyond it, the address that is last in
    // order loses a step.
    static constexpr size_t waiting_max = 2 * limits::greetings_max;

    void push(const std::string& address, Instant now, Step step);
    Step pop(Instant now);
    bool empty() const { return order_.empty(); }

private:
    static constexpr Duration lately = Duration::seconds(5);
    static constexpr size_t turns_remembered_max = 16'384;
    static constexpr Duration in_time = Duration::seconds(1);

    struct Waiting {
        Instant since;
        Step step;
    };
    struct Asker {
        uint64_t turns_had = 0;    // lately
        uint64_t newest_left = 0;  // falls with each push, so that the newest is the least
        std::deque<Waiting> waiting;
    };
    using Askers = std::map<std::string, Asker>;
    using Place = std::tuple<uint64_t, uint64_t, std::string>;

    static Place place(const Askers::value_type& asker) {
        return {asker.second.turns_had, asker.second.newest_left, asker.first};
    }
    // Changes an asker, and with it the place in the order.
    template <typename Change>
    void change(Askers::iterator asker, Change how);
    void forget_turns(Instant now);

    Askers askers_;                                          // who waits or had a turn lately
    std::set<Place> order_;                                  // of those who wait
    std::deque<std::pair<Instant, std::string>> turns_had_;  // until when each counts
    uint64_t left_ = UINT64_MAX;
    size_t waiting_ = 0;
};

}  // namespace quern::os
