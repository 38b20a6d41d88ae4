#include "harness/consumer/rule.h"

#include <algorithm>
#include <array>
#include <span>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "harness/consumer/cluster_fault.h"
#include "harness/consumer/scenario.h"
#include "harness/consumer/words.h"
#include "harness/plan/parse_number.h"
#include "harness/plan/plan_values.h"
#include "system/base/limits.h"
#include "system/base/quantity.h"
#include "system/base/telemetry/log.h"

namespace quern::harness::consumer {

namespace {

constexpr std::array<std::string_view, 7> event_names = {"receive", "delete", "send",   "change_visibility",
                                                         "point",   "call",   "publish"};
constexpr std::array<std::string_view, 9> action_names = {"kill",  "term",  "expire", "overlap",  "drop",
                                                          "error", "fault", "hang",   "duplicate"};
constexpr size_t name_bytes_max = 80;
constexpr int64_t signal_delay_ms_max = 3'600'000;
constexpr const char* rule_form = "a rule has the form 'on EVENT [QUEUE/NUMBER] [delivery=N] before|after: ACTION'";

template <typename Enum>
Result<Enum> enum_named(std::string_view what, const std::string& word, std::span<const std::string_view> names) {
    const auto found = std::ranges::find(names, word);
    if (found == names.end()) return invalid(unknown_word(what, word, {names.begin(), names.end()}));
    return static_cast<Enum>(found - names.begin());
}

// Takes the dependency, command= and nth= out of the words.
Result<void> read_call_condition(Words& words, Rule& rule) {
    if (words.empty() || !is_variable_name(words[0]))
        return invalid("a call needs the variable of a --dependency, such as 'on call DATABASE_URL before: error'");
    rule.point = words[0];
    Words others;
    for (const std::string& word : std::span(words).subspan(1)) {
        if (word.starts_with("command=")) {
            rule.command = word.substr(8);
            if (!is_variable_name(rule.command)) return invalid("command= must be one word, such as COMMIT or POST");
            for (char& c : rule.command) c = c >= 'a' ? static_cast<char>(c - 'a' + 'A') : c;
        } else if (word.starts_with("nth=")) {
            if (!parse_number(std::string_view(word).substr(4), rule.nth) || rule.nth == 0)
                return invalid("nth= must be a number from 1");
        } else {
            others.push_back(word);
        }
    }
    words = std::move(others);
    return {};
}

// Reads the words between the event and the colon.
Result<void> read_condition(std::span<const std::string> words, Rule& rule) {
    if (rule.event == EventKind::point) {
        if (words.empty() || !is_point_name(words[0]))
            return invalid("a point needs a name of 1 to 80 letters, digits, '-', '_' and '.'");
        rule.point = words[0];
        words = words.subspan(1);
        if (!words.empty() && (words.back() == "before" || words.back() == "after"))
            return invalid("a point has no 'before' or 'after'");
    } else {
        if (words.empty() || (words.back() != "before" && words.back() != "after"))
            return invalid("'before' or 'after' must come before the colon");
        rule.phase = words.back() == "before" ? Phase::before : Phase::after;
        words = words.first(words.size() - 1);
    }
    if (!words.empty() && words.back().starts_with("delivery=")) {
        if (!parse_number(std::string_view(words.back()).substr(9), rule.delivery) || rule.delivery == 0)
            return invalid("delivery= must be a number from 1");
        words = words.first(words.size() - 1);
    }
    if (words.size() > 1) return invalid(rule_form);
    if (words.empty()) return {};
    return parse_message_name(words[0], rule.event == EventKind::publish).map([&rule](MessageName name) {
        rule.message = std::move(name);
    });
}

Result<void> read_action_argument(const std::string& word, Action& action) {
    const bool signals = action.kind == ActionKind::kill || action.kind == ActionKind::term;
    if (signals && word.starts_with("delay=")) {
        const Result<int64_t> ms = parse_duration(std::string_view(word).substr(6), {1, signal_delay_ms_max});
        if (!ms) return invalid("delay= " + ms.error().detail);
        action.delay = Duration::milliseconds(*ms);
        return {};
    }
    std::vector<std::string> valid;
    if (action.kind == ActionKind::drop || action.kind == ActionKind::error) valid = {"attempts=1", "attempts=all"};
    if (action.kind == ActionKind::error)
        valid.insert(valid.end(), {"code=unavailable", "code=throttled", "scope=call", "scope=entry"});
    if (valid.empty())
        return invalid(fmt::format("{} takes no arguments{}", action_name(action.kind), signals ? " but delay=" : ""));
    if (std::ranges::count(valid, word) == 0) return invalid(unknown_word("argument", word, valid));
    if (word.starts_with("attempts=")) action.all_attempts = word == "attempts=all";
    if (word.starts_with("scope=")) action.entry_only = word == "scope=entry";
    if (word.starts_with("code="))
        action.error = word == "code=throttled" ? ErrorKind::throttled : ErrorKind::unavailable;
    return {};
}

Result<void> read_action(const Words& words, Action& action) {
    const Result<ActionKind> kind = enum_named<ActionKind>("action", words[0], action_names);
    if (!kind) return fail(kind.error());
    action.kind = *kind;
    if (action.kind == ActionKind::fault) {
        action.fault = fmt::format("{}", fmt::join(words.begin() + 1, words.end(), " "));
        return cluster_fault(action).map([](const sim::Fault&) {});
    }
    for (size_t i = 1; i < words.size(); ++i) {
        if (Result<void> read = read_action_argument(words[i], action); !read) return read;
    }
    return {};
}

Result<void> check_can_fire(const Rule& rule) {
    const bool needs_lease = rule.action.kind == ActionKind::expire || rule.action.kind == ActionKind::overlap;
    const bool is_receive = rule.event == EventKind::receive;
    if (is_receive && rule.phase == Phase::before && (rule.message.number > 0 || rule.delivery > 0 || needs_lease))
        return invalid("before a receive there is no message yet; use 'after'");
    const bool follows_delivery = is_receive && rule.phase == Phase::after;
    if (rule.action.delay > Duration::zero() && !follows_delivery)
        return invalid("delay= applies only after a receive");
    if (rule.action.kind == ActionKind::duplicate && !follows_delivery && rule.event != EventKind::remove)
        return invalid("duplicate applies only after a receive or at a delete");
    if (is_sending(rule.event) && rule.delivery > 0)
        return invalid(fmt::format("a {} has no delivery=", event_name(rule.event)));
    if (rule.event == EventKind::remove && rule.phase == Phase::after && rule.action.kind == ActionKind::overlap)
        return invalid("a deleted message is not redelivered; use 'before'");
    if (rule.event == EventKind::dependency &&
        (rule.action.entry_only || rule.action.all_attempts || rule.action.error != ErrorKind::unavailable))
        return invalid("drop and error take no arguments at a call to a dependency");
    if (rule.action.entry_only && (is_receive || rule.event == EventKind::point || rule.phase == Phase::after))
        return invalid("scope=entry applies only before a send, publish, delete or change_visibility");
    return {};
}

bool is_plain_name(std::string_view name, size_t bytes_max) {
    const auto is_allowed = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_' ||
               c == '.';
    };
    return !name.empty() && name.size() <= bytes_max && std::ranges::all_of(name, is_allowed);
}

}  // namespace

std::string_view event_name(EventKind kind) { return event_names.at(static_cast<size_t>(kind)); }
std::string_view action_name(ActionKind kind) { return action_names.at(static_cast<size_t>(kind)); }

std::string MessageName::to_string() const { return number == 0 ? queue : fmt::format("{}/{}", queue, number); }

std::string Action::to_string() const {
    std::string text(action_name(kind));
    if (kind == ActionKind::fault) text += " " + fault;
    if (error == ErrorKind::throttled) text += " code=throttled";
    if (delay > Duration::zero()) text += fmt::format(" delay={}ms", delay.to_milliseconds());
    if (entry_only) text += " scope=entry";
    if (all_attempts) text += " attempts=all";
    return text;
}

std::string Rule::to_string() const {
    std::string text = fmt::format("on {}", event_name(event));
    if (!point.empty()) text += " " + point;
    if (!message.queue.empty()) text += " " + message.to_string();
    if (delivery > 0) text += fmt::format(" delivery={}", delivery);
    if (!command.empty()) text += " command=" + command;
    if (nth > 0) text += fmt::format(" nth={}", nth);
    if (event != EventKind::point) text += phase == Phase::before ? " before" : " after";
    return text + ": " + action.to_string();
}

bool is_point_name(std::string_view name) { return is_plain_name(name, name_bytes_max); }

bool is_variable_name(std::string_view name) { return is_point_name(name) && name.find_first_of("-.") == name.npos; }

Result<MessageName> parse_message_name(std::string_view word, bool of_topic) {
    const size_t slash = word.find('/');
    MessageName name{std::string(word.substr(0, slash))};
    const bool number_ok = slash == word.npos || (parse_number(word.substr(slash + 1), name.number) && name.number > 0);
    if (is_plain_name(name.queue, of_topic ? limits::topic_name_bytes_max : name_bytes_max) && number_ok) return name;
    return invalid(fmt::format("'{}' is not a {} or a message such as orders/4", printable(word, 60),
                               of_topic ? "topic" : "queue"));
}

Result<Rule> parse_rule(std::string_view line) {
    const size_t colon = line.find(':');
    if (colon == line.npos || line.find('"') < line.find('#') || line.find('#') < colon) return invalid(rule_form);
    const Result<Words> condition = split_words(line.substr(0, colon));
    if (!condition) return fail(condition.error());
    const Result<Words> action = split_words(line.substr(colon + 1, line.find('#') - colon - 1));
    if (!action) return fail(action.error());
    if (condition->size() < 2 || condition->front() != "on" || action->empty()) return invalid(rule_form);
    const Result<EventKind> event = enum_named<EventKind>("event", (*condition)[1], event_names);
    if (!event) return fail(event.error());
    Rule rule{.event = *event};
    Words words(condition->begin() + 2, condition->end());
    return (rule.event == EventKind::dependency ? read_call_condition(words, rule) : Result<void>())
        .and_then([&] { return read_condition(words, rule); })
        .and_then([&] { return read_action(*action, rule.action); })
        .and_then([&] { return check_can_fire(rule); })
        .map([&] { return rule; });
}

Result<std::vector<Rule>> parse_rules(std::string_view text) {
    std::vector<Rule> rules;
    for (size_t number = 1; !text.empty(); ++number) {
        const std::string_view line = take_line(text);
        const size_t first = line.find_first_not_of(" \t");
        if (first == line.npos || line[first] == '#') continue;
        Result<Rule> rule = parse_rule(line);
        if (rules.size() == scenario_rules_max) rule = invalid(fmt::format("more than {} rules", scenario_rules_max));
        if (!rule) return invalid(fmt::format("line {}: {}", number, rule.error().detail));
        rules.push_back(std::move(*rule));
    }
    return rules;
}

}  // namespace quern::harness::consumer
