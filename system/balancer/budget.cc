#include "system/balancer/budget.h"

#include "system/base/planted/planted_bug.h"

namespace quern::balancer {

namespace {

using Decision = Shares<UserId>::Claim::Decision;

// Users who hold less than this count as equal.
constexpr uint64_t memory_unit = 64 * 1024;
constexpr uint64_t places_unit = 8;

Error refusal(const char* what, uint64_t limit, uint64_t wanted) {
    return Error(ErrorCode::overloaded, what, static_cast<int64_t>(limit), static_cast<int64_t>(wanted));
}
Error displaced(const char* what, const Shares<UserId>& shares, UserId user) {
    return Error(ErrorCode::overloaded, what, static_cast<int64_t>(shares.total_max()),
                 static_cast<int64_t>(shares.held(user)));
}

}  // namespace

uint32_t weight_of(const metadata::UserRecord& user) { return user.share; }

Budget::Budget(const Sizes& sizes, const Tuning& tuning)
    : tuning_(tuning),
      memory_(sizes.memory_bytes, memory_unit),
      connections_(sizes.connections, places_unit),
      polls_(sizes.polls, places_unit),
      catalogue_requests_(tuning.catalogue_requests_per_second_max),
      catalogue_reads_(tuning.catalogue_reads_per_second_max) {}

RetryBudget& Budget::retries(UserId user) {
    const RetryBudget::Bounds bounds{tuning_.calls_retried_freely_max, tuning_.retries_saved_max};
    return retries_.try_emplace(user, bounds).first->second;
}

// Whatever has a place is also in the index by place.
void Budget::check_invariants() const {
    QUERN_ASSERT(tenants_.size() == connections_.total());
    QUERN_ASSERT(parked_.size() == polls_.total());
    QUERN_ASSERT(!tenants_.empty() || memory_.total() == 0);
}

// --- connections

Result<void> Budget::enter(Tenant& tenant) {
    QUERN_ASSERT(tenant.number == 0 && tenant.connection != nullptr);
    if (tenant.prepaid) return {};
    const auto claim = connections_.claim(tenant.user, 1, tenant.weight);
    if (claim.decision == Decision::refused ||
        (PLANTED(first_come_first_served) && claim.decision == Decision::displaces)) {
        return fail(refusal("this user has too many connections to this balancer", claim.limit,
                            connections_.held(tenant.user) + 1));
    }
    if (claim.decision == Decision::displaces) {
        const Error why =
            displaced("this balancer has no free connections, and this user has the most", connections_, claim.who);
        if (!end_idlest(claim.who, why)) return fail(why);
    }
    tenant.number = ++last_number_;
    connections_.add(tenant.user, 1, tenant.weight);
    tenants_.emplace(place_of(tenant), &tenant);
    check_invariants();
    return {};
}

void Budget::leave(Tenant& tenant) {
    if (tenant.number == 0) return;
    const size_t erased = tenants_.erase(place_of(tenant));
    QUERN_ASSERT(erased == 1);
    connections_.remove(tenant.user, 1);
    if (connections_.held(tenant.user) == 0) retries_.erase(tenant.user);
    if (tenant.bytes > 0) memory_.remove(tenant.user, tenant.bytes);
    tenant.bytes = 0;
    tenant.number = 0;
    check_invariants();
}

bool Budget::end_idlest(UserId user, const Error& why) {
    const auto first = tenants_.lower_bound({user, 0, 0});
    if (first == tenants_.end() || std::get<UserId>(first->first) != user) return false;
    first->second->connection->yield(why);
    return true;
}

bool Budget::end_largest(UserId user, const Error& why) {
    auto behind = tenants_.upper_bound({user, UINT64_MAX, UINT64_MAX});
    if (behind == tenants_.begin()) return false;
    const auto last = std::prev(behind);
    if (std::get<UserId>(last->first) != user) return false;
    last->second->connection->yield(why);
    return true;
}

// --- memory

Result<void> Budget::hold(Tenant& tenant, uint64_t bytes, Need need) {
    if (tenant.prepaid) {
        tenant.bytes = bytes;
        return {};
    }
    QUERN_ASSERT(tenant.number != 0);
    const uint64_t kept_free = need == Need::more   ? memory_.total_max() / 8
                               : need == Need::less ? memory_.total_max() / 16
                                                    : 0;
    for (size_t ended = 0; bytes > tenant.bytes && !parking_ && !PLANTED(memory_not_shared); ++ended) {
        const uint64_t more = bytes - tenant.bytes;
        const auto claim = memory_.claim(tenant.user, more, tenant.weight, kept_free);
        if (claim.decision == Decision::granted) break;
        const bool own_fault = claim.decision == Decision::refused;
        const Error why = own_fault
                              ? refusal("this user's requests and responses use too much of the balancer's memory",
                                        claim.limit, memory_.held(tenant.user) + more)
                              : displaced("this balancer has no free memory for clients, and this user has the most",
                                          memory_, claim.who);
        if ((own_fault && need != Need::kept) || ended == tuning_.ended_for_room_max) return fail(why);
        if (!end_largest(own_fault ? tenant.user : claim.who, why)) return fail(why);
        if (tenant.number == 0) return {};
    }
    auto place = tenants_.extract(place_of(tenant));
    QUERN_ASSERT(!place.empty());
    if (bytes > tenant.bytes) {
        memory_.add(tenant.user, bytes - tenant.bytes, tenant.weight);
    } else {
        memory_.remove(tenant.user, tenant.bytes - bytes);
    }
    tenant.bytes = bytes;
    QUERN_ASSERT(memory_.held(tenant.user) >= tenant.bytes);
    place.key() = place_of(tenant);
    tenants_.insert(std::move(place));
    return {};
}

// --- long polls

Result<uint64_t> Budget::park(const Tenant& tenant, Yielding& poll) {
    const auto claim = polls_.claim(tenant.user, 1, tenant.weight);
    if (claim.decision == Decision::refused ||
        (PLANTED(first_come_first_served) && claim.decision == Decision::displaces)) {
        return fail(refusal("this user has too many receives waiting at this balancer", claim.limit,
                            polls_.held(tenant.user) + 1));
    }
    if (claim.decision == Decision::displaces) {
        const Error why =
            displaced("this balancer has too many waiting receives, and this user has the most", polls_, claim.who);
        // The answer to that poll takes memory until it is read. This must not end the asker in this call.
        parking_ = true;
        const bool ended = end_oldest_poll(claim.who, why);
        parking_ = false;
        if (!ended) return fail(why);
    }
    const uint64_t number = ++last_number_;
    polls_.add(tenant.user, 1, tenant.weight);
    parked_.emplace(std::pair(tenant.user, number), &poll);
    check_invariants();
    return number;
}

void Budget::unpark(const Tenant& tenant, uint64_t poll) {
    const size_t erased = parked_.erase({tenant.user, poll});
    QUERN_ASSERT(erased == 1);
    polls_.remove(tenant.user, 1);
    check_invariants();
}

bool Budget::end_oldest_poll(UserId user, const Error& why) {
    const auto first = parked_.lower_bound({user, 0});
    if (first == parked_.end() || first->first.first != user) return false;
    first->second->yield(why);
    return true;
}

Result<void> Budget::ask_catalogue(const Tenant& tenant, size_t bytes, Instant now) {
    const uint64_t count = 1 + bytes / 1024;
    const std::optional<uint64_t> limit = catalogue_requests_.refuse(tenant.user, now, tenant.weight, count);
    if (!limit) return {};
    return fail(
        refusal("per-user rate limit for listing or changing queues, users or permissions exceeded (requests per "
                "second; each KiB counts as one more)",
                *limit, *limit + count));
}

Result<void> Budget::read_catalogue(UserId user, uint32_t weight, Instant now) {
    const std::optional<uint64_t> limit = catalogue_reads_.refuse(user, now, weight);
    if (!limit || PLANTED(catalogue_reads_not_shared)) return {};
    return fail(
        refusal("per-user rate limit for uncached queue lookups exceeded (lookups per second)", *limit, *limit + 1));
}

}  // namespace quern::balancer
