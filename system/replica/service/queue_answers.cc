// How a data group's leader answers receives and peeks. Answers are made when there is time for their user.
#include "system/base/planted/planted_bug.h"
#include "system/replica/service/deliveries.h"
#include "system/replica/service/queue_service.h"

namespace quern::replica {

void QueueService::deliver(PollPtr poll, std::vector<queue::Delivery> deliveries) {
    const QueueId queue = poll->command.queue;
    // Leases or delays may have ended. Without a time nobody knows whether the queue is empty.
    if (deliveries.empty() && state_.next_due(queue) != ClusterTime::never() && !answers_.clock().time(now())) {
        return respond_error(poll->request, queue, no_time_yet());
    }
    wire::Response response = answers_.at_now(queue);
    ReplicaObserver* observer = host_.observer();
    if (observer != nullptr && !deliveries.empty()) {
        observer->answers_applied(options_.self, response.group, response.index);
    }
    if (!deliveries.empty()) options_.traffic->consumers.leased(poll->consumer, deliveries, state_);
    std::vector<BodyRef> bodies;
    for (const queue::Delivery& delivery : deliveries) bodies.push_back(delivery.content);
    storage::BodyReader by = reader(poll->request, poll->command.principal);
    replica_->bodies().gather(
        bodies, std::move(by), true,
        guard_.wrap([this, poll = std::move(poll), response = std::move(response),
                     deliveries = std::move(deliveries)](std::vector<Result<Buffer>> found) mutable {
            if (!awaited(poll->request)) return;
            wire::ReceiveResponse body =
                received_messages(state_, response.queue, *options_.keys, host_.env().log, deliveries, found);
            // An empty answer would mean that no other message is there either.
            if (body.messages.empty() && all_gone(state_, response.queue, deliveries)) {
                return receive_anew(std::move(poll));
            }
            if (!deliveries.empty()) options_.traffic->note_delivered(deliveries, now() - poll->proposed);
            body.ready = poll->ready;
            body.dead_letters = poll->passed && state_.courier_queues().contains(response.queue);
            response.body = std::move(body);
            answers_.give_now(poll->request, response);
        }));
}

// Starts a receive again whose messages are all gone. It was applied, so its token is used up.
void QueueService::receive_anew(PollPtr poll) {
    const QueueId queue = poll->command.queue;
    if (!state_.has_queue(queue)) {
        Error gone = Error(state_.absence(queue)).with_outcome(Outcome::unknown);
        return respond_refusal(poll->request, queue, std::move(gone));
    }
    poll->command.token = {};
    catch_up_.receive(std::move(poll));
}

// Says for whom bodies are read. What was read is made into an answer in the user's turn.
storage::BodyReader QueueService::reader(uint64_t id, UserId user) {
    // Storage may ask after the replica was erased, and this object with it.
    auto gone = [ask = guard_.wrap([this, id](bool& waits) { waits = awaited(id); })]() mutable {
        bool waits = false;
        ask(waits);
        return !waits;
    };
    return {user, options_.answers, std::move(gone)};
}

void QueueService::handle_peek(IncomingRequest&& call, const wire::PeekRequest& request) {
    const uint64_t id = call.id;
    const QueueId queue = call.base.queue;
    answers_.when_leading(id, queue, call.body.size(), [this, id, queue, user = call.base.principal, request] {
        askers_.in_turn(*options_.answers, id, [this, id, queue, user, request] { peek(id, queue, user, request); });
    });
}

void QueueService::peek(uint64_t id, QueueId queue, UserId user, const wire::PeekRequest& request) {
    if (!state_.has_queue(queue)) return respond_error(id, queue, Error(state_.absence(queue)));
    const size_t count = std::min<size_t>(request.messages_max, limits::receive_entries_max);
    const MessageSeq from = PLANTED(peek_starts_too_late) ? request.from.next() : request.from;
    std::vector<queue::GroupState::Peeked> peeked = state_.peek(queue, from, count);
    std::vector<BodyRef> bodies;
    uint64_t bytes = 0;
    for (const auto& item : peeked) {
        bytes += item.message.content.size_bytes;
        if (bytes > limits::receive_bytes_max && !bodies.empty() && !PLANTED(peek_without_bound)) break;
        bodies.push_back(item.message.content);
    }
    peeked.resize(bodies.size());
    replica_->bodies().gather(
        bodies, reader(id, user), true,
        guard_.wrap([this, id, peeked = std::move(peeked),
                     response = answers_.at_now(queue)](std::vector<Result<Buffer>> found) mutable {
            if (!awaited(id)) return;
            // The bodies may have gone with a queue that has moved.
            if (!state_.has_queue(response.queue) && state_.absence(response.queue) == ErrorCode::queue_moving) {
                return respond_error(id, response.queue, Error(ErrorCode::queue_moving));
            }
            response.body = peeked_messages(peeked, found);
            answers_.give_now(id, response);
        }));
}

void QueueService::respond_error(uint64_t id, QueueId queue, Error error) {
    answers_.refuse(id, queue, std::move(error));
}

void QueueService::respond_refusal(uint64_t id, QueueId queue, Error error) {
    answers_.refuse_as_applied(id, queue, std::move(error));
}

}  // namespace quern::replica
