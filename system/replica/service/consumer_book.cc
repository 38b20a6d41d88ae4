#include "system/replica/service/consumer_book.h"

namespace quern::replica {

namespace {

constexpr Duration gone_after = Duration::seconds(60);
constexpr Duration rate_window = Duration::seconds(5);
constexpr size_t swept_max = 256;
constexpr size_t leases_swept_max = 20'000;

}  // namespace

ConsumerBook::Number ConsumerBook::asked(GroupId group, QueueId queue, UserId user, std::string_view name,
                                         Instant now) {
    if (name.empty()) return 0;
    auto place = index_.find(KeyOrder::View{queue, name});
    if (place == index_.end()) {
        const size_t held = of_user_.contains(user) ? of_user_.at(user) : 0;
        if (held >= consumers_max - consumers_.size()) return 0;
        while (++last_ == 0 || consumers_.contains(last_)) continue;
        ++of_user_[user];
        place = index_.emplace(Key{queue, name}, last_).first;
        consumers_.emplace(last_, Consumer{place, group, user});
    }
    Consumer& consumer = consumers_.at(place->second);
    consumer.group = group;  // the queue may have moved
    consumer.asked = now;
    return place->second;
}

void ConsumerBook::waits(Number number, Instant until) {
    const auto found = consumers_.find(number);
    if (found != consumers_.end()) found->second.waits_until = until;
}

void ConsumerBook::leased(Number number, const std::vector<queue::Delivery>& deliveries,
                          const queue::GroupState& state) {
    const auto found = consumers_.find(number);
    if (found == consumers_.end()) return;
    Consumer& consumer = found->second;
    // So each lease is looked up about once.
    if (consumer.leases.size() >= 4 * consumer.standing + 64) drop_ended(consumer, &state);
    if (leases_ + deliveries.size() > leases_max) return;
    for (const queue::Delivery& delivery : deliveries) consumer.leases.push_back({delivery.seq, delivery.epoch});
    leases_ += deliveries.size();
}

void ConsumerBook::turn_window(Consumer& consumer, Instant now) {
    const int64_t windows = (now - consumer.window_begun).ns / rate_window.ns;
    if (windows == 0) return;
    consumer.deleted = {windows == 1 ? consumer.deleted[1] : 0, 0};
    consumer.window_begun = consumer.window_begun + rate_window * windows;
}

void ConsumerBook::deleted(Number number, size_t count, Instant now) {
    const auto found = consumers_.find(number);
    if (found == consumers_.end()) return;
    turn_window(found->second, now);
    found->second.deleted[1] += count;
}

void ConsumerBook::drop_ended(Consumer& consumer, const queue::GroupState* state) {
    const QueueId queue = consumer.place->first.first;
    leases_ -= std::erase_if(consumer.leases, [&](const Lease& lease) {
        return state == nullptr || !state->lease_begun({queue, lease.seq, lease.epoch});
    });
    consumer.standing = consumer.leases.size();
    if (consumer.leases.capacity() > 8 * consumer.standing + 128) consumer.leases.shrink_to_fit();
}

void ConsumerBook::sweep(Instant now, const std::function<Led(GroupId, QueueId)>& led) {
    auto next = consumers_.upper_bound(swept_);
    for (size_t seen = 0, leases = 0; next != consumers_.end() && seen < swept_max && leases < leases_swept_max;
         ++seen) {
        swept_ = next->first;
        Consumer& consumer = next->second;
        const auto [state, has_parked_polls] = led(consumer.group, consumer.place->first.first);
        if (has_parked_polls && now < consumer.waits_until) consumer.asked = now;
        const bool has_left = state == nullptr || now - consumer.asked > gone_after;
        if (has_left || leases_ > leases_max / 2) {
            leases += consumer.leases.size();
            drop_ended(consumer, state);
        }
        if (!has_left || !consumer.leases.empty()) {
            ++next;
            continue;
        }
        if (--of_user_.at(consumer.user) == 0) of_user_.erase(consumer.user);
        index_.erase(consumer.place);
        next = consumers_.erase(next);
    }
    if (next == consumers_.end()) swept_ = 0;
}

size_t ConsumerBook::count(QueueId queue, Instant now) const {
    size_t count = 0;
    for (auto one = index_.lower_bound(KeyOrder::View{queue, ""}); one != index_.end() && one->first.first == queue;
         ++one) {
        const Consumer& consumer = consumers_.at(one->second);
        count += now - consumer.asked <= gone_after || !consumer.leases.empty() ? 1 : 0;
    }
    return count;
}

std::vector<metadata::ConsumerReport> ConsumerBook::list(QueueId queue, const queue::GroupState& state, Instant now,
                                                         ClusterTime time) {
    std::vector<metadata::ConsumerReport> reports;
    for (auto one = index_.lower_bound(KeyOrder::View{queue, ""}); one != index_.end() && one->first.first == queue;
         ++one) {
        Consumer& consumer = consumers_.at(one->second);
        drop_ended(consumer, &state);
        turn_window(consumer, now);
        metadata::ConsumerReport& report = reports.emplace_back();
        report.name = one->first.second;
        report.leases = std::ssize(consumer.leases);
        if (!consumer.leases.empty()) {
            const Lease& oldest = consumer.leases.front();
            report.oldest_lease_ms =
                std::max<int64_t>(time.ms - state.lease_begun({queue, oldest.seq, oldest.epoch})->ms, 1);
        }
        report.deleted_per_second = static_cast<int64_t>(consumer.deleted[0]) * 1000 / rate_window.to_milliseconds();
        report.silent_ms = (now - consumer.asked).to_milliseconds();
    }
    std::ranges::stable_sort(reports, std::greater<>(), &metadata::ConsumerReport::oldest_lease_ms);
    reports.resize(std::min(reports.size(), metadata::observed_consumers_max));
    return reports;
}

}  // namespace quern::replica
