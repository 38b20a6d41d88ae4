// From a command to its reply: repetition, versions, the operation.
#include "system/base/planted/planted_bug.h"
#include "system/queue/fingerprint.h"
#include "system/queue/group_impl.h"

namespace quern::queue {

namespace {

size_t entries(const Command& command) {
    if (const auto* send = std::get_if<Send>(&command.operation)) return send->entries.size();
    if (const auto* remove = std::get_if<Delete>(&command.operation)) return remove->receipts.size();
    const auto* change = std::get_if<ChangeVisibility>(&command.operation);
    return change == nullptr ? 0 : change->changes.size();
}

// True if a reply from an old snapshot, which has no fingerprint, can belong to this command: it has a result for each
// entry, or refuses the whole.
bool answers(const Reply& reply, const Command& command) {
    if (std::holds_alternative<Error>(reply.result)) return true;
    size_t results = 0;
    if (const auto* sent = std::get_if<SendReply>(&reply.result)) results = sent->results.size();
    if (const auto* removed = std::get_if<DeleteReply>(&reply.result)) results = removed->results.size();
    if (const auto* changed = std::get_if<ChangeVisibilityReply>(&reply.result)) {
        results = changed->results.size();
    }
    return results == entries(command);
}

// True for refusals after which the sender refreshes its catalogue and asks again with the same token. They are not
// stored as the token's result.
bool is_routing(const Reply& reply) {
    const Error* error = std::get_if<Error>(&reply.result);
    return error != nullptr &&
           (error->code == ErrorCode::needs_attributes || error->code == ErrorCode::stale_catalogue);
}

// True for a receive that found no message. It leased nothing, so the same request may ask again, as a parked poll
// does.
bool found_nothing(const Reply& reply) {
    const auto* received = std::get_if<ReceiveReply>(&reply.result);
    return received != nullptr && received->deliveries.empty();
}

// Nobody receives from a topic, and nothing is moved into one.
bool applies_to_topics(const Command& command) {
    const auto& operation = command.operation;
    return std::holds_alternative<Send>(operation) || std::holds_alternative<BeginTransfer>(operation) ||
           std::holds_alternative<EndTransfer>(operation) || std::holds_alternative<DiscardBacklog>(operation) ||
           std::holds_alternative<RestoreMessages>(operation);
}

}  // namespace

bool GroupState::Impl::is_remembered(const Reply& reply) { return !is_routing(reply) && !found_nothing(reply); }

Reply GroupState::Impl::apply(const Command& command, const uint8_t* payload) {
    if (std::holds_alternative<Tick>(command.operation)) return {Done{}};
    if (std::holds_alternative<HoldCut>(command.operation)) return {Done{}};
    if (const auto* operation = std::get_if<RestartRetention>(&command.operation))
        return restart_retention(operation->from);
    if (const auto* operation = std::get_if<EnsureQueue>(&command.operation)) {
        return ensure(command, *operation);
    }
    if (std::holds_alternative<DropQueue>(command.operation)) return drop(command);
    if (std::holds_alternative<SealQueue>(command.operation)) return seal(command);
    if (const auto* operation = std::get_if<AdoptQueue>(&command.operation)) return adopt(command, *operation, payload);
    if (std::holds_alternative<DropCopy>(command.operation)) return drop_copy(command);
    // Only the group that has the queue open may speak of a token, since another one may have applied it.
    const QueueState* queue = find(command.queue);
    if (queue != nullptr && queue->data().move && !PLANTED(seal_ignored)) return {Error(ErrorCode::queue_moving)};
    if (queue == nullptr && copies_dropped) return {Error(ErrorCode::needs_attributes)};
    if (!command.token.session || !token_kind(command)) return apply_to_queue(command, payload);
    if (is_sdk_call(command)) return apply_sdk_call(command, payload);

    const OperationKind kind = *token_kind(command);
    const uint64_t asked = fingerprint(command);
    const SessionTable::Check check = sessions.check(command.principal, command.token, asked, time);
    if (check.state == SessionTable::TokenState::repeated) return repeat(command, kind, *check.reply);
    if (check.state != SessionTable::TokenState::fresh) {
        return {SessionTable::refusal(check.state, command.token, time)};
    }
    Reply reply = apply_to_queue(command, payload);
    if (is_remembered(reply) && !(PLANTED(purge_not_remembered) && kind == OperationKind::purge)) {
        sessions.remember(command.principal, command.token, asked, time, store_reply(kind, command.queue, reply));
        hash.add(command.token.session.value);
        hash.add(command.token.seq);
    }
    return reply;
}

Reply GroupState::Impl::repeat(const Command& command, OperationKind kind, std::string_view stored) const {
    std::optional<StoredReply> first = load_reply(stored);
    QUERN_ASSERT(first.has_value());
    if (first->kind != kind || first->queue != command.queue || !answers(first->reply, command)) {
        return {SessionTable::refusal(SessionTable::TokenState::reused, command.token, time)};
    }
    if (auto* deliveries = std::get_if<ReceiveReply>(&first->reply.result)) {
        const QueueState* queue = find(command.queue);
        *deliveries = queue == nullptr ? ReceiveReply{} : queue->redeliver(time, *deliveries);
    }
    first->reply.repeated = true;
    return std::move(first->reply);
}

Reply GroupState::Impl::apply_to_queue(const Command& command, const uint8_t* payload) {
    QueueState* queue = find(command.queue);
    if (queue == nullptr || queue->data().version < command.record_version) {
        return {Error(ErrorCode::needs_attributes)};
    }
    if (queue->data().version > command.record_version && !PLANTED(stale_record_honoured))
        return {Error(ErrorCode::stale_catalogue)};
    ApplyContext ctx = context(payload);
    hash.add(command.queue.value);
    hash.add(command.operation.index());
    const QueueData* data = &queue->data();
    const Counters before = data->counted();
    const uint64_t dead_before = data->dead_letters_taken();
    Reply reply = execute(*queue, command, ctx);
    data = &queue->data();
    if (!data->move) totals.change(before, data->counted(), std::holds_alternative<EndTransfer>(command.operation));
    totals.events.dead += data->dead_letters_taken() - dead_before;
    changed(*queue);
    return reply;
}

Reply GroupState::Impl::execute(QueueState& queue, const Command& command, ApplyContext& ctx) {
    if (queue.data().attributes.topic && !applies_to_topics(command))
        return {Error(ErrorCode::invalid_argument, "that is a topic, not a queue")};
    if (const auto* send = std::get_if<Send>(&command.operation)) return queue.send(ctx, *send);
    if (const auto* receive = std::get_if<Receive>(&command.operation)) {
        return queue.receive(ctx, *receive);
    }
    if (const auto* remove = std::get_if<Delete>(&command.operation)) return queue.remove(ctx, *remove);
    if (const auto* change = std::get_if<ChangeVisibility>(&command.operation)) {
        return queue.change_visibility(ctx, *change);
    }
    if (const auto* begin = std::get_if<BeginTransfer>(&command.operation)) return queue.begin_transfer(ctx, *begin);
    if (const auto* admit = std::get_if<AdmitTransfer>(&command.operation)) return queue.admit_transfer(ctx, *admit);
    if (const auto* end = std::get_if<EndTransfer>(&command.operation)) return queue.end_transfer(ctx, *end);
    if (const auto* start = std::get_if<StartRedrive>(&command.operation))
        return queue.start_redrive(ctx, *start, command.principal);
    if (const auto* cancel = std::get_if<CancelRedrive>(&command.operation)) return queue.cancel_redrive(*cancel);
    if (const auto* take = std::get_if<TakeShare>(&command.operation)) return queue.take_share(ctx, *take);
    if (const auto* note = std::get_if<NoteShare>(&command.operation)) return queue.note_share(ctx, *note);
    if (const auto* restore = std::get_if<RestoreMessages>(&command.operation)) return queue.restore(ctx, *restore);
    if (const auto* discard = std::get_if<DiscardBacklog>(&command.operation))
        return queue.discard_backlog(ctx, *discard);
    QUERN_ASSERT(std::holds_alternative<Purge>(command.operation));
    return queue.purge(ctx);
}

Reply GroupState::Impl::ensure(const Command& command, const EnsureQueue& operation) {
    const CatalogueVersion version = command.record_version;
    if (std::max(version, operation.as_of) < floor) {
        return {Error(ErrorCode::stale_catalogue, "queues were dropped since that version",
                      static_cast<int64_t>(floor.value), static_cast<int64_t>(version.value))};
    }
    QueueState* queue = find(command.queue);
    if (queue == nullptr && operation.home) {
        return {Error(ErrorCode::stale_catalogue, "the queue has moved, and this group has no copy of it")};
    }
    if (queue != nullptr && queue->data().move && operation.home <= queue->data().move && !PLANTED(copy_opens_itself)) {
        return {Done{}};  // the record that opens it will be newer than this one
    }
    if (queue != nullptr && (queue->data().move || operation.home > queue->data().home)) {
        if (queue->data().move) totals.add(queue->data().counted());
        queue->set_place(std::max(operation.home, queue->data().home), {});
        hash.add(operation.home.value);
        changed(*queue);
    }
    if (queue != nullptr && queue->data().version >= version) return {Done{}};
    if (!command.queue) return {Error(ErrorCode::invalid_argument, "queue 0")};
    if (Result<void> good = check_attributes(operation.attributes); !good) return {good.error()};
    if (queue != nullptr && (queue->data().attributes.fifo != operation.attributes.fifo ||
                             queue->data().attributes.topic != operation.attributes.topic)) {
        return {Error(ErrorCode::invalid_attribute, "a queue stays of the kind as which it began")};
    }
    if (queue == nullptr) {
        auto made = queues.try_emplace(command.queue, command.queue, version, operation, bounds_);
        queue = &made.first->second;
        queue->set_level(level);
    } else {
        if (operation.owner && operation.owner != queue->data().owner) {
            count(*queue, {});
            queue->set_owner(operation.owner);
        }
        queue->set_attributes(version, operation.attributes);
    }
    hash.add(command.queue.value);
    hash.add(version.value);
    changed(*queue);
    return {Done{}};
}

Reply GroupState::Impl::restart_retention(ClusterTime from) {
    if (level < evidence_level || from.ms > cluster_time_ms_max) return {Error(ErrorCode::invalid_argument)};
    hash.add(static_cast<uint64_t>(from.ms));
    for (auto& [id, queue] : queues) {
        if (queue.data().counters.live() == 0 || queue.data().retention_from >= from) continue;
        queue.restart_retention(from);
        changed(queue);
    }
    return {Done{}};
}

// Drops a queue for good, whatever version of its record the group holds: its id never comes back.
Reply GroupState::Impl::drop(const Command& command) {
    if (!PLANTED(dropped_queue_comes_back)) floor = std::max(floor, command.record_version);
    hash.add(floor.value);
    if (QueueState* queue = find(command.queue)) remove(*queue);
    return {Done{}};
}

void GroupState::Impl::remove(QueueState& queue) {
    const QueueId id = queue.id();
    ApplyContext ctx = context(nullptr);
    if (!queue.data().move) totals.remove(queue.data().counted());
    queue.retire(ctx);
    count(queue, {});
    std::erase(ready, id);
    chores.note(id, nullptr);
    dropped.push_back(id);
    last_found_ = nullptr;
    topics.erase(id);
    queues.erase(id);
}

}  // namespace quern::queue
