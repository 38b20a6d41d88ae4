// The catalogue's record of one queue name with all its past, the groups' copies of the queue, and every answer that
// somebody may still hold.
//
// No message is stored. Whatever anybody could ever have sent, from any record that was ever true and any answer that
// was ever given, may arrive now. That covers any number of movers, each of which may die after any step, and caches of
// any age.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>

#include "tests/models/search/small_set.h"

namespace quern::models::queue_move {

using GroupId = uint8_t;
using Incarnation = uint8_t;  // The first queue of the name is 0, and the one made after its deletion is 1.
using Version = uint8_t;      // It counts the changes of the catalogue.
using Request = uint8_t;      // It is the number of a token. All are of one session.
using RequestSet = SmallSet<uint8_t>;
using VersionSet = SmallSet<uint32_t>;

constexpr GroupId group_count = 3;
constexpr GroupId no_group = group_count;
constexpr Incarnation incarnation_count = 2;
constexpr Version versions_max = 19;
constexpr Request requests_max = 3;
constexpr int moves_max = 4;

// Two requests go to the first queue of the name, and the third to the second.
inline Incarnation queue_of(Request request) { return request == 2; }
inline RequestSet requests_of(Incarnation queue) { return queue == 0 ? RequestSet::below(2) : RequestSet::of(2); }

enum class Life : uint8_t { none, active, deleting };

struct Record {
    Life life = Life::none;
    Incarnation queue = 0;
    GroupId group = 0;
    GroupId other = no_group;  // This group may hold a copy.
    Version home = 0;          // The queue's group was last decided at this version.
    Version move = 0;          // The move that is under way began at this version; with 0 there is none.
    uint8_t edit_count = 0;

    bool is_at_rest() const { return life == Life::active && move == 0 && other == no_group; }
    bool operator==(const Record&) const = default;
};

// What is known of the session's tokens.
struct Session {
    RequestSet results;
    Request acknowledged_below = 0;
    Request forgotten_below = 0;  // These expire no later than a result that was forgotten for want of room.
    bool expired = false;         // The time is past the expiry of all tokens.

    void drop_acknowledged() { results = results - RequestSet::below(acknowledged_below); }
    bool misses_results() const { return forgotten_below > acknowledged_below && !expired; }
    bool operator==(const Session&) const = default;
};

// The answer to SealQueue.
struct Image {
    bool exists = false;
    Version home = 0;
    RequestSet contents;
    Session session;
};

struct Copy {
    bool exists = false;
    Version home = 0;     // This is the youngest that it was told of.
    Version move = 0;     // This move closed it; with 0 it is open.
    RequestSet contents;  // These requests were applied to it.
    Session session;      // A closed copy holds what travels with it.

    bool is_open() const { return exists && move == 0; }
    Version last_version() const { return std::max(move, home); }
    bool operator==(const Copy&) const = default;
};

struct Group {
    std::array<Copy, incarnation_count> copies;
    Session session;
    Version floor = 0;  // This is the highest version at which it dropped a queue or a copy.
};

struct State {
    // These are the answers that movers have got.
    VersionSet adopted;                   // The new group confirmed these moves.
    VersionSet told;                      // The queue's group confirmed these homes.
    VersionSet copy_dropped;              // The other group confirmed DropCopy for these homes.
    SmallSet<uint8_t> dropped;            // The queue's group confirmed DropQueue for these incarnations.
    std::array<Image, moves_max> images;  // They are in the order of the moves.
    // With the flaw forget_by_group, ForgetCopy for these groups may come again.
    std::array<SmallSet<uint8_t>, incarnation_count> forget_said;

    std::array<Group, group_count> groups;
    std::array<Record, versions_max + 1> records;
    Version version = 0;
    std::array<Version, incarnation_count> created_at = {};

    RequestSet applied;  // These requests were applied, in any group.
    RequestSet denied;   // Of these a group has said for good that they were never done.

    // These count how much of the bounds is used up.
    uint8_t move_count = 0;
    uint8_t other_drop_count = 0;
    uint8_t edit_count = 0;
    std::array<uint8_t, 2> unused = {};  // A state has no padding.

    const Record& record() const { return records[version]; }
    RequestSet due_contents(Incarnation queue) const { return applied & requests_of(queue); }

    // Returns the version that last changed the record as it was at `seen`.
    Version changed_at(Version seen) const {
        while (seen > 1 && records[seen - 1] == records[seen]) --seen;
        return seen;
    }

    size_t image_index(Version move) const {
        size_t moves_before = 0;
        for (Version earlier = 1; earlier < move; ++earlier) moves_before += records[earlier].move == earlier;
        return moves_before;
    }
};

}  // namespace quern::models::queue_move
