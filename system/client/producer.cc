#include "system/client/producer.h"

#include <algorithm>
#include <iterator>

#include "system/base/planted/planted_bug.h"
#include "system/client/topics.h"

namespace quern::client {

namespace {

queue::Label label_of(const OutgoingMessage& message) {
    return queue::decode_label(message.content.span(), message.label_bytes).value_or(queue::Label{});
}

// A request is refused as a whole if one message lacks a group or deduplication ID that the queue needs, or has the
// wrong sender. Messages of one kind are all right or all wrong in these respects.
bool of_one_kind(const OutgoingMessage& first, const OutgoingMessage& second) {
    const queue::Label a = label_of(first);
    const queue::Label b = label_of(second);
    return a.group.empty() == b.group.empty() && a.deduplication.empty() == b.deduplication.empty() &&
           a.sender == b.sender;
}

bool is_fault_of_message(const Error& error) {
    return error.outcome == Outcome::not_applied &&
           (error.code == ErrorCode::invalid_argument || error.code == ErrorCode::message_too_large ||
            error.code == ErrorCode::batch_too_large);
}

}  // namespace

Producer::Producer(Client& client, ProducerOptions options)
    : client_(client), options_(std::move(options)), timer_(client.env().timers) {
    QUERN_ASSERT(options_.batch_entries_max > 0 && options_.batches_under_way_max > 0);
    QUERN_ASSERT(options_.batch_entries_max <= limits::batch_entries_max);
    if (metadata::is_fifo_name(options_.queue)) options_.batches_under_way_max = 1;
    QUERN_ASSERT(options_.batch_bytes_max <= limits::batch_bytes_max);
}

bool Producer::send(OutgoingMessage message, Done done) {
    const size_t size = message.content.size();
    const size_t messages_max = options_.messages_max + (PLANTED(producer_takes_one_more) ? 1 : 0);
    if (messages_ >= messages_max || bytes_ + size > options_.bytes_max) return false;
    ++messages_;
    bytes_ += size;
    gathered_bytes_ += size;
    gathered_.push_back({std::move(message), std::move(done)});
    if (batch_full()) {
        send_ready(false);
    } else {
        schedule();
    }
    return true;
}

bool Producer::batch_full() const {
    return gathered_.size() >= options_.batch_entries_max || gathered_bytes_ >= options_.batch_bytes_max;
}

void Producer::schedule() {
    if (scheduled_ || gathered_.empty()) return;
    scheduled_ = true;
    Env& env = client_.env();
    if (options_.linger > Duration::zero()) {
        timer_.start(env.clock.now() + options_.linger, [this] { send_ready(true); });
    } else {
        env.loop.post(guard_.wrap([this] { send_ready(true); }));
    }
}

void Producer::flush() { send_ready(true); }

// Sends full batches, and with `all` also a batch that is not full.
void Producer::send_ready(bool all) {
    if (all) {
        scheduled_ = false;
        flushing_ = true;
    }
    while (batches_under_way_ < options_.batches_under_way_max && !gathered_.empty() && (flushing_ || batch_full())) {
        send_batch();
    }
    if (gathered_.empty()) flushing_ = false;
    if (!flushing_) schedule();
}

void Producer::send_batch() {
    Batch batch;
    size_t bytes = 0;
    std::vector<OutgoingMessage> messages;
    messages.reserve(std::min(gathered_.size(), options_.batch_entries_max));
    batch.reserve(messages.capacity());
    while (!gathered_.empty() && batch.size() < options_.batch_entries_max) {
        const OutgoingMessage& next = gathered_.front().message;
        if (!batch.empty() && bytes + next.content.size() > options_.batch_bytes_max) break;
        if (!batch.empty() && batch.front().apart && !of_one_kind(batch.front().message, next)) break;
        bytes += next.content.size();
        messages.push_back(next);  // shares the bytes
        batch.push_back(std::move(gathered_.front()));
        gathered_.pop_front();
    }
    gathered_bytes_ -= bytes;
    ++batches_under_way_;
    CallOptions options;
    options.timeout = options_.timeout;
    client_.send_batch(options_.queue, std::move(messages),
                       guard_.wrap([this, batch = std::move(batch)](Result<Client::BatchSent> sent) mutable {
                           on_answer(std::move(batch), std::move(sent));
                       }),
                       options);
}

// Runs the callbacks of a batch. They run last, since one may destroy the producer.
void Producer::on_answer(Batch batch, Result<Client::BatchSent> sent) {
    --batches_under_way_;
    if (!sent && is_fault_of_message(sent.error()) && send_apart(batch)) return;
    Results results;
    results.reserve(batch.size());
    for (size_t i = 0; i < batch.size(); ++i) {
        if (!sent) {
            results.emplace_back(fail(sent.error()));
            continue;
        }
        const queue::SendResult& result = sent->results[PLANTED(results_of_a_batch_alike) ? 0 : i];
        if (result.error == ErrorCode::ok) {
            results.emplace_back(queue::MessageId{sent->queue, result.seq});
        } else {
            results.emplace_back(fail(entry_error(options_.queue, result, sent->slowest_queue)));
        }
    }
    if (metadata::is_fifo_name(options_.queue)) fail_followers(batch, results);
    messages_ -= batch.size();
    for (const Pending& one : batch) bytes_ -= one.message.content.size();
    send_ready(false);
    tell_room();
    for (size_t i = 0; i < batch.size(); ++i) batch[i].done(std::move(results[i]));
}

// Sends a refused batch again, in its order, as runs of one kind. Returns false if it has only one kind.
bool Producer::send_apart(Batch& batch) {
    const auto like_first = [&batch](const Pending& one) { return of_one_kind(batch.front().message, one.message); };
    if (std::ranges::all_of(batch, like_first)) return false;
    for (Pending& one : batch) {
        one.apart = true;
        gathered_bytes_ += one.message.content.size();
    }
    gathered_.insert(gathered_.begin(), std::make_move_iterator(batch.begin()), std::make_move_iterator(batch.end()));
    flush();
    return true;
}

// Moves the waiting messages of each group that has just had a failure to the end of `batch`, with their errors.
void Producer::fail_followers(Batch& batch, Results& results) {
    std::map<std::string, ErrorCode, std::less<>> failed;
    for (size_t i = 0; i < batch.size(); ++i) {
        if (results[i] || is_fault_of_message(results[i].error())) continue;
        failed.emplace(label_of(batch[i].message).group, results[i].error().code);
    }
    if (failed.empty()) return;
    for (Pending& one : std::exchange(gathered_, {})) {
        const auto found = failed.find(label_of(one.message).group);
        if (found == failed.end()) {
            gathered_.push_back(std::move(one));
            continue;
        }
        gathered_bytes_ -= one.message.content.size();
        batch.push_back(std::move(one));
        const char* why = "not sent, because an earlier message of its group failed; send both again, in their order";
        results.emplace_back(fail(Error(found->second, why).with_outcome(Outcome::not_applied).with_advice()));
    }
}

void Producer::tell_room() {
    if (!room_ || messages_ >= options_.messages_max) return;
    if (bytes_ + options_.batch_bytes_max > options_.bytes_max && bytes_ > 0) return;
    client_.env().loop.post(guard_.wrap([room = std::move(room_)]() mutable { room(); }));
    room_ = {};
}

}  // namespace quern::client
