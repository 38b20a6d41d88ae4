#include "system/balancer/tasks/batch_carrier.h"

#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"
#include "system/wire/command_codec.h"

namespace quern::balancer {

BatchCarrier::BatchCarrier(const Context& context, uint64_t number, QueueId source, SubscriptionId subscription)
    : context_(context), subscription_id_(subscription), call_(context), number_(number) {
    source_.record.id = source;
}

GroupCall::Options BatchCarrier::options_for(GroupId group) const {
    GroupCall::Options options;
    options.group = group;
    options.deadline = context_.env.clock.now() + context_.env.tuning.janitor_step_timeout;
    options.mutates = group != metadata_group;
    return options;
}

void BatchCarrier::find(wire::Query query, Found found) {
    context_.env.metrics.counter("balancer_catalogue_reads_total").add();
    call_.query(options_for(metadata_group), std::move(query),
                [this, found = std::move(found)](Result<GroupReply> result) mutable {
                    const bool good = result && result->reply->error.code == ErrorCode::ok;
                    auto* answer = good ? std::get_if<wire::QueueAnswer>(&result->reply->answer) : nullptr;
                    if (answer == nullptr) return end();
                    if (!answer->record) return found(nullptr);
                    // Until its group has dropped it, a deleted queue may still hand out what it has taken in.
                    if (answer->record->state != metadata::QueueStateKind::active) return end();
                    const Known known{std::move(*answer->record), result->reply->version};
                    found(&known);
                });
}

void BatchCarrier::tell(const Known& queue, const Step& step, Answered answered) {
    const metadata::QueueRecord& record = queue.record;
    wire::Forward request;
    request.header.group = record.group;
    request.header.queue = record.id;
    request.header.record_version = record.version;
    request.header.authorised_at = queue.as_of;
    request.header.principal = source_.record.owner;
    request.header.kind = wire::ForwardHeader::Kind::transfer;
    request.header.answer = wire::ForwardHeader::Answer::peeked_messages;
    request.header.home = record.home;
    request.header.courier = number_;
    request.header.subscription = subscription_id_;
    request.request = wire::encode_commands({}, {queue::Command{{}, {}, {}, {}, step}}, same_level);
    if (&queue == &source_) hurried_ = false;
    forward(queue, request, answered);
}

void BatchCarrier::forward(const Known& queue, const wire::Forward& request, Answered answered) {
    call_.forward(options_for(queue.record.group), request,
                  [this, &queue, request, answered](Result<GroupReply> result) {
                      const ErrorCode code = result ? result->answer.summary.error.code : result.error().code;
                      // No target takes so old a batch any more, and a copy that it once took has expired.
                      if (result && code == ErrorCode::cancelled && batch_is_too_old_ && &queue == &target_) {
                          return end_batch();
                      }
                      if (code != ErrorCode::ok) return refused(queue, request, answered, code);
                      const wire::Encoded& message = result->answer.message;
                      BufferChain body(message.head);
                      body.append(message.attachments);
                      Result<wire::Response> response =
                          wire::decode_response(body.flatten(), static_cast<uint32_t>(message.head.size()));
                      auto* answer = response ? std::get_if<wire::TransferResponse>(&response->body) : nullptr;
                      answer == nullptr ? end() : (this->*answered)(*answer, response->time);
                  });
}

// A batch that was not answered stays under way: only its target can say what became of it.
void BatchCarrier::refused(const Known& queue, const wire::Forward& request, Answered answered, ErrorCode code) {
    if (PLANTED(doubt_keeps_batch) && &queue == &target_ && call_.ambiguous()) {
        return end_batch();
    }
    const bool lacks_room =
        code == ErrorCode::insufficient_storage || code == ErrorCode::queue_full || code == ErrorCode::queue_paused;
    if (lacks_room && &queue == &target_ && given_up_ == ErrorCode::ok) return give_up_batch(code);
    const bool disagrees = code == ErrorCode::stale_catalogue || code == ErrorCode::needs_attributes;
    if (!disagrees) return on_failure(queue);
    if (++corrections_ > context_.env.tuning.change_corrections_max) return end();
    if (code == ErrorCode::stale_catalogue) return read_source();
    wire::Forward ensure{request.header, {}};
    ensure.header.kind = wire::ForwardHeader::Kind::ensure_queue;
    ensure.header.answer = wire::ForwardHeader::Answer::short_one;
    ensure.header.attributes = queue.record.attributes_in_group();
    ensure.header.owner = queue.record.owner;
    call_.forward(options_for(queue.record.group), std::move(ensure),
                  [this, &queue, request, answered](const Result<GroupReply>& result) {
                      const bool good = result && result->answer.summary.error.code == ErrorCode::ok;
                      good ? forward(queue, request, answered) : end();
                  });
}

bool BatchCarrier::take_work(wire::TransferResponse& answer, ClusterTime now) {
    work_ = std::move(answer.work);
    batch_ = std::move(answer.batch);
    if (work_.batch == 0) return false;
    given_up_ = ErrorCode::ok;
    batch_is_too_old_ = work_.begun < now.plus_ms(-queue::batch_life_ms);
    return true;
}

void BatchCarrier::admit() {
    if (target_.record.id == work_.target) return offer_batch();
    find(wire::FindQueueById{work_.target}, [this](const Known* target) {
        // What a forgotten queue has taken in is gone with it.
        if (target == nullptr) return end_batch();
        target_ = *target;
        offer_batch();
    });
}

// Offers the batch without its messages. The target then never takes them, or says that it has them already.
void BatchCarrier::give_up_batch(ErrorCode why) {
    given_up_ = why;
    batch_.clear();
    admit();
}

void BatchCarrier::offer(queue::AdmitTransfer admission) {
    batch_.clear();
    tell(target_, std::move(admission), &BatchCarrier::on_admitted);
}

void BatchCarrier::on_admitted(wire::TransferResponse& answer, ClusterTime /*now*/) {
    queue::AdmitReply& reply = answer.admitted;
    if (reply.obstacle == ErrorCode::ok && !reply.through) reply.obstacle = given_up_;
    corrections_ = 0;
    looked_again_ = false;
    if (reply.obstacle != ErrorCode::ok) on_obstacle(reply.obstacle);
    context_.env.metrics
        .counter(reply.obstacle == ErrorCode::ok ? "balancer_batches_moved_total" : "balancer_batches_held_up_total")
        .add();
    end_batch(reply);
}

void BatchCarrier::end_batch(const queue::AdmitReply& reply) {
    tell_source(queue::EndTransfer{
        .batch = work_.batch, .through = reply.through, .obstacle = reply.obstacle, .subscription = subscription_id_});
}

}  // namespace quern::balancer
