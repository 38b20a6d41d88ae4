#include "tests/unit/queue/contract/workers.h"

namespace quern::queue::contract {

void Workers::step(const Record& source, Choices& choices) {
    if (!source.is_open() || !cluster_.state(source.group).courier_queues().contains(source.id)) return;
    const bool is_delayed = choices.one_in(8);
    if (choices.one_in(8)) endings_.erase(source.id);
    const TransferWork work = cluster_.state(source.group).transfer_work(source.id);
    std::optional<Message> message;
    if (const auto ending = endings_.extract(source.id)) {
        message = {source.id, ending.mapped()};
    } else if (work.batch != 0) {
        message = admit(source, work, choices.one_in(12));
    } else {
        bool& redrive_is_next = redrive_is_next_[source.id];
        const bool is_due = work.redrive != 0 && work.redrive_due <= cluster_.now();
        if (!is_due || !redrive_is_next) message = begin_dead_letters(source, work);
        redrive_is_next = message.has_value();
        if (is_due && !message) message = begin_redrive(source, work);
    }
    if (!message) return;
    sent_.push_back(*message);
    if (!is_delayed) deliver(*message);
}

void Workers::deliver_late(Choices& choices) {
    if (sent_.empty()) return;
    const Message& message = choices.recent(sent_, 10);
    if (cluster_.find(message.queue) != nullptr) cluster_.ledger().touch(message.queue, Feature::late_step);
    deliver(message);
}

std::optional<Workers::Message> Workers::begin_dead_letters(const Record& source, const TransferWork& work) {
    using DeadLetters = TransferWork::DeadLetters;
    if (work.dead_letters == DeadLetters::none) return std::nullopt;
    if (work.dead_letters == DeadLetters::to_revive) return Message{source.id, BeginTransfer{}, source.version};
    const Record& target = cluster_.records()[source.dead_letter_queue];
    const bool paused = (target.attributes.paused & sends_paused) != 0;
    if (target.id && !paused) return Message{source.id, BeginTransfer{target.id}, source.version};
    const ErrorCode obstacle = target.id ? ErrorCode::queue_paused : ErrorCode::queue_does_not_exist;
    if (obstacle == work.obstacle) return std::nullopt;
    return Message{source.id, EndTransfer{.obstacle = obstacle}};
}

Workers::Message Workers::begin_redrive(const Record& source, const TransferWork& work) {
    if (!work.redrive_has_message) return {source.id, BeginTransfer{{}, work.redrive}, source.version};
    if (const Record* target = cluster_.find(work.destination)) {
        return {source.id, BeginTransfer{target->id, work.redrive, work.source}, source.version};
    }
    if (work.destination.empty()) cluster_.ledger().redrive_finds_no_destination(source.id);
    const ErrorCode why = work.destination.empty() ? ErrorCode::not_found : ErrorCode::queue_does_not_exist;
    return {source.id, EndTransfer{.obstacle = why, .redrive = work.redrive, .fails = true}};
}

Workers::Message Workers::admit(const Record& source, const TransferWork& work, bool disk_is_full) {
    const Record* target = cluster_.find(work.target);
    if (target == nullptr) return {source.id, EndTransfer{work.batch}};
    const GroupState& state = cluster_.state(source.group);
    const std::vector<std::string> errors = state.errors_of_batch(source.id);
    AdmitTransfer admission{source.id, work.batch, work.begun, work.of_redrive ? "" : source.name};
    for (const Delivery& message : state.batch(source.id)) {
        const std::string_view stored = cluster_.read(source.group, message.content);
        Label label = decode_label(as_bytes(stored), message.label_bytes).value();
        if (work.of_redrive) {
            label.origin.reset();
        } else {
            if (!label.origin) label.origin = {{}, {source.id, message.seq}, message.sent, message.first_received};
            label.origin->queue = source.name;
            label.origin->receive_count += message.receive_count;
            const size_t place = admission.numbers.size();
            if (place < errors.size() && !errors[place].empty()) label.origin->error = errors[place];
        }
        std::string content(stored.substr(0, stored.size() - message.label_bytes));
        const uint32_t label_bytes = append_label(label, content);
        admission.numbers.push_back(message.seq);
        admission.entries.push_back({cluster_.keep(std::move(content)), message.body_bytes, 0, label_bytes});
        hash_label(admission.entries.back(), {});
    }
    // If the target's leader refuses the contents, the batch is offered without them.
    const bool is_refused =
        target->is_open() && !admission.entries.empty() &&
        cluster_.state(target->group).obstacle(target->id, admission.entries[0].content.size()) != ErrorCode::ok;
    if (is_refused || disk_is_full) {
        admission.numbers.clear();
        admission.entries.clear();
    }
    return {target->id, std::move(admission), {}, work.begun < cluster_.now().plus_ms(-batch_life_ms)};
}

void Workers::deliver(const Message& message) {
    const Record* queue = cluster_.find(message.queue);
    if (queue == nullptr || (message.chosen_at && message.chosen_at != queue->version)) return;
    Ledger& ledger = cluster_.ledger();
    cluster_.apply(*queue, message.operation, [&](const Reply& reply) {
        const auto* admission = std::get_if<AdmitTransfer>(&message.operation);
        if (const auto* error = std::get_if<Error>(&reply.result)) {
            if (error->code == ErrorCode::cancelled && message.is_too_old)
                endings_[admission->source] = {admission->batch};
            return;
        }
        require(!queue->closed, Rule::no_duplicates, "a closed queue took part in a transfer");
        if (admission != nullptr) {
            const auto& [through, obstacle] = std::get<AdmitReply>(reply.result);
            ledger.admitted(queue->id, *admission, {through, obstacle});
            const bool gave_up = obstacle == ErrorCode::ok && !through;
            endings_[admission->source] = {admission->batch, through, gave_up ? ErrorCode::queue_full : obstacle};
        } else if (const auto* end = std::get_if<EndTransfer>(&message.operation)) {
            ledger.ended(queue->id, *end);
        } else {
            const GroupState& state = cluster_.state(queue->group);
            ledger.began(queue->id, std::get<BeginReply>(reply.result), state.transfer_work(queue->id),
                         state.errors_of_batch(queue->id));
        }
    });
}

}  // namespace quern::queue::contract
