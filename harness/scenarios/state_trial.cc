#include "harness/scenarios/state_trial.h"

#include <deque>

#include <fmt/format.h>

#include "harness/model/group_judge.h"
#include "system/base/prng.h"
#include "system/queue/group_state.h"
#include "system/wire/command_codec.h"

namespace quern::harness {

namespace {

using Step = decltype(queue::Command::operation);

// Queues 0 and 1 are in one group. Queue 2, in the other, gets their dead letters.
constexpr size_t dead_letter_queue = 2;

// The state hash is that of the snapshot, so it cannot show what a snapshot leaves out.
auto shown_by(const queue::GroupState& group, QueueId id) {
    return std::tuple(group.transfer_work(id), group.transfers(id), group.errors_of_batch(id), group.counters(id),
                      *group.attributes(id), group.owner(id), group.oldest_sent(id), group.next_due(id));
}

class StateTrial {
public:
    StateTrial(uint64_t seed, Verdict& verdict) : random_(seed), verdict_(verdict), fifo_(random_.chance(1, 2)) {
        crowded_ = !fifo_ && random_.chance(1, 4);
        effects_.bounds.swept_per_entry_max = pick({2, 1000});
        effects_.bounds.passed_per_receive_max = pick({1, 3, 256});
        effects_.bounds.transfer_messages_max = pick({1, 3, 1000});
        effects_.bounds.transfer_bytes_max = pick({100, 100'000});
        // Some trials begin with the rules of older logs, and are upgraded on the way.
        upgrade_at_ = LogIndex(random_.chance(1, 5) ? 1 + random_.below(300) : 1);
        for (const uint32_t number : {1u, 2u}) groups_.emplace_back(GroupId(number), effects_, verdict);
        for (size_t which = 0; which <= dead_letter_queue; ++which) create(which);
    }

    void step() {
        now_.ms +=
            static_cast<int64_t>(random_.chance(1, 150) ? pick({30'000, 150'000, 300'000}) : pick({0, 0, 10, 100}));
        const size_t which = random_.below(queues_.size());
        const uint64_t kind = random_.below(100);
        if (kind < 22) return send(which);
        if (kind < 50) return receive(which);
        if (kind < 62) return use_receipt(which);
        if (kind < 84) return carry(which);
        if (kind < 90) return repeat_step();
        if (kind < 94) return set_attributes(which);
        if (kind < 97) return restore(groups_[which / dead_letter_queue]);
        meddle(which);
    }
    TrialCounts counts;

private:
    struct Group {
        Group(GroupId id, Effects& effects, Verdict& verdict)
            : state(effects.bounds), twin(effects.bounds), judge(id, effects, verdict) {}
        queue::GroupState state;
        queue::GroupState twin;
        GroupJudge judge;
        std::vector<Buffer> log{Buffer()};
    };
    struct Queue {
        QueueId id;
        CatalogueVersion version;
        std::vector<queue::Receipt> receipts{};
    };
    struct SentStep {
        size_t which;
        QueueId queue;
        Buffer payload;
    };

    uint64_t pick(std::initializer_list<uint64_t> values) { return values.begin()[random_.below(values.size())]; }
    std::string draw_error() { return random_.chance(1, 3) ? "" : fmt::format("error {}", random_.below(2)); }
    Group& group_of(size_t which) { return groups_[which / dead_letter_queue]; }

    queue::Reply apply(size_t which, const Step& operation) {
        Group& group = group_of(which);
        const Queue& queue = queues_[which];
        const Buffer payload =
            wire::encode_commands(now_, {{queue.id, queue.version, UserId(version_), {}, operation}}, same_level);
        group.log.push_back(payload);
        wire::CommandBatch batch;
        QUERN_ASSERT(wire::decode_commands(payload, batch).has_value());
        const LogIndex index = group.state.index().next();
        const uint32_t level = index == upgrade_at_ ? newest_level : 0;
        for (queue::GroupState* state : {&group.state, &group.twin}) state->begin_entry(index, now_, level);
        (void)group.twin.apply(batch.commands[0], payload.data());
        const queue::Reply reply = group.state.apply(batch.commands[0], payload.data());
        group.judge.begin(index, now_, 0, level);
        group.judge.command(batch.commands[0], reply);
        group.judge.end([&group](QueueId id) { return group.state.counters(id); });
        if (group.state.rolling_hash() != group.twin.rolling_hash())
            verdict_.add("R5", "a restored group goes another way", 0);
        if (group.state.has_queue(queue.id) && shown_by(group.state, queue.id) != shown_by(group.twin, queue.id))
            verdict_.add("R5", "a restored group shows a queue differently", 0);
        return reply;
    }

    void restore(Group& group) {
        group.state.check_invariants();
        if (group.state.state_hash() != group.twin.state_hash())
            verdict_.add("R5", "a restored group has another state", 0);
        Result<queue::GroupState> restored =
            queue::GroupState::restore({group.state.freeze()->next_chunk(SIZE_MAX)}, effects_.bounds);
        if (!restored) return verdict_.add("R5", restored.error().to_string(), 0);
        group.twin = std::move(*restored);
    }

    void create(size_t which) {
        queues_[which] = {QueueId(++version_), {}};
        set_attributes(which);
    }

    void set_attributes(size_t which) {
        QueueAttributes a{.queue_messages_max = pick({0, 0, 0, 5, 30}), .fifo = fifo_};
        a.queue_bytes_max = pick({0, 0, 0, 0, 0, 0, 12, 100});
        a.overflow = random_.chance(1, 4) ? Overflow::drop_oldest : Overflow::reject;
        a.content_deduplication = fifo_ && random_.chance(3, 4) ? 1 : 0;
        a.group_deduplication = fifo_ && random_.chance(1, 2) ? 1 : 0;
        a.priority_levels = static_cast<uint8_t>(fifo_ ? 1 : pick({1, 3, 3}));
        a.paused = static_cast<uint8_t>(random_.chance(1, 8) ? pick({1, 2, 3}) : 0);
        a.receives_max = static_cast<uint16_t>(which == dead_letter_queue ? 0 : pick({0, 1, 1, 1, 2, 3}));
        a.delay_ms = static_cast<int64_t>(pick({0, 0, 0, 500}));
        a.retention_ms = static_cast<int64_t>(pick({60'000, 3'600'000, 3'600'000}));
        a.leased_messages_max = pick({4, 1000, 1000});
        queues_[which].version = CatalogueVersion(++version_);
        apply(which, queue::EnsureQueue{a, {}, UserId(random_.below(3))});
    }

    void send(size_t which) {
        const QueueAttributes& attributes = *group_of(which).state.attributes(queues_[which].id);
        std::vector<std::string> contents(pick({1, 1, 2, crowded_ ? 60u : 6u}));
        queue::Send send;
        send.may_expire_unseen = random_.chance(1, 4);
        for (std::string& content : contents) {
            content = fmt::format("body {}", random_.below(60));
            const auto body_bytes = static_cast<uint32_t>(content.size());
            const std::string group = fifo_ || random_.chance(2, 3) ? fmt::format("g{}", random_.below(4)) : "";
            const std::string id = fifo_ && random_.chance(9, 10) ? std::to_string(random_.below(60)) : "";
            const auto priority = static_cast<uint8_t>(fifo_ ? 0 : pick({0, 0, 0, 1, 2}));
            const uint32_t label_bytes = queue::append_label({group, id, priority}, content);
            const int64_t delay_ms =
                random_.chance(1, 20) ? static_cast<int64_t>(pick({300, 300, 59'999, 60'000})) : -1;
            send.entries.push_back({as_bytes(content), body_bytes, delay_ms, label_bytes});
            queue::hash_label(send.entries.back(), attributes);
        }
        const uint64_t before = group_of(which).state.counters(queues_[which].id).sent;
        const queue::Reply reply = apply(which, send);
        const auto* sent = std::get_if<queue::SendReply>(&reply.result);
        if (sent != nullptr && sent->results[0].seq && sent->results[0].seq.value <= before) ++counts.duplicates;
    }

    void receive(size_t which) {
        if (which == dead_letter_queue && random_.chance(2, 3)) return;
        queue::Receive receive{static_cast<uint32_t>(pick({1, 1, 2, crowded_ ? 40u : 10u})),
                               static_cast<int64_t>(pick({0, 100, 500, 2000, 400'000}))};
        if (fifo_ && random_.chance(1, 2)) receive.attempt = queue::hash_id(std::to_string(random_.below(3)));
        const queue::Reply reply = apply(which, receive);
        const auto* received = std::get_if<queue::ReceiveReply>(&reply.result);
        if (received == nullptr) return;
        for (const queue::Delivery& one : received->deliveries)
            queues_[which].receipts.push_back({queues_[which].id, one.seq, one.epoch});
    }

    void use_receipt(size_t which) {
        const std::vector<queue::Receipt>& all = queues_[which].receipts;
        if (all.empty()) return;
        const queue::Receipt receipt = all[all.size() - 1 - random_.below(std::min<size_t>(all.size(), 8))];
        const bool lenient = random_.chance(1, 2);
        const queue::ChangeVisibility change{{{receipt, static_cast<int64_t>(pick({0, 0, 300, 5000})), draw_error()}},
                                             lenient};
        apply(which, random_.chance(1, 2) ? Step(change) : Step(queue::Delete{{receipt}, lenient}));
    }

    void start_redrive() {
        Group& group = group_of(dead_letter_queue);
        queue::StartRedrive start{random_.chance(1, 2) ? "0" : "", static_cast<uint32_t>(pick({0, 2, 30}))};
        if (!fifo_ && random_.chance(1, 3)) start.choice.source = std::to_string(random_.below(2));
        if (!fifo_ && random_.chance(1, 2)) start.choice.error = draw_error();
        // Other partitions exist only in the reports of their shares.
        while (group.state.level() >= evidence_level && start.shares.size() < 2 && random_.chance(1, 4))
            start.shares.push_back({QueueId(++version_), MessageSeq(random_.between(1, 9)), random_.below(9)});
        apply(dead_letter_queue, start);
        if (random_.chance(1, 2)) restore(group);
    }

    void meddle(size_t which) {
        const uint64_t kind = random_.below(13);
        const uint64_t active = group_of(dead_letter_queue).state.transfer_work(queues_[dead_letter_queue].id).redrive;
        if (kind < 7) start_redrive();
        if (kind == 12 && group_of(which).state.level() >= evidence_level) apply(which, queue::RestartRetention{now_});
        if (kind == 7 || kind == 8) apply(dead_letter_queue, queue::CancelRedrive{active});
        if (kind == 9 || kind == 10) apply(which, queue::Purge{});
        if (kind != 11) return;
        queues_[which].version = CatalogueVersion(++version_);
        apply(which, queue::DropQueue{});
        create(which);
    }

    // --- couriers, whose steps may be lost, or come again at any later time

    queue::Reply take_step(size_t which, const Step& step) {
        sent_.push_back({which, queues_[which].id, wire::encode_commands({}, {{{}, {}, {}, {}, step}}, same_level)});
        return apply(which, step);
    }

    void repeat_step() {
        if (sent_.empty()) return;
        const SentStep late = sent_[sent_.size() - 1 - random_.below(std::min<size_t>(sent_.size(), 12))];
        wire::CommandBatch batch;
        if (queues_[late.which].id != late.queue || !wire::decode_commands(late.payload, batch)) return;
        apply(late.which, batch.commands[0].operation);
        ++counts.late_steps;
    }

    void carry(size_t which) {
        const queue::TransferWork work = group_of(which).state.transfer_work(queues_[which].id);
        if (work.batch != 0) return deliver(which, work);
        if (work.dead_letters != queue::TransferWork::DeadLetters::none) {
            take_step(which, queue::BeginTransfer{queues_[dead_letter_queue].id});
        } else if (work.share.partition) {
            const auto state = random_.chance(1, 2) ? queue::RedriveState::running : queue::RedriveState::completed;
            take_step(which, queue::NoteShare{work.redrive, work.share.partition, state, random_.below(9)});
        } else if (work.redrive != 0 && work.redrive_has_message && work.destination.empty()) {
            take_step(which, queue::EndTransfer{0, {}, ErrorCode::not_found, work.redrive, true});
        } else if (work.redrive != 0) {
            const QueueId target = work.redrive_has_message ? queues_[work.destination == "0" ? 0 : 1].id : QueueId{};
            take_step(which, queue::BeginTransfer{target, work.redrive, work.source});
        }
    }

    void deliver(size_t which, const queue::TransferWork& work) {
        const auto target = static_cast<size_t>(std::ranges::find(queues_, work.target, &Queue::id) - queues_.begin());
        if (target == queues_.size()) return (void)take_step(which, queue::EndTransfer{work.batch});
        queue::AdmitTransfer admit{queues_[which].id, work.batch, work.begun,
                                   work.of_redrive ? "" : std::to_string(which)};
        const std::vector<std::string> errors = group_of(which).state.errors_of_batch(queues_[which].id);
        std::deque<std::string> contents;
        for (const queue::Delivery& one : group_of(which).state.batch(queues_[which].id)) {
            const ByteSpan old = group_of(which).log[one.content.index.value].span().subspan(one.content.offset_bytes,
                                                                                             one.content.size_bytes);
            queue::Label label = queue::decode_label(old, one.label_bytes).value_or(queue::Label{});
            label.origin = {
                admit.source_name, {admit.source, one.seq}, one.sent, one.first_received, one.receive_count};
            if (!errors.empty()) label.origin->error = errors[contents.size()];
            if (work.of_redrive) label.origin.reset();
            std::string& content = contents.emplace_back(as_text(old.first(one.body_bytes)));
            const uint32_t label_bytes = queue::append_label(label, content);
            admit.numbers.push_back(one.seq);
            queue::hash_label(
                admit.entries.emplace_back(queue::SendEntry{as_bytes(content), one.body_bytes, 0, label_bytes}), {});
            if (random_.chance(1, 30)) break;  // the next one cannot be read
        }
        const queue::Reply reply = take_step(target, admit);
        const auto* admitted = std::get_if<queue::AdmitReply>(&reply.result);
        if (admitted == nullptr || random_.chance(1, 3)) return;
        take_step(which, queue::EndTransfer{work.batch, admitted->through, admitted->obstacle});
        if (admitted->through) ++(work.of_redrive ? counts.redriven : counts.dead_letters_moved);
    }

    Prng random_;
    Verdict& verdict_;
    const bool fifo_;
    Effects effects_;
    std::deque<Group> groups_;
    std::array<Queue, dead_letter_queue + 1> queues_{};
    std::vector<SentStep> sent_;
    ClusterTime now_{1'000'000};
    LogIndex upgrade_at_;
    uint64_t version_ = 0;
    bool crowded_ = false;  // tenants come to hold so many leases that these count
};

}  // namespace

TrialCounts run_state_trial(uint64_t seed, size_t steps, Verdict& verdict) {
    StateTrial trial(seed, verdict);
    for (size_t step = 0; step < steps && verdict.good(); ++step) trial.step();
    return trial.counts;
}

}  // namespace quern::harness
