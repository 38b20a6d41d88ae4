#include "harness/workload/library_client.h"

#include <fmt/format.h>

#include "harness/history/history.h"
#include "system/base/checksum.h"

namespace quern::harness {

namespace {

uint32_t any_of(Prng& random, std::initializer_list<uint32_t> values) {
    return values.begin()[random.below(values.size())];
}

client::ProducerOptions draw_producer(Prng& random) {
    client::ProducerOptions options;
    options.queue = LibraryClient::queue;
    options.messages_max = any_of(random, {1, 5, 100});
    options.bytes_max = any_of(random, {2'000, 100'000});
    options.batch_entries_max = any_of(random, {1, 3, 500});
    options.batch_bytes_max = any_of(random, {300, 1'500, 50'000});
    options.linger = Duration::milliseconds(any_of(random, {0, 0, 5, 800}));
    options.batches_under_way_max = any_of(random, {1, 2, 8});
    return options;
}

client::ConsumerOptions draw_consumer(Prng& random) {
    client::ConsumerOptions options;
    options.queue = LibraryClient::queue;
    options.messages_held_max = any_of(random, {1, 4, 100});
    options.receive_messages_max = any_of(random, {1, 3, 100});
    options.polls_max = any_of(random, {1, 1, 3});
    options.wait = Duration::seconds(any_of(random, {1, 20}));
    options.visibility_ms = any_of(random, {500, 2'000, 5'000});
    options.extend_leases = random.below(3) > 0;
    options.delete_linger = Duration::milliseconds(any_of(random, {0, 5, 200}));
    options.delete_batch_max = any_of(random, {1, 2, 100});
    return options;
}

// Sooner than the SDK does, so that short runs move between balancers, too.
client::Options following_leaders(client::Options options) {
    options.follow_leader_after = 4;
    return options;
}

}  // namespace

LibraryClient::LibraryClient(Env& env, client::Options options, uint64_t seed, Judges& judges)
    : judges_(judges),
      random_(seed),
      client_(env, following_leaders(std::move(options))),
      producing_(draw_producer(random_)),
      consuming_(draw_consumer(random_)),
      producer_(client_, producing_),
      consumer_(client_, consuming_, *this) {}

void LibraryClient::start() {
    consumer_.start();
    if (client_.calls_under_way() > consuming_.polls_max) judges_.found("C4", "a consumer polls more than it may");
    send_burst();
}

std::string LibraryClient::owed() const {
    if (sends_open_ > 0) return fmt::format("a producer has not said what became of {} messages", sends_open_);
    if (deletes_open_ > 0) return fmt::format("a consumer has not said what became of {} deletes", deletes_open_);
    return awaits_room_ ? "a producer has not said that it has room again" : "";
}

void LibraryClient::later(uint64_t ms_max, Callback<void()> what) {
    const Duration delay = Duration::microseconds(static_cast<int64_t>(random_.below(ms_max * 1'000)));
    client_.env().timers.start(client_.env().clock.now() + delay, guard_.wrap(std::move(what)));
}

void LibraryClient::send_burst() {
    if (finishing_) return;
    // Of an idle producer it is known when its first batch has to leave.
    bool gathers = sends_open_ == 0;
    size_t bytes = 0;
    const size_t calls = client_.calls_under_way();
    for (uint32_t left = any_of(random_, {1, 2, 8}); left > 0; --left) {
        std::string content = fmt::format("{:016x}", random_.next());
        content.resize(any_of(random_, {16, 16, 200, 200, 1'024, 1'025}), '.');
        Buffer body = Buffer::copy_of(content);
        auto done = [this, hash = hash64(body.span()),
                     begun = client_.env().clock.now()](const Result<queue::MessageId>& result) {
            const bool late = client_.env().clock.now() - begun > producing_.linger + Duration::milliseconds(500);
            if (late && judges_.calm()) judges_.found("C4", "without any fault a producer held a message back");
            --sends_open_;
            judges_.rules.sent(hash, result);
        };
        awaits_room_ = !producer_.send(client::OutgoingMessage::of(std::move(body)), done);
        if (awaits_room_) break;
        if (++sends_open_ > producing_.messages_max) judges_.found("C4", "a producer takes more messages than it may");
        bytes += content.size();
        const bool full = sends_open_ >= producing_.batch_entries_max || bytes >= producing_.batch_bytes_max;
        if (gathers && full != (client_.calls_under_way() > calls)) {
            judges_.found("C4", full ? "a producer keeps a full batch" : "a producer does not wait to fill its batch");
        }
        gathers = gathers && !full;
    }
    auto go_on = [this] {
        awaits_room_ = false;
        later(1'500, [this] { send_burst(); });
    };
    if (awaits_room_) return producer_.on_room(go_on);
    go_on();
}

void LibraryClient::on_message(client::Consumer&, const wire::ReceivedMessage& message) {
    const BeliefRules::Lease lease{message.seq, peek_receipt(message.receipt).epoch};
    judges_.rules.received(lease, hash64(message.content.span()));
    if (held_.contains(message.seq) && held_[message.seq] >= lease.second) {
        judges_.found("C2",
                      fmt::format("a consumer gives up a lease of message {} for an older one", message.seq.value));
    }
    queue_id_ = client::id_of(message).queue;
    let_go(message.seq);
    held_.insert(lease);
    if (consumer_.held() > consuming_.messages_held_max)
        judges_.found("C4", "a consumer holds more messages than it may");
    if (finishing_) return end_work(lease);
    later(any_of(random_, {5, 5, 500, 8'000}), [this, lease] { end_work(lease); });
}

void LibraryClient::end_work(const BeliefRules::Lease& lease) {
    const auto [seq, epoch] = lease;
    if (!held_.contains(seq) || held_[seq] != epoch) return;
    let_go(seq);
    if (!finishing_ && random_.below(6) == 0) return consumer_.give_back({queue_id_, seq});
    judges_.rules.finished(lease);
    const size_t before = consumer_.held();
    consumer_.done({queue_id_, seq});
    if (consumer_.held() == before) return;  // the news that the lease has ended is on its way
    if (deletes_open_++ == 0) {
        first_delete_ = seq;
        first_deleted_ = client_.env().clock.now();
        deletes_since_ = 0;
    }
    ++deletes_since_;
}

// Ends the belief that the message is held.
void LibraryClient::let_go(MessageSeq seq) {
    const auto held = held_.extract(seq);
    if (held) judges_.rules.held({seq, held.mapped()}, judges_.true_time());
}

void LibraryClient::on_lease_lost(client::Consumer&, queue::MessageId id) {
    if (consuming_.extend_leases && judges_.calm()) {
        judges_.found("C4", fmt::format("without any fault a consumer let the lease of message {} end", id.seq.value));
    }
    let_go(id.seq);
}

void LibraryClient::on_deleted(client::Consumer&, queue::MessageId id, const Result<void>& result) {
    --deletes_open_;
    if (result) judges_.rules.deleted(id.seq);
    const bool lingers = id.seq == first_delete_ && deletes_since_ < consuming_.delete_batch_max && !finishing_;
    if (lingers && client_.env().clock.now() < first_deleted_ + consuming_.delete_linger) {
        judges_.found("C4", "a consumer does not wait for further deletes, though its batch has room");
    }
}

void LibraryClient::on_error(client::Consumer&, const Error& error) {
    if (error.code == ErrorCode::invalid_argument || judges_.calm()) {
        judges_.found("C4", "a consumer reports an error that has no cause: " + error.to_string());
    }
}

}  // namespace quern::harness
