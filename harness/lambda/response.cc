#include "harness/lambda/response.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>

#include "harness/lambda/json.h"
#include "harness/lambda/text.h"
#include "system/base/typed_words.h"

namespace quern::harness::lambda {

namespace {

using Kind = Finding::Kind;

Decision fail_whole_batch(Kind kind, const Messages& batch, const std::string& why) {
    return {{},
            Finding{kind, fmt::format("for {}, {}", list_ids(batch), why),
                    "Lambda retries the whole batch, including the messages that succeeded"}};
}

// True if the response names a message as failed in some form, such as a misspelt key or JSON within a string.
bool tries_to_report_failures(std::string_view response, const Messages& batch) {
    std::string folded = to_lower_ascii(response);
    std::erase(folded, '_');
    const auto is_named = [response](const Message& one) { return response.find(one.id) != std::string_view::npos; };
    return (folded.find("itemidentifier") != std::string::npos || folded.find("itemfailure") != std::string::npos) &&
           std::ranges::any_of(batch, is_named);
}

// For a response that Lambda takes as a success, whatever the function meant by it.
std::optional<Finding> overlooked_failure(std::string_view text, const Json& response, const Messages& batch,
                                          bool ignored) {
    const std::string ids = list_ids(batch);
    if (!response.contains("batchItemFailures") && tries_to_report_failures(text, batch)) {
        return Finding{Kind::mistake, fmt::format("for {}, it is {}", ids, one_line(text)),
                       "Lambda reads only the key batchItemFailures of an object, and deletes the failed messages"};
    }
    if (const Json& list = member(response, "batchItemFailures"); ignored && list.is_array() && !list.empty()) {
        return Finding{Kind::mistake, fmt::format("for {}, it has batchItemFailures", ids),
                       "without ReportBatchItemFailures, Lambda deletes the failed messages"};
    }
    if (const Json& status = member(response, "statusCode"); status.is_number_integer() && status >= 400) {
        return Finding{Kind::warning, fmt::format("for {}, the handler returns statusCode {}", ids, status.dump()),
                       "Lambda ignores it, and deletes the messages"};
    }
    return std::nullopt;
}

// Returns what is wrong with an entry of batchItemFailures; empty if nothing is.
std::string entry_problem(const Json& entry, const Messages& batch) {
    if (!entry.is_object()) return fmt::format("an entry of batchItemFailures is of type {}", entry.type_name());
    if (!entry.contains("itemIdentifier")) {
        return "an entry of batchItemFailures has no itemIdentifier" +
               (entry.empty() ? "" : fmt::format(", but '{}'", one_line(entry.begin().key())));
    }
    const Json& value = member(entry, "itemIdentifier");
    if (!value.is_string()) return fmt::format("an itemIdentifier is of type {}", value.type_name());
    const auto& id = value.get_ref<const std::string&>();
    if (std::ranges::count(batch, id, &Message::id) > 0) return "";
    if (std::ranges::count(batch, id, &Message::receipt) > 0)
        return "an itemIdentifier is a receiptHandle instead of a messageId";
    return fmt::format("the itemIdentifier '{}' is not a messageId of the batch", one_line(id));
}

Decision fail_some(const std::set<std::string>& failed_ids, const Messages& batch) {
    Decision decision;
    Messages failed;
    for (const Message& message : batch) {
        if (failed_ids.contains(message.id)) {
            failed.push_back(message);
            continue;
        }
        decision.to_delete.push_back(message);
        const auto earlier = std::ranges::find(failed, message.group, &Message::group);
        if (message.group.empty() || earlier == failed.end() || decision.finding) continue;
        decision.finding = {
            Kind::mistake,
            fmt::format("batchItemFailures lists {} but not {}, which follows it in its FIFO group", earlier->id,
                        message.id),
            "Lambda deletes the later message first, so stop at a failure and list the rest of its group too"};
    }
    if (!decision.finding) decision.finding = {Kind::failure, list_ids(failed) + ": listed in batchItemFailures"};
    return decision;
}

}  // namespace

Decision decide(std::string_view text, const Messages& batch, bool ignored) {
    if (trim_blanks(text).empty()) return {batch};
    const Json response = json_of(text);
    if (response.is_discarded() && !ignored) {
        return {{},
                Finding{Kind::mistake, fmt::format("for {}, it is not JSON: {}", list_ids(batch), one_line(text)),
                        "Lambda retries the whole batch unless ReportBatchItemFailures is off "
                        "(--no-batch-item-failures)"}};
    }
    const Json& list = member(response, "batchItemFailures");
    if (ignored || list.is_null() || (list.is_array() && list.empty()))
        return {batch, overlooked_failure(text, response, batch, ignored)};
    if (!list.is_array()) return fail_whole_batch(Kind::mistake, batch, "batchItemFailures is not a list");
    std::set<std::string> failed_ids;
    for (const Json& entry : list) {
        // Some functions fail a batch on purpose in this way.
        if (member(entry, "itemIdentifier").is_string() && text_member(entry, "itemIdentifier").empty())
            return fail_whole_batch(Kind::warning, batch, "an itemIdentifier is empty");
        if (const std::string problem = entry_problem(entry, batch); !problem.empty())
            return fail_whole_batch(Kind::mistake, batch, problem);
        failed_ids.insert(text_member(entry, "itemIdentifier"));
    }
    return fail_some(failed_ids, batch);
}

std::string describe_error(std::string_view body) {
    const Json error = json_of(body);
    const std::string type = text_member(error, "errorType");
    const std::string message = text_member(error, "errorMessage");
    if (type.empty() && message.empty()) return trim_blanks(body).empty() ? "no details" : one_line(body);
    return one_line(fmt::format("{}{}{}", type, type.empty() || message.empty() ? "" : ": ", message));
}

std::string logged_error(std::string_view output) {
    constexpr std::array<std::string_view, 5> marks{"Error:", "Error(", "Exception:", "ERROR",
                                                    "Traceback (most recent"};
    const std::vector<std::string> lines = split_list(output, "\n");
    const auto found = std::find_if(lines.rbegin(), lines.rend(), [&marks](const std::string& line) {
        return std::ranges::any_of(marks, [&](std::string_view mark) { return line.find(mark) != std::string::npos; });
    });
    return found == lines.rend() ? "" : one_line(*found);
}

}  // namespace quern::harness::lambda
