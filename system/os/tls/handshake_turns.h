// Keeps the TLS handshakes of incoming connections from taking more than half of the loop's time. A handshake costs a
// server a fraction of a millisecond, but costs a stranger who asks for it next to nothing. However many ask,
// established connections go on.
//
// At each port three kinds wait apart: whoever comes from an address where somebody has proved
// himself (know()), strangers whose handshake has begun, and strangers who have just come. They go
// in this order, so no number of strangers keeps out a node or a client that was here before, and
// a handshake that was begun is seldom left half done. Within a kind addresses take turns
// (address_turns.h).
//
// The port where nodes meet goes before all others: no flood of clients keeps a node away.
//
// Whoever goes first leaves one step in four to those behind him, lest a flood of his kind keeps
// them away. Connections that we opened ourselves do not wait here: no stranger can ask for them.
// Private to this room.
#pragma once

#include <array>
#include <string>

#include "system/io/env.h"
#include "system/os/tls/address_turns.h"
#include "system/os/tls/known_addresses.h"

namespace quern::os {

class HandshakeTurns {
public:
    HandshakeTurns(Loop& loop, const Clock& clock, Timers& timers) : loop_(loop), clock_(clock), timer_(timers) {}

    enum class Line : uint8_t { nodes, others };
    // Runs `step` from the loop when the turn of `address` has come. It may never run: when too many wait, steps are
    // dropped.
    void wait(Line line, const std::string& address, Callback<void()> step);
    // As wait(), for a handshake of which a step has run.
    void go_on(Line line, const std::string& address, Callback<void()> step);

    // Remembers that somebody at `address` has proved who he is.
    void know(const std::string& address);
    bool knows(const std::string& address) const;

private:
    // Lines in the order in which they go.
    template <typename Line, size_t count>
    class Lines {
    public:
        Line& operator[](size_t line) { return lines_[line]; }
        bool empty() const { return next() == count; }
        AddressTurns::Step pop(Instant now);

    private:
        size_t next(size_t from = 0) const {
            while (from < count && lines_[from].empty()) ++from;
            return from;
        }
        std::array<Line, count> lines_;
        std::array<int, count> in_a_row_{};  // steps that each line had in a row while a later line waited
    };
    static constexpr int in_a_row_max = 3;
    enum Kind : uint8_t { known, begun, fresh, kinds };

    void push(Line line, Kind kind, const std::string& neighbourhood, Callback<void()> step);
    void schedule();
    void run_next();

    Loop& loop_;
    const Clock& clock_;
    KnownAddresses known_;
    Lines<Lines<AddressTurns, kinds>, 2> ports_;
    bool scheduled_ = false;
    Instant free_at_;
    OwnedTimer timer_;
    LifeGuard guard_;
};

}  // namespace quern::os
