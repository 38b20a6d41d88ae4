// Shares among users what one balancer has: memory, connections, places for long polls, and how many requests to the
// catalogue and look-ups in it may come in a second. Each user has a budget of his own for retries. While there is
// room, everybody may take it. When there is none, the user who holds most gives way: it is refused, or something of it
// is ended. So a user who holds little is never refused because others hold much. The rule is in base/shares.h, the
// amounts are in base/client_limits.h.
//
// Owned by the Balancer; outlives all tenants and polls.
#pragma once

#include <map>
#include <tuple>

#include "system/base/ids.h"
#include "system/base/open_work.h"
#include "system/base/rate_shares.h"
#include "system/base/result.h"
#include "system/base/retry_budget.h"
#include "system/base/tuning.h"
#include "system/metadata/types.h"

namespace quern::balancer {

// Something that can be ended to make room for others.
class Yielding {
public:
    virtual ~Yielding() = default;
    // Ends it in this call. The client gets `why` as the reason.
    virtual void yield(const Error& why) = 0;
};

// One client connection, as the budget counts it.
struct Tenant {
    UserId user;
    uint32_t weight = Shares<UserId>::weight_full;  // the user's
    Yielding* connection = nullptr;
    uint64_t number = 0;  // later connections have higher numbers; 0: it has no place
    uint64_t bytes = 0;   // that it has asked for, see Budget::hold()
    // It takes neither place nor memory, since connections to another port have paid for what it carries. If it had to
    // ask again, these could take all that their user may have, and none of them would be served.
    bool prepaid = false;
};

// Returns how much of the whole a user may hold at most, in per cent.
uint32_t weight_of(const metadata::UserRecord& user);

class Budget {
public:
    struct Sizes {
        uint64_t memory_bytes = 0;
        uint64_t connections = 0;
        uint64_t polls = 0;
    };
    // `tuning` must outlive this object.
    Budget(const Sizes& sizes, const Tuning& tuning);

    // All errors are `overloaded`, and name the limit and what the user would hold. Connections and polls that make
    // room for the asker are ended before the call returns.

    // Takes a place for a connection. If there is none left, one connection ends: of the user who has most of them, the
    // one that holds least memory.
    Result<void> enter(Tenant& tenant);
    // Gives back the connection's place and its memory.
    void leave(Tenant& tenant);

    // What asks for memory. `more` is for requests that only add to what is held: the heaviest user is refused early.
    // `less` is for requests that may free something: it is refused later. `kept` is for what is there already and
    // cannot be refused: instead the user's connection that holds most ends, perhaps this one.
    enum class Need : uint8_t { more, less, kept };
    // Sets how many bytes the connection holds from now on. It may be refused if they are more than before.
    Result<void> hold(Tenant& tenant, uint64_t bytes, Need need);

    // Takes a place for a long poll, and returns its number. If there is none left, the oldest poll ends of the user
    // who has most of them.
    Result<uint64_t> park(const Tenant& tenant, Yielding& poll);
    void unpark(const Tenant& tenant, uint64_t poll);

    // Counts a request to the catalogue. A large one counts as several, since a change takes every node time for each
    // byte.
    Result<void> ask_catalogue(const Tenant& tenant, size_t bytes, Instant now);
    // Counts a read of the catalogue for a queue or a user that the balancer does not know.
    Result<void> read_catalogue(UserId user, uint32_t weight, Instant now);

    // Returns the budget for retries of this user's requests. It is new after he had no connection.
    RetryBudget& retries(UserId user);

    uint64_t memory_bytes() const { return memory_.total(); }
    uint64_t polls() const { return polls_.total(); }

    void list_work(OpenWork& work) const { work.add("places of polls", parked_.size() + polls_.total()); }

private:
    const Tuning& tuning_;
    // Sorts connections by user, then by memory. So a user's last one holds most, and the first one is the oldest of
    // those that hold least.
    using Place = std::tuple<UserId, uint64_t, uint64_t>;
    static Place place_of(const Tenant& tenant) { return {tenant.user, tenant.bytes, tenant.number}; }
    bool end_largest(UserId user, const Error& why);
    bool end_idlest(UserId user, const Error& why);
    bool end_oldest_poll(UserId user, const Error& why);
    void check_invariants() const;

    Shares<UserId> memory_;
    Shares<UserId> connections_;
    Shares<UserId> polls_;
    RateShares<UserId> catalogue_requests_;
    RateShares<UserId> catalogue_reads_;
    std::map<UserId, RetryBudget> retries_;
    std::map<Place, Tenant*> tenants_;
    std::map<std::pair<UserId, uint64_t>, Yielding*> parked_;
    uint64_t last_number_ = 0;
    bool parking_ = false;  // a poll makes room for another one; no connection may end meanwhile
};

}  // namespace quern::balancer
