#include "harness/lambda/settings.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/base/duration_text.h"
#include "system/base/telemetry/log.h"

namespace quern::harness::lambda {

namespace {

constexpr std::string_view program_name = "quern-sim";

Result<void> set_duration(std::optional<Duration>& duration, std::string_view text, Bounds bounds) {
    return parse_duration(text, bounds).map([&](int64_t ms) { duration = Duration::milliseconds(ms); });
}

Result<void> set_option(Settings& settings, std::string_view word) {
    const size_t equals = word.find('=');
    const std::string_view name = equals == std::string_view::npos ? word : word.substr(0, equals + 1);
    const std::string_view value = word.substr(name.size());
    if (name == "--timeout=") return set_duration(settings.timeout, value, timeout_ms_bounds);
    if (name == "--start-limit=") return set_duration(settings.start_limit, value, {0, 86'400'000});
    if (name == "--batch-size=") {
        return parse_count(value, 1, batch_size_max).map([&](uint64_t size) {
            settings.batch_size = static_cast<uint32_t>(size);
        });
    }
    if (name == "--handler=") {
        settings.handler = value;
    } else if (name == "--queue=") {
        settings.queue = value;
    } else if (name == "--ignore-response") {
        settings.ignores_response = true;
    } else if (name == "--lenient") {
        settings.lenient = true;
    } else {
        return fail(ErrorCode::invalid_argument, "is unknown");
    }
    return {};
}

}  // namespace

Words worker_command(const Settings& settings) {
    Words words{std::string(program_name), std::string(worker_subcommand)};
    if (!settings.handler.empty()) words.push_back("--handler=" + settings.handler);
    if (!settings.queue.empty()) words.push_back("--queue=" + settings.queue);
    if (settings.batch_size) words.push_back(fmt::format("--batch-size={}", *settings.batch_size));
    if (settings.timeout) words.push_back("--timeout=" + typed_duration(settings.timeout->to_milliseconds()));
    if (settings.start_limit)
        words.push_back("--start-limit=" + typed_duration(settings.start_limit->to_milliseconds()));
    if (settings.ignores_response) words.emplace_back("--ignore-response");
    if (settings.lenient) words.emplace_back("--lenient");
    if (!settings.command.empty()) words.emplace_back("--");
    words.insert(words.end(), settings.command.begin(), settings.command.end());
    return words;
}

bool is_worker_command(const Words& words) {
    return words.size() >= 2 && words[0] == program_name && words[1] == worker_subcommand;
}

Result<Settings> parse_worker_command(const Words& words) {
    Settings settings;
    const auto dashes = std::ranges::find(words, "--");
    for (auto word = words.begin() + std::min<ptrdiff_t>(2, dashes - words.begin()); word != dashes; ++word) {
        if (const Result<void> set = set_option(settings, *word); !set) {
            return fail(ErrorCode::invalid_argument,
                        fmt::format("{}: '{}' {}", worker_subcommand, printable(*word), set.error().detail));
        }
    }
    if (dashes != words.end()) settings.command.assign(dashes + 1, words.end());
    if (settings.handler.empty() && settings.command.empty())
        return fail(ErrorCode::invalid_argument, fmt::format("{} needs a handler or a command", worker_subcommand));
    return settings;
}

}  // namespace quern::harness::lambda
