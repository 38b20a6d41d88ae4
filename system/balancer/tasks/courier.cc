#include "system/balancer/tasks/courier.h"

#include <fmt/format.h>

#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"
#include "system/metadata/authorise.h"

namespace quern::balancer {

namespace {

using DeadLetters = queue::TransferWork::DeadLetters;

constexpr int64_t share_poll_ms = 200;

// Returns the label that a message has in its next queue. A redrive makes a new message of it.
queue::Label next_label(const wire::ReceivedMessage& message, std::string_view error,
                        const metadata::QueueRecord& source, bool of_redrive) {
    queue::Label label = message.label();
    if (of_redrive) {
        label.origin.reset();
        return label;
    }
    if (!label.origin) label.origin = {{}, {source.id, message.seq}, message.sent, message.first_received};
    label.origin->queue = source.whole_name();
    label.origin->receive_count += message.receive_count;
    if (!error.empty()) label.origin->error = error;
    return label;
}

}  // namespace

Courier::Courier(const Context& context, CourierOwner& owner, QueueId queue)
    : BatchCarrier(context, context.env.entropy.next() | 1, queue, {}), owner_(owner), rest_(context.env.timers) {}

void Courier::hurry() {
    hurried_ = true;
    if (rest_.pending()) rest_.start(context_.env.clock.now(), [this] { ask_for_work(); });
}

void Courier::read_source() {
    target_ = partition_ = {};
    find(wire::FindQueueById{source_.record.id}, [this](const Known* source) {
        if (source == nullptr) return end();
        source_ = *source;
        ask_for_work();
    });
}

// Dead letters and a redrive take turns.
void Courier::on_work(wire::TransferResponse& answer, ClusterTime now) {
    const bool redrive_was_last = work_.of_redrive;
    errors_ = std::move(answer.errors);
    if (take_work(answer, now)) {
        if (!batch_.empty()) return admit();
        return std::exchange(looked_again_, true) ? give_up_batch(ErrorCode::corrupt) : ask_for_work();
    }
    for (const SubscriptionId subscription : work_.unattended) owner_.on_backlog(source_.record.id, subscription);
    if (std::exchange(share_goes_on_, false)) work_.redrive_due = now.plus_ms(share_poll_ms);
    const bool has_dead_letters = work_.dead_letters != DeadLetters::none && !is_held(false);
    const bool has_redrive = work_.redrive != 0 && !is_held(true);
    const bool is_due = has_redrive && work_.redrive_due <= now;
    if (has_dead_letters && (redrive_was_last || !is_due)) return begin_dead_letters();
    if (is_due) return work_.share.partition ? hand_over_share() : begin_redrive();
    if (hurried_ && !is_held(false)) return ask_for_work();
    const bool blocks_share =
        work_.share.partition && context_.env.tuning.couriers_max == 1;  // which needs a courier too
    if (!has_redrive || !owner_.may_rest() || blocks_share) return end();
    owner_.on_delivered(source_.record.id);
    const Duration pause = Duration::milliseconds(std::min<int64_t>(work_.redrive_due.ms - now.ms, 1000));
    rest_.start(context_.env.clock.now() + pause, [this] { ask_for_work(); });
}

void Courier::begin_dead_letters() {
    if (work_.dead_letters == DeadLetters::to_revive) return tell_source(queue::BeginTransfer{});
    const metadata::QueueRecord& source = source_.record;
    find(wire::FindQueue{{source.name.account, source.policies->dead_letter_queue}}, [this](const Known* target) {
        if (target == nullptr) return note_obstacle(ErrorCode::queue_does_not_exist);
        if (!target->record.policies->takes_dead_letters_of(source_.record.whole_name())) {
            return note_obstacle(ErrorCode::access_denied);
        }
        if ((target->record.attributes.paused & sends_paused) != 0) return note_obstacle(ErrorCode::queue_paused);
        target_ = *target;
        tell_source(queue::BeginTransfer{target_.record.id});
    });
}

void Courier::begin_redrive() {
    if (!work_.redrive_has_message) return tell_source(queue::BeginTransfer{{}, work_.redrive});
    if (work_.destination.empty()) return fail_redrive(ErrorCode::not_found);
    find(wire::FindQueue{{source_.record.name.account, work_.destination}}, [this](const Known* target) {
        if (target == nullptr) return fail_redrive(ErrorCode::queue_does_not_exist);
        target_ = *target;
        begin_if_allowed();
    });
}

// A redrive sends in the name of whoever began it.
void Courier::begin_if_allowed() {
    call_.query(options_for(metadata_group), wire::FindUser{{}, work_.starter}, [this](Result<GroupReply> result) {
        const bool good = result && result->reply->error.code == ErrorCode::ok;
        const auto* answer = good ? std::get_if<wire::UserAnswer>(&result->reply->answer) : nullptr;
        if (answer == nullptr) return end();
        if (!answer->record || !metadata::allowed_on(*answer->record, metadata::Action::send, target_.record)) {
            return fail_redrive(ErrorCode::access_denied);
        }
        tell_source(queue::BeginTransfer{target_.record.id, work_.redrive, work_.source});
    });
}

void Courier::hand_over_share() {
    const QueueId id = work_.share.partition;
    if (partition_.record.id != id) {
        return find(wire::FindQueueById{id}, [this, id](const Known* found) {
            // A client has named the partition, so it may be none of this queue's. One that was removed was empty.
            const bool is_own = found != nullptr && found->record.is_further_part() &&
                                found->record.parts.all.front().id == source_.record.id;
            if (!is_own) return tell_source(queue::NoteShare{work_.redrive, id, queue::RedriveState::completed});
            partition_ = *found;
            hand_over_share();
        });
    }
    const queue::Redrive& redrive = work_.last_redrive;
    tell(partition_,
         queue::TakeShare{redrive.id, redrive.destination, redrive.per_second, work_.share.end, work_.starter,
                          redrive.state == queue::RedriveState::cancelling},
         static_cast<Answered>(&Courier::on_share));
}

// A share that has not advanced costs no log entry.
void Courier::on_share(wire::TransferResponse& answer, ClusterTime) {
    const queue::Redrive& share = answer.work.last_redrive;
    if (share.id != work_.redrive) return end();
    corrections_ = 0;
    share_goes_on_ = share.is_active();
    if (share_goes_on_ && share.moved == work_.share.moved && share.obstacle == work_.last_redrive.obstacle)
        return ask_for_work();
    tell_source(queue::NoteShare{share.id, work_.share.partition, share.state, share.moved, share.obstacle});
}

void Courier::fail_redrive(ErrorCode why) {
    tell_source(queue::EndTransfer{.obstacle = why, .redrive = work_.redrive, .fails = true});
}

void Courier::offer_batch() {
    queue::AdmitTransfer admission{source_.record.id, work_.batch, work_.begun};
    if (!work_.of_redrive) admission.source_name = source_.record.whole_name();
    std::vector<std::string> contents;
    contents.reserve(batch_.size());
    for (const wire::ReceivedMessage& message : batch_) {
        std::string& content = contents.emplace_back(message.body()).append(message.attributes());
        const size_t place = PLANTED(error_of_first_in_batch) ? 0 : admission.numbers.size();
        const std::string_view error = place < errors_.size() ? std::string_view(errors_[place]) : "";
        const uint32_t label_bytes =
            queue::append_label(next_label(message, error, source_.record, work_.of_redrive), content);
        admission.numbers.push_back(message.seq);
        queue::hash_label(
            admission.entries.emplace_back(queue::SendEntry{as_bytes(content), message.body_bytes, 0, label_bytes}),
            {});
    }
    offer(std::move(admission));
}

void Courier::on_failure(const Known& queue) {
    if (&queue != &partition_) return end();
    hold(true);  // dead letters need not wait for that partition
    ask_for_work();
}

// An obstacle that the queue knows already costs no log entry.
void Courier::note_obstacle(ErrorCode obstacle) {
    hold(false);
    context_.env.metrics.counter("balancer_batches_held_up_total").add();
    if (obstacle == work_.obstacle) return ask_for_work();
    context_.env.log.write(LogLevel::info, {"balancer", "dead_letters_held_up", {.queue = source_.record.id.value}},
                           fmt::format("the dead letters of queue {} cannot move to {}: {}", source_.record.name.name,
                                       source_.record.policies->dead_letter_queue, error_name(obstacle)));
    tell_source(queue::EndTransfer{.obstacle = obstacle});
}

void Courier::hold(bool of_redrive) {
    held_until_[of_redrive ? 1 : 0] = context_.env.clock.now() + context_.env.tuning.courier_patience;
}

}  // namespace quern::balancer
