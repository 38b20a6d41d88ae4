// quern errors [CODE]
#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "system/base/telemetry/log.h"
#include "system/cli/command.h"
#include "system/cli/error_meanings.h"
#include "system/cli/output.h"
#include "system/sqs/fault.h"

namespace quern::cli {

namespace {

// The errors that are shown, of both kinds.
struct Found {
    std::vector<ErrorCode> own;
    std::vector<sqs::FaultKind> of_sqs;
};

// Returns the code that a client of SQS gets in its place; empty if the error does not reach one as itself.
std::string_view sqs_code_of(ErrorCode code) {
    const sqs::FaultInfo info = sqs::fault_info(sqs::fault_of(Error(code)).kind);
    const bool passes = code == ErrorCode::queue_paused || code == ErrorCode::insufficient_storage ||
                        code == ErrorCode::unavailable || code == ErrorCode::outcome_unknown;
    return info.of_sender() || passes ? info.code : "";
}

// SDKs show the code of either protocol, with or without what stands before its last word. An error of SQS is shown
// with the cluster's errors behind it.
Found find_errors(const std::string& asked) {
    Found found;
    for (uint8_t number = 0; number < sqs::fault_kinds; ++number) {
        const sqs::FaultInfo info = sqs::fault_info(sqs::FaultKind{number});
        if (asked.empty() || asked == info.code || info.code.ends_with('.' + asked) || info.type.ends_with('#' + asked))
            found.of_sqs.push_back(sqs::FaultKind{number});
    }
    for (const ErrorCode code : all_error_codes()) {
        const auto stands_for_it = [code](sqs::FaultKind kind) {
            return sqs::fault_info(kind).code == sqs_code_of(code);
        };
        if (asked.empty() || asked == error_name(code) || std::ranges::any_of(found.of_sqs, stands_for_it))
            found.own.push_back(code);
    }
    return found;
}

void print_as_json(const Found& found) {
    using Json = nlohmann::ordered_json;
    Json all{{"errors", Json::array()}, {"sqs_errors", Json::array()}};
    for (const ErrorCode code : found.own) {
        const ErrorInfo& info = error_info(code);
        all["errors"].push_back({{"code", info.name},
                                 {"number", static_cast<int>(code)},
                                 {"meaning", meaning_of(code)},
                                 {"outcome", outcome_name(info.outcome)},
                                 {"retryable", info.retryable},
                                 {"sqs_code", sqs_code_of(code)},
                                 {"next_step", info.next_step}});
    }
    for (const sqs::FaultKind kind : found.of_sqs) {
        const sqs::FaultInfo info = sqs::fault_info(kind);
        all["sqs_errors"].push_back({{"code", info.code}, {"status", info.status}, {"meaning", meaning_of(kind)}});
    }
    fmt::print("{}\n", all.dump());
}

void print_meanings(const Found& found) {
    std::vector<std::vector<std::string>> rows{{"code", "meaning; `quern errors CODE` says more"}};
    const auto add = [&rows](std::string_view code, std::string_view meaning) {
        rows.push_back({std::string(code), std::string(meaning)});
    };
    for (const ErrorCode code : found.own) add(error_name(code), meaning_of(code));
    for (const sqs::FaultKind kind : found.of_sqs) add(sqs::fault_info(kind).code, meaning_of(kind));
    print_table(rows);
}

void print_in_full(const Found& found) {
    for (const sqs::FaultKind kind : found.of_sqs) {
        const sqs::FaultInfo info = sqs::fault_info(kind);
        fmt::print("{} of SQS, status {}: {}\n", info.code, info.status, meaning_of(kind));
    }
    for (const ErrorCode code : found.own) {
        const ErrorInfo& info = error_info(code);
        fmt::print("{}: {}\n  outcome     {}\n  retryable   {}\n", info.name, meaning_of(code),
                   outcome_name(info.outcome), info.retryable ? "yes" : "no");
        if (!sqs_code_of(code).empty()) fmt::print("  in SQS      {}\n", sqs_code_of(code));
        if (!info.next_step.empty()) fmt::print("  what to do  {}\n", info.next_step);
    }
}

Result<int> show_errors(const std::string& asked, bool json) {
    const Found found = find_errors(asked);
    if (found.own.empty() && found.of_sqs.empty()) {
        return fail(ErrorCode::not_found, "unknown error code " + printable(asked) + "; `quern errors` lists them");
    }
    if (json) {
        print_as_json(found);
    } else if (asked.empty()) {
        print_meanings(found);
    } else {
        print_in_full(found);
    }
    return 0;
}

}  // namespace

void add_errors_command(CLI::App& app, Commands& commands) {
    auto code = std::make_shared<std::string>();
    CLI::App* command = commands.add(app, "errors", "Explain an error code and what to do about it",
                                     "  quern errors\n  quern errors queue_full\n  quern errors OverLimit\n");
    command->add_option("code", *code, "a Quern code (as in the X-Quern-Error header) or an SQS code; default: all");
    commands.run(command, [code](const GlobalOptions& global) { return show_errors(*code, global.json); });
}

}  // namespace quern::cli
