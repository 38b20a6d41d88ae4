#include "harness/workers/test_input.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <sstream>

#include "system/base/duration_text.h"
#include "system/base/limits.h"
#include "system/base/quantity.h"
#include "system/base/telemetry/log.h"
#include "system/base/typed_words.h"
#include "system/cli/queue/queues_file.h"
#include "system/metadata/validate.h"
#include "system/os/text_file.h"
#include "system/wire/characters.h"

namespace quern::harness::workers {

namespace {

using Names = std::vector<std::string>;

// Leaves room in the scenario file for escapes.
constexpr size_t input_bytes_max = consumer::scenario_bytes_max / 8;
constexpr size_t input_group_bytes_max = 128;

// --send or --publish.
struct InputOption {
    const char* name;
    const char* target;
    bool publishes;
};

Failure wrong_input(std::string text) { return fail(ErrorCode::invalid_argument, std::move(text)); }

bool has_name(const Names& names, const std::string& name) { return std::ranges::find(names, name) != names.end(); }

bool names_fifo_queue(const std::string& name) { return name.ends_with(".fifo"); }

Result<std::string> input_text(const std::string& path) {
    return path == "-" ? os::read_text_input(input_bytes_max) : os::read_text_file(path, input_bytes_max);
}

Result<void> check_queue_option(std::string_view option, const std::string& name) {
    const Result<void> valid = metadata::validate_queue_name(name);
    if (valid) return {};
    return wrong_input(fmt::format("{} '{}': {}", option, printable(name, 100), valid.error().detail));
}

// Returns the tables for the queues that options name. `in_file` are the queues of --queues.
Result<std::string> option_declarations(const TestInput& input, const Names& in_file) {
    const std::string& dead = input.dead_letter_queue;
    if (!dead.empty()) {
        if (Result<void> valid = check_queue_option("--dead-letter-queue", dead); !valid) return fail(valid.error());
    }
    std::string text;
    Names declared;
    for (const std::string& name : input.queues) {
        if (Result<void> valid = check_queue_option("--queue", name); !valid) return fail(valid.error());
        if (has_name(in_file, name)) {
            return wrong_input(fmt::format("--queue {0}: {1} declares it too; to send to it, use --send {0}=FILE", name,
                                           input.queues_file));
        }
        if (has_name(declared, name)) continue;
        declared.push_back(name);
        text += gateway::queue_declaration(name);
        if (input.visibility_ms) text += fmt::format("visibility = \"{}\"\n", typed_duration(*input.visibility_ms));
        if (dead.empty() || name == dead) continue;
        if (names_fifo_queue(name) != names_fifo_queue(dead))
            return wrong_input(
                fmt::format("{} and its dead-letter queue {} must both be FIFO, or neither", name, dead));
        text += fmt::format("dead_letter_queue = \"{}\"\nmax_receives = {}\n", dead, input.receives_max);
    }
    if (!dead.empty() && !has_name(declared, dead) && !has_name(in_file, dead))
        text += gateway::queue_declaration(dead);
    return text;
}

Result<std::string> all_declarations(const TestInput& input) {
    if (input.queues_file.empty()) return option_declarations(input, {});
    const Result<std::string> file = input_text(input.queues_file);
    if (!file) return fail(file.error());
    const Result<Names> in_file = queue_names(*file, input.queues_file);
    if (!in_file) return fail(in_file.error());
    return option_declarations(input, *in_file).map([&](const std::string& text) { return text + *file; });
}

// Takes the group off a line for a FIFO queue. Returns what is wrong with the message; empty if nothing is.
std::string prepare_message(consumer::InputMessage& message) {
    const size_t tab = message.body.find('\t');
    if (names_fifo_queue(message.name.queue) && tab != std::string::npos) {
        message.group = message.body.substr(0, tab);
        message.body.erase(0, tab + 1);
        const bool visible = std::ranges::all_of(message.group, [](char c) { return c > ' ' && c <= '~'; });
        if (!visible || message.group.empty() || message.group.size() > input_group_bytes_max)
            return "the group before the tab must be 1 to 128 ASCII letters, digits or punctuation marks";
    }
    if (message.body.empty()) return "the message is empty";
    if (message.body.size() > limits::message_bytes_max)
        return "the message is larger than " + typed_bytes(limits::message_bytes_max);
    return wire::is_text(message.body) ? "" : "SQS messages must be UTF-8 text without control characters";
}

Result<void> add_messages(const InputOption& option, const std::string& queue, const std::string& path,
                          consumer::Scenario& scenario) {
    const Result<std::string> text = input_text(path);
    if (!text) return fail(text.error());
    std::vector<consumer::InputMessage>& messages = scenario.messages;
    const size_t before = messages.size();
    auto number = static_cast<uint32_t>(
        std::ranges::count_if(messages, [&](const consumer::InputMessage& sent) { return sent.name.queue == queue; }));
    std::istringstream lines(*text);
    size_t line_number = 0;
    for (std::string line; std::getline(lines, line);) {
        ++line_number;
        if (trim_blanks(line).empty()) continue;
        consumer::InputMessage message{.name = {queue, ++number}, .body = line, .published = option.publishes};
        if (const std::string wrong = prepare_message(message); !wrong.empty())
            return wrong_input(fmt::format("{}:{}: {}", path, line_number, wrong));
        if (messages.size() == consumer::scenario_messages_max) {
            return wrong_input(fmt::format("{}: a test may send at most {} messages; a handful finds most bugs", path,
                                           consumer::scenario_messages_max));
        }
        messages.push_back(std::move(message));
    }
    if (messages.size() == before) return wrong_input(path + " has no lines to send");
    return {};
}

Result<void> add_file(const InputOption& option, const std::string& argument, const Names& targets,
                      consumer::Scenario& scenario) {
    if (targets.empty())
        return wrong_input(
            fmt::format("{0} needs a {1}: give --{1} NAME or --queues FILE", option.name, option.target));
    const size_t equals = argument.find('=');
    std::error_code ignored;
    if (equals == std::string::npos || argument.find('/') < equals || std::filesystem::exists(argument, ignored))
        return add_messages(option, targets.front(), argument, scenario);
    const std::string target = argument.substr(0, equals);
    if (has_name(targets, target)) return add_messages(option, target, argument.substr(equals + 1), scenario);
    return wrong_input(fmt::format("{0}: there is no {1} '{2}'; the {1}s are {3}", option.name, option.target,
                                   printable(target), fmt::join(targets, ", ")));
}

}  // namespace

Result<Names> queue_names(const std::string& text, const std::string& file) {
    Names names;
    if (text.empty()) return names;
    const Result<cli::QueuesFile> parsed = cli::parse_queues_file(text, file);
    if (!parsed) return fail(parsed.error());
    std::set<std::string> dead;
    for (const cli::DeclaredQueue& queue : parsed->queues) {
        names.push_back(queue.name);
        if (queue.given.policies) dead.insert(queue.given.policies->dead_letter_queue);
    }
    std::stable_partition(names.begin(), names.end(), [&](const std::string& name) { return !dead.contains(name); });
    return names;
}

Result<void> add_input(const TestInput& input, consumer::Scenario& scenario) {
    Result<std::string> text = all_declarations(input);
    if (!text) return fail(text.error());
    const Result<gateway::DeclaredNames> others = gateway::declared_names(*text, "--queue");
    if (!others) return fail(others.error());
    const Result<std::string> topics = gateway::topic_declarations(input.topics, *others);
    if (!topics) return fail(topics.error());
    scenario.queues = *topics + *text;
    const Result<gateway::DeclaredNames> declared = gateway::declared_names(scenario.queues, "--topic");
    if (!declared) return fail(declared.error());
    const Result<Names> queues = queue_names(scenario.queues, "--queue");
    if (!queues) return fail(queues.error());
    for (const std::string& argument : input.sends) {
        if (Result<void> added = add_file({"--send", "queue", false}, argument, *queues, scenario); !added)
            return added;
    }
    for (const std::string& argument : input.publishes) {
        Result<void> added = add_file({"--publish", "topic", true}, argument, declared->topics, scenario);
        if (!added) return added;
    }
    size_t bytes = scenario.queues.size();
    for (const consumer::InputMessage& message : scenario.messages) bytes += message.body.size();
    if (bytes <= input_bytes_max) return {};
    return wrong_input("the input files together have more than " + typed_bytes(input_bytes_max));
}

}  // namespace quern::harness::workers
