// The settings of a Lambda function under test. A scenario stores them as its worker's command:
//
//     quern-sim lambda-worker --handler=app.py:handler --timeout=5s -- .venv/bin/python
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "system/base/quantity.h"
#include "system/base/time.h"

namespace quern::harness::lambda {

using Words = std::vector<std::string>;

constexpr std::string_view worker_subcommand = "lambda-worker";
constexpr uint32_t batch_size_max = 10;  // what one receive can return
constexpr Bounds timeout_ms_bounds{100, 900'000};

struct Settings {
    std::string handler{};  // FILE:FUNCTION; empty: `command` is the runtime
    Words command{};        // with a handler: its interpreter, or empty for the usual one
    std::string queue{};    // empty: the test's first queue
    std::optional<uint32_t> batch_size{};
    std::optional<Duration> timeout{};
    std::optional<Duration> start_limit{};  // for the runtime's initialisation; not saved in scenarios
    bool ignores_response = false;          // ReportBatchItemFailures is off
    bool lenient = false;                   // a faulty response does not fail the run

    bool operator==(const Settings&) const = default;
};

Words worker_command(const Settings& settings);
bool is_worker_command(const Words& words);
// The error's detail is a whole message.
Result<Settings> parse_worker_command(const Words& words);

}  // namespace quern::harness::lambda
