#include "system/sqs/envelope.h"

#include <fmt/format.h>

#include "system/sqs/output.h"

namespace quern::sqs {

namespace {

// HTTP libraries list JSON beside "*/*" by default, and their users expect XML.
Format format_for(const http::Request& request, Protocol protocol) {
    if (protocol == Protocol::json) return Format::json;
    const std::string_view accepted = request.header("accept").value_or("");
    const auto has = [accepted](std::string_view type) { return accepted.find(type) != std::string_view::npos; };
    return has("application/json") && !has("xml") && !has("*/*") ? Format::query_json : Format::xml;
}

http::Response response_of(const Envelope& envelope, int status, std::string body) {
    constexpr std::array<std::string_view, 3> types{"application/x-amz-json-1.0", "text/xml", "application/json"};
    http::Response response{status, types[static_cast<size_t>(envelope.format)], {}, std::move(body)};
    response.headers.emplace_back("x-amzn-RequestId", envelope.request_id);
    return response;
}

std::string_view xml_namespace_of(const Envelope& envelope) {
    if (envelope.api != nullptr) return envelope.api->xml_namespace;
    return envelope.of_sts ? "https://sts.amazonaws.com/doc/2011-06-15/" : "http://queue.amazonaws.com/doc/2012-11-05/";
}

// The content may have megabytes, so it is copied only once.
std::string xml_document(const Envelope& envelope, std::string_view root, std::string_view before,
                         std::string_view content, std::string_view after) {
    std::string text =
        fmt::format(R"(<?xml version="1.0"?><{}Response xmlns="{}">{})", root, xml_namespace_of(envelope), before);
    const std::string end = fmt::format("{}</{}Response>", after, root);
    text.reserve(text.size() + content.size() + end.size());
    text.append(content).append(end);
    return text;
}

std::string query_failure(const Envelope& envelope, const Fault& fault, std::string_view side) {
    const bool is_xml = envelope.format == Format::xml;
    if (is_xml && fault.kind == FaultKind::unknown_operation) return "<UnknownOperationException/>";
    const bool of_sqs = envelope.api == nullptr;
    Output error(envelope.format);
    error.text("Type", side);
    error.text("Code", fault.info().code);
    error.text("Message", of_sqs && fault.kind == FaultKind::queue_does_not_exist
                              ? "The specified queue does not exist for this wsdl version."
                              : fault.message);
    if (!is_xml) return fmt::format(R"({{"Error":{},"RequestId":"{}"}})", error.take(), envelope.request_id);
    return xml_document(
        envelope, "Error", "<Error>", error.take(),
        fmt::format("{}</Error><RequestId>{}</RequestId>", of_sqs ? "<Detail/>" : "", envelope.request_id));
}

}  // namespace

Envelope::Envelope(const http::Request& request, std::string id)
    : protocol(request.header("x-amz-target") ? Protocol::json : Protocol::query),
      format(format_for(request, protocol)),
      request_id(std::move(id)) {}

http::Response Envelope::success(std::string_view action, std::optional<std::string> result) const {
    if (protocol == Protocol::json) return response_of(*this, 200, std::move(result).value_or(""));
    if (format == Format::query_json) {
        const std::string member = result ? fmt::format(R"("{}Result":{},)", action, *result) : "";
        return response_of(*this, 200,
                           fmt::format(R"({{"{}Response":{{{}"ResponseMetadata":{{"RequestId":"{}"}}}}}})", action,
                                       member, request_id));
    }
    std::string before;
    std::string after = fmt::format("<ResponseMetadata><RequestId>{}</RequestId></ResponseMetadata>", request_id);
    if (result) before = fmt::format("<{}Result{}>", action, result->empty() ? "/" : "");
    if (result && !result->empty()) after.insert(0, fmt::format("</{}Result>", action));
    return response_of(*this, 200, xml_document(*this, action, before, std::move(result).value_or(""), after));
}

http::Response Envelope::failure(const Fault& given) const {
    const Fault fault = api != nullptr ? api->reword(given) : given;
    const FaultInfo info = fault.info();
    const std::string_view side = info.of_sender() ? "Sender" : "Receiver";
    http::Response response = response_of(*this, info.status, {});
    if (protocol == Protocol::json) {
        Output error(protocol);
        error.text("__type", info.type);
        error.text("message", fault.message);
        response.body = error.take();
        response.headers.emplace_back("x-amzn-query-error", fmt::format("{};{}", info.code, side));
    } else {
        response.body = query_failure(*this, fault, side);
    }
    response.headers.emplace_back("X-Quern-Outcome", fault.outcome == Outcome::not_applied ? "not_applied" : "unknown");
    if (fault.native != ErrorCode::ok) response.headers.emplace_back("X-Quern-Error", error_name(fault.native));
    return response;
}

}  // namespace quern::sqs
