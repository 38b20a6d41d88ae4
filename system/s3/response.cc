#include "system/s3/response.h"

#include <expat.h>
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <memory>
#include <nlohmann/json.hpp>

#include "system/base/telemetry/log.h"
#include "system/base/typed_words.h"
#include "system/http/date.h"

namespace quern::s3 {

namespace {

constexpr size_t xml_bytes_max = size_t{16} << 20;
constexpr size_t credentials_bytes_max = size_t{64} << 10;
constexpr size_t xml_path_bytes_max = 512;
constexpr size_t fault_message_bytes_max = 400;

// The codes that Amazon's SDKs retry whatever the status is, and those by which S3 or STS asks for a retry.
constexpr std::string_view transient_codes[] = {"BadDigest",
                                                "BandwidthLimitExceeded",
                                                "ConditionalRequestConflict",
                                                "IDPCommunicationError",
                                                "InternalError",
                                                "LimitExceededException",
                                                "OperationAborted",
                                                "PriorRequestNotComplete",
                                                "ProvisionedThroughputExceededException",
                                                "RequestLimitExceeded",
                                                "RequestThrottled",
                                                "RequestThrottledException",
                                                "RequestTimeout",
                                                "RequestTimeoutException",
                                                "SlowDown",
                                                "ThrottledException",
                                                "Throttling",
                                                "ThrottlingException",
                                                "TooManyRequestsException"};

using OnElement = std::function<void(std::string_view path, const std::string& text)>;

// Calls `on_element` at the end of each element, with a path such as "/Error/Code". Returns whether the document is
// well-formed. It refuses a document type, so no entity is expanded.
bool walk_xml(std::string_view document, const OnElement& on_element) {
    if (document.size() > xml_bytes_max) return false;
    const std::unique_ptr<XML_ParserStruct, decltype(&XML_ParserFree)> parser(XML_ParserCreate(nullptr),
                                                                              XML_ParserFree);
    if (!parser) return false;
    struct Walk {
        XML_Parser parser;
        const OnElement& on_element;
        std::string path{};
        std::string text{};
    } state{parser.get(), on_element};
    XML_SetUserData(parser.get(), &state);
    XML_SetStartDoctypeDeclHandler(parser.get(), [](void* data, const char*, const char*, const char*, int) {
        XML_StopParser(static_cast<Walk*>(data)->parser, XML_FALSE);
    });
    XML_SetStartElementHandler(parser.get(), [](void* data, const char* name, const char**) {
        Walk& walk = *static_cast<Walk*>(data);
        walk.path.append("/").append(name);
        walk.text.clear();
        if (walk.path.size() > xml_path_bytes_max) XML_StopParser(walk.parser, XML_FALSE);
    });
    XML_SetCharacterDataHandler(parser.get(), [](void* data, const char* text, int length) {
        static_cast<Walk*>(data)->text.append(text, static_cast<size_t>(length));
    });
    XML_SetEndElementHandler(parser.get(), [](void* data, const char*) {
        Walk& walk = *static_cast<Walk*>(data);
        walk.on_element(walk.path, walk.text);
        walk.path.erase(walk.path.rfind('/'));
        walk.text.clear();
    });
    return XML_Parse(parser.get(), document.data(), static_cast<int>(document.size()), XML_TRUE) == XML_STATUS_OK;
}

std::optional<uint64_t> size_of_listing(const std::string& text) {
    uint64_t size = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), size);
    return error == std::errc() && end == text.data() + text.size() ? std::optional(size) : std::nullopt;
}

bool is_of_expired_token(const Fault& fault) {
    return fault.code == "ExpiredToken" || fault.code == "TokenRefreshRequired";
}

std::string advice_on(const Response& response, const Fault& fault, const std::string& region) {
    const std::string actual = fault.region.empty() ? response.header("x-amz-bucket-region") : fault.region;
    const bool is_redirect = response.status >= 300 && response.status < 400;
    if ((is_redirect || response.status == 400) && !actual.empty() && actual != region)
        return fmt::format("the bucket is in region {0}, not {1}; set AWS_REGION={0}", printable(actual, 40), region);
    if (is_redirect) return "check AWS_REGION and AWS_ENDPOINT_URL";
    if (fault.code == "InvalidObjectState") {
        return "the object is archived and cannot be read until it is restored (`aws s3api restore-object`); exempt "
               "this location from lifecycle rules that archive objects";
    }
    if (fault.code == "RequestTimeTooSkewed" || fault.code == "RequestExpired") {
        const std::string time = fault.server_time.empty() ? response.header("date") : fault.server_time;
        return fmt::format("this machine's clock differs from the store's{}; synchronize it",
                           time.empty() ? "" : ", which reads " + printable(time, 40));
    }
    if (is_of_expired_token(fault)) {
        return "AWS_SESSION_TOKEN has expired, or the source of credentials hands out expired ones; get new "
               "credentials that last for the whole command";
    }
    if (fault.code == "InvalidToken") return "AWS_SESSION_TOKEN must belong to AWS_ACCESS_KEY_ID";
    if (fault.code == "InvalidAccessKeyId") return "check AWS_ACCESS_KEY_ID; a temporary key needs AWS_SESSION_TOKEN";
    if (fault.code == "SignatureDoesNotMatch") return "check AWS_SECRET_ACCESS_KEY";
    return {};
}

}  // namespace

Fault parse_fault(std::string_view body) {
    Fault fault;
    // What came before an error in the document is still the best explanation.
    walk_xml(body, [&fault](std::string_view path, const std::string& text) {
        if (path.ends_with("/Error/Code")) fault.code = text;
        if (path.ends_with("/Error/Message")) fault.message = text;
        if (path.ends_with("/Error/Region")) fault.region = text;
        if (path.ends_with("/Error/ServerTime")) fault.server_time = text;
    });
    return fault;
}

Result<ListingPage> parse_listing(std::string_view body) {
    ListingPage page;
    std::string truncated;
    std::string key;
    std::optional<uint64_t> size;
    std::optional<ClusterTime> modified;
    bool is_complete = true;
    const bool is_xml = walk_xml(body, [&](std::string_view path, const std::string& text) {
        if (path == "/ListBucketResult/IsTruncated") truncated = text;
        if (path == "/ListBucketResult/NextContinuationToken") page.next_token = text;
        if (path == "/ListBucketResult/Contents/Key") key = text;
        if (path == "/ListBucketResult/Contents/Size") size = size_of_listing(text);
        if (path == "/ListBucketResult/Contents/LastModified") modified = parse_time(text);
        if (path != "/ListBucketResult/Contents") return;
        is_complete = is_complete && !key.empty() && size && modified;
        page.files.push_back({std::exchange(key, {}), size.value_or(0), modified.value_or(ClusterTime{})});
        size.reset();
        modified.reset();
    });
    if (truncated == "false") page.next_token.clear();
    if (!is_xml || !is_complete || (truncated != "false" && (truncated != "true" || page.next_token.empty())))
        return fail(ErrorCode::protocol_error, "the response is not a valid result of ListObjectsV2");
    return page;
}

std::optional<ClusterTime> parse_time(const std::string& text) {
    std::string compact = text.substr(0, std::string_view("2026-12-31T03:00:02").size());
    std::erase_if(compact, [](char c) { return c == '-' || c == ':'; });
    const std::optional<ClusterTime> time = http::parse_compact_date(compact + "Z");
    if (!time || text.ends_with('Z')) return time;
    const std::string zone = text.substr(text.size() - std::string_view("+01:00").size());
    const auto offset = http::parse_compact_date(fmt::format("19700101T{}{}00Z", zone.substr(1, 2), zone.substr(4)));
    if (!offset || zone[3] != ':' || (zone[0] != '+' && zone[0] != '-')) return std::nullopt;
    return ClusterTime{time->ms + (zone[0] == '+' ? -offset->ms : offset->ms)};
}

std::optional<Credentials> parse_credentials(std::string_view body) {
    if (body.size() > credentials_bytes_max) return std::nullopt;
    std::map<std::string, std::string> fields;
    const nlohmann::json json = nlohmann::json::parse(body, nullptr, false);
    if (json.is_object()) {
        for (const auto& field : json.items()) {
            if (field.value().is_string()) fields[field.key()] = field.value().get<std::string>();
        }
    } else if (!walk_xml(body, [&fields](std::string_view path, const std::string& text) {
                   fields[std::string(path.substr(path.rfind('/') + 1))] = trim_blanks(text);
               })) {
        return std::nullopt;
    }
    const std::optional<ClusterTime> expires =
        fields.contains("Expiration") ? parse_time(fields["Expiration"]) : ClusterTime::never();
    if (!expires) return std::nullopt;
    Credentials found{fields["AccessKeyId"], fields["SecretAccessKey"],
                      fields[json.is_object() ? "Token" : "SessionToken"], *expires};
    return found.are_usable() ? std::optional(std::move(found)) : std::nullopt;
}

bool is_transient(const Response& response) {
    const long status = response.status;
    if (status < 400) return false;
    // 501 is Not Implemented, and 507 Insufficient Storage.
    if (status >= 500) return status != 501 && status != 507;
    return status == 408 || status == 429 || std::ranges::count(transient_codes, parse_fault(response.body).code) > 0;
}

bool has_expired_token(const Response& response) {
    return response.status >= 400 && is_of_expired_token(parse_fault(response.body));
}

bool is_archived(const Response& response) {
    const std::string storage_class = response.header("x-amz-storage-class");
    return storage_class == "GLACIER" || storage_class == "DEEP_ARCHIVE" ||
           !response.header("x-amz-archive-status").empty();
}

std::string status_text(const Response& response) {
    const std::string code = parse_fault(response.body).code;
    return std::to_string(response.status) + (code.empty() ? "" : " " + printable(code, 60));
}

Error refusal(const std::string& action, const Response& response, const std::string& region) {
    const Fault fault = parse_fault(response.body);
    std::string text = fmt::format("cannot {}: the store answers {}", action, status_text(response));
    if (!fault.message.empty()) text += " (" + printable(fault.message, fault_message_bytes_max) + ")";
    if (const std::string advice = advice_on(response, fault, region); !advice.empty()) text += "; " + advice;
    const ErrorCode code = response.status == 403   ? ErrorCode::permission_denied
                           : response.status == 507 ? ErrorCode::no_space
                                                    : ErrorCode::io_failed;
    return Error(code, text).with_outcome(Outcome::not_applied).with_advice();
}

}  // namespace quern::s3
