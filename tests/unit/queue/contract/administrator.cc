#include "tests/unit/queue/contract/administrator.h"

#include "system/queue/snapshot/group_cut.h"

namespace quern::queue::contract {

// Applies a command that must succeed, and remembers it for repeat_late().
void Administrator::tell(size_t group, const Record& queue, CatalogueVersion version, Operation operation,
                         const std::function<void()>& done) {
    sent_.push_back({group, {queue.id, version, {}, {}, std::move(operation)}});
    cluster_.apply(group, sent_.back().second, [&](const Reply& reply) {
        require(std::holds_alternative<Done>(reply.result), Rule::true_responses, "the command was refused");
        if (done) done();
    });
}

void Administrator::repeat_late(Choices& choices) {
    if (sent_.empty()) return;
    const auto& [group, command] = choices.recent(sent_, 12);
    cluster_.apply(group, command);
}

// --- records

void Administrator::ensure(Record& queue, const std::function<void()>& done) {
    tell(queue.group, queue, queue.version, EnsureQueue{queue.attributes, cluster_.version(), UserId(1), queue.home},
         [&] {
             done();
             queue.closed = false;
             cluster_.ledger().set_time(queue.id, cluster_.now());
         });
}

void Administrator::create(Record& queue) {
    queue.id = last_id_ = last_id_.next();
    queue.version = cluster_.next_version();
    queue.home = {};
    queue.closed = true;
    ensure(queue, [&] { cluster_.ledger().created(queue.id, queue.name, queue.attributes); });
}

void Administrator::drop(Record& queue) {
    finish_move(queue);
    tell(queue.group, queue, cluster_.next_version(), DropQueue{},
         [&] { cluster_.ledger().dropped(std::exchange(queue.id, {})); });
}

void Administrator::publish(Record& queue) {
    if (!queue.is_open()) return;
    queue.version = cluster_.next_version();
    ensure(queue, [&] { cluster_.ledger().configured(queue.id, queue.attributes); });
}

// The values are ones that the catalogue accepts. Dead letters go to a later queue, so there is no cycle.
void Administrator::set_attribute(Record& queue, Choices& choices) {
    enum Setting {
        dead_letters,
        max_messages,
        max_bytes,
        overflow,
        message_size,
        delay,
        visibility,
        retention,
        max_leased,
        pause,
        ordering
    };
    Attributes& a = queue.attributes;
    const auto place = static_cast<size_t>(&queue - cluster_.records().data());
    switch (choices.of({dead_letters, dead_letters, dead_letters, dead_letters, max_messages, max_messages, max_bytes,
                        max_bytes, overflow, overflow, message_size, delay, visibility, retention, retention,
                        max_leased, pause, ordering, ordering})) {
        case dead_letters:
            if (place + 1 == queue_count) return;
            a.receives_max = choices.of<uint16_t>({1, 1, 2, 0, 3, 0});
            queue.dead_letter_queue = choices.one_in(4) ? queue_count - 1 : place + 1;
            break;
        case max_messages: a.queue_messages_max = choices.of<uint64_t>({1, 2, 3, 5, 0}); break;
        case max_bytes: a.queue_bytes_max = choices.of<uint64_t>({40, 120, 1000, 0}); break;
        case overflow: a.overflow = choices.of({Overflow::drop_oldest, Overflow::drop_oldest, Overflow::reject}); break;
        case message_size:
            a.message_bytes_max = choices.of({limits::message_bytes_min_of_max, limits::message_bytes_max});
            break;
        case delay: a.delay_ms = choices.of<int64_t>({1000, 0, 0, 60'000}); break;
        case visibility: a.visibility_ms = choices.of<int64_t>({0, 1000, 100'000}); break;
        case retention: a.retention_ms = choices.of<int64_t>({60'000, 60'000, 120'000, 14LL * 24 * 3600 * 1000}); break;
        case max_leased: a.leased_messages_max = choices.of<uint64_t>({1, 2, 100}); break;
        case pause:
            a.paused = choices.of<uint8_t>({sends_paused, 0, receives_paused, 0, sends_paused | receives_paused, 0});
            break;
        case ordering:
            if (a.fifo) {
                (choices.one_in(2) ? a.content_deduplication : a.group_deduplication) ^= 1;
            } else {
                a.priority_levels = choices.of<uint8_t>({2, 3, 1});
            }
    }
    publish(queue);
}

// --- moves, in the steps of docs/internals/queues.md

void Administrator::move(Record& queue, Choices& choices) {
    using Next = Move::Next;
    Move& move = moves_[queue.id];
    const GroupState& state = cluster_.state(queue.group);
    switch (move.next) {
        case Next::begin:
            move = {Next::seal, cluster_.next_version(), (queue.group + 1) % group_count};
            if (choices.one_in(2)) {
                const QueueImageParts precopy = state.precopy_of(queue.id, move.version).value();
                adopt(queue, move, precopy);
                move.contents_from = precopy.precopy_end;
            }
            break;
        case Next::seal:
            tell(queue.group, queue, move.version, SealQueue{}, [&] { queue.closed = true; });
            move.next = Next::adopt;
            break;
        case Next::adopt:
            if (choices.one_in(8)) return decide(queue, move, false);
            tell(queue.group, queue, move.version, SealQueue{});  // a leader does so before each image
            adopt(queue, move, state.image_of(queue.id, move.contents_from).value());
            move.next = Next::decide;
            break;
        case Next::decide: return decide(queue, move, !choices.one_in(8));
        case Next::drop_copy: tell(move.other, queue, queue.home, DropCopy{}); move.next = Next::begin;
    }
    if (!choices.one_in(2)) finish_move(queue);
}

void Administrator::adopt(const Record& queue, const Move& move, const QueueImageParts& parts) {
    std::string image(parts.head.text());
    for (const BodyRef& body : parts.bodies) image += cluster_.read(queue.group, body);
    tell(move.other, queue, move.version, AdoptQueue{cluster_.keep(std::move(image)), cluster_.version()});
}

void Administrator::decide(Record& queue, Move& move, bool has_moved) {
    if (has_moved) std::swap(queue.group, move.other);
    queue.version = queue.home = cluster_.next_version();
    ensure(queue, [&] { cluster_.ledger().configured(queue.id, queue.attributes); });
    if (has_moved) cluster_.ledger().touch(queue.id, Feature::move);
    move.next = Move::Next::drop_copy;
}

void Administrator::finish_move(Record& queue) {
    while (moves_[queue.id].next != Move::Next::begin) {
        Choices plain;
        move(queue, plain);
    }
}

void Administrator::finish_moves() {
    for (Record& queue : cluster_.records()) finish_move(queue);
}

// --- backups, as system/backup takes and restores them

void Administrator::back_up(const Record& target, Choices& choices) {
    finish_moves();
    cluster_.note("backup");
    Backup backup = read_backup();
    std::vector<std::pair<Record*, QueueId>> saved;
    for (Record& queue : cluster_.records()) {
        if (!queue.id) continue;
        cluster_.ledger().backed_up(queue.id, cluster_.now(), backup[queue.id]);
        saved.emplace_back(&queue, queue.id);
    }
    if (choices.one_in(2)) {
        return send_again(target, backup[cluster_.records()[choices.below(queue_count)].id]);
    }
    cluster_.erase();
    sent_.clear();
    for (const auto& [queue, old] : saved) {
        restore(*queue, old, backup[old], choices.one_in(4));
        cluster_.ledger().forget(old);
    }
}

Administrator::Backup Administrator::read_backup() {
    std::vector<std::unique_ptr<GroupCut>> cuts;
    cuts.reserve(group_count);
    for (size_t group = 0; group < group_count; ++group) cuts.push_back(cluster_.state(group).cut(cluster_.now()));
    Backup backup;
    for (size_t group = 0; group < group_count; ++group) {
        MessageId from{};
        do {
            GroupCut::Page page = cuts[group]->page(from);
            for (size_t i = 0; i < page.messages.size(); ++i) {
                SavedMessage& message = page.messages[i];
                const Record* queue = cluster_.find(message.id.queue);
                if (queue == nullptr || queue->group != group) continue;
                const Record* target = cluster_.find(message.target);
                if (target != nullptr &&
                    message.id.seq <= cuts[target->group]->arrived(target->id, queue->id, message.batch)) {
                    continue;
                }
                message.target = {};
                message.content = cluster_.keep(std::string(cluster_.read(group, page.bodies[i])));
                backup[queue->id].push_back(message);
            }
            from = page.next;
        } while (from.queue);
    }
    return backup;
}

// Like the command, it makes old messages younger and enlarges a queue that would drop some. Then none may be lost.
void Administrator::restore(Record& queue, QueueId old, std::vector<SavedMessage> messages, bool repeats) {
    Attributes opened = queue.attributes;
    queue.attributes.paused = sends_paused | receives_paused;
    queue.attributes.overflow = Overflow::reject;
    create(queue);
    std::string page;
    Usage usage;
    for (SavedMessage& message : messages) {
        usage += {1, message.content.size()};
        message.sent = std::max(message.sent, cluster_.now().plus_ms(-opened.retention_ms / 2));
        SavedMessage renamed = message;
        renamed.id = {queue.id, MessageSeq(usage.messages)};
        append_saved(renamed, page);
    }
    const RestoreMessages command{cluster_.keep(std::move(page))};
    if (!messages.empty()) {
        tell(queue.group, queue, queue.version, command, [&] { cluster_.ledger().restored(queue.id, old, messages); });
        if (repeats) tell(queue.group, queue, queue.version, command);
    }
    if (opened.overflow == Overflow::drop_oldest) {
        if (opened.queue_messages_max != 0)
            opened.queue_messages_max = std::max(opened.queue_messages_max, usage.messages);
        if (opened.queue_bytes_max != 0) opened.queue_bytes_max = std::max(opened.queue_bytes_max, usage.bytes);
    }
    queue.attributes = opened;
    publish(queue);
    cluster_.sweep();
    require(cluster_.state(queue.group).counters(queue.id).live() == messages.size(), Rule::backups_are_complete,
            "a restored queue has lost messages at once");
}

// The page arrives twice, and must count once.
void Administrator::send_again(const Record& queue, const std::vector<SavedMessage>& messages) {
    if (messages.empty() || cluster_.state(queue.group).level() < lossless_level) return;
    const QueueId run(cluster_.next_version().value | stand_in_bit);
    std::string page;
    for (SavedMessage message : messages) {
        message.id.queue = run;
        message.target = queue.id;
        message.batch = 1;
        append_saved(message, page);
    }
    const RestoreMessages command{cluster_.keep(std::move(page))};
    cluster_.apply(queue, command, [&](const Reply& reply) {
        cluster_.ledger().sent_again(queue.id, messages, std::get<AdmitReply>(reply.result));
    });
    cluster_.apply(queue, command);
}

}  // namespace quern::queue::contract
