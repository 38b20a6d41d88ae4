#include "harness/gateway/sqs_request.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "harness/workload/sqs/document.h"
#include "harness/workload/sqs/encoding.h"
#include "sim/cluster.h"
#include "system/base/percent_encoding.h"
#include "system/http/date.h"
#include "system/metadata/validate.h"
#include "system/sns/api.h"
#include "system/sqs/queue_url.h"
#include "system/sqs/signature.h"

namespace quern::harness::gateway {

namespace {

using consumer::EventKind;

constexpr std::array<std::pair<std::string_view, EventKind>, 7> message_actions{{
    {"ReceiveMessage", EventKind::receive},
    {"SendMessage", EventKind::send},
    {"SendMessageBatch", EventKind::send},
    {"DeleteMessage", EventKind::remove},
    {"DeleteMessageBatch", EventKind::remove},
    {"ChangeMessageVisibility", EventKind::change_visibility},
    {"ChangeMessageVisibilityBatch", EventKind::change_visibility},
}};

// The cluster deduplicates retries by these, and chooses the format of its response.
constexpr std::array<std::string_view, 7> passed_header_names{
    "accept",        "amz-sdk-invocation-id", "amz-sdk-request", "amz-sdk-retry", "aws-sdk-invocation-id",
    "aws-sdk-retry", "x-amzn-trace-id"};

std::optional<std::string> parameter_text(const sqs::Parameter& parent, std::string_view name) {
    const auto found = parent.members.find(name);
    if (found == parent.members.end() || !found->second.text) return std::nullopt;
    return std::string(found->second.text->text());
}

// Returns what follows `prefix`, up to one of the characters in `ends`.
std::string_view text_after(std::string_view text, std::string_view prefix, std::string_view ends) {
    const size_t at = text.find(prefix);
    if (at == std::string_view::npos) return {};
    text.remove_prefix(at + prefix.size());
    return text.substr(0, text.find_first_of(ends));
}

sqs::Checked<sqs::Parameter> read_form(const http::Request& request) {
    std::optional<http::Fields> fields = http::parse_fields(request.query);
    std::optional<http::Fields> more = http::parse_fields(request.body);
    if (!fields || !more) {
        return sqs::refuse(sqs::FaultKind::malformed_query_string,
                           "The form has invalid percent-encoding, or too many fields.");
    }
    std::ranges::move(*more, std::back_inserter(*fields));
    std::erase_if(*fields, [](const auto& field) { return field.first.starts_with("X-Amz-"); });
    return sqs::arrange_fields(std::move(*fields));
}

// The cluster reads a list as an object with numbered members, and a number as text, so types need not be kept.
void add_json_members(const sqs::Parameter& parameter, aws::Node& node) {
    for (const auto& [name, member] : parameter.members) {
        if (member.text) {
            node.add_text(name, std::string(member.text->text()));
        } else {
            add_json_members(member, node.add(aws::Node::Type::object, name));
        }
    }
}

void append_form_fields(const sqs::Parameter& parameter, const std::string& prefix, std::string& form) {
    for (const auto& [name, member] : parameter.members) {
        const std::string path = prefix + percent_encoded(name);
        if (member.text)
            form += fmt::format("{}{}={}", form.empty() ? "" : "&", path, percent_encoded(member.text->text()));
        append_form_fields(member, path + '.', form);
    }
}

SqsRequest::Entry read_entry(const std::string& member, const sqs::Parameter& entry, std::string_view body_name) {
    const auto text = [&entry](std::string_view name) { return parameter_text(entry, name).value_or(""); };
    return {member, text("Id"), text("ReceiptHandle"), sqs::parse_integer(text("VisibilityTimeout")), text(body_name)};
}

const char* body_parameter(const SqsRequest& request) { return request.is_sns() ? "Message" : "MessageBody"; }

sqs::Parameter* member_named(sqs::Parameter& parent, std::string_view name) {
    const auto found = parent.members.find(name);
    return found == parent.members.end() ? nullptr : &found->second;
}

}  // namespace

SqsRequest::SqsRequest(const http::Request& request) : envelope(request, "00000000-0000-4000-8000-000000000000") {}

sqs::Checked<SqsRequest> SqsRequest::read(const http::Request& request) {
    SqsRequest result(request);
    const sqs::Checked<sqs::Credential> scope = sqs::claimed_scope(request);
    if (!scope) return tl::unexpected(scope.error());
    result.region_ = scope->region.empty() ? "us-east-1" : scope->region;
    result.service_ = scope->service;
    if (scope->service == "sns") result.envelope.api = &sns::api;
    sqs::Checked<sqs::Parameter> parameters =
        result.envelope.protocol == sqs::Protocol::json ? sqs::parse_json(request.body) : read_form(request);
    if (!parameters) return tl::unexpected(parameters.error());
    result.parameters_ = std::move(*parameters);
    result.read_headers(request);
    result.read_action(request);
    if (result.event == EventKind::receive) {
        result.read_poll();
    } else if (result.event) {
        result.read_entries();
    }
    if (result.event && result.invocation.empty())
        result.digest = aws::sha256_hex(fmt::format("{} {} {}", result.action, result.queue, result.body()));
    return result;
}

void SqsRequest::read_headers(const http::Request& request) {
    host_ = request.header("host").value_or("127.0.0.1");
    for (const std::string_view name : passed_header_names) {
        if (const auto value = request.header(name)) passed_headers_ += fmt::format("{}: {}\r\n", name, *value);
    }
    const std::string presigned =
        http::find_field(http::parse_fields(request.query).value_or(http::Fields{}), "X-Amz-Credential").value_or("");
    access_key = presigned.empty() ? text_after(request.header("authorization").value_or(""), "Credential=", "/")
                                   : text_after(presigned, "", "/");
    invocation = request.header("amz-sdk-invocation-id").value_or(request.header("aws-sdk-invocation-id").value_or(""));
    const std::string_view counter = request.header("amz-sdk-request").value_or("");
    attempt = std::max<int64_t>(1, sqs::parse_integer(text_after(counter, "attempt=", ";")).value_or(1));
    attempts_max = sqs::parse_integer(text_after(counter, "max=", ";")).value_or(0);
}

void SqsRequest::read_action(const http::Request& request) {
    if (const auto target = request.header("x-amz-target")) {
        target_ = *target;
        action = text_after(*target, "AmazonSQS.", "");
    } else {
        action = parameter_text(parameters_, "Action").value_or("");
    }
    if (is_sns()) return read_sns_action();
    const std::optional<sqs::QueueUrl> in_path = sqs::parse_queue_url(request.path);
    if (in_path) path_ = in_path->account.empty() ? "/queue/" + in_path->name : sqs::path_of(*in_path);
    const std::optional<std::string> given = parameter_text(parameters_, "QueueUrl");
    const std::optional<sqs::QueueUrl> url = given ? sqs::parse_queue_url(*given) : in_path;
    if (!url) return;
    queue = url->name;
    for (const auto& [name, kind] : message_actions) {
        if (name == action) event = kind;
    }
    is_batch = event && action.ends_with("Batch");
}

void SqsRequest::read_sns_action() {
    if (envelope.protocol != sqs::Protocol::query || (action != "Publish" && action != "PublishBatch")) return;
    std::string arn = parameter_text(parameters_, "TopicArn").value_or("");
    if (arn.empty()) arn = parameter_text(parameters_, "TargetArn").value_or("");
    const std::string topic = arn.substr(arn.rfind(':') + 1);
    if (!metadata::validate_topic_name(metadata::topic_mark + topic)) return;
    queue = topic;
    event = EventKind::publish;
    is_batch = action == "PublishBatch";
}

void SqsRequest::read_poll() {
    const auto number = [this](std::string_view name, int64_t least, int64_t most) -> std::optional<int64_t> {
        if (!parameters_.members.contains(name)) return std::nullopt;
        const std::optional<int64_t> value = sqs::parse_integer(parameter_text(parameters_, name).value_or(""));
        if (value && *value >= least && *value <= most) return value;
        poll.is_valid = false;
        return std::nullopt;
    };
    poll.messages_max = number("MaxNumberOfMessages", 1, 10).value_or(1);
    poll.wait_s = number("WaitTimeSeconds", 0, 20);
    poll.visibility_s = number("VisibilityTimeout", 0, 43'200);
    poll.has_attempt_id = parameters_.members.contains("ReceiveRequestAttemptId");
}

// Returns the parameter whose members are the entries of a batch, or null.
sqs::Parameter* SqsRequest::find_entries() {
    if (!is_sns())
        return member_named(parameters_,
                            envelope.protocol == sqs::Protocol::json ? "Entries" : action + "RequestEntry");
    sqs::Parameter* list = member_named(parameters_, "PublishBatchRequestEntries");
    return list == nullptr ? nullptr : member_named(*list, "member");
}

void SqsRequest::read_entries() {
    if (!is_batch) return entries.push_back(read_entry("", parameters_, body_parameter(*this)));
    const sqs::Parameter* list = find_entries();
    if (list == nullptr) return;
    for (const auto& [name, member] : list->members) entries.push_back(read_entry(name, member, body_parameter(*this)));
    std::ranges::stable_sort(entries, {}, [](const Entry& entry) { return entry.member.size(); });  // "10" after "9"
}

void SqsRequest::set(const std::string& parameter, int64_t value) {
    parameters_.members[parameter].text = Buffer::adopt_text(std::to_string(value));
}

void SqsRequest::spoil(size_t entry) {
    const std::string& name = entries.at(entry).member;
    const bool sends = event && consumer::is_sending(*event);
    find_entries()->members[name].members[sends ? body_parameter(*this) : "ReceiptHandle"].text = Buffer();
}

sqs::FaultInfo SqsRequest::fault_info(sqs::FaultKind kind) const {
    return is_sns() ? envelope.api->reword({kind, ""}).info() : sqs::fault_info(kind);
}

std::string SqsRequest::body() const {
    if (envelope.protocol == sqs::Protocol::json) {
        aws::Node root;
        add_json_members(parameters_, root);
        return aws::to_json(root);
    }
    std::string form;
    append_form_fields(parameters_, "", form);
    return form;
}

std::string SqsRequest::signed_text(ClusterTime now) const {
    const std::string content = body();
    const std::string date = http::compact_date_text(now);
    const sqs::Credential credential{sim::admin_key_id, date.substr(0, 8), region_, service_};
    const std::string scope = fmt::format("{}/{}/{}/aws4_request", credential.date, region_, service_);
    std::vector<std::pair<std::string_view, std::string_view>> headers{{"host", host_}, {"x-amz-date", date}};
    if (target_) headers.emplace_back("x-amz-target", *target_);
    std::string names;
    std::string canonical_lines;
    std::string lines;
    for (const auto& [name, value] : headers) {
        names += fmt::format("{}{}", names.empty() ? "" : ";", name);
        canonical_lines += fmt::format("{}:{}\n", name, value);
        lines += fmt::format("{}: {}\r\n", name, value);
    }
    const std::string canonical =
        fmt::format("POST\n{}\n\n{}\n{}\n{}", path_, canonical_lines, names, aws::sha256_hex(content));
    sqs::Signature signature;
    signature.string_to_sign = fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", date, scope, aws::sha256_hex(canonical));
    const std::string proof = sqs::sign(sqs::signing_key(as_bytes(sim::admin_secret), credential), signature);
    return fmt::format(
        "POST {} HTTP/1.1\r\n{}{}Authorization: AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}\r\n"
        "Content-Length: {}\r\n\r\n{}",
        path_, lines, passed_headers_, credential.key_id, scope, names, proof, content.size(), content);
}

}  // namespace quern::harness::gateway
