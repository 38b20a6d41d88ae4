#include "system/client/receive_desk.h"

#include "system/base/tuning.h"

namespace quern::client {

ReceiveDesk::~ReceiveDesk() {
    for (const auto& [part, call] : questions_) calls_.cancel(call);
}

QueueId ReceiveDesk::choose(uint32_t messages_max) {
    ask_all(messages_max);
    if (promising_.empty()) return {};
    const bool closing_first = ++choices_ % 2 == 1;
    for (const QueueId part : promising_) {
        if (closing_first && parts_.is_closing(part)) return part;
    }
    const auto next = promising_.upper_bound(chosen_last_);
    chosen_last_ = next == promising_.end() ? *promising_.begin() : *next;
    return chosen_last_;
}

uint64_t ReceiveDesk::wait(uint32_t messages_max, Woken woken) {
    line_.emplace(++last_ticket_, Waiting{messages_max, std::move(woken)});
    ask_for_the_line();
    return last_ticket_;
}

void ReceiveDesk::received(QueueId part, Yield yield) {
    if (parts_.find(part) == nullptr) return;
    if (yield == Yield::full) {
        promising_.insert(part);
        return wake(part, 1);
    }
    promising_.erase(part);
    yield == Yield::refused ? pause(part) : ask_for_the_line();
}

void ReceiveDesk::parts_changed() {
    std::erase_if(promising_, [this](QueueId part) { return parts_.find(part) == nullptr; });
    ask_for_the_line();
}

void ReceiveDesk::ask_for_the_line() {
    if (!line_.empty()) ask_all(line_.begin()->second.messages_max);
}

void ReceiveDesk::ask_all(uint32_t messages_max) {
    for (const metadata::Parts::Part& part : parts_.all) {
        if (questions_.contains(part.id) || promising_.contains(part.id) || paused_.contains(part.id)) continue;
        Asked asked;
        asked.request.queue = part.id;
        asked.request.queue_name = name_;
        asked.request.parts_known = parts_.version;
        asked.request.operation =
            wire::ReceiveRequest{messages_max, calls_.env().tuning.question_wait.to_milliseconds(), -1, true};
        asked.done = guard_.wrap([this, id = part.id](Result<wire::Response> response) { answered(id, response); });
        questions_[part.id] = calls_.call_part(std::move(asked));
    }
}

void ReceiveDesk::answered(QueueId part, const Result<wire::Response>& response) {
    questions_.erase(part);
    if (parts_.find(part) == nullptr) return;
    const ErrorCode code = response ? response->error.code : response.error().code;
    if (error_info(code).retryable) return pause(part);
    const auto* answer = code == ErrorCode::ok ? std::get_if<wire::ReceiveResponse>(&response->body) : nullptr;
    if (answer != nullptr && answer->ready == 0) return ask_for_the_line();
    promising_.insert(part);
    // After an error that stays, each receive finds out for itself.
    wake(part, answer != nullptr ? answer->ready : UINT64_MAX);
}

void ReceiveDesk::wake(QueueId part, uint64_t messages) {
    while (messages > 0 && !line_.empty()) {
        Waiting first = std::move(line_.extract(line_.begin()).mapped());
        messages -= std::min<uint64_t>(messages, first.messages_max);
        first.woken(part);
    }
}

void ReceiveDesk::pause(QueueId part) {
    paused_.insert(part);
    pause_timer_.start_by(calls_.env().clock.now() + calls_.env().tuning.call_backoff_max, [this] {
        paused_.clear();
        ask_for_the_line();
    });
}

}  // namespace quern::client
