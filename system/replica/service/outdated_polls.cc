#include "system/replica/service/outdated_polls.h"

#include "system/base/planted/planted_bug.h"

namespace quern::replica {

void OutdatedPolls::look_at_all() {
    looking_ = true;
    looked_at_ = 0;
}

void OutdatedPolls::leadership_lost() {
    lost_through_ = last_request_;
    look_at_all();
}

bool OutdatedPolls::permissions_changed(CatalogueVersion policy_version) {
    if (policy_version <= policy_version_) return false;
    policy_version_ = policy_version;
    look_at_all();
    return true;
}

std::optional<Error> OutdatedPolls::why(const Poll& poll) const {
    if (poll.request <= lost_through_) return Error(ErrorCode::not_leader);
    if (poll.authorised_at < policy_version_ && !PLANTED(polls_outlive_permission)) {
        return Error(ErrorCode::stale_catalogue, "permissions changed since the request was authorised",
                     static_cast<int64_t>(policy_version_.value), static_cast<int64_t>(poll.authorised_at.value));
    }
    return std::nullopt;
}

const Poll* OutdatedPolls::next(const ParkedPolls& polls) {
    const Poll* poll = polls.next_after(looked_at_);
    if (poll == nullptr) {
        looking_ = false;
    } else {
        looked_at_ = poll->request;
    }
    return poll;
}

}  // namespace quern::replica
