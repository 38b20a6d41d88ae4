// Checks what all responses have in common, in both protocols.
#include <fmt/format.h>

#include <algorithm>

#include "harness/workload/sqs/api_call.h"
#include "harness/workload/sqs/encoding.h"

namespace quern::harness::aws {

namespace {

constexpr std::string_view sqs_namespace = "http://queue.amazonaws.com/doc/2012-11-05/";
constexpr std::string_view sts_namespace = "https://sts.amazonaws.com/doc/2011-06-15/";
constexpr std::string_view sns_namespace = "http://sns.amazonaws.com/doc/2010-03-31/";

void check_headers(const Style& style, const HttpResponse& response, Session& session, const Reader& reader) {
    reader.expect(response.header("content-type") == (style.json ? "application/x-amz-json-1.0" : "text/xml"),
                  "the Content-Type is wrong");
    reader.expect(!response.header("content-length").empty(), "Content-Length is missing");
    reader.expect(!style.closes || !response.keep_alive, "the connection is kept alive against the client's wish");
    const std::string_view id = response.header("x-amzn-requestid");
    reader.expect(to_uuid(id).has_value(), "x-amzn-RequestId is no UUID");
    reader.expect(id != session.last_request_id, "x-amzn-RequestId is that of the previous response");
    session.last_request_id = id;
    if (response.status != 200) return;
    reader.expect(!response.header("date").empty(), "the Date header is missing");
    for (const std::string_view name : {"x-amzn-query-error", "x-quern-error", "x-quern-outcome"})
        reader.expect(response.header(name).empty(), "a success has the headers of an error");
}

void read_success(ApiCall& call, bool json, const HttpResponse& response, const Node& root, SqsResult& result) {
    const Reader reader(root, json, result.details.violation);
    for (std::string_view rest = response.header("x-quern-skipped-partitions"); !rest.empty();) {
        const std::string_view text = rest.substr(0, rest.find(','));
        rest.remove_prefix(std::min(text.size() + 1, rest.size()));
        const int64_t id = to_integer(text).value_or(0);
        if (reader.expect(id > 0, "X-Quern-Skipped-Partitions is not a list of ids"))
            result.details.skipped.emplace_back(static_cast<uint64_t>(id));
    }
    if (json) return call.on_result(reader, result);
    const ApiRequest& request = call.request;
    reader.expect(root.name == request.action + "Response", "the root element is not that of the action");
    reader.expect_text("@xmlns", request.service == "sts"   ? sts_namespace
                                 : request.service == "sns" ? sns_namespace
                                                            : sqs_namespace);
    reader.member("ResponseMetadata").expect_text("RequestId", response.header("x-amzn-requestid"));
    call.on_result(call.has_result ? reader.member(request.action + "Result") : reader, result);
}

// Returns who is at fault.
std::string_view read_json_error(const HttpResponse& response, const Reader& reader, ApiError& error) {
    const std::string_view header = response.header("x-amzn-query-error");
    const size_t separator = std::min(header.find(';'), header.size());
    error.code = header.substr(0, separator);
    error.message = reader.text("message");
    const std::string_view type = reader.text("__type");
    const ErrorKind* kind = find_error_kind(error.code);
    reader.expect(kind == nullptr || (type.starts_with("com.amazon") && type.substr(type.find('#') + 1) == kind->type),
                  "__type does not fit x-amzn-query-error");
    return header.substr(std::min(separator + 1, header.size()));
}

std::string_view read_xml_error(bool of_sns, const HttpResponse& response, const Node& root, const Reader& reader,
                                ApiError& error) {
    if (root.name == "UnknownOperationException") {
        error.code = error.message = root.name;
        return "Sender";
    }
    reader.expect(root.name == "ErrorResponse", "the root element is not that of an error");
    const std::string_view space = reader.text("@xmlns");
    reader.expect(of_sns ? space == sns_namespace : space == sqs_namespace || space == sts_namespace,
                  "the XML namespace is wrong");
    reader.expect_text("RequestId", response.header("x-amzn-requestid"));
    const Reader details = reader.member("Error");
    error.code = details.text("Code");
    error.message = details.text("Message");
    details.find("Detail");
    return details.text("Type");
}

ApiError read_error(bool json, bool of_sns, const HttpResponse& response, const Node& root, const Reader& reader) {
    ApiError error{response.status};
    const std::string_view side =
        json ? read_json_error(response, reader, error) : read_xml_error(of_sns, response, root, reader, error);
    const ErrorKind* kind = find_error_kind(error.code, of_sns);
    reader.expect(kind != nullptr, "the error code is not documented");
    reader.expect(kind == nullptr || kind->status == error.status, "the status does not fit the error code");
    reader.expect(side == (error.status < 500 ? "Sender" : "Receiver"), "the error blames the wrong side");
    reader.expect(!error.message.empty(), "the error has no message");
    reader.expect(!error.refuses_signature() || !response.keep_alive, "a bad signature leaves the connection open");

    const std::string_view outcome = response.header("x-quern-outcome");
    reader.expect(outcome == (error.status == 500 ? "unknown" : "not_applied"), "X-Quern-Outcome is wrong");
    if (outcome != "not_applied") error.outcome = Outcome::unknown;
    if (const std::string_view name = response.header("x-quern-error"); !name.empty()) {
        static const std::vector<ErrorCode> codes = all_error_codes();
        const auto found = std::ranges::find(codes, name, error_name);
        if (reader.expect(found != codes.end(), "X-Quern-Error is no error code")) error.native = *found;
        const bool is_about_attributes =
            error.code == "ParameterValueInvalid" && error.native == ErrorCode::invalid_argument;
        reader.expect(is_about_attributes || error.code == code_for(error.native, error.outcome, of_sns),
                      "the error code does not fit X-Quern-Error");
    }
    return error;
}

}  // namespace

SqsResult evaluate(ApiCall& call, const Style& style, const HttpResponse& response, Session& session,
                   std::optional<ApiError>& error) {
    SqsResult result{wire::Response{}, {}, {}};
    SqsDetails& details = result.details;
    details.status = response.status;
    if (response.status != 200 && response.header("content-type").starts_with("text/plain")) {
        error = ApiError{response.status, {}, response.body.substr(0, response.body.find('\n'))};
        if (response.keep_alive) note(details, "a request that was not read leaves the connection open");
    } else {
        const bool may_be_empty = style.json && response.status == 200 && !call.has_result && response.body.empty();
        std::optional<Node> root = may_be_empty ? Node{}
                                   : style.json ? from_json(response.body)
                                                : from_xml(response.body);
        if (!root || (style.json && root->type != Node::Type::object)) {
            note(details, "the body is not well-formed: " + percent_encoded(response.body.substr(0, 200)));
            root = Node{};
        }
        const Reader reader(*root, style.json, details.violation);
        check_headers(style, response, session, reader);
        if (response.status == 200) {
            read_success(call, style.json, response, *root, result);
        } else {
            error = read_error(style.json, call.request.service == "sns", response, *root, reader);
        }
        reader.expect_nothing_else();
    }
    if (!error) return result;
    details.error = error->code;
    result.response = fail(error->to_native());
    if (!details.violation.empty()) details.violation += ": " + error->to_string();
    return result;
}

}  // namespace quern::harness::aws
