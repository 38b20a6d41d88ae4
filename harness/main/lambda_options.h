// The options of `quern-sim test` for Lambda functions.
#pragma once

#include <CLI/CLI.hpp>

#include "harness/lambda/test_runs.h"
#include "system/cli/typed_options.h"

namespace quern::harness {

inline void add_lambda_options(CLI::App& test, lambda::TestOptions& options) {
    const std::string group = "Lambda functions";
    lambda::Settings& settings = options.settings;
    test.add_option_function<std::string>(
            "--handler", [&options](const std::string& text) { options.handler = text; },
            "test this Python or Node.js handler; a command after -- is its interpreter")
        ->option_text("FILE:FUNCTION")
        ->group(group);
    test.add_flag("--lambda", options.enabled, "the command after -- is a Lambda runtime, such as ./bootstrap")
        ->group(group);
    test.add_option("--event-source", settings.queue, "the queue that triggers the function, default the first")
        ->option_text("QUEUE")
        ->group(group);
    test.add_option_function<uint32_t>(
            "--batch-size", [&settings](uint32_t size) { settings.batch_size = size; },
            "the most messages in one event, default 10")
        ->check(CLI::Range(1U, lambda::batch_size_max))
        ->option_text("N")
        ->group(group);
    CLI::Option* timeout = test.add_option_function<int64_t>(
        "--lambda-timeout", [&settings](int64_t ms) { settings.timeout = Duration::milliseconds(ms); },
        "the function's timeout, default the visibility timeout, but 3s to 30s");
    cli::rewrite_option(timeout->type_name("DURATION")->group(group), [](const std::string& text) {
        return cli::plain_digits(parse_duration(text, lambda::timeout_ms_bounds));
    });
    test.add_flag("--no-batch-item-failures", settings.ignores_response,
                  "ignore the response, as Lambda does without ReportBatchItemFailures")
        ->group(group);
    test.add_flag("--allow-faulty-responses", settings.lenient,
                  "only report a response that misuses batchItemFailures, instead of failing")
        ->group(group);
}

}  // namespace quern::harness
