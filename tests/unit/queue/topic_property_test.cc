// The backlogs of a topic against a model, under steps of couriers that come late or twice, restarts and moves.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "system/base/prng.h"
#include "tests/unit/queue/topic_fixture.h"

namespace quern::queue::test {
namespace {

class TopicModel {
public:
    explicit TopicModel(uint64_t seed) : prng_(seed), fifo_(prng_.chance(1, 2)), f_({.fifo = fifo_}) {}

    void step() {
        const SubscriptionId subscription(first_id + prng_.below(subscriptions));
        const uint64_t through = 1 + prng_.below(published_ + 2);
        const uint64_t choice = prng_.below(20);
        if (choice < 8) publish();
        if (choice >= 8 && choice < 12) begin(subscription, prng_.chance(1, 4) ? through : 0);
        if (choice >= 12 && choice < 17) end(subscription, prng_.chance(1, 2) ? published_ : through);
        if (choice == 17) discard(subscription, through);
        if (choice == 18) f_.restart();
        if (choice == 19) move();
        compare();
    }

private:
    static constexpr uint64_t first_id = 20;
    static constexpr uint64_t subscriptions = 3;
    struct Pending {
        std::map<uint64_t, bool> raw;  // by message
        std::vector<uint64_t> batch;
        uint64_t number = 0;  // of the latest batch
        bool diverts = false;
        bool is_held = false;
    };

    void publish() {
        Route route;
        for (uint64_t i = 0; i < subscriptions; ++i) {
            if (prng_.chance(2, 3)) route.recipients.push_back({SubscriptionId(first_id + i), prng_.chance(1, 2)});
        }
        const std::string id = std::to_string(++published_);
        const std::string group = fifo_ || prng_.chance(1, 4) ? std::to_string(prng_.below(3)) : "";
        const SendResult result = f_.publish(route, {}, {group, fifo_ ? std::string_view(id) : ""});
        RC_ASSERT(result.seq.value == published_);
        for (const Recipient& recipient : route.recipients)
            model_[recipient.subscription].raw[published_] = recipient.raw;
    }

    void begin(SubscriptionId subscription, uint64_t diverts_through) {
        Pending& pending = model_[subscription];
        std::vector<uint64_t> expected;
        for (const auto& [seq, raw] : pending.raw) {
            const bool is_enough = pending.is_held && !expected.empty();
            if (pending.batch.empty() && !is_enough && (diverts_through == 0 || seq <= diverts_through))
                expected.push_back(seq);
        }
        RC_ASSERT(f_.begin(subscription, QueueId(8), diverts_through) == expected);
        if (expected.empty()) return;
        RC_ASSERT(f_.work(subscription).batch > pending.number);
        pending.batch = expected;
        pending.number = f_.work(subscription).batch;
        pending.diverts = diverts_through != 0;
    }

    void end(SubscriptionId subscription, uint64_t through) {
        Pending& pending = model_[subscription];
        const bool is_late = pending.number <= 1 ? pending.number == 0 : prng_.chance(1, 4);
        const bool is_held = prng_.chance(1, 4);
        f_.end(subscription, is_late ? std::max<uint64_t>(pending.number, 2) - 1 : pending.number, through,
               is_held ? ErrorCode::queue_full : ErrorCode::ok);
        if (is_late || pending.batch.empty()) return;
        for (const uint64_t seq : std::exchange(pending.batch, {})) {
            if (seq <= through) (pending.diverts ? totals_.diverted : totals_.moved) += pending.raw.erase(seq);
        }
        pending.is_held = is_held && !pending.raw.empty();
    }

    void discard(SubscriptionId subscription, uint64_t through) {
        Pending& pending = model_[subscription];
        const uint64_t count = std::erase_if(pending.raw, [&](const auto& one) {
            return one.first <= through && std::ranges::count(pending.batch, one.first) == 0;
        });
        RC_ASSERT(f_.discard(subscription, through) == count);
        totals_.discarded += count;
        pending.is_held = pending.is_held && !pending.raw.empty();
    }

    void move() {
        f_.version = f_.version.next();
        f_.apply(orders, SealQueue{});
        const QueueImageParts parts = f_.group.image_of(orders).value();
        std::string image(parts.head.text());
        for (const BodyRef& body : parts.bodies) image.append(body.size_bytes, 'x');
        constexpr size_t offset = 4096;
        f_.contents.replace(offset, image.size(), image);
        f_.group = GroupState();
        RC_ASSERT(error_of(f_.apply(orders, AdoptQueue{f_.content(image.size(), offset), f_.version})) ==
                  ErrorCode::ok);
        f_.version = f_.version.next();
        f_.apply(orders, EnsureQueue{as_topic({.fifo = fifo_}), {}, {}, f_.version});
    }

    void compare() const {
        std::set<uint64_t> live;
        for (const auto& [subscription, pending] : model_) {
            for (const auto& [seq, raw] : pending.raw) live.insert(seq);
            const TransferWork work = f_.work(subscription);
            RC_ASSERT(work.backlog.messages == pending.raw.size());
            RC_ASSERT(work.backlog.first.value == (pending.raw.empty() ? 0 : pending.raw.begin()->first));
            RC_ASSERT(work.backlog.last.value == (pending.raw.empty() ? 0 : pending.raw.rbegin()->first));
            RC_ASSERT((work.obstacle != ErrorCode::ok) == pending.is_held);
            RC_ASSERT(seqs(f_.group.batch(orders, subscription)) == pending.batch);
            RC_ASSERT(std::ranges::equal(work.raw, pending.batch, {}, {}, [&](uint64_t seq) {
                return static_cast<uint8_t>(model_.at(work.backlog.subscription).raw.at(seq));
            }));
        }
        const Transfers transfers = f_.group.transfers(orders);
        RC_ASSERT(f_.counters().live() == live.size());
        RC_ASSERT(f_.group.courier_queues().empty() == live.empty());
        RC_ASSERT(transfers.moved == totals_.moved);
        RC_ASSERT(transfers.diverted == totals_.diverted);
        RC_ASSERT(transfers.discarded == totals_.discarded);
    }

    Prng prng_;
    bool fifo_;
    TopicFixture f_;
    std::map<SubscriptionId, Pending> model_;
    Transfers totals_;
    uint64_t published_ = 0;
};

RC_GTEST_PROP(TopicProperty, each_recipient_ends_once_as_delivered_diverted_or_discarded, (uint64_t seed)) {
    TopicModel model(seed);
    const int steps = *rc::gen::resize(100, rc::gen::inRange(1, 400));
    for (int i = 0; i < steps; ++i) model.step();
}

}  // namespace
}  // namespace quern::queue::test
