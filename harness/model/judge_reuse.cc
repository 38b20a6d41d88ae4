// Judges tokens that a hostile client uses for several requests: a remembered reply answers only its own request.
#include <fmt/format.h>

#include "harness/model/group_judge.h"
#include "system/base/checksum.h"

namespace quern::harness {

namespace {

struct Asked {
    std::string& text;

    void operator()(const queue::Send& send) const {
        for (const queue::SendEntry& entry : send.entries) {
            text += fmt::format(" {:x}/{}/{}/{}", hash64(entry.content), entry.body_bytes, entry.delay_ms,
                                entry.label_bytes);
        }
    }
    void operator()(const queue::Receive& receive) const {
        text += fmt::format(" {}/{}", receive.messages_max, receive.visibility_ms);
    }
    void operator()(const queue::Delete& deletion) const {
        for (const queue::Receipt& receipt : deletion.receipts) add(receipt);
    }
    void operator()(const queue::ChangeVisibility& change) const {
        for (const queue::VisibilityChange& each : change.changes) {
            add(each.receipt);
            text += fmt::format("/{}", each.visibility_ms);
        }
    }
    template <typename Other>
    void operator()(const Other&) const {}
    void add(const queue::Receipt& receipt) const {
        text += fmt::format(" {}/{}/{}", receipt.queue.value, receipt.seq.value, receipt.epoch.value);
    }
};

uint64_t hash_of(const queue::Command& command) {
    std::string text = fmt::format("{} {}", command.operation.index(), command.queue.value);
    std::visit(Asked{text}, command.operation);
    return hash64(as_bytes(text));
}

// True if the error is about the token, and not the result of the request.
bool about_token(const Error& error) {
    return error.code == ErrorCode::needs_attributes || error.code == ErrorCode::stale_catalogue ||
           error.code == ErrorCode::queue_moving || error.code == ErrorCode::session_expired ||
           error.code == ErrorCode::deadline_exceeded ||
           (error.code == ErrorCode::invalid_argument && error.outcome == Outcome::unknown);
}

}  // namespace

bool GroupJudge::check_reuse(const queue::Command& command, const queue::Reply& reply) {
    const TokenKey key{command.principal, command.token.session, command.token.seq};
    const uint64_t asked = hash_of(command);
    if (reply.repeated) {
        const auto first = reused_.find(key);
        if (first != reused_.end() && first->second != asked) {
            found("Q10", fmt::format("session {:x} number {} got the reply of another request",
                                     command.token.session.value, command.token.seq));
        }
        return false;
    }
    const Error* error = std::get_if<Error>(&reply.result);
    const auto* received = std::get_if<queue::ReceiveReply>(&reply.result);
    const bool remembered =
        (error == nullptr || !about_token(*error)) && (received == nullptr || !received->deliveries.empty());
    if (remembered) reused_[key] = asked;
    return true;
}

}  // namespace quern::harness
