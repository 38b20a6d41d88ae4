// What another port of the same process uses of its balancer: keys, the users' budget and turns, and the way in for
// native connections. The Balancer implements it, and outlives whoever uses it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "system/balancer/budget.h"
#include "system/io/network.h"
#include "system/io/user_turns.h"

namespace quern::balancer {

// The owner of an access key.
struct KeyOwner {
    UserId user;
    std::string name;
    std::string account;
    uint32_t weight = 0;          // see weight_of()
    CatalogueVersion version;     // of the user's record
    std::vector<uint8_t> secret;  // of the key; the receiver wipes it
};

class LocalAccess {
public:
    virtual ~LocalAccess() = default;

    // Finds the owner of a key; nothing if nobody has it. `done` runs once, at once or later. Whoever is at `address`
    // has proved nothing yet. Errors: unavailable, overloaded.
    virtual void find_key(const std::string& key_id, const std::string& address,
                          Callback<void(Result<std::optional<KeyOwner>>)> done) = 0;
    // True if the cache shows that the key's user still has this version of his record.
    virtual bool key_unchanged(const std::string& key_id, CatalogueVersion version) = 0;
    // Reports that somebody at `from` did not prove to hold this key.
    virtual void on_refused(const std::string& key_id, const Endpoint& from) = 0;
    // Takes a connection as if it had come to the client port. The caller counts its place and memory in the budget.
    virtual void accept(std::unique_ptr<Connection> connection) = 0;

    virtual Budget& budget() = 0;
    virtual UserTurns& turns() = 0;
    // Returns the time on which the cluster's clocks agree, as far as is known; 0 if it was never heard.
    virtual ClusterTime time_of_day() const = 0;
    // Returns how far cluster time is ahead of that.
    virtual int64_t time_lead_ms() const = 0;
    // Returns the cluster's feature level as far as is known.
    virtual uint32_t level() const = 0;
};

}  // namespace quern::balancer
