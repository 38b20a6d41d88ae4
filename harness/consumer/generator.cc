#include "harness/consumer/generator.h"

#include <algorithm>
#include <iterator>
#include <set>

#include <fmt/format.h>

#include "system/base/assert.h"
#include "system/base/prng.h"

namespace quern::harness::consumer {

namespace {

constexpr size_t fixed_points_max = 8;  // further points are left to the seeds
constexpr uint64_t random_rules_max = 4;
// A signal cannot be aimed at a faster handler.
constexpr Duration signalled_handling_min = Duration::milliseconds(20);

struct FaultPattern {
    const char* name;
    uint32_t weight;
    const char* rule;
};

// Errors that outlast the SDK's retries cost real seconds of backoff, so seeds seldom choose them.
constexpr FaultPattern common_patterns[] = {
    {"crash-before-delete", 6, "on delete before: kill"},
    {"crash-after-delete", 4, "on delete after: kill"},
    {"lease-expires", 6, "on receive after: expire"},
    {"overlapping-deliveries", 6, "on receive after: overlap"},
    {"failed-send-entry", 4, "on send before: error scope=entry"},
    {"failed-publish-entry", 4, "on publish before: error scope=entry"},
    {"poll-error", 1, "on receive before: error attempts=all"},
};
constexpr FaultPattern other_patterns[] = {
    {"crash-before-send", 3, "on send before: kill"},
    {"crash-after-send", 3, "on send after: kill"},
    {"crash-before-publish", 3, "on publish before: kill"},
    {"crash-after-publish", 3, "on publish after: kill"},
    {"shutdown", 3, "on receive after: term"},
    {"failed-delete-entry", 2, "on delete before: error scope=entry"},
    {"send-error", 1, "on send before: error attempts=all"},
    {"lost-send-response", 1, "on send after: drop attempts=all"},
    {"publish-error", 1, "on publish before: error attempts=all"},
    {"lost-publish-response", 1, "on publish after: drop attempts=all"},
    {"delete-error", 1, "on delete before: error code=throttled attempts=all"},
    {"lost-delete-response", 1, "on delete after: drop attempts=all"},
    {"visibility-change-error", 1, "on change_visibility before: error attempts=all"},
    {"leader-crash", 1, "on receive after: fault kill a=@leader for=2s"},
    {"", 2, "on receive after: kill"},
    {"", 1, "on receive after: drop"},
    {"", 1, "on receive before: error code=throttled"},
    {"", 1, "on receive after: fault partition a=@leader b=@others for=2s"},
    {"", 2, "on delete before: expire"},
    {"", 1, "on delete before: term"},
    {"", 1, "on delete before: drop"},
    {"", 1, "on delete before: fault kill a=@leader for=2s"},
    {"", 1, "on send before: term"},
    {"", 1, "on send after: drop"},
    {"", 1, "on publish before: term"},
    {"", 1, "on publish after: drop"},
    {"", 1, "on change_visibility before: kill"},
    {"", 1, "on change_visibility before: expire"},
    {"", 1, "on change_visibility before: error scope=entry"},
};

Rule rule_of(const FaultPattern& pattern) {
    const Result<Rule> rule = parse_rule(pattern.rule);
    QUERN_ASSERT(rule.has_value());
    return *rule;
}

bool is_poll_rule(const Rule& rule) { return rule.event == EventKind::receive && rule.phase == Phase::before; }

bool is_fifo(const RunResult& run, const std::string& queue) {
    return std::ranges::any_of(run.queues, [&](const QueueFacts& facts) { return facts.name == queue && facts.fifo; });
}

// Returns how many deliveries a message of the queue needed until it was deleted; 0 if no worker received from it.
// Deliveries beyond the queue's limit come from its dead-letter queue, and do not count.
uint32_t deliveries_needed(const RunResult& run, const QueueFacts& queue) {
    uint32_t needed = 0;
    for (const Event& event : run.events) {
        for (const EventEntry& entry : event.entries) {
            if (entry.message.queue != queue.name || entry.delivery == 0 || entry.delivery > queue.deliveries_max)
                continue;
            needed = std::max(needed, event.kind == EventKind::remove ? entry.delivery : 1);
        }
    }
    return needed;
}

std::vector<std::string> point_names(const RunResult& run) {
    std::vector<std::string> names;
    for (const Event& event : run.events) {
        if (event.kind == EventKind::point && is_point_name(event.point) && std::ranges::count(names, event.point) == 0)
            names.push_back(event.point);
    }
    return names;
}

// Returns the pattern once for each message that it could have hit in the run.
std::vector<Rule> keyed_rules(const RunResult& run, const Rule& pattern) {
    std::vector<Rule> rules;
    std::set<MessageName> keyed;
    for (const Event& event : run.events) {
        if (event.kind != pattern.event || event.point != pattern.point || event.by_producer) continue;
        if (event.kind != EventKind::point && event.phase != pattern.phase) continue;
        if (pattern.action.entry_only && !event.batch) continue;
        if (is_poll_rule(pattern)) return {pattern};
        const bool needs_no_lease = pattern.action.kind == ActionKind::kill;
        if (event.entries.empty() && needs_no_lease && keyed.emplace().second) rules.push_back(pattern);
        for (const EventEntry& entry : event.entries) {
            const bool reorders = pattern.action.entry_only && is_sending(event.kind) &&
                                  &entry != &event.entries.back() && entry.message.queue.ends_with(".fifo");
            if (reorders || !keyed.insert(entry.message).second) continue;
            Rule& rule = rules.emplace_back(pattern);
            rule.message = entry.message;
            rule.delivery = is_sending(event.kind) ? 0 : entry.delivery;
        }
    }
    return rules;
}

}  // namespace

Generator::Generator(Scenario base, const RunResult& fault_free, bool hangs) : base_(std::move(base)), hangs_(hangs) {
    for (const Event& event : fault_free.events) workers_ = std::max(workers_, event.worker);
    workers_ = std::max(workers_, base_.workers);
    for (const QueueFacts& queue : fault_free.queues) {
        const uint32_t needed = deliveries_needed(fault_free, queue);
        if (queue.deliveries_max == 0 || needed == 0) continue;
        const uint32_t spare = queue.deliveries_max - std::min(needed, queue.deliveries_max);
        if (spare < spare_deliveries_) tightest_queue_ = queue.name;
        spare_deliveries_ = std::min(spare_deliveries_, spare);
    }
    for (const FaultPattern& each : common_patterns) add_family(fault_free, each.name, each.weight, rule_of(each));
    DependencyFaults at_calls = dependency_faults(fault_free.events);
    calls_left_out_ = at_calls.calls_left_out;
    for (Family& family : at_calls.families) {
        if (family.rules[0].action.kind != ActionKind::overlap || workers_ > 1) families_.push_back(std::move(family));
    }
    for (const std::string& variable : base_.dependencies) {
        if (std::ranges::count(fault_free.events, variable, &Event::point) == 0)
            unused_dependencies_.push_back(variable);
    }
    add_signals(fault_free);
    add_producer_faults(fault_free);
    size_t points = 0;
    for (const std::string& point : point_names(fault_free)) {
        const bool named = ++points <= fixed_points_max;
        for (const ActionKind kind : {ActionKind::kill, ActionKind::expire, ActionKind::overlap, ActionKind::error}) {
            if (kind == ActionKind::error && !base_.test.empty()) continue;  // a point in C++ cannot fail
            const std::string_view verb = kind == ActionKind::kill ? "crash" : action_name(kind);
            add_family(fault_free, named ? fmt::format("{}-at-{}", verb, point) : "", 3,
                       {.event = EventKind::point, .point = point, .action = {.kind = kind}});
        }
    }
    for (const FaultPattern& each : other_patterns) add_family(fault_free, each.name, each.weight, rule_of(each));
    add_optional_faults(fault_free);
    if (fault_free.has_event_source) remove_faults_of_event_source(fault_free);
}

// A function never sees a poll. And since it ends before its lease does, a FIFO queue never gives its group to two.
void Generator::remove_faults_of_event_source(const RunResult& fault_free) {
    const auto cannot_happen = [&fault_free](const Rule& rule) {
        const bool pauses = rule.action.kind == ActionKind::expire || rule.action.kind == ActionKind::overlap;
        return is_poll_rule(rule) || (pauses && is_fifo(fault_free, rule.message.queue));
    };
    for (Family& family : families_) std::erase_if(family.rules, cannot_happen);
    std::erase_if(families_, [](const Family& family) { return family.rules.empty(); });
}

void Generator::add_signals(const RunResult& fault_free) {
    has_slow_handler_ = fault_free.handling >= signalled_handling_min;
    if (!has_slow_handler_) return;
    for (const int64_t quarters : {2, 1, 3}) {
        const Duration delay = Duration::milliseconds(fault_free.handling.to_milliseconds() * quarters / 4);
        for (const ActionKind kind : {ActionKind::term, ActionKind::kill}) {
            const char* name = kind == ActionKind::term ? "shutdown-in-handler" : "crash-in-handler";
            add_family(fault_free, quarters == 2 ? name : "", 2,
                       {.phase = Phase::after, .action = {.kind = kind, .delay = delay}});
        }
    }
}

// These aim at the first send, so that a producer that starts again has sent nothing yet. Seeds do not use them.
void Generator::add_producer_faults(const RunResult& fault_free) {
    const auto add = [&](const char* name, Phase phase, const Action& action) {
        const auto send = std::ranges::find_if(fault_free.events, [&action](const Event& event) {
            return event.by_producer && !event.entries.empty() && (event.batch || !action.entry_only);
        });
        if (send == fault_free.events.end()) return;
        const Rule rule{.event = send->kind, .message = send->entries.back().message, .phase = phase, .action = action};
        families_.push_back({name, 0, {rule}});
    };
    add("producer-failed-entry", Phase::before, {.kind = ActionKind::error, .entry_only = true});
    add("producer-send-error", Phase::before, {.kind = ActionKind::error, .all_attempts = true});
    if (base_.duplicates) add("producer-lost-response", Phase::after, {.kind = ActionKind::drop, .all_attempts = true});
}

void Generator::add_optional_faults(const RunResult& fault_free) {
    if (base_.duplicates) {
        // A FIFO queue would drop the copy itself.
        const auto is_not_repeatable = [&](const Rule& rule) {
            return is_fifo(fault_free, rule.message.queue) ||
                   std::ranges::count(base_.messages, rule.message, &InputMessage::name) == 0;
        };
        std::vector<Rule> rules =
            keyed_rules(fault_free, {.phase = Phase::after, .action = {.kind = ActionKind::duplicate}});
        std::erase_if(rules, is_not_repeatable);
        if (!rules.empty()) families_.insert(families_.begin(), {"repeated-input", 4, std::move(rules)});
    }
    if (!hangs_) return;
    // Each costs a timeout in real time, so seeds do not use them.
    add_family(fault_free, "hung-poll", 0, {.action = {.kind = ActionKind::hang}});
    for (const std::string& variable : base_.dependencies) {
        if (std::ranges::count(unused_dependencies_, variable) > 0) continue;
        families_.push_back(
            {"hung-" + variable,
             0,
             {{.event = EventKind::dependency, .point = variable, .action = {.kind = ActionKind::hang}}}});
    }
}

void Generator::add_family(const RunResult& fault_free, std::string name, uint32_t weight, const Rule& pattern) {
    if (pattern.action.kind == ActionKind::overlap && workers_ < 2) return;
    std::vector<Rule> rules = keyed_rules(fault_free, pattern);
    if (!rules.empty()) families_.push_back({std::move(name), weight, std::move(rules)});
}

bool Generator::has(EventKind kind) const {
    return std::ranges::any_of(families_, [kind](const Family& family) {
        return family.rules[0].event == kind && family.weight > 0 && !is_poll_rule(family.rules[0]);
    });
}

bool Generator::has_deliveries() const { return has(EventKind::receive); }

std::vector<Scenario> Generator::fixed() const {
    std::vector<Scenario> scenarios;
    for (const Family& family : families_) {
        const Rule& rule = family.rules.front();
        if (family.name.empty() || (spare_deliveries_ == 0 && !is_poll_rule(rule))) continue;
        Scenario& scenario = scenarios.emplace_back(base_);
        scenario.name = family.name;
        // A poll loop that an error has ended goes unnoticed while another worker drains the queue. The first polls
        // come before any delivery, so they cost none.
        scenario.rules.assign(is_poll_rule(rule) && rule.action.kind == ActionKind::error ? workers_ : 1, rule);
    }
    // Where a delayed signal lands depends on the machine's load. If a fault at a call finds the same bug, it must come
    // first, since it gives the same report every time and a scenario that always reproduces.
    const auto is_exact = [](const Scenario& scenario) { return scenario.rules[0].action.delay == Duration::zero(); };
    const auto signals = std::stable_partition(scenarios.begin(), scenarios.end(), is_exact);
    // Dependencies make the list long. Crashes come first, because they find the most and take the least time.
    const auto crashes = [](const Scenario& scenario) { return scenario.rules[0].action.kind == ActionKind::kill; };
    if (!base_.dependencies.empty()) std::stable_partition(scenarios.begin(), signals, crashes);
    return scenarios;
}

Scenario Generator::random(uint64_t seed) const {
    Prng prng(seed);
    Scenario scenario = base_;
    scenario.name = fmt::format("seed-{}", seed);
    scenario.seed = seed;
    scenario.delivery = seed % 2 == 0 ? Delivery::concurrent : Delivery::serial;
    std::vector<const Family*> urn;
    for (const Family& family : families_) {
        if (spare_deliveries_ > 0 || is_poll_rule(family.rules[0])) urn.insert(urn.end(), family.weight, &family);
    }
    const uint64_t count = prng.between(1, std::clamp<uint64_t>(spare_deliveries_, 1, random_rules_max));
    while (!urn.empty() && scenario.rules.size() < count) {
        const Family& family = *urn[prng.below(urn.size())];
        Rule& rule = scenario.rules.emplace_back(family.rules[prng.below(family.rules.size())]);
        rule.delivery = 0;  // another rule may use up a delivery first
    }
    return scenario;
}

std::vector<std::string> Generator::gaps() const {
    if (spare_deliveries_ == 0) {
        return {
            fmt::format("Not tried: faults other than poll errors, which could move a message of {} to its dead-letter "
                        "queue. Raise its maximum number of receives to test more.",
                        tightest_queue_)};
    }
    std::vector<std::string> gaps;
    if (workers_ < 2) gaps.emplace_back("Not tried: overlapping deliveries, which need two workers.");
    if (!has(EventKind::remove))
        gaps.emplace_back("Not tried: faults at deletes, because no worker deleted a message.");
    if (!has(EventKind::send) && !has(EventKind::publish))
        gaps.emplace_back("Not tried: faults at sends, because no worker sent a message.");
    if (base_.test.empty()) {
        std::ranges::move(process_gaps(), std::back_inserter(gaps));
    } else if (!has(EventKind::point)) {
        gaps.emplace_back("Not tried: faults inside the handler, because it has no points.");
    }
    return gaps;
}

// The faults that only `quern-sim test` has.
std::vector<std::string> Generator::process_gaps() const {
    std::vector<std::string> gaps;
    gaps.reserve(unused_dependencies_.size());
    for (const std::string& variable : unused_dependencies_)
        gaps.push_back(
            fmt::format("Not tried: faults at {}, because no worker called it after its first poll.", variable));
    if (calls_left_out_ > 0) {
        gaps.push_back(fmt::format("Not tried, except by random scenarios: faults at {} further calls to dependencies.",
                                   calls_left_out_));
    }
    if (base_.dependencies.empty())
        gaps.emplace_back("Not tried: faults at database and HTTP calls. Name their variables with --dependency.");
    if (!has_slow_handler_)
        gaps.emplace_back("Not tried: signals in the middle of the handler, because it is too fast to aim at.");
    if (!base_.duplicates) {
        gaps.emplace_back("Not tried: an input that is sent twice. If your producers may do that, add --duplicates.");
    } else if (std::ranges::count(families_, "repeated-input", &Family::name) == 0) {
        gaps.emplace_back("Not tried: repeating a message of --send, which needs one for a standard queue.");
    }
    if (!hangs_)
        gaps.emplace_back("Not tried: calls that hang, which find missing timeouts but take minutes. Add --hangs.");
    return gaps;
}

}  // namespace quern::harness::consumer
