// Holds a value for each token of a run. Most tokens that are looked up are new, and newer than all others of their
// session; that is seen without a search among the many old ones.
#pragma once

#include <map>
#include <tuple>
#include <utility>

#include "system/base/ids.h"

namespace quern::harness {

using TokenKey = std::tuple<UserId, SessionId, uint64_t>;

template <class Value>
class TokenMap {
public:
    // Returns null if the token has no value.
    const Value* find(const TokenKey& key) const {
        const auto& [user, session, seq] = key;
        const auto values = sessions_.find({user, session});
        if (values == sessions_.end() || seq > values->second.rbegin()->first) return nullptr;
        const auto value = values->second.find(seq);
        return value == values->second.end() ? nullptr : &value->second;
    }

    // Returns the token's value, which is `value` unless it had one before.
    Value& keep_first(const TokenKey& key, Value value) {
        const auto& [user, session, seq] = key;
        std::map<uint64_t, Value>& values = sessions_[{user, session}];
        return values.try_emplace(values.end(), seq, std::move(value))->second;
    }

private:
    std::map<std::pair<UserId, SessionId>, std::map<uint64_t, Value>> sessions_;  // none is empty
};

}  // namespace quern::harness
