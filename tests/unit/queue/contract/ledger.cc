#include "tests/unit/queue/contract/ledger.h"

#include <algorithm>

#include "tests/unit/queue/model.h"

namespace quern::queue::contract {

bool Account::is_blocked(MessageSeq seq) const {
    if (!attributes.fifo) return false;
    const std::string_view group = live.at(seq).label.group;
    for (auto earlier = live.begin(); earlier->first < seq; ++earlier) {
        if (earlier->second.label.group == group && !earlier->second.dead) return true;
    }
    return false;
}

bool Account::is_available(MessageSeq seq) const {
    const Copy& copy = live.at(seq);
    return is_ready(copy) && !is_overdue(copy) && !is_blocked(seq);
}

bool Account::can_deliver() const {
    if ((attributes.paused & receives_paused) != 0 || leases() >= attributes.leased_messages_max) return false;
    for (const auto& [seq, copy] : live) {
        if (is_available(seq)) return true;
    }
    return false;
}

uint64_t Account::leases() const {
    uint64_t count = 0;
    for (const auto& [seq, copy] : live) count += is_leased(copy) ? 1 : 0;
    return count;
}

Usage Account::usage() const {
    Usage sum;
    for (const auto& [seq, copy] : live) sum += {1, copy.content.size()};
    return sum;
}

bool Account::fits(Usage usage) const {
    return (attributes.queue_messages_max == 0 || usage.messages <= attributes.queue_messages_max) &&
           (attributes.queue_bytes_max == 0 || usage.bytes <= attributes.queue_bytes_max);
}

Copy* Account::find(MessageSeq seq) {
    const auto found = live.find(seq);
    return found == live.end() ? nullptr : &found->second;
}

void Account::require(bool holds, Rule rule, MessageSeq seq, const char* otherwise) const {
    if (holds) return;
    std::string text = name + (seq ? ", message " + std::to_string(seq.value) : "") + ": " + otherwise;
    if (left.contains(seq)) text += std::string(" (it has left as ") + name_of(left.at(seq)) + ")";
    throw Violation{rule, text};
}

namespace {

void check_state(const Account& account, MessageSeq seq, const Copy& copy) {
    const MessageState state = account.is_leased(copy)  ? MessageState::leased
                               : account.is_ready(copy) ? MessageState::ready
                                                        : MessageState::delayed;
    account.require(copy.seen == state, Rule::true_counts, seq, "it is shown in the wrong state");
    account.require(!account.must_expire(copy), Rule::limits, seq, "it outlives its retention");
}

void check_counts(const Account& account, const View& view) {
    Counters expected = account.totals;
    uint64_t leaving = 0;
    for (const auto& [seq, copy] : account.live) {
        ++(copy.seen == MessageState::ready    ? expected.ready
           : copy.seen == MessageState::leased ? expected.leased
                                               : expected.delayed);
        expected.live_bytes += copy.content.size();
        leaving += copy.is_leaving() ? 1 : 0;
    }
    if (!account.swept && view.counters.live() == expected.live() && view.counters.ready < expected.ready &&
        view.counters.leased >= expected.leased && view.counters.delayed >= expected.delayed) {
        expected.ready = view.counters.ready;
        expected.leased = view.counters.leased;
        expected.delayed = view.counters.delayed;
    }
    if (view.counters != expected) {
        throw Violation{Rule::true_counts, account.name + " counts " + test::describe(view.counters) + " instead of " +
                                               test::describe(expected)};
    }
    account.require(view.transfers.leaving == leaving, Rule::true_counts, {}, "the count of leaving messages is wrong");
    account.require(view.transfers.moved == account.moved, Rule::true_counts, {}, "the count of moved ones is wrong");
}

// Names the rule that is broken if a message has disappeared that was not dropped and must not expire.
void refuse_expiry(const Account& account, MessageSeq seq) {
    const Copy& copy = account.live.at(seq);
    account.require(account.is_overdue(copy), Rule::no_loss, seq, "it has disappeared");
    account.require(!copy.is_leaving(), Rule::leaving_messages_do_not_expire, seq,
                    "it expired on its way to another queue");
    account.require(false, Rule::fifo_lease_outlasts_retention, seq, "it expired under a lease of a FIFO queue");
}

void check_drop(const Account& account, MessageSeq seq) {
    const Copy& copy = account.live.at(seq);
    account.require(account.attributes.overflow == Overflow::drop_oldest, Rule::no_loss, seq, "it was dropped");
    account.require(account.intake != Account::Intake::carried, Rule::transfers_do_not_evict, seq,
                    "it was dropped to make room for a transfer");
    account.require(!copy.in_batch, Rule::transfers_do_not_evict, seq, "it was dropped in transit");
    account.require(!account.is_leased(copy), Rule::no_loss, seq, "it was dropped under a lease");
    account.require(account.live.size() + account.expiring.size() > 1, Rule::no_loss, seq,
                    "the queue's last message was dropped");
}

// `newest` was the newest of the messages that have just been dropped.
void check_survivors(const Account& account, MessageSeq newest, uint64_t its_bytes) {
    Usage with_it = account.usage();
    with_it += {1, its_bytes};
    account.require(!account.fits(with_it) || !account.expiring.empty(), Rule::no_loss, newest,
                    "it was dropped although there was room");
    for (const auto& [seq, copy] : account.live) {
        // The excess may be dropped before a lease is found to have ended.
        const bool was_leased = copy.leased_until > account.observed || (account.leases_lag && copy.receives > 0);
        const bool is_spared = copy.in_batch || was_leased;
        account.require(seq > newest || is_spared, Rule::oldest_is_dropped, newest, "an older one was kept");
    }
}

}  // namespace

Ledger::~Ledger() {
    for (const FeatureSet features : features_) coverage_.add_message(features);
}

void Ledger::created(QueueId queue, const std::string& name, const Attributes& attributes) {
    accounts_[queue].name = name;
    accounts_[queue].attributes = attributes;
}

void Ledger::configured(QueueId queue, const Attributes& attributes) {
    Account& account = accounts_.at(queue);
    if (attributes != account.attributes) touch(account, Feature::attribute_change);
    account.attributes = attributes;
}

void Ledger::purged(QueueId queue, const PurgeReply& reply) {
    Account& account = accounts_.at(queue);
    const bool is_true =
        reply.purged >= account.live.size() && reply.purged <= account.live.size() + account.expiring.size();
    account.require(is_true, Rule::true_counts, {}, "the purge reports a wrong count");
    touch(account, Feature::purge);
    while (!account.live.empty()) leave(account, account.live.begin()->first, Departure::purged);
    account.deduplication_ids.clear();
}

void Ledger::dropped(QueueId queue) {
    Account& account = accounts_.at(queue);
    touch(account, Feature::queue_deletion);
    while (!account.live.empty()) leave(account, account.live.begin()->first, Departure::queue_deleted);
    accounts_.erase(queue);
}

void Ledger::observe(QueueId queue, const View& view) {
    Account& account = accounts_.at(queue);
    account.leases_lag = !account.swept || !view.swept;
    account.swept = view.swept;
    // A longer retention brings back what no sweep has reached.
    for (size_t i = 0; !account.expiring.empty() && i < view.messages.size(); ++i) {
        account.live.insert(account.expiring.extract(view.messages[i].message.seq));
    }
    std::vector<MessageSeq> missing;
    auto next = account.live.begin();
    for (size_t i = 0; i < view.messages.size(); ++i) {
        const Delivery& shown = view.messages[i].message;
        for (; next != account.live.end() && next->first < shown.seq; ++next) missing.push_back(next->first);
        if (next == account.live.end() || next->first != shown.seq) {
            const bool was_deleted = account.left.contains(shown.seq) && account.left[shown.seq] == Departure::deleted;
            account.require(false, was_deleted ? Rule::deleted_stays_deleted : Rule::no_duplicates, shown.seq,
                            "the queue holds a message that it should not have");
        }
        Copy& copy = (next++)->second;
        copy.seen = view.messages[i].state;
        account.require(view.contents[i] == copy.content && shown.sent == copy.sent, Rule::no_loss, shown.seq,
                        "its content or send time has changed");
    }
    for (; next != account.live.end(); ++next) missing.push_back(next->first);
    if (!missing.empty()) explain_departures(account, missing, view.counters);
    if (!account.expiring.empty()) count_expired(account, view.counters);

    if (account.intake != Account::Intake::nothing) {
        const bool is_exempt = account.live.size() == 1 && account.live.begin()->second.oversized;
        account.require(account.fits(account.usage()) || is_exempt, Rule::limits, {}, "it exceeds its size limit");
        account.intake = Account::Intake::nothing;
    }
    for (const auto& [seq, copy] : account.live) {
        check_state(account, seq, copy);
        if (account.is_overdue(copy)) touch(copy, Feature::retention);
    }
    if (account.expiring.empty()) check_counts(account, view);
    account.observed = account.time;
    check_redrive(account, view.transfers);
    account.require(view.has_ready || !account.swept || !account.can_deliver(), Rule::nothing_stranded, {},
                    "a long poll would keep waiting although a message is available");
}

// No request has removed these messages. The counters say why they left, and the contract must allow that reason.
void Ledger::explain_departures(Account& account, const std::vector<MessageSeq>& missing, const Counters& counters) {
    std::vector<MessageSeq> others;
    for (const MessageSeq seq : missing) {
        if (account.must_expire(account.live.at(seq))) {
            touch(account.live.at(seq), Feature::retention);
            account.expiring.insert(account.live.extract(seq));
        } else {
            others.push_back(seq);
        }
    }
    if (others.empty()) return;
    if (account.totals.dropped + others.size() > counters.dropped) refuse_expiry(account, others.front());
    touch(account, Feature::drop_oldest);
    const uint64_t newest_bytes = account.live.at(others.back()).content.size();
    for (const MessageSeq seq : others) {
        check_drop(account, seq);
        leave(account, seq, Departure::dropped);
    }
    check_survivors(account, others.back(), newest_bytes);
}

void Ledger::count_expired(Account& account, const Counters& counters) {
    if (counters.live() > account.live.size()) {
        account.counts_lag = true;
        return account.require(!account.swept, Rule::true_counts, {}, "it counts expired messages as live");
    }
    for (const auto& [seq, copy] : account.expiring) {
        // While it waited for the sweep, a request may have removed it.
        const Departure departure = !account.counts_lag                         ? Departure::expired
                                    : account.totals.purged < counters.purged   ? Departure::purged
                                    : account.totals.deleted < counters.deleted ? Departure::deleted
                                    : account.totals.dropped < counters.dropped ? Departure::dropped
                                                                                : Departure::expired;
        leave(account, seq, departure);
    }
    account.expiring.clear();
    account.counts_lag = false;
}

std::vector<ClusterTime> Ledger::boundaries(ClusterTime now) const {
    std::vector<ClusterTime> times;
    for (const auto& [id, account] : accounts_) {
        for (const auto& [seq, copy] : account.live) {
            times.insert(times.end(),
                         {copy.due, copy.leased_until, copy.sent.plus_ms(account.attributes.retention_ms)});
        }
        for (const Account::DeduplicationId& known : account.deduplication_ids) times.push_back(known.expires);
        for (const auto& [hash, attempt] : account.attempts) times.push_back(attempt.expires);
    }
    std::erase_if(times, [now](ClusterTime time) { return time <= now; });
    std::sort(times.begin(), times.end());
    times.erase(std::unique(times.begin(), times.end()), times.end());
    return times;
}

size_t Ledger::live_count() const {
    size_t count = 0;
    for (const auto& [id, account] : accounts_) count += account.live.size();
    return count;
}

void Ledger::touch(const Account& account, Feature feature) {
    for (const auto& [seq, copy] : account.live) touch(copy, feature);
}

Copy& Ledger::append(Account& account, size_t message, const SendEntry& entry, int64_t delay_ms) {
    Copy& copy = account.live[MessageSeq(++account.totals.sent)];
    copy.message = message;
    copy.content = as_text(entry.content);
    copy.label = decode_label(entry.content, entry.label_bytes).value();
    copy.priority_at_least = std::min<uint8_t>(copy.label.priority, account.attributes.priority_levels - 1);
    copy.sent = account.time;
    copy.due = account.time.plus_ms(delay_ms);
    if (account.attributes.fifo) touch(copy, Feature::fifo);
    if (!account.attributes.fifo && !copy.label.group.empty()) touch(copy, Feature::tenant);
    if (copy.label.priority > 0) touch(copy, Feature::priority);
    if (delay_ms > 0) touch(copy, Feature::delay);
    return copy;
}

void Ledger::leave(Account& account, MessageSeq seq, Departure departure) {
    ++(departure == Departure::expired   ? account.totals.expired
       : departure == Departure::dropped ? account.totals.dropped
       : departure == Departure::purged  ? account.totals.purged
                                         : account.totals.deleted);
    account.live.erase(seq);
    account.left[seq] = departure;
    coverage_.add_departure(departure);
}

}  // namespace quern::queue::contract
