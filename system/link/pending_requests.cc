#include "system/link/pending_requests.h"

namespace quern::link {

PendingRequests::Request& PendingRequests::add(uint64_t id, Request request) {
    deadlines_.add(request.deadline, id);
    return by_id_.emplace(id, std::move(request)).first->second;
}

std::optional<PendingRequests::Request> PendingRequests::take(uint64_t id) {
    const auto found = by_id_.find(id);
    if (found == by_id_.end()) return std::nullopt;
    Request request = std::move(found->second);
    by_id_.erase(found);
    deadlines_.remove(request.deadline, id);
    if (request.waits != 0) (void)waiting_.take(request.user, request.waits);
    return request;
}

void PendingRequests::wait(uint64_t id, BufferChain frame) {
    Request& request = by_id_.at(id);
    const size_t bytes = frame.size();
    request.waits = waiting_.push(request.user, bytes, Waiting{id, std::move(frame)});
}

std::pair<PendingRequests::Request&, BufferChain> PendingRequests::next_to_send() {
    Waiting next = waiting_.pop();
    Request& request = by_id_.at(next.id);
    request.waits = 0;
    return {request, std::move(next.frame)};
}

}  // namespace quern::link
