// quern errors [CODE]
#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "system/base/log.h"
#include "system/cli/command.h"
#include "system/cli/error_meanings.h"
#include "system/cli/output.h"
#include "system/sqs/fault.h"

namespace quern::cli {

namespace {

using ErrorList = nlohmann::ordered_json;

// Returns the code that a client of SQS gets in its place; empty if the error does not reach one as itself.
std::string sqs_code_of(ErrorCode code) {
    const sqs::FaultInfo info = sqs::fault_info(sqs::fault_of(Error(code)).kind);
    const bool passes = code == ErrorCode::queue_paused || code == ErrorCode::insufficient_storage ||
                        code == ErrorCode::unavailable || code == ErrorCode::outcome_unknown;
    return std::string(info.of_sender() || passes ? info.code : "");
}

// SDKs show the code of either protocol, with or without what stands before its last word.
ErrorList sqs_errors(const std::string& asked) {
    ErrorList list = ErrorList::array();
    for (uint8_t number = 0; !meaning_of(sqs::FaultKind{number}).empty(); ++number) {
        const sqs::FaultInfo info = sqs::fault_info(sqs::FaultKind{number});
        if (asked.empty() || asked == info.code || info.code.ends_with('.' + asked) ||
            info.type.ends_with('#' + asked)) {
            list.push_back({{"code", std::string(info.code)},
                            {"status", info.status},
                            {"meaning", std::string(meaning_of(sqs::FaultKind{number}))}});
        }
    }
    return list;
}

// Returns the error of that name, or those behind the errors of SQS.
ErrorList own_errors(const std::string& asked, const ErrorList& of_sqs) {
    ErrorList list = ErrorList::array();
    for (const ErrorCode code : all_error_codes()) {
        const ErrorInfo& info = error_info(code);
        const std::string in_sqs = sqs_code_of(code);
        const auto stands_for_it = [&in_sqs](const ErrorList& one) { return one["code"] == in_sqs; };
        if (!asked.empty() && asked != info.name && std::none_of(of_sqs.begin(), of_sqs.end(), stands_for_it)) continue;
        list.push_back({{"code", std::string(info.name)},
                        {"number", static_cast<int>(code)},
                        {"meaning", std::string(meaning_of(code))},
                        {"outcome", std::string(outcome_name(info.outcome))},
                        {"retryable", info.retryable},
                        {"sqs_code", in_sqs},
                        {"next_step", std::string(info.next_step)}});
    }
    return list;
}

void print_own_error(const ErrorList& one) {
    const auto text = [&one](const char* name) { return one[name].get<std::string>(); };
    fmt::print("{}: {}\n  outcome     {}\n  retryable   {}\n", text("code"), text("meaning"), text("outcome"),
               one["retryable"].get<bool>() ? "yes" : "no");
    if (!text("sqs_code").empty()) fmt::print("  in SQS      {}\n", text("sqs_code"));
    if (!text("next_step").empty()) fmt::print("  what to do  {}\n", text("next_step"));
}

Result<int> show_errors(const std::string& asked, bool json) {
    const ErrorList of_sqs = sqs_errors(asked);
    const ErrorList own = own_errors(asked, of_sqs);
    if (own.empty() && of_sqs.empty()) {
        return fail(ErrorCode::not_found, "no error has the code " + printable(asked) + "; `quern errors` lists them");
    }
    if (json) {
        fmt::print("{}\n", ErrorList{{"errors", own}, {"sqs_errors", of_sqs}}.dump());
    } else if (asked.empty()) {
        std::vector<std::vector<std::string>> rows{{"code", "meaning; `quern errors CODE` says more"}};
        for (const ErrorList* list : {&own, &of_sqs}) {
            for (const ErrorList& one : *list)
                rows.push_back({one["code"].get<std::string>(), one["meaning"].get<std::string>()});
        }
        print_table(rows);
    } else {
        for (const ErrorList& one : of_sqs) {
            fmt::print("{} of SQS, status {}: {}\n", one["code"].get<std::string>(), one["status"].get<int>(),
                       one["meaning"].get<std::string>());
        }
        for (const ErrorList& one : own) print_own_error(one);
    }
    return 0;
}

}  // namespace

void add_errors_command(CLI::App& app, Commands& commands) {
    auto code = std::make_shared<std::string>();
    CLI::App* command = commands.add(app, "errors", "Show what an error means for a request, and what to do",
                                     "  quern errors\n  quern errors queue_full\n  quern errors OverLimit\n");
    command->add_option("code", *code, "of Quern, as in the header X-Quern-Error, or of SQS; default: all");
    commands.run(command, [code](const GlobalOptions& global) { return show_errors(*code, global.json); });
}

}  // namespace quern::cli
