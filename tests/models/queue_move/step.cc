#include "tests/models/queue_move/step.h"

#include <fmt/core.h>

namespace quern::models::queue_move {

namespace {

char name_of(GroupId group) { return "ABC-"[group]; }

}  // namespace

std::string describe(const Step& step) {
    const Record& record = step.record;
    const char group = name_of(step.group);
    const char owner = name_of(record.group);
    const char other = name_of(record.other);
    const int queue = record.queue + 1;
    const int next = step.as_of + 1;
    switch (step.kind) {
        case Kind::create_queue:
            return fmt::format("catalogue: queue {} is created in {} at version {}", queue, owner, next);
        case Kind::move_queue: return fmt::format("catalogue: MoveQueue from {} to {}, move {}", owner, group, next);
        case Kind::decide_moved:
            return fmt::format("catalogue: DecideMove({}, moved): home {} in {}", record.move, next, other);
        case Kind::decide_stayed:
            return fmt::format("catalogue: DecideMove({}, stayed): home {} in {}", record.move, next, owner);
        case Kind::decide_again:
            return fmt::format("catalogue: a second, opposite DecideMove: home {} in {}", next, other);
        case Kind::delete_queue: return fmt::format("catalogue: DeleteQueue at version {}", next);
        case Kind::forget_copy: return fmt::format("catalogue: ForgetCopy in {}", other);
        case Kind::forget_copy_of_group_again:
            return fmt::format("catalogue: a repeated ForgetCopy in {}, of an earlier move", other);
        case Kind::forget_copy_of_home_again:
            return fmt::format("catalogue: a repeated ForgetCopy for home {}", record.home);
        case Kind::forget_queue: return "catalogue: ForgetQueue";
        case Kind::drop_another_queue:
            return fmt::format("another queue is deleted and dropped in {}: its floor is {}", group, next);
        case Kind::set_attributes: return fmt::format("catalogue: SetQueueAttributes at version {}", next);
        case Kind::ensure_queue:
            return fmt::format("{}: EnsureQueue({}, home {}, as of {})", owner, queue, record.home, step.as_of);
        case Kind::seal_queue: return fmt::format("{}: SealQueue({}, move {})", owner, queue, record.move);
        case Kind::adopt_precopy:
            return fmt::format("{}: AdoptQueue(pre-copy of {}, move {}, as of {})", other, queue, record.move,
                               step.as_of);
        case Kind::adopt_queue:
            return fmt::format("{}: AdoptQueue({}, move {}, as of {})", other, queue, record.move, step.as_of);
        case Kind::drop_copy: return fmt::format("{}: DropCopy({}, home {})", other, queue, record.home);
        case Kind::drop_queue: return fmt::format("{}: DropQueue({})", owner, queue);
        case Kind::request: return fmt::format("{}: request {}", group, step.request + 1);
        case Kind::acknowledge:
            return fmt::format("{}: hears that request 1 is answered, and forgets its result", group);
        case Kind::forget_session: return fmt::format("{}: forgets the session for want of room", group);
        case Kind::expire_tokens: return fmt::format("{}: its time passes the expiry of all tokens", group);
    }
    return {};
}

}  // namespace quern::models::queue_move
