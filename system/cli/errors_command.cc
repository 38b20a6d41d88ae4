// quern errors [CODE]
#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "system/base/log.h"
#include "system/cli/command.h"
#include "system/cli/output.h"

namespace quern::cli {

namespace {

Result<int> show_errors(const std::string& asked, bool json) {
    std::vector<std::vector<std::string>> rows{{"code", "outcome", "retryable", "what to do"}};
    nlohmann::ordered_json list = nlohmann::ordered_json::array();
    for (const ErrorCode code : all_error_codes()) {
        const ErrorInfo& info = error_info(code);
        if (!asked.empty() && asked != info.name) continue;
        const std::string outcome(outcome_name(info.outcome));
        rows.push_back({std::string(info.name), outcome, info.retryable ? "yes" : "no",
                        info.next_step.empty() ? "the error's own text says it" : std::string(info.next_step)});
        list.push_back({{"code", rows.back()[0]},
                        {"number", static_cast<int>(code)},
                        {"outcome", outcome},
                        {"retryable", info.retryable},
                        {"next_step", std::string(info.next_step)}});
    }
    if (list.empty()) {
        return fail(ErrorCode::not_found, "no error has the code " + printable(asked) + "; `quern errors` lists them");
    }
    json ? fmt::print("{}\n", nlohmann::ordered_json{{"errors", list}}.dump()) : print_table(rows);
    return 0;
}

}  // namespace

void add_errors_command(CLI::App& app, Commands& commands) {
    auto code = std::make_shared<std::string>();
    CLI::App* command = commands.add(app, "errors", "Show what an error means for a request, and what to do",
                                     "  quern errors\n  quern errors queue_full\n");
    command->add_option("code", *code, "as errors and the header X-Quern-Error name it; default: all");
    commands.run(command, [code](const GlobalOptions& global) { return show_errors(*code, global.json); });
}

}  // namespace quern::cli
