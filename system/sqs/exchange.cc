#include "system/sqs/exchange.h"

#include <fmt/format.h>

#include "system/base/checksum.h"
#include "system/base/feature_level.h"
#include "system/base/planted/planted_bug.h"
#include "system/base/typed_words.h"
#include "system/metadata/validate.h"
#include "system/sqs/actions.h"
#include "system/sqs/queue_url.h"

namespace quern::sqs {

namespace {

// Where LocalStack, and so the emulator, shows a queue's messages.
constexpr std::string_view listing_path = "/_aws/sqs/messages";

}  // namespace

Checked<Parameter> Exchange::read_parameters(http::Request& request) const {
    if (envelope_.protocol == Protocol::json) return parse_json(std::move(request.body));
    std::optional<Fields> fields = parse_fields(request.query);
    std::optional<Fields> more = parse_fields(request.body);
    if (!fields || !more) {
        return refuse(FaultKind::malformed_query_string,
                      fmt::format("The form has invalid percent-encoding, or more than {} fields.", fields_max));
    }
    std::ranges::move(*more, std::back_inserter(*fields));
    return arrange_fields(std::move(*fields));
}

Checked<void> Exchange::choose_action(const http::Request& request, const Input& input) {
    if (envelope_.api != nullptr) return choose_other_action(input);
    if (caller_.emulator && request.path.starts_with(listing_path)) return choose_listing(request, input);
    constexpr std::string_view prefix = "AmazonSQS.";
    std::string_view name;
    if (const std::optional<std::string_view> target = request.header("x-amz-target")) {
        name = *target;
        if (name.starts_with(prefix)) info_ = find_action(name = name.substr(prefix.size()));
    } else {
        name = input.text("Action").value_or("");
        if (name.empty()) return refuse(FaultKind::unknown_operation, "The request does not specify an action.");
        info_ = find_action(name);
    }
    envelope_.of_sts = caller_.service == "sts";
    const bool for_queue = info_ != nullptr && info_->target <= ActionInfo::Target::queue;
    if (info_ == nullptr || envelope_.of_sts != (info_->target == ActionInfo::Target::identity) ||
        (!for_queue && parse_queue_url(request.path) && name != "GetQueueUrl")) {
        return tl::unexpected(invalid_action(name));
    }
    return for_queue ? choose_queue(request, input) : Checked<void>();
}

Checked<void> Exchange::choose_other_action(const Input& input) {
    if (envelope_.protocol != Protocol::query)
        return refuse(FaultKind::invalid_action, "This service takes a form with an Action, and no X-Amz-Target.");
    const std::string_view name = input.text("Action").value_or("");
    if (name.empty()) return refuse(FaultKind::unknown_operation, "The request does not specify an action.");
    return envelope_.api->choose(name, input, caller_, queue_).map([this](const ActionInfo* info) { info_ = info; });
}

// The queue is named by QueueUrl, or by a path that goes on with "/REGION/ACCOUNT/NAME". An SDK may use the path as
// its endpoint for ReceiveMessage.
Checked<void> Exchange::choose_listing(const http::Request& request, const Input& input) {
    static constexpr ActionInfo listing{"ReceiveMessage", ActionInfo::Target::shared_queue, true, list_messages};
    const std::string_view name = request.header("x-amz-target").value_or(input.text("Action").value_or(listing.name));
    if (!name.ends_with(listing.name)) return tl::unexpected(invalid_action(name));
    info_ = &listing;
    const std::string_view rest = request.path.substr(std::min(listing_path.size() + 1, request.path.size()));
    const std::string_view region = rest.substr(0, rest.find('/'));
    if (std::ranges::count(rest, '/') >= 2 && metadata::validate_region(region)) caller_.region = region;
    return choose_queue(request, input);
}

// A request path that is not a queue's is the endpoint's, such as "/" or "/sqs".
Checked<void> Exchange::choose_queue(const http::Request& request, const Input& input) {
    const std::optional<std::string_view> given = input.text("QueueUrl");
    const std::optional<QueueUrl> url =
        (caller_.emulator ? parse_lenient_queue_url : parse_queue_url)(given.value_or(request.path));
    if (!url) return tl::unexpected(given.value_or("").empty() ? missing("QueueUrl") : no_such_queue());
    const std::string& account = url->account.empty() ? caller_.account : url->account;
    if (account != caller_.account && info_->target != ActionInfo::Target::shared_queue) {
        return tl::unexpected(no_such_queue());
    }
    if (!url->region.empty()) caller_.region = url->region;
    queue_ = caller_.queue_in(account, url->name);
    return {};
}

Exchange::Step Exchange::begin(http::Request request) {
    const Checked<Parameter> parameters = read_parameters(request);
    if (!parameters) return envelope_.failure(parameters.error());
    std::optional<Fault> fault;
    const Input input(envelope_.protocol, *parameters, fault);
    if (const Checked<void> chosen = choose_action(request, input); !chosen) return envelope_.failure(chosen.error());
    action_ = info_->make({caller_, queue_, output_});
    Action::Step step = action_->begin(input);
    return take(fault ? std::move(*fault) : std::move(step));
}

Exchange::Step Exchange::resume(const Result<wire::Response>& answer) {
    const Error& error = answer ? answer->error : answer.error();
    // An action would translate the error's code into a refusal, which tells the client that nothing has happened.
    if (error.code != ErrorCode::ok && error.outcome == Outcome::unknown) return take(fault_of(error));
    Step step = take(error.code == ErrorCode::ok ? action_->answered(*answer) : action_->refused(error));
    const auto* received = answer ? std::get_if<wire::ReceiveResponse>(&answer->body) : nullptr;
    if (auto* response = std::get_if<http::Response>(&step); response != nullptr && received != nullptr) {
        std::string ids;
        for (const QueueId id : received->skipped) ids += fmt::format("{}{}", ids.empty() ? "" : ",", id.value);
        if (!ids.empty()) response->headers.emplace_back("X-Quern-Skipped-Partitions", std::move(ids));
    }
    return step;
}

Exchange::Step Exchange::take(Action::Step step) {
    if (auto* request = std::get_if<wire::Request>(&step)) {
        if (!PLANTED(regions_share_queues)) caller_.add_region(*request);
        request->is_topic = envelope_.api != nullptr;
        return std::move(*request);
    }
    if (const auto* fault = std::get_if<Fault>(&step)) return envelope_.failure(*fault);
    return envelope_.success(info_->name, info_->has_result ? std::optional(output_.take()) : std::nullopt);
}

namespace {

// SDKs say "attempt=1; max=3". Those for PHP and Android, and older ones, begin with the number of retries: "0/0".
bool is_first_attempt(const http::Request& request) {
    if (const std::optional<std::string_view> attempt = request.header("amz-sdk-request")) {
        if (*attempt == "attempt=1" || attempt->starts_with("attempt=1;")) return true;
        std::string fields = to_lower_ascii(*attempt) + ';';
        std::erase_if(fields, [](char c) { return c == ' ' || c == '\t'; });
        std::ranges::replace(fields, ',', ';');
        return fields.find("attempt=1;") != std::string::npos;
    }
    return request.header("amz-sdk-retry").value_or(request.header("aws-sdk-retry").value_or("")).starts_with("0/");
}

// A request that is signed in its URL has a new date and signature there in each attempt.
std::string without_signature(std::string_view query) {
    std::string rest;
    while (!query.empty()) {
        const std::string_view field = query.substr(0, query.find('&'));
        query.remove_prefix(std::min(field.size() + 1, query.size()));
        if (!field.starts_with("X-Amz-")) rest.append(rest.empty() ? "" : "&").append(field);
    }
    return rest;
}

}  // namespace

// Sessions belong to their users, so a user who makes two ids collide confuses only himself.
Invocation invocation_of(const http::Request& request, uint32_t level, std::string_view other_region) {
    const std::string_view id =
        request.header("amz-sdk-invocation-id").value_or(request.header("aws-sdk-invocation-id").value_or(""));
    if (id.empty() || PLANTED(invocation_id_ignored)) return {};
    // Load balancers give each attempt another trace header, which goes into a message. At a lower level a group would
    // refuse the same token with other contents.
    const bool is_kept_apart = level >= lossless_level;
    const std::string_view trace = is_kept_apart ? "" : request.header("x-amzn-trace-id").value_or("");
    const std::string query = without_signature(request.query);
    RollingHash hash;
    for (const std::string_view part : {id, request.header("x-amz-target").value_or(""), trace, request.path,
                                        std::string_view(query), std::string_view(request.body)}) {
        hash.add(as_bytes(part));
    }
    if (!other_region.empty()) hash.add(as_bytes(other_region));
    return {SessionId(hash.value()), !is_first_attempt(request), is_kept_apart};
}

}  // namespace quern::sqs
