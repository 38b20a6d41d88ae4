// Owns a queue that is so busy that it gets parts, and its clients (workload/hot_client.h). The queue is theirs alone, so
// the history of the other clients stays complete.
#pragma once

#include <memory>
#include <vector>

#include "harness/testbed/client_numbers.h"
#include "harness/testbed/workload.h"
#include "harness/workload/hot_client.h"

namespace quern::harness {

class HotQueue final : public Workload {
public:
    static constexpr uint32_t first_client = client_numbers::first_of_hot_queue;
    static constexpr uint32_t clients = 3;

    explicit HotQueue(const Script& script);
    bool prepare() override;
    // Lets the clients work. They purge only in the first half of this time, so that a later loss has no excuse.
    // The last one begins only then, and so learns other parts first than the rest.
    void start(Duration within) override;
    void stop() override { mood_.sends = mood_.receives = mood_.purges = mood_.meddles = false; }
    // Without faults the queue must spread under load, give up all its messages, gather again, and leave nothing behind
    // when it is deleted (L34). By the seed it gathers because it is idle, or because it may have only one part; or it is
    // deleted first. An idle one may first have to keep a minimum of parts.
    void check(Stage stage) override;

private:
    // Returns false if the time has passed first.
    bool await(Duration within, Callback<bool()> reached);
    size_t records();
    std::string keep_minimum();
    std::string spread_and_gather();

    PartRules rules_;
    HotClient::Mood mood_;
    std::vector<std::unique_ptr<HotClient>> clients_;
};

}  // namespace quern::harness
