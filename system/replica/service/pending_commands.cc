#include "system/replica/service/pending_commands.h"

#include <algorithm>

#include "system/base/planted/planted_bug.h"

namespace quern::replica {

uint64_t PendingCommands::cost(const PendingCommand& command) { return std::max<uint64_t>(command.bytes, least_bytes); }

bool PendingCommands::fits_next_entry() const {
    return backlog_.empty() && first_.size() < tuning_.entry_commands_target &&
           first_bytes_ < tuning_.entry_bytes_target;
}

std::vector<PendingCommand> PendingCommands::add(PendingCommand next) {
    std::vector<PendingCommand> refused;
    if (fits_next_entry()) {
        add_first(std::move(next));
        return refused;
    }
    const UserId principal = next.command.principal;
    for (;;) {
        const Shares<UserId>::Claim claim = shares_.claim(principal, cost(next));
        if (claim.decision == Shares<UserId>::Claim::Decision::granted) break;
        if (claim.decision == Shares<UserId>::Claim::Decision::refused || PLANTED(room_goes_to_the_first)) {
            refused.push_back(std::move(next));
            return refused;
        }
        std::optional<PendingCommand> newest = backlog_.take_last({claim.who, false});
        QUERN_ASSERT(newest.has_value());
        refused.push_back(std::move(*newest));
        shares_.remove(claim.who, cost(refused.back()));
        --backlog_count_;
    }
    shares_.add(principal, cost(next));
    wait(std::move(next), false);
    return refused;
}

void PendingCommands::add_reserved(PendingCommand next) {
    if (fits_next_entry()) return add_first(std::move(next));
    wait(std::move(next), true);
}

void PendingCommands::wait(PendingCommand next, bool reserved) {
    const Line line{next.command.principal, reserved};
    const uint64_t bytes = cost(next);
    backlog_.push(line, bytes, std::move(next));
    ++backlog_count_;
    check_invariants();
}

bool PendingCommands::users_wait() const {
    if (!first_.empty() || backlog_.empty()) return false;
    const UserId user = backlog_.first().user;
    return backlog_.next([user](const Line& line) { return line.user != user; }) != nullptr;
}

void PendingCommands::add_first(PendingCommand next) {
    first_bytes_ += next.bytes;
    first_.push_back(std::move(next));
}

PendingCommand PendingCommands::take() {
    if (!first_.empty()) {
        PendingCommand next = std::move(first_.front());
        first_.pop_front();
        QUERN_ASSERT(first_bytes_ >= next.bytes);
        first_bytes_ -= next.bytes;
        check_invariants();
        return next;
    }
    QUERN_ASSERT(backlog_count_ > 0);
    --backlog_count_;
    const Line line = backlog_.first();
    PendingCommand next = backlog_.pop();
    if (!line.reserved) shares_.remove(line.user, cost(next));
    check_invariants();
    return next;
}

void PendingCommands::check_invariants() const {
    QUERN_ASSERT(!first_.empty() || first_bytes_ == 0);
    QUERN_ASSERT(backlog_.empty() == (backlog_count_ == 0));
    QUERN_ASSERT(!backlog_.empty() || shares_.total() == 0);
    QUERN_ASSERT(shares_.total() <= tuning_.pending_command_bytes_max);
}

}  // namespace quern::replica
