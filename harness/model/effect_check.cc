// The effects of operations on a whole queue: attributes, counts and purges.
#include "harness/model/effect_check.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <queue>

#include <fmt/format.h>

namespace quern::harness {

namespace {

using LiveCounts = std::array<uint64_t, 3>;  // ready, delayed, leased

// The least and the most that a counter can add up to over partitions.
struct SumRange {
    uint64_t least = 0;
    uint64_t most = 0;

    void add_one_of(const std::vector<queue::Counters>& possible, uint64_t queue::Counters::*counter) {
        const auto [low, high] = std::ranges::minmax_element(possible, {}, counter);
        least += (*low).*counter;
        most += (*high).*counter;
    }
    bool contains(uint64_t sum) const { return sum >= least && sum <= most; }
};

// SQS counts a message that is leaving as not visible.
LiveCounts counts_as_reported(const QueueJournal::State& state, const Operation& op) {
    const uint64_t leaving = op.is_sqs() ? state.leaving : 0;
    return {state.counters.ready, state.counters.delayed - leaving, state.counters.leased + leaving};
}

// True if the partition holds no messages in this state, which is one of its journal's. A closed one keeps those that it
// had if it opens again, as after a move.
bool holds_nothing(const QueueJournal& journal, const QueueJournal::State& state) {
    if (state.open) return state.counters.live() == 0;
    return &state == &journal.states.front() || &state == &journal.states.back() ||
           std::prev(&state)->counters.live() == 0;
}

// Returns the counters that the partition had when it was last open, at this state or before.
queue::Counters last_counters(const QueueJournal& journal, const QueueJournal::State* state) {
    while (!state->open && state != journal.states.data()) --state;
    return state->counters;
}

// True if a status can have reported these counts. Partitions are asked one after the other, and one that was being
// added or removed may count as empty. A removed one keeps its totals, except at an older level. Bytes and totals have
// too many possible sums, so only their range is checked.
bool may_have_counts(const std::vector<const QueueJournal*>& partitions, const Operation& op, bool may_lose_totals) {
    using queue::Counters;
    constexpr std::array summed{&Counters::live_bytes, &Counters::sent, &Counters::received, &Counters::deleted,
                                &Counters::late_deletes_ignored};
    const LiveCounts reported{op.counters.ready, op.counters.delayed, op.counters.leased};
    std::set<LiveCounts> sums{LiveCounts{}};
    std::array<SumRange, summed.size()> ranges;
    for (const QueueJournal* journal : partitions) {
        const bool is_first = journal == partitions.front();
        const auto states = states_during(*journal, during(op));
        std::set<LiveCounts> own;
        if (!is_first && (states.empty() || states.front().at_ns >= op.invoked_ns)) own.emplace();
        std::vector<Counters> counters(own.size());
        for (const QueueJournal::State& state : states) {
            if (!state.open && (is_first || !holds_nothing(*journal, state))) continue;
            own.insert(counts_as_reported(state, op));
            counters.push_back(last_counters(*journal, &state));
            if (!state.open) counters.back().live_bytes = 0;
            if (!state.open && may_lose_totals) counters.emplace_back();
        }
        if (own.empty()) return false;
        for (size_t i = 0; i < summed.size(); ++i) ranges[i].add_one_of(counters, summed[i]);
        std::set<LiveCounts> more;
        for (const LiveCounts& a : sums) {
            for (const LiveCounts& b : own) {
                const LiveCounts sum{a[0] + b[0], a[1] + b[1], a[2] + b[2]};
                if (sum[0] <= reported[0] && sum[1] <= reported[1] && sum[2] <= reported[2]) more.insert(sum);
            }
        }
        sums = std::move(more);
    }
    for (size_t i = 0; i < summed.size(); ++i) {
        if (!op.is_sqs() && !ranges[i].contains(op.counters.*summed[i])) return false;
    }
    return sums.contains(reported);
}

// True if the partition was purged during the call, or had nothing to purge.
bool was_emptied(const QueueJournal& journal, const Operation& op) {
    if (!applied_during(journal.purges, during(op)).empty()) return true;
    const auto states = states_during(journal, during(op));
    return states.empty() || states.front().at_ns >= op.invoked_ns ||
           std::ranges::any_of(states, [&](const QueueJournal::State& state) { return holds_nothing(journal, state); });
}

}  // namespace

std::span<const QueueJournal::State> states_during(const QueueJournal& journal, Interval when) {
    const std::vector<QueueJournal::State>& states = journal.states;
    const auto first = std::ranges::lower_bound(states, when.from_ns, {}, &QueueJournal::State::at_ns);
    return {first == states.begin() ? first : first - 1,
            std::ranges::upper_bound(states, when.until_ns, {}, &QueueJournal::State::at_ns)};
}

EffectCheck::EffectCheck(const HistoryIndex& index, const std::string& name,
                         const std::vector<const QueueJournal*>& journals, const EffectOptions& options,
                         Verdict& verdict)
    : index_(index),
      name_(name),
      story_(index.queue(name)),
      timeline_(index.timeline().queue(name)),
      options_(options),
      verdict_(verdict) {
    for (const QueueJournal* journal : journals) {
        incarnations_[journal->name ? journal->name->first : journal->id].push_back(journal);
        Partition& own = partitions_[journal->id];
        own.journal = journal;
        own.claimed.resize(journal->sends.size());
        own.delivered.resize(journal->receives.size());
        for (const QueueJournal::Send& send : journal->sends) {
            const ContentHash hash = send.message.hash;
            own.sends.add(hash.whole, send);
            if (hash.without_trace != hash.whole) own.sends.add(hash.without_trace, send);
        }
        for (const QueueJournal::Receive& receive : journal->receives) {
            for (const queue::Delivery& delivery : receive.deliveries) own.receives.add(delivery.seq.value, receive);
        }
        for (const QueueJournal::Use& use : journal->uses) own.uses.add(use.receipt.seq.value, use);
        own.sends.finish();
        own.receives.finish();
        own.uses.finish();
    }
}

void EffectCheck::report(const char* invariant, const std::string& what, const Operation& op) const {
    verdict_.add(invariant, fmt::format("{}: {}", what, to_string(op)), op.returned_ns);
}

void EffectCheck::report_at(const char* invariant, const std::string& what, int64_t at_ns) const {
    verdict_.add(invariant, fmt::format("{}: {}", name_, what), at_ns);
}

EffectCheck::Partition* EffectCheck::partition(QueueId id) {
    const auto found = partitions_.find(id);
    return found == partitions_.end() ? nullptr : &found->second;
}

void EffectCheck::check(const Operation& op) {
    if (op.kind == OpKind::send) return check_send(op);
    if (op.kind == OpKind::receive && op.error == ErrorCode::over_limit) check_lease_limit(op);
    if (!op.ok()) return;
    if (op.kind == OpKind::receive) op.seen.empty() ? check_wait(op) : check_receive(op);
    if (op.kind == OpKind::status) check_status(op);
    if (op.kind == OpKind::purge) check_purge(op);
    for (const ReceiptUse& use : op.receipts) check_receipt(op, use);
    if (op.seen.empty()) return;
    if (op.seen.size() > op.messages_max) report("Q32", "more messages came than were asked for", op);
    if (const Partition* own = partition(op.at.queue)) {
        for (const SeenMessage& seen : op.seen) check_content(*own->journal, op, seen);
    }
}

void EffectCheck::finish() {
    check_were_delivered();
    Homes homes;
    std::vector<std::pair<const QueueJournal::Send*, const QueueJournal*>> unclaimed;
    for (const auto& [id, own] : partitions_) {
        const QueueJournal& journal = *own.journal;
        for (size_t i = 0; i < journal.sends.size(); ++i) {
            if (journal.sends[i].stored && !own.claimed[i]) unclaimed.emplace_back(&journal.sends[i], &journal);
        }
        for (const QueueJournal::Use& use : journal.uses) check_was_used(use);
        check_purges_were_asked(journal);
        for (const auto& [version, calls] : own.served) {
            check_attributes(journal.attributes[version], *calls.first);
            if (calls.second != calls.first) check_attributes(journal.attributes[version], *calls.second);
        }
    }
    std::ranges::stable_sort(unclaimed, {}, [](const auto& one) { return one.first->at_ns; });
    for (const auto& [send, journal] : unclaimed) check_was_sent(*journal, *send, homes);
}

void EffectCheck::note_served(Partition& partition, size_t attributes, const Operation& op) {
    auto& [first, last] = partition.served.try_emplace(attributes, &op, &op).first->second;
    if (op.returned_ns < first->returned_ns) first = &op;
    if (op.invoked_ns > last->invoked_ns) last = &op;
}

// The attributes by which a group served a call must be those that clients had set.
void EffectCheck::check_attributes(const QueueAttributes& attributes, const Operation& op) const {
    for (size_t i = 0; i < attribute_count; ++i) {
        const auto attribute = static_cast<Attribute>(i);
        const int64_t value = value_of(attributes, attribute);
        if (attribute == Attribute::partitions || timeline_.may_be(attribute, value, during(op))) continue;
        const bool is_shared = attribute == Attribute::leased_messages_max && story_.partitioned &&
                               value <= timeline_.most(attribute, during(op));
        const bool is_off = attribute == Attribute::receives_max && value == 0 &&
                            timeline_.dead_letter_queue().may_be(name_, during(op));
        if (is_shared || is_off) continue;
        report("Q32",
               fmt::format("a call was served with {} {}, which the queue did not have then", attribute_name(attribute),
                           value),
               op);
    }
}

void EffectCheck::check_status(const Operation& op) const {
    const bool good = std::ranges::any_of(incarnations_, [&](const auto& incarnation) {
        return (op.is_sqs() || incarnation.first == op.at.queue) &&
               may_have_counts(incarnation.second, op, options_.history.begins_at_older_level);
    });
    if (!good) report("Q14", "the queue had these counts at no time during the call", op);
}

void EffectCheck::check_purge(const Operation& op) const {
    const char* wrong = "an acknowledged purge is not in the log";
    for (const auto& [first, journals] : incarnations_) {
        const auto purges = applied_during(journals.front()->purges, during(op));
        if (purges.empty() || (!op.is_sqs() && first != op.at.queue)) continue;
        if (!std::ranges::all_of(journals, [&op](const QueueJournal* one) { return was_emptied(*one, op); })) {
            wrong = "an acknowledged purge has missed a partition";
            continue;
        }
        std::set<uint64_t> sums{0};
        for (const QueueJournal* journal : journals) {
            std::set<uint64_t> more = journal == journals.front() ? std::set<uint64_t>() : sums;
            for (const QueueJournal::Purge& purge : applied_during(journal->purges, during(op))) {
                for (const uint64_t sum : sums) more.insert(sum + purge.purged);
            }
            sums = std::move(more);
        }
        if (op.is_sqs() || sums.contains(op.purged)) return;
        wrong = "a purge removed another number of messages than it reports";
    }
    report("Q17", wrong, op);
}

// Each purge in a partition's log needs a call of its own. Of those that are possible, it takes the one that ends first.
void EffectCheck::check_purges_were_asked(const QueueJournal& journal) const {
    std::priority_queue<int64_t, std::vector<int64_t>, std::greater<>> ends;
    auto next = story_.purges.begin();
    const auto whole = journal.name ? partitions_.find(journal.name->first) : partitions_.end();
    for (const QueueJournal::Purge& purge : journal.purges) {
        for (; next != story_.purges.end() && (*next)->invoked_ns <= purge.at_ns; ++next) {
            if ((*next)->possible()) ends.push(index_.settled_ns(**next));
        }
        while (!ends.empty() && ends.top() < purge.at_ns) ends.pop();
        if (ends.empty()) {
            return report_at("Q10", fmt::format("queue {} was purged more often than clients asked", journal.id.value),
                             purge.at_ns);
        }
        ends.pop();
        if (!purge.sdk_call || whole == partitions_.end()) continue;
        const std::vector<QueueJournal::Purge>& fences = whole->second.journal->purges;
        const auto fence = std::ranges::find(fences, purge.sdk_call, &QueueJournal::Purge::sdk_call);
        if (fence != fences.end() && journal.id.value > fence->record_version.value) {
            report_at("Q17",
                      fmt::format("a retried purge emptied partition {}, which was added since", journal.id.value),
                      purge.at_ns);
        }
    }
}

}  // namespace quern::harness
