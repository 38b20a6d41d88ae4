// Commands that wait for an entry of their group's log. Those that fit into the next entry leave in the order in which
// they came. The others wait by user, and each user gets the same part of the entries, in bytes. So a user who asks for
// little is delayed neither by another's many commands nor by his megabytes.
//
// When no more can wait, commands of the user who has most waiting are refused. So nobody is refused because somebody
// else sent too much.
#pragma once

#include <deque>
#include <set>
#include <utility>
#include <vector>

#include "system/base/callback.h"
#include "system/base/fair_queue.h"
#include "system/base/open_work.h"
#include "system/base/shares.h"
#include "system/base/tuning.h"
#include "system/queue/command.h"

namespace quern::replica {

struct PendingCommand {
    queue::Command command;
    Buffer keep;       // holds the bytes that the command's spans refer to
    size_t bytes = 0;  // that it takes in the log entry, about
    Instant deadline;  // not proposed after it (S124)
    Callback<void(Result<queue::Reply>)> applied;
};

class PendingCommands {
public:
    // A command counts with its bytes, but at least with so many. That bounds how many wait.
    static constexpr uint64_t least_bytes = Tuning{}.pending_command_bytes_max / limits::proposals_pending_max;

    // `tuning` must outlive this object.
    explicit PendingCommands(const Tuning& tuning = usual_tuning) : tuning_(tuning) {}

    // Adds a command. Returns those that have to be refused for it: the command itself, or the newest ones of a user
    // who has more waiting.
    std::vector<PendingCommand> add(PendingCommand next);
    // Adds a command that is never refused, whatever waits. The caller bounds how many there are.
    void add_reserved(PendingCommand next);
    // Returns the command whose turn it is. There must be one.
    const PendingCommand& next() const { return first_.empty() ? backlog_.front() : first_.front(); }
    PendingCommand take();
    // Takes the commands that fit into the next entry and that `chosen` accepts, in their order. A user's command never
    // overtakes another one of his.
    template <typename Chosen>
    std::vector<PendingCommand> take_if(Chosen chosen);

    bool empty() const { return first_.empty() && backlog_.empty(); }
    size_t size() const { return first_.size() + backlog_count_; }
    // True if a further command would join the next entry.
    bool fits_next_entry() const;
    // True if several users have commands waiting beyond the next entry, and those of the next entry have left.
    bool users_wait() const;
    // Returns how many bytes this user has waiting beyond the next entry.
    uint64_t waiting_bytes(UserId principal) const { return shares_.held(principal); }

    void list_work(OpenWork& work) const {
        work.add("commands for the next entry", first_.size() + first_bytes_);
        work.add("commands for later entries", backlog_count_ + shares_.total());
    }

private:
    // One line of waiting commands. A user has two, so that commands with a reserved place do not wait behind his
    // others.
    struct Line {
        UserId user;
        bool reserved = false;
        auto operator<=>(const Line&) const = default;
    };

    static uint64_t cost(const PendingCommand& command);
    void add_first(PendingCommand next);
    void wait(PendingCommand next, bool reserved);
    void check_invariants() const;

    const Tuning& tuning_;
    std::deque<PendingCommand> first_;
    size_t first_bytes_ = 0;
    FairQueue<Line, PendingCommand> backlog_;
    size_t backlog_count_ = 0;
    Shares<UserId> shares_{tuning_.pending_command_bytes_max, least_bytes};
};

template <typename Chosen>
std::vector<PendingCommand> PendingCommands::take_if(Chosen chosen) {
    std::vector<PendingCommand> taken;
    std::set<UserId> passed_over;
    auto left = first_.begin();  // where the next one that stays belongs
    for (auto command = first_.begin(); command != first_.end(); ++command) {
        const UserId user = command->command.principal;
        if (!passed_over.contains(user) && chosen(*command)) {
            first_bytes_ -= command->bytes;
            taken.push_back(std::move(*command));
            continue;
        }
        passed_over.insert(user);
        if (left != command) *left = std::move(*command);
        ++left;
    }
    first_.erase(left, first_.end());
    check_invariants();
    return taken;
}

}  // namespace quern::replica
