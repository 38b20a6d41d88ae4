// The input of the contract property: a list of steps. Every list is a valid plan, so shrinking may remove any step.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <vector>

namespace quern::queue::contract {

constexpr size_t queue_count = 3;
constexpr size_t group_count = 2;

enum class Action : uint8_t {
    send,
    receive,
    remove,
    change_visibility,
    retry,
    purge,
    start_redrive,
    cancel_redrive,
    set_attribute,
    drop_or_create,
    wait,
    transfer,     // the next step of a dead-letter or redrive worker
    late_step,    // an earlier step of a worker arrives, or arrives again
    move,         // the next step of a queue move
    late_change,  // an earlier step of a move, or an earlier change of a queue, arrives again
    snapshot,
    backup,
};

struct Step {
    Action action = Action::send;
    uint8_t queue = 0;
    bool shares_entry = false;          // its first command joins the previous log entry, so no sweep comes between
    std::array<uint8_t, 24> choices{};  // the action's arguments, read through Choices
};

struct Plan {
    bool fifo = false;           // of all queues, since messages move only between queues of one type
    bool slow_sweeps = false;    // an entry sweeps one message, and a receive passes over one
    bool small_batches = false;  // a transfer batch holds two messages
    bool sdk_clients = false;    // requests are calls of an AWS SDK, not of a native client
    std::vector<Step> steps;
};

// Reads a step's arguments in order. Zero always selects the first, plainest option; shrinking sets arguments to zero.
class Choices {
public:
    explicit Choices(const Step& step = {}) : values_(step.choices) {}

    size_t below(size_t count) { return values_.at(next_++) % count; }
    bool one_in(size_t count) { return below(count) == count - 1; }
    template <typename T>
    T of(std::initializer_list<T> options) {
        return options.begin()[below(options.size())];
    }
    // Selects one of the last `reach` items, of which there must be one.
    template <typename T>
    T& recent(std::vector<T>& items, size_t reach) {
        return items[items.size() - 1 - below(items.size() < reach ? items.size() : reach)];
    }

private:
    decltype(Step::choices) values_;
    size_t next_ = 0;
};

// `size` is RapidCheck's, from 0 to 100.
Plan generate_plan(uint64_t seed, int size);
// Returns the plans that shrinking tries in place of this one, the boldest first.
std::vector<Plan> simpler_plans(const Plan& plan);

}  // namespace quern::queue::contract
