// What a request for messages does when permissions change while it waits.
#include <algorithm>

#include "system/balancer/requests/data_request.h"
#include "system/base/planted/planted_bug.h"

namespace quern::balancer {

// Waits until the permit can be judged anew. The leader sent the poll back, since a permission was taken away at
// `policy_version`.
void DataRequest::await_renewal(CatalogueVersion policy_version) {
    if (granted_.authorised_at >= policy_version) return ask();  // it was judged anew while it was parked
    state_ = State::renewing;
    if (context_.catalogue.renewals().policy_version() >= policy_version) {
        return judge(&DataRequest::permitted);
    }
    pause_timer_.start(patience(), [this] {
        refuse(Error(ErrorCode::unavailable, "permissions have changed, and the catalogue could not be read in time"));
    });
    context_.catalogue.hurry();
}

void DataRequest::renew_permit() {
    if (state_ == State::renewing) return judge(&DataRequest::permitted);
    if (state_ != State::asking || !permission_taken_since()) return;
    judge(&DataRequest::judged_while_parked);
}

void DataRequest::judged_while_parked(Result<Granted> granted) {
    if (granted) {
        granted_.authorised_at = granted->authorised_at;
        return;
    }
    const ErrorCode code = granted.error().code;
    // After other errors it is judged again when there is a message to hand out.
    if (code != ErrorCode::access_denied && code != ErrorCode::unauthenticated) return;
    call_.cancel();
    refuse_in_doubt(std::move(granted.error()));  // the leader may be handing out messages at this moment
}

// True if a permission was taken away, from anybody, after this request was judged last.
bool DataRequest::permission_taken_since() const {
    if (PLANTED(polls_outlive_permission)) return false;
    return granted_.authorised_at < context_.catalogue.renewals().policy_version();
}

// True if the answer hands out messages and the last decision is too old for that.
bool DataRequest::outdated(const Answer& answer) const {
    if (!answer.summary.hands_out) return false;
    return permission_taken_since() || (poll_ && !context_.catalogue.fresh());
}

void DataRequest::judged_before_delivery(Result<Granted> granted) {
    QUERN_ASSERT(answer_ != nullptr);
    if (granted) return deliver(std::move(*answer_));
    refuse_in_doubt(std::move(granted.error()));  // messages are leased for it
}

}  // namespace quern::balancer
