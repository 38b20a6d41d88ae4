// Decides which rule a worker's call triggers, and records the calls and the rules that fired. One per run.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "harness/consumer/rule.h"

namespace quern::harness::consumer {

struct EventEntry {
    MessageName message{};
    uint32_t delivery = 0;  // the delivery that the receive or receipt belongs to; 0 for a send or publish

    bool operator==(const EventEntry&) const = default;
};

// One phase of one call by a worker. Of the commands' calls, only what the produce command sends or publishes counts.
//  - receive, before: every poll, with one entry that has only the queue.
//  - receive, after: only if it returned messages.
//  - point: one entry, the oldest message that the caller holds or else the last that it received; none if neither.
//  - dependency: one entry, the oldest message that the caller is working on; none for a call from the background.
struct Event {
    EventKind kind = EventKind::receive;
    Phase phase = Phase::before;
    std::string point{};
    std::vector<EventEntry> entries{};
    bool batch = false;     // a batch call, whose entries can fail one by one; dependency: the caller holds a batch
    uint32_t worker = 0;    // counts from 1
    std::string command{};  // as in Rule
    uint32_t nth = 0;
    bool by_producer = false;  // only drop and error apply, and only if their rule names the queue
    std::string target{};      // see gateway::ClientRequest; rules do not use it
};

struct Match {
    size_t rule = 0;   // index of the rule
    size_t entry = 0;  // index of the event's entry that matched
    Action action{};
};

class Matcher {
public:
    explicit Matcher(std::vector<Rule> rules = {});

    // Appends rules.
    void add(const std::vector<Rule>& rules);

    // Call this for both phases of every call, also in a run without rules: new rules are generated from seen().
    // Returns the first unused rule that matches, which then counts as fired. A rule is used at most once.
    std::optional<Match> match(const Event& event);

    // The fault could not be applied, for example because the caller hung up. The rule stays used but has not fired.
    void retract(size_t rule);
    // A retracted fault has been applied after all.
    void restore(size_t rule);

    const std::vector<Rule>& rules() const { return rules_; }
    // One flag per rule.
    const std::vector<bool>& fired() const { return fired_; }
    // The first 10,000 events in order, with only the first of each poll and each call from the background.
    const std::vector<Event>& seen() const { return seen_; }

private:
    void record(const Event& event);

    std::vector<Rule> rules_;
    std::vector<bool> used_;
    std::vector<bool> fired_;
    std::vector<Event> seen_;
};

}  // namespace quern::harness::consumer
