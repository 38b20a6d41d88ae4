// Says for whom bodies are read.
#pragma once

#include "system/base/callback.h"
#include "system/base/ids.h"

namespace quern {
class UserTurns;
}

namespace quern::storage {

struct BodyReader {
    BodyReader(UserId who) : user(who) {}  // NOLINT: who reads for no client says no more
    BodyReader(UserId who, UserTurns* by_turns, Callback<bool()> gone_away)
        : user(who), turns(by_turns), gone(std::move(gone_away)) {}

    UserId user;                 // 0: the node itself
    UserTurns* turns = nullptr;  // what was read is handed out when it is the user's turn; null: at once
    Callback<bool()> gone;       // true once nobody waits for the bodies any more: then reading stops
};

}  // namespace quern::storage
