#include "system/os/tls/handshake_turns.h"

#include "system/io/neighbourhood.h"

namespace quern::os {

template <typename Line, size_t count>
AddressTurns::Step HandshakeTurns::Lines<Line, count>::pop(Instant now) {
    size_t line = next();
    for (size_t behind = next(line + 1); behind < count; behind = next(line + 1)) {
        if (in_a_row_[line]++ < in_a_row_max) return lines_[line].pop(now);
        in_a_row_[line] = 0;
        line = behind;
    }
    in_a_row_[line] = 0;
    return lines_[line].pop(now);
}

void HandshakeTurns::wait(Line line, const std::string& address, Callback<void()> step) {
    push(line, fresh, neighbourhood(address), std::move(step));
}

void HandshakeTurns::go_on(Line line, const std::string& address, Callback<void()> step) {
    push(line, begun, neighbourhood(address), std::move(step));
}

void HandshakeTurns::know(const std::string& address) { known_.add(neighbourhood(address)); }

bool HandshakeTurns::knows(const std::string& address) const { return known_.contains(neighbourhood(address)); }

void HandshakeTurns::push(Line line, Kind kind, const std::string& neighbourhood, Callback<void()> step) {
    if (known_.contains(neighbourhood)) kind = known;
    ports_[static_cast<size_t>(line)][kind].push(neighbourhood, clock_.now(), std::move(step));
    schedule();
}

void HandshakeTurns::schedule() {
    if (scheduled_ || ports_.empty()) return;
    scheduled_ = true;
    if (free_at_ <= clock_.now()) return loop_.post(guard_.wrap([this] { run_next(); }));
    timer_.start(free_at_, [this] { run_next(); });
}

void HandshakeTurns::run_next() {
    const Instant started = clock_.now();
    AddressTurns::Step step = ports_.pop(started);
    step();
    const Instant ended = clock_.now();
    // As long as it took, others have the loop.
    free_at_ = ended + (ended - started);
    scheduled_ = false;
    schedule();
}

}  // namespace quern::os
