// How a run of the contract property fails: the first broken rule is thrown, and ends the run.
#pragma once

#include <cstdint>
#include <string>

namespace quern::queue::contract {

enum class Rule : uint8_t {
    no_loss,
    transfers_do_not_evict,
    leaving_messages_do_not_expire,
    fifo_lease_outlasts_retention,
    accepted_messages_become_due,
    oldest_is_dropped,
    deleted_stays_deleted,
    no_duplicates,
    exclusive_leases,
    fifo_order,
    fifo_batch_has_no_gaps,
    priorities,
    limits,
    true_responses,
    true_counts,
    nothing_stranded,
    backups_are_complete,
};

struct Violation {
    Rule rule;
    std::string text;
};

inline void require(bool holds, Rule rule, const char* otherwise) {
    if (!holds) throw Violation{rule, otherwise};
}

}  // namespace quern::queue::contract
