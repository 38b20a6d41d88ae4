#include "harness/consumer/scenario.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "harness/consumer/words.h"
#include "harness/plan/parse_number.h"
#include "harness/plan/plan_values.h"
#include "system/base/duration_text.h"
#include "system/base/quantity.h"
#include "system/base/telemetry/log.h"
#include "system/base/text_encoding.h"
#include "system/base/typed_words.h"
#include "system/os/text_file.h"

namespace quern::harness::consumer {

namespace {

constexpr std::string_view scenario_magic = "quern-scenario";
constexpr uint32_t scenario_version = 3;
constexpr int64_t work_limit_ms_max = 86'400'000;

constexpr std::pair<std::string_view, std::string Scenario::*> text_settings[] = {
    {"name", &Scenario::name},       {"test", &Scenario::test},   {"setup", &Scenario::setup},
    {"produce", &Scenario::produce}, {"check", &Scenario::check}, {"state", &Scenario::state}};

// A file has the oldest version that can express it, so that older programs read it if they can.
uint32_t version_needed(const Scenario& scenario) {
    if (std::ranges::count(scenario.rules, EventKind::publish, &Rule::event) > 0 ||
        std::ranges::any_of(scenario.messages, &InputMessage::published))
        return 3;
    const auto is_new = [](const Rule& rule) {
        return rule.event == EventKind::dependency || rule.action.kind > ActionKind::fault ||
               rule.action.delay > Duration::zero();
    };
    const bool has_new_settings =
        !scenario.state.empty() || !scenario.dependencies.empty() || scenario.duplicates || scenario.reruns > 0;
    return has_new_settings || std::ranges::any_of(scenario.rules, is_new) ? 2 : 1;
}

class ScenarioReader {
public:
    Result<void> read_line(std::string_view line) {
        const size_t first = line.find_first_not_of(" \t");
        if (first == line.npos || line[first] == '#') return {};
        if (!begun_) return read_version(line);
        if (ended_) return invalid("there is text after 'end'");
        const Result<Words> words = split_words(line);
        if (!words) return fail(words.error());
        const std::string& key = words->front();
        if (key == "on") return read_rule(line);
        if (key == "message" || key == "publish") return read_message(*words);
        if (key != "queues" && key != "dependency" && !given_.insert(key).second)
            return invalid(key + " is given twice");
        if (key == "end" && words->size() == 1) {
            ended_ = true;
            return {};
        }
        return read_setting(*words);
    }

    Result<Scenario> finish() {
        if (!begun_) return invalid("the file is empty");
        if (!ended_) return invalid("the file is incomplete: its last line must be 'end'");
        return std::move(scenario_);
    }

private:
    Result<void> read_version(std::string_view line) {
        const Words words = split_words(line).value_or(Words());
        uint32_t version = 0;
        if (words.size() < 2 || words[0] != scenario_magic || !parse_number(words[1], version) || version == 0)
            return invalid(fmt::format("not a scenario file: it must begin with '{} 1'", scenario_magic));
        if (version > scenario_version) {
            return invalid(fmt::format("the file has format version {}, which needs a newer Quern; this one reads {}",
                                       version, scenario_version));
        }
        begun_ = true;
        return {};
    }

    Result<void> read_rule(std::string_view line) {
        if (scenario_.rules.size() == scenario_rules_max)
            return invalid(fmt::format("more than {} rules", scenario_rules_max));
        return parse_rule(line).map([this](Rule rule) { scenario_.rules.push_back(std::move(rule)); });
    }

    Result<void> read_message(const Words& words) {
        const bool published = words[0] == "publish";
        if (words.size() != 3 && (words.size() != 5 || words[3] != "group"))
            return invalid(fmt::format(R"(a message has the form '{}/NUMBER "BODY" [group "GROUP"]')",
                                       published ? "publish TOPIC" : "message QUEUE"));
        const Result<MessageName> name = parse_message_name(words[1], published);
        if (!name) return fail(name.error());
        if (name->number == 0) return invalid(fmt::format("the message needs a number, such as {}/1", name->queue));
        if (!names_.insert(*name).second) return invalid(name->to_string() + " is given twice");
        if (names_.size() > scenario_messages_max)
            return invalid(fmt::format("more than {} messages", scenario_messages_max));
        scenario_.messages.push_back({*name, words[2], words.size() == 5 ? words[4] : "", published});
        return {};
    }

    Result<void> read_setting(const Words& words) {
        const std::vector<std::string> keys = {"name",       "test",       "worker",     "setup",    "produce",
                                               "check",      "workers",    "work_limit", "delivery", "seed",
                                               "queues",     "message",    "on",         "end",      "state",
                                               "dependency", "duplicates", "reproduced", "publish"};
        const std::string& key = words[0];
        if (std::ranges::count(keys, key) == 0) return invalid(unknown_word("setting", key, keys));
        if (key == "end") return invalid("end takes no value");
        if (words.size() == 1) return invalid(key + " needs a value");
        if (std::ranges::any_of(words, [](const std::string& word) { return word.find('\0') != word.npos; }))
            return invalid(key + " cannot contain a zero byte");
        if (key == "worker") {
            scenario_.worker.assign(words.begin() + 1, words.end());
            return {};
        }
        if (words.size() > 2) return invalid(key + " takes one value; put it in double quotes");
        if (key == "dependency") return add_dependency(scenario_, words[1]);
        return read_value(key, words[1]).map_error([&](const Error& error) {
            return Error(error.code, fmt::format("{} '{}' {}", key, printable(words[1], 60), error.detail));
        });
    }

    Result<void> read_value(const std::string& key, const std::string& value) {
        if (key == "workers") {
            return parse_count(value, 1, scenario_workers_max).map([this](uint64_t count) {
                scenario_.workers = static_cast<uint32_t>(count);
            });
        }
        if (key == "work_limit") {
            return parse_duration(value, {1, work_limit_ms_max}).map([this](int64_t ms) {
                scenario_.work_limit = Duration::milliseconds(ms);
            });
        }
        if (key == "seed") return parse_count(value).map([this](uint64_t seed) { scenario_.seed = seed; });
        if (key == "duplicates") return parse_switch(value).map([this](bool on) { scenario_.duplicates = on; });
        if (key == "reproduced") return read_rate(value);
        if (key == "delivery") {
            if (value != "serial" && value != "concurrent") return invalid("must be serial or concurrent");
            scenario_.delivery = value == "serial" ? Delivery::serial : Delivery::concurrent;
        }
        if (key == "queues") scenario_.queues += value;
        for (const auto& [name, member] : text_settings) {
            if (key == name) scenario_.*member = value;
        }
        return {};
    }

    Result<void> read_rate(std::string_view value) {
        const size_t slash = value.find('/');
        if (slash == value.npos || !parse_number(value.substr(0, slash), scenario_.reproduced) ||
            !parse_number(value.substr(slash + 1), scenario_.reruns) || scenario_.reruns == 0 ||
            scenario_.reproduced > scenario_.reruns)
            return invalid("must be a rate such as 3/5");
        return {};
    }

    Scenario scenario_;
    std::set<std::string> given_;
    std::set<MessageName> names_;
    bool begun_ = false;
    bool ended_ = false;
};

}  // namespace

Result<void> add_dependency(Scenario& scenario, const std::string& variable) {
    // A mistaken value may hold a password, so it is not quoted.
    if (!is_variable_name(variable))
        return invalid("a dependency is the name of an environment variable, such as DATABASE_URL, not its value");
    if (variable == "AWS_ENDPOINT_URL" || variable == "AWS_ENDPOINT_URL_SQS" || variable == "QUEUE_URL")
        return invalid(variable + " cannot be a dependency: it names the simulated cluster");
    if (std::ranges::count(scenario.dependencies, variable) > 0) return {};
    if (scenario.dependencies.size() == scenario_dependencies_max)
        return invalid(fmt::format("a test may have at most {} dependencies", scenario_dependencies_max));
    scenario.dependencies.push_back(variable);
    return {};
}

bool depends_on_timing(const Scenario& scenario) {
    const auto races = [](const Rule& rule) {
        return rule.action.kind == ActionKind::overlap || rule.action.delay > Duration::zero();
    };
    return scenario.delivery == Delivery::concurrent || std::ranges::any_of(scenario.rules, races);
}

std::string scenario_text(const Scenario& scenario) {
    std::string text = fmt::format("{} {}\n", scenario_magic, version_needed(scenario));
    for (const auto& [name, member] : text_settings) {
        if (!(scenario.*member).empty()) text += fmt::format("{} {}\n", name, quote_word(scenario.*member));
    }
    if (!scenario.worker.empty()) {
        text += "worker";
        for (const std::string& word : scenario.worker) text += " " + quote_word(word);
        text += "\n";
    }
    for (const std::string& variable : scenario.dependencies) text += fmt::format("dependency {}\n", variable);
    if (scenario.workers > 0) text += fmt::format("workers {}\n", scenario.workers);
    text += fmt::format("work_limit {}\ndelivery {}\nseed {}\n", typed_duration(scenario.work_limit.to_milliseconds()),
                        scenario.delivery == Delivery::serial ? "serial" : "concurrent", scenario.seed);
    if (scenario.duplicates) text += "duplicates on\n";
    if (scenario.reruns > 0) text += fmt::format("reproduced {}/{}\n", scenario.reproduced, scenario.reruns);
    for (std::string_view rest = scenario.queues; !rest.empty();) {
        const std::string_view line = rest.substr(0, std::min(rest.find('\n'), rest.size() - 1) + 1);
        text += fmt::format("queues {}\n", quote_word(line));
        rest.remove_prefix(line.size());
    }
    for (const InputMessage& message : scenario.messages) {
        text +=
            fmt::format("{} {} {}{}\n", message.published ? "publish" : "message", message.name.to_string(),
                        quote_word(message.body), message.group.empty() ? "" : " group " + quote_word(message.group));
    }
    for (const Rule& rule : scenario.rules) text += rule.to_string() + "\n";
    return text + "end\n";
}

Result<Scenario> parse_scenario(std::string_view bytes, const std::string& file) {
    if (bytes.size() > scenario_bytes_max)
        return invalid(fmt::format("{}: the file is larger than {} MiB", file, scenario_bytes_max >> 20U));
    const Result<std::string> text = decode_saved_text(bytes, file);
    if (!text) return fail(text.error());
    ScenarioReader reader;
    size_t number = 0;
    const auto locate = [&](const Error& error) {
        return Error(error.code, fmt::format("{}:{}: {}", file, std::max<size_t>(number, 1), error.detail));
    };
    for (std::string_view rest = *text; !rest.empty();) {
        ++number;
        if (const Result<void> read = reader.read_line(take_line(rest)); !read) return fail(locate(read.error()));
    }
    return reader.finish().map_error(locate);
}

Result<Scenario> read_scenario(const std::string& path) {
    return os::read_bounded_file(path, scenario_bytes_max).and_then([&path](const std::string& bytes) {
        return parse_scenario(bytes, path);
    });
}

}  // namespace quern::harness::consumer
