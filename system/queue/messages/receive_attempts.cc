#include "system/queue/messages/receive_attempts.h"

namespace quern::queue {

bool ReceiveAttempts::add(const Place& place, MessageSeq seq) {
    if (places_.find(seq) != nullptr || messages_.find(place) != nullptr) return false;
    places_.edit(seq) = place;
    messages_.edit(place) = seq;
    return true;
}

std::vector<MessageSeq> ReceiveAttempts::messages_of(const IdHash& attempt) const {
    std::vector<MessageSeq> found;
    for (const auto* one = messages_.from({attempt}); one != nullptr && one->key.attempt == attempt;
         one = messages_.after(one->key)) {
        found.push_back(one->value);
    }
    return found;
}

void ReceiveAttempts::forget(IdHash attempt) {
    for (const MessageSeq seq : messages_of(attempt)) {
        messages_.erase(*places_.find(seq));
        places_.erase(seq);
    }
}

}  // namespace quern::queue
