// Which queue may be the dead-letter queue of which. A queue that is deleted later is not missed here; dead letters then
// wait until there is one of that name again.
#include <fmt/format.h>

#include "system/metadata/authorise.h"
#include "system/metadata/catalogue/catalogue_state.h"

namespace quern::metadata {

std::optional<Error> CatalogueState::check_dead_letter_queue(const QueueRecord& record, UserId asker) const {
    const std::string& own = record.name.name;
    const std::string& named = record.policies->dead_letter_queue;
    // SQS lets a queue name itself. It then has no dead letters.
    if (named.empty() || named == own) return std::nullopt;
    const auto wrong = [&named](ErrorCode code, std::string_view why) -> Error {
        return Error(code, fmt::format("the dead-letter queue {} {}", named, why)).with_advice();
    };
    const QueueRecord* target = find_queue(QueueName{record.name.account, named});
    if (target == nullptr) return wrong(ErrorCode::not_found, "does not exist; create it first");
    if (is_fifo_name(named) != is_fifo_name(own)) {
        return wrong(ErrorCode::invalid_argument, "is of another kind: both must be FIFO queues, or neither");
    }
    if (!target->policies->takes_dead_letters_of(own)) {
        return wrong(ErrorCode::invalid_argument, "does not allow this queue as a source");
    }
    // The balancer has judged the grants, but has not seen this record.
    const auto user = user_names.find(asker);
    if (!target->policies->statements.empty() &&
        (user == user_names.end() || !allowed_on(users.at(user->second), Action::send, *target))) {
        return wrong(ErrorCode::access_denied, "has a policy that does not let this user send");
    }
    for (size_t hops = 1; target != nullptr && !target->policies->dead_letter_queue.empty(); ++hops) {
        const std::string& next = target->policies->dead_letter_queue;
        if (next == target->name.name) break;
        if (next == own) return wrong(ErrorCode::invalid_argument, "would pass its dead letters back to this queue");
        if (hops == limits::dead_letter_hops_max) {
            return wrong(ErrorCode::invalid_argument, "begins too long a chain of dead-letter queues");
        }
        target = find_queue(QueueName{record.name.account, next});
    }
    return std::nullopt;
}

}  // namespace quern::metadata
