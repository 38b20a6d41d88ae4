// A client of the queue with parts. It knows the queue only by its name, and tells the rules all that it sees.
#pragma once

#include <deque>

#include "harness/invariants/part_rules.h"
#include "system/base/prng.h"
#include "system/client/client.h"

namespace quern::harness {

class HotClient {
public:
    static constexpr const char* queue = "hot";
    static constexpr uint64_t partitions = 3;
    // What all clients do at present.
    struct Mood {
        bool sends = false;
        bool receives = false;
        bool purges = false;
        bool meddles = false;  // it changes the attribute `partitions`, and moves the first part
        bool trusts_counts = true;
    };

    // `mood` and `rules` must outlive this object.
    HotClient(Env& env, client::Options options, uint64_t seed, const Mood& mood, PartRules& rules);
    void start();
    size_t calls_under_way() const { return client_.calls_under_way(); }

private:
    // Each hand has one call under way. The first ones send, the others receive.
    void pause(size_t hand);
    void act(size_t hand);
    void ask(size_t hand, wire::Operation operation, Callback<void(const wire::Response&)> then);
    void send(size_t hand);
    void receive(size_t hand);
    void remove(size_t hand, const std::vector<wire::ReceivedMessage>& messages);
    void meddle(size_t hand);

    client::Client client_;
    Prng random_;
    const Mood& mood_;
    PartRules& rules_;
    std::deque<OwnedTimer> hands_;
};

}  // namespace quern::harness
