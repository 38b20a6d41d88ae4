// What a cluster is doing, as far as it matters when a fault strikes; and the tracker of these states.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "system/base/callback.h"

namespace quern::harness {

// Identities of aims follow the order here: add at the end only. name, heading in a table
#define QUERN_PROTOCOL_STATES(X)                                                           \
    X(quiet, "qui")               /* none of the others */                                 \
    X(election, "ele")            /* somebody stands, or asks whether it may */            \
    X(leadership_transfer, "tra") /* a leader hands over */                                \
    X(snapshot_writing, "swr")    /* on the machine: its own state goes to its disk */     \
    X(snapshot_sending, "sse")    /* on the machine: to a peer */                          \
    X(snapshot_installing, "sin") /* on the machine: a peer's is being written */          \
    X(log_truncation, "tru")      /* on the machine: an end of its log was cut */          \
    X(recovery, "rec")            /* on the machine: its node has not started yet */       \
    X(repair, "rep")              /* on the machine: of log or snapshot something lacks */ \
    X(long_poll, "pol")           /* on the machine: receives wait for messages */         \
    X(purge, "pur")               /* asked by a client and not answered; so below */       \
    X(queue_creation, "cre")                                                               \
    X(queue_deletion, "del")                                                               \
    X(attributes_change, "att")                                                            \
    X(grant_change, "gra") /* a permission is given or taken */                            \
    X(catching_up, "cat")  /* on the machine: a newcomer does not vote yet */              \
    X(joint, "joi")        /* on the machine: old and new voters count */                  \
    X(erasing, "era")      /* on the machine: a replica's data is removed */               \
    X(queue_closed, "clo") /* on the machine: a queue is sealed or adopted */

enum class ProtocolState : uint8_t {
#define X(name, heading) name,
    QUERN_PROTOCOL_STATES(X)
#undef X
        count
};
constexpr size_t protocol_state_count = static_cast<size_t>(ProtocolState::count);

// Default seeds aim faults at these, and a long campaign must have hit each.
inline constexpr std::array short_states{ProtocolState::snapshot_installing,
                                         ProtocolState::log_truncation,
                                         ProtocolState::catching_up,
                                         ProtocolState::joint,
                                         ProtocolState::erasing,
                                         ProtocolState::queue_closed};

std::string_view protocol_state_name(ProtocolState state);
std::string_view protocol_state_heading(ProtocolState state);
std::optional<ProtocolState> protocol_state_from(std::string_view name);

// True for a state of one machine, which only faults of this machine meet. Other states are the whole cluster's.
constexpr bool of_one_machine(ProtocolState state) {
    return (state >= ProtocolState::snapshot_writing && state <= ProtocolState::long_poll) ||
           state >= ProtocolState::catching_up;
}

class StateSet {
public:
    void add(ProtocolState state) { bits_ |= 1u << static_cast<unsigned>(state); }
    bool contains(ProtocolState state) const { return (bits_ >> static_cast<unsigned>(state) & 1) != 0; }
    bool empty() const { return bits_ == 0; }
    bool operator==(const StateSet&) const = default;

private:
    uint32_t bits_ = 0;
};

// A fault also meets a state that ended less than this before, since some last microseconds.
constexpr int64_t state_lingers_ns = 20'000'000;

class StateTracker {
public:
    static constexpr uint32_t everywhere = UINT32_MAX;
    static constexpr uint32_t machines_max = 64;

    // A state begins on the machine with this index; `everywhere`: on none. It may begin several times at once (in
    // several groups, by several clients) and lasts until it has ended as often. Machines from machines_max on are
    // ignored.
    void begins(ProtocolState state, uint32_t machine);
    void ends(ProtocolState state, uint32_t machine, int64_t now_ns);
    // The machine's process has ended, and its states with it.
    void died(uint32_t machine);
    // `told` is called when a state begins that was not there.
    void on_begin(Callback<void(ProtocolState, uint32_t machine)> told) { on_begin_ = std::move(told); }

    // Returns the states that a fault meets if it strikes these machines now (one bit for each index); `quiet` if
    // there is none.
    StateSet met_by(uint64_t machines, int64_t now_ns) const;

private:
    struct Slot {
        uint32_t active = 0;
        int64_t ended_ns = INT64_MIN / 2;
    };
    using Slots = std::array<Slot, protocol_state_count>;
    Slots* slots_of(uint32_t machine);

    std::vector<Slots> machines_;
    Slots cluster_{};
    Callback<void(ProtocolState, uint32_t)> on_begin_;
};

}  // namespace quern::harness
