#include "system/balancer/tasks/janitor.h"

#include <algorithm>

#include "system/balancer/catalogue_client.h"
#include "system/balancer/tasks/couriers.h"
#include "system/balancer/tasks/mover.h"
#include "system/base/prng.h"
#include "system/base/tuning.h"

namespace quern::balancer {

Janitor::Janitor(const Context& context) : context_(context), call_(context), timer_(context.env.timers) {}

void Janitor::rest() {
    const auto jitter = static_cast<int64_t>(
        bounded(context_.env.entropy.next(), static_cast<uint64_t>(context_.env.tuning.janitor_rest_min.ns)));
    timer_.start(context_.env.clock.now() + context_.env.tuning.janitor_rest_min + Duration::nanoseconds(jitter),
                 [this] { list(); });
}

void Janitor::list() {
    QUERN_ASSERT(deleting_.empty());
    if (!context_.catalogue.fresh()) return rest();
    GroupCall::Options options;
    options.group = metadata_group;
    options.deadline = context_.env.clock.now() + context_.env.tuning.janitor_step_timeout;
    call_.query(options, wire::ListDeleting{listed_last_},
                [this](Result<GroupReply> result) { listed(std::move(result)); });
}

void Janitor::listed(Result<GroupReply> result) {
    deleting_.clear();
    listed_last_ = {};
    left_some_ = false;
    finished_some_ = false;
    if (result && result->reply->error.code == ErrorCode::ok) {
        if (auto* page = std::get_if<wire::QueueListAnswer>(&result->reply->answer)) take_some(*page);
    }
    drop_next();
}

void Janitor::take_some(wire::QueueListAnswer& page) {
    const size_t listed = page.records.size();
    if (listed == 0) return;
    if (page.more) listed_last_ = page.records.back().id;
    const size_t first = bounded(context_.env.entropy.next(), listed);
    for (size_t i = 0; i < std::min(listed, context_.env.tuning.janitor_queues_per_round); ++i) {
        metadata::QueueRecord& record = page.records[(first + i) % listed];
        if (record.other && context_.mover.size() < context_.env.tuning.moves_at_once) context_.mover.drive(record.id);
        for (const metadata::Subscription& closing : record.policies->subscriptions) {
            context_.couriers.deliver(record.id, closing.id);
        }
        if (record.state == metadata::QueueStateKind::deleting) deleting_.push_back(std::move(record));
    }
    left_some_ = page.more || listed > context_.env.tuning.janitor_queues_per_round;
}

void Janitor::end_round() {
    if (left_some_ && finished_some_) return list();
    rest();
}

void Janitor::drop_next() {
    if (deleting_.empty()) return end_round();
    const metadata::QueueRecord& record = deleting_.front();
    wire::Forward forward;
    forward.header.group = record.group;
    forward.header.queue = record.id;
    forward.header.record_version = record.version;
    forward.header.authorised_at = record.version;
    forward.header.kind = wire::ForwardHeader::Kind::drop_queue;
    GroupCall::Options options;
    options.group = record.group;
    options.deadline = context_.env.clock.now() + context_.env.tuning.janitor_step_timeout;
    options.mutates = true;
    call_.forward(options, std::move(forward), [this](Result<GroupReply> reply) { dropped(std::move(reply)); });
}

void Janitor::dropped(Result<GroupReply> result) {
    QUERN_ASSERT(!deleting_.empty());
    const QueueId queue = deleting_.front().id;
    const bool has_copy = static_cast<bool>(deleting_.front().other);
    deleting_.pop_front();
    if (has_copy || !result || result->answer.summary.error.code != ErrorCode::ok) return drop_next();
    metadata::Command command;
    command.operation = metadata::ForgetQueue{queue};
    GroupCall::Options options;
    options.group = metadata_group;
    options.deadline = context_.env.clock.now() + context_.env.tuning.janitor_step_timeout;
    options.mutates = true;
    call_.query(options, wire::Change{std::move(command)}, [this](Result<GroupReply> forgot) {
        if (forgot && forgot->reply->error.code == ErrorCode::ok) {
            finished_some_ = true;
            context_.env.metrics.counter("balancer_deletions_finished_total").add();
        }
        drop_next();
    });
}

}  // namespace quern::balancer
