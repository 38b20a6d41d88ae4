#include "harness/consumer/matcher.h"

#include <algorithm>

namespace quern::harness::consumer {

namespace {

constexpr size_t seen_events_max = 10'000;

// Returns the index of the first entry that the rule applies to.
std::optional<size_t> matching_entry(const Rule& rule, const Event& event) {
    if (rule.event != event.kind || rule.point != event.point) return std::nullopt;
    if (rule.event != EventKind::point && rule.phase != event.phase) return std::nullopt;
    if ((!rule.command.empty() && rule.command != event.command) || (rule.nth != 0 && rule.nth != event.nth))
        return std::nullopt;
    const bool fails_call = rule.action.kind == ActionKind::drop || rule.action.kind == ActionKind::error;
    if (event.by_producer && (!fails_call || rule.message.queue.empty())) return std::nullopt;
    if (rule.action.entry_only && !event.batch) return std::nullopt;
    // If an earlier entry failed while later ones commit, no consumer could restore the order.
    const bool only_last = rule.action.entry_only && is_sending(event.kind) && !event.entries.empty() &&
                           event.entries[0].message.queue.ends_with(".fifo");
    const size_t first = only_last ? event.entries.size() - 1 : 0;
    if (rule.message.queue.empty() && rule.delivery == 0) return first;
    for (size_t i = first; i < event.entries.size(); ++i) {
        const EventEntry& entry = event.entries[i];
        if (!rule.message.queue.empty() && rule.message.queue != entry.message.queue) continue;
        if (rule.message.number != 0 && rule.message.number != entry.message.number) continue;
        if (rule.delivery == 0 || rule.delivery == entry.delivery) return i;
    }
    return std::nullopt;
}

bool is_poll(const Event& event) { return event.kind == EventKind::receive && event.phase == Phase::before; }

}  // namespace

Matcher::Matcher(std::vector<Rule> rules) : rules_(std::move(rules)), used_(rules_.size()), fired_(rules_.size()) {}

void Matcher::add(const std::vector<Rule>& rules) {
    rules_.insert(rules_.end(), rules.begin(), rules.end());
    used_.resize(rules_.size());
    fired_.resize(rules_.size());
}

std::optional<Match> Matcher::match(const Event& event) {
    record(event);
    for (size_t i = 0; i < rules_.size(); ++i) {
        const std::optional<size_t> entry = used_[i] ? std::nullopt : matching_entry(rules_[i], event);
        if (!entry) continue;
        used_[i] = true;
        fired_[i] = true;
        return Match{i, *entry, rules_[i].action};
    }
    return std::nullopt;
}

void Matcher::retract(size_t rule) { fired_.at(rule) = false; }

void Matcher::restore(size_t rule) { fired_.at(rule) = true; }

void Matcher::record(const Event& event) {
    const bool repeats = is_poll(event) || (event.kind == EventKind::dependency && event.entries.empty());
    const auto is_same = [&event](const Event& other) {
        return other.kind == event.kind && other.phase == event.phase && other.worker == event.worker &&
               other.entries == event.entries && other.point == event.point && other.command == event.command;
    };
    if (seen_.size() == seen_events_max || (repeats && std::ranges::any_of(seen_, is_same))) return;
    seen_.push_back(event);
}

}  // namespace quern::harness::consumer
