#include "harness/gateway/sqs_response.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "harness/workload/sqs/document.h"
#include "system/sqs/output.h"

namespace quern::harness::gateway {

namespace {

std::string child_text(const aws::Node& node, std::string_view name) {
    const auto found = std::ranges::find(node.children, name, &aws::Node::name);
    return found == node.children.end() ? "" : found->value;
}

// The formats wrap entries differently, but an entry is always the outermost node with one of these two members.
void collect_entry_nodes(aws::Node& node, std::vector<aws::Node>& entries) {
    if (!child_text(node, "Id").empty() || !child_text(node, "MessageId").empty()) {
        return entries.push_back(std::move(node));
    }
    for (aws::Node& child : node.children) collect_entry_nodes(child, entries);
}

std::vector<aws::Node> entry_nodes(const SqsRequest& request, const http::Response& response) {
    std::optional<aws::Node> root =
        request.envelope.format == sqs::Format::xml ? aws::from_xml(response.body) : aws::from_json(response.body);
    std::vector<aws::Node> entries;
    if (root) collect_entry_nodes(*root, entries);
    return entries;
}

bool is_failure(const aws::Node& entry) { return !child_text(entry, "Code").empty(); }

void write_entry_node(const aws::Node& entry, sqs::Output& output) {
    output.begin_item();
    for (const aws::Node& member : entry.children) {
        if (member.name == "SenderFault") {
            output.flag(member.name, member.value == "true");
        } else {
            output.text(member.name, member.value);
        }
    }
    output.end();
}

// None of the prefixes can occur in a message, whose quotes and angle brackets are escaped.
void shift_numbers_after(std::string& body, const std::string& prefix, int64_t by) {
    for (size_t at = body.find(prefix); at != std::string::npos; at = body.find(prefix, at)) {
        at += prefix.size();
        const size_t length = body.find_first_not_of("0123456789", at) - at;
        const std::optional<int64_t> number = sqs::parse_integer(std::string_view(body).substr(at, length));
        if (number) body.replace(at, length, std::to_string(*number + by));
    }
}

}  // namespace

std::vector<ResponseEntry> read_response(const SqsRequest& request, const http::Response& response) {
    std::vector<ResponseEntry> entries;
    for (const aws::Node& node : entry_nodes(request, response)) {
        entries.push_back({child_text(node, "Id"), child_text(node, "MessageId"), child_text(node, "ReceiptHandle"),
                           is_failure(node), child_text(node, "Body")});
    }
    return entries;
}

http::Response with_failed_entries(const SqsRequest& request, const http::Response& response,
                                   const std::vector<std::string>& ids, sqs::FaultKind kind) {
    std::vector<aws::Node> entries = entry_nodes(request, response);
    for (aws::Node& entry : entries) {
        const std::string id = child_text(entry, "Id");
        if (std::ranges::count(ids, id) == 0) continue;
        entry.children.clear();
        entry.add_text("Id", id).add_text("SenderFault", "false").add_text("Code", request.fault_info(kind).code);
        entry.add_text("Message", "This failure was injected by quern-sim.");
    }
    const bool is_sns = request.is_sns();
    const std::string item = is_sns ? "member" : request.action + "ResultEntry";
    const sqs::Collection successful{.json = "Successful", .item = item, .wrapped = is_sns};
    const sqs::Collection failed{
        .json = "Failed", .item = is_sns ? "member" : "BatchResultErrorEntry", .wrapped = is_sns};
    sqs::Output output(request.envelope.format);
    for (const bool failures : {false, true}) {
        output.begin(failures ? failed : successful);
        for (const aws::Node& entry : entries) {
            if (is_failure(entry) == failures) write_entry_node(entry, output);
        }
        output.end();
    }
    return request.envelope.success(request.action, output.take());
}

http::Response empty_receive(const SqsRequest& request) {
    return request.envelope.success(request.action, sqs::Output(request.envelope.format).take());
}

void use_plain_urls(const SqsRequest& request, std::string& body) {
    constexpr std::array<std::string_view, 4> actions{"CreateQueue", "GetQueueUrl", "ListQueues",
                                                      "ListDeadLetterSourceQueues"};
    if (std::ranges::count(actions, request.action) == 0) return;
    constexpr std::string_view secure = "https://";
    for (size_t at = body.find(secure); at != std::string::npos; at = body.find(secure, at)) {
        body.replace(at, secure.size(), "http://");
    }
}

void shift_timestamps(std::string& body, int64_t by_ms) {
    const bool is_xml = body.starts_with('<');
    for (const std::string_view name : {"SentTimestamp", "ApproximateFirstReceiveTimestamp"}) {
        if (is_xml) {
            shift_numbers_after(body, fmt::format("<Name>{}</Name><Value>", name), by_ms);
        } else {
            shift_numbers_after(body, fmt::format(R"("{}":")", name), by_ms);
            shift_numbers_after(body, fmt::format(R"("Name":"{}","Value":")", name), by_ms);
        }
    }
}

}  // namespace quern::harness::gateway
