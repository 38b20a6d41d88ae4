#include "tests/unit/queue/contract/cluster.h"

#include <algorithm>

#include "tests/unit/queue/contract/trace.h"

namespace quern::queue::contract {

namespace {

constexpr UserId client{3};
constexpr size_t ticks_max = 1000;

// Copies the command's bytes to the end of the payload, and makes the command refer to them.
void place_in(std::string& payload, Command& command) {
    std::vector<ByteSpan*> spans;
    const auto add_entries = [&](std::vector<SendEntry>& entries) {
        for (SendEntry& entry : entries) spans.push_back(&entry.content);
    };
    if (auto* send = std::get_if<Send>(&command.operation)) add_entries(send->entries);
    if (auto* admit = std::get_if<AdmitTransfer>(&command.operation)) add_entries(admit->entries);
    if (auto* adopt = std::get_if<AdoptQueue>(&command.operation)) spans.push_back(&adopt->image);
    if (auto* restore = std::get_if<RestoreMessages>(&command.operation)) spans.push_back(&restore->page);
    size_t offset = payload.size();
    for (const ByteSpan* span : spans) payload += as_text(*span);
    for (ByteSpan* span : spans) {
        *span = as_bytes(payload).subspan(offset, span->size());
        offset += span->size();
    }
}

}  // namespace

Cluster::Cluster(const Plan& plan, uint32_t level, Ledger& ledger, std::string* trace)
    : level_(level), ledger_(ledger), trace_(trace), now_(trace_start) {
    if (plan.slow_sweeps) bounds_.swept_per_entry_max = bounds_.passed_per_receive_max = 1;
    if (plan.small_batches) bounds_.transfer_messages_max = 2;
    for (size_t i = 0; i < queue_count; ++i) {
        records_[i].name = "q" + std::to_string(i) + (plan.fifo ? ".fifo" : "");
        records_[i].attributes.fifo = plan.fifo;
        records_[i].group = i % group_count;
    }
    erase();
}

Record* Cluster::find(QueueId id) {
    for (Record& record : records_) {
        if (record.id && record.id == id) return &record;
    }
    return nullptr;
}

Record* Cluster::find(std::string_view name) {
    for (Record& record : records_) {
        if (record.id && record.name == name) return &record;
    }
    return nullptr;
}

std::string_view Cluster::read(size_t group, const BodyRef& body) const {
    require(!groups_[group].freed.contains(body), Rule::no_loss, "the body of a live message has been freed");
    return std::string_view(groups_[group].payloads.at(body.index.value - 1))
        .substr(body.offset_bytes, body.size_bytes);
}

void Cluster::note(const std::string& text) {
    if (trace_ != nullptr) *trace_ += trace_time(now_) + " " + text + "\n";
}

Reply Cluster::apply(size_t group, const Command& command, const Judge& judge) {
    Group& host = groups_[group];
    const bool shares = std::exchange(shares_entry_, false) && host.entry_is_open && host.state.time() == now_;
    if (!shares) begin_entry(group);
    Command placed = command;
    place_in(host.payloads.back(), placed);
    Reply reply = host.state.apply(placed, as_bytes(host.payloads.back()).data());
    if (trace_ != nullptr) {
        const Record* queue = find(command.queue);
        note("group " + std::to_string(group) + (shares ? ", same entry: " : ": ") +
             (queue != nullptr ? queue->name + " " : "") + trace_command(command, reply));
    }
    if (judge) judge(reply);
    observe(group);
    host.state.check_invariants();
    return reply;
}

Reply Cluster::apply(const Record& queue, Operation operation, const Judge& judge, const Token& token) {
    return apply(queue.group, {queue.id, queue.version, client, token, std::move(operation)}, judge);
}

void Cluster::begin_entry(size_t group) {
    Group& host = groups_[group];
    const bool has_work = host.state.next_deadline() <= now_;
    const MessageCounts before = host.state.message_counts();
    host.state.begin_entry(host.state.index().next(), now_, level_);
    host.payloads.emplace_back();
    host.entry_is_open = true;
    for (const Record& queue : records_) {
        if (queue.is_open() && queue.group == group) ledger_.set_time(queue.id, now_);
    }
    require(has_work || host.state.message_counts() == before, Rule::nothing_stranded,
            "an entry had work to do, but the leader would have proposed no tick");
    if (!has_work) return;
    if (trace_ != nullptr) note("group " + std::to_string(group) + " sweeps");
    observe(group);
}

void Cluster::observe(size_t group) {
    GroupState& state = groups_[group].state;
    for (const BodyRef& body : state.take_dead_bodies()) groups_[group].freed.insert(body);
    const std::vector<QueueId> woken = state.take_ready_queues();
    for (const QueueId id : state.queues()) {
        const Record* queue = find(id);
        require(!state.has_queue(id) || (queue != nullptr && queue->is_open() && queue->group == group),
                Rule::no_duplicates, "a queue is open in a group that should not serve it");
    }
    for (const Record& queue : records_) {
        if (!queue.is_open()) had_ready_.erase(queue.id);
        if (!queue.is_open() || queue.group != group) continue;
        require(state.has_queue(queue.id), Rule::no_loss, "a queue has disappeared");
        const View view = [&] {
            View seen{state.next_deadline() > now_, state.has_ready(queue.id),        state.counters(queue.id),
                      state.transfers(queue.id),    state.peek(queue.id, {}, 10'000), {}};
            for (const GroupState::Peeked& each : seen.messages)
                seen.contents.push_back(read(group, each.message.content));
            return seen;
        }();
        ledger_.observe(queue.id, view);
        bool& had_ready = had_ready_.try_emplace(queue.id, true).first->second;
        const bool must_wake = !had_ready && view.has_ready && ledger_.can_deliver(queue.id);
        require(!must_wake || std::count(woken.begin(), woken.end(), queue.id) != 0, Rule::nothing_stranded,
                "a message has become available, but long polls are not woken");
        had_ready = view.has_ready;
    }
}

void Cluster::sweep() {
    for (size_t group = 0; group < group_count; ++group) {
        for (size_t ticks = 0; state(group).next_deadline() <= now_; ++ticks) {
            require(ticks < ticks_max, Rule::nothing_stranded, "a group asks for ticks without end");
            begin_entry(group);
        }
    }
}

void Cluster::restart_from_snapshot(size_t group) {
    if (state(group).index() == LogIndex{}) return;
    note("group " + std::to_string(group) + " restarts from a snapshot");
    const std::unique_ptr<FrozenGroup> frozen = state(group).freeze();
    std::vector<Buffer> chunks;
    for (Buffer chunk = frozen->next_chunk(256); !chunk.empty(); chunk = frozen->next_chunk(256))
        chunks.push_back(chunk);
    Result<GroupState> restored = GroupState::restore(chunks, bounds_);
    if (!restored) throw Violation{Rule::no_loss, "a snapshot is unreadable: " + restored.error().to_string()};
    require(restored->state_hash() == state(group).state_hash(), Rule::no_loss, "a snapshot has changed the state");
    groups_[group].state = std::move(*restored);
    groups_[group].entry_is_open = false;
    for (const Record& queue : records_) {
        if (queue.is_open() && queue.group == group) ledger_.touch(queue.id, Feature::snapshot);
    }
    had_ready_.clear();
}

void Cluster::erase() {
    groups_.clear();
    for (size_t i = 0; i < group_count; ++i) groups_.push_back({GroupState(bounds_)});
    for (Record& record : records_) record.id = {};
}

}  // namespace quern::queue::contract
