#include "system/cli/queue/queue_reference.h"

#include "system/base/quantity.h"
#include "system/base/telemetry/log.h"
#include "system/base/typed_words.h"
#include "system/metadata/validate.h"

namespace quern::cli {

namespace {

Result<sqs::QueueUrl> queue_of_typed_arn(std::string_view text) {
    const std::vector<std::string> fields = split_list(text, ":");
    if (fields.size() == 6 && fields[2] == "sqs" && metadata::validate_region(fields[3]) &&
        metadata::validate_account(fields[4]) && metadata::validate_queue_name(fields[5]))
        return sqs::QueueUrl{fields[3], fields[4], fields[5]};
    return fail(Error(ErrorCode::invalid_argument,
                      "'" + printable(text) + "' is not a queue's ARN, which is arn:aws:sqs:REGION:ACCOUNT:NAME")
                    .with_advice());
}

// Returns nothing unless the host is one of AWS's. Any other host name says nothing about the queue.
std::string region_of_aws_host(std::string_view url) {
    const std::string_view host = url.substr(url.find("://") + 3);
    const std::vector<std::string> labels = split_list(to_lower_ascii(host.substr(0, host.find('/'))), ".");
    if (labels.size() < 4 || labels[2] != "amazonaws") return {};
    const std::string& region = labels[1] == "queue" ? labels[0] : labels[1];
    return metadata::validate_region(region) ? region : std::string();
}

// Returns the segment before ACCOUNT/NAME if it is shaped like "eu-west-1", as in LocalStack's URLs. Any other segment
// is the path of a proxy.
std::string region_of_path(std::string_view url) {
    const std::vector<std::string> segments = split_list(url, "/");
    if (segments.size() < 5) return {};
    const std::string& region = segments[segments.size() - 3];
    const std::vector<std::string> words = split_list(region, "-");
    const bool is_shaped = words.size() >= 3 && words.front().size() == 2 && parse_count(words.back());
    return is_shaped && metadata::validate_region(region) ? region : std::string();
}

}  // namespace

bool is_queue_reference(std::string_view text) {
    return text.starts_with("arn:") || text.starts_with("http://") || text.starts_with("https://");
}

Result<sqs::QueueUrl> parse_queue_reference(std::string_view text) {
    if (text.starts_with("arn:")) return queue_of_typed_arn(text);
    std::optional<sqs::QueueUrl> url = is_queue_reference(text) ? sqs::parse_queue_url(text) : std::nullopt;
    if (!url) {
        return fail(Error(ErrorCode::invalid_argument,
                          "'" + printable(text) + "' is not a queue's URL, which ends in /ACCOUNT/NAME")
                        .with_advice());
    }
    if (url->region.empty()) url->region = region_of_path(text);
    if (url->region.empty()) url->region = region_of_aws_host(text);
    return std::move(*url);
}

Result<sqs::QueueUrl> parse_topic_arn(std::string_view text) {
    const std::vector<std::string> fields = split_list(text, ":");
    if (fields.size() == 6 && fields[2] == "sns" && metadata::validate_region(fields[3]) &&
        metadata::validate_account(fields[4]) && metadata::validate_topic_name(metadata::topic_mark + fields[5]))
        return sqs::QueueUrl{fields[3], fields[4], metadata::topic_mark + fields[5]};
    return fail(Error(ErrorCode::invalid_argument,
                      "'" + printable(text) + "' is not a topic's ARN, which is arn:aws:sns:REGION:ACCOUNT:NAME")
                    .with_advice());
}

}  // namespace quern::cli
