// Fuzzes short texts that people type into options and configurations, or save in small files.
#include <algorithm>
#include <cstdlib>

#include "system/base/duration_text.h"
#include "system/base/number_text.h"
#include "system/base/quantity.h"
#include "system/base/secret_text.h"
#include "system/base/text_encoding.h"
#include "system/base/typed_words.h"
#include "system/cli/pairs.h"
#include "system/cli/queue/queue_reference.h"
#include "system/io/endpoint_text.h"

namespace {

using namespace quern;

void require_of_text(bool holds) {
    if (!holds) std::abort();
}

// What was read can be written and read again. Errors are short.
void check_quantities(const std::string& text) {
    const Result<uint64_t> count = parse_count(text);
    require_of_text(count ? parse_count(grouped(*count)) == *count : count.error().detail.size() < 200);
    const Result<int64_t> time = parse_duration(text);
    require_of_text(time ? parse_duration(typed_duration(*time)) == *time : time.error().detail.size() < 200);
    const Result<int64_t> size = parse_size(text);
    require_of_text(size ? parse_size(typed_bytes(*size)) == *size : size.error().detail.size() < 200);
    const Result<uint64_t> millionths = parse_millionths(text);
    if (count && millionths) require_of_text(*millionths / 1'000'000 == *count);
    require_of_text(text.starts_with(without_per_second(text)));
}

void check_endpoints(const std::string& text) {
    if (const Result<Endpoint> endpoint = Endpoint::parse(text))
        require_of_text(parse_endpoint(endpoint->to_string()) == *endpoint);
    if (const Result<EndpointList> list = parse_endpoints(text, 7400)) require_of_text(!list->endpoints.empty());
}

void check_saved_text(const std::string& text) {
    if (const Result<std::string> decoded = decode_saved_text(text, "input"))
        require_of_text(decoded->size() <= text.size() && decoded->find("\r\n") == std::string::npos);
    const std::string stored = secret_to_store(text);
    require_of_text(stored == text || stored == clean_secret(text));
    require_of_text(std::ranges::count(accepted_secrets(text), std::vector<uint8_t>(text.begin(), text.end())) > 0);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    using namespace quern;
    const std::string text(reinterpret_cast<const char*>(data), size);
    check_quantities(text);
    check_endpoints(text);
    check_saved_text(text);
    (void)parse_switch(text);
    require_of_text(!cli::parse_pairs(text).pairs.empty());
    if (const auto queue = cli::parse_queue_reference(text)) require_of_text(!queue->name.empty());
    if (const auto topic = cli::parse_topic_arn(text)) require_of_text(topic->name.size() > 1);
    return 0;
}
