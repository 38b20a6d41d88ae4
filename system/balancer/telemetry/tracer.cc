#include "system/balancer/telemetry/tracer.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "system/balancer/catalogue_client.h"
#include "system/balancer/telemetry/audit_line.h"
#include "system/wire/message_attributes.h"

namespace quern::balancer {

namespace {

constexpr size_t span_links_max = 128;
constexpr size_t traced_receipts_max = 16 * 1024;

bool is_hexadecimal(std::string_view text) { return text.find_first_not_of("0123456789abcdef") == text.npos; }

std::optional<TraceLink> link_in(std::string_view attributes) {
    if (attributes.find("traceparent") == attributes.npos) return std::nullopt;
    const std::optional<wire::MessageAttributes> all = wire::decode_message_attributes(attributes);
    if (!all) return std::nullopt;
    const auto found = std::ranges::find(all->user, "traceparent", &wire::MessageAttribute::name);
    return found == all->user.end() ? std::nullopt : parse_traceparent(found->value);
}

std::string text_attribute(std::string_view key, std::string_view value) {
    return "{" + JsonFields().text("key", key).object("value", JsonFields().text("stringValue", value)).text() + "}";
}

}  // namespace

std::optional<TraceLink> parse_traceparent(std::string_view text) {
    constexpr size_t length = 55;  // of "00-TRACE-SPAN-01"; a later version may add fields
    if (text.size() < length || text[2] != '-' || text[35] != '-' || text[52] != '-') return std::nullopt;
    const std::string_view version = text.substr(0, 2);
    if (version == "ff" || (text.size() > length && (version == "00" || text[length] != '-'))) return std::nullopt;
    TraceLink link{std::string(text.substr(3, 32)), std::string(text.substr(36, 16))};
    for (const std::string* id : {&link.trace, &link.span}) {
        if (!is_hexadecimal(*id) || id->find_first_not_of('0') == id->npos) return std::nullopt;
    }
    const bool sampled = std::string_view("13579bdf").find(text[54]) != text.npos;
    return sampled && is_hexadecimal(version) && is_hexadecimal(text.substr(53, 1)) ? std::optional(link)
                                                                                    : std::nullopt;
}

std::vector<TraceLink> Tracer::received(const wire::Encoded& response, size_t& count) {
    if (response.attachments.size() == 0) return {};
    BufferChain whole(response.head);
    whole.append(response.attachments);
    const Result<wire::Response> answer =
        wire::decode_response(whole.flatten(), static_cast<uint32_t>(response.head.size()));
    const auto* body = answer ? std::get_if<wire::ReceiveResponse>(&answer->body) : nullptr;
    if (body == nullptr) return {};
    count = body->messages.size();
    std::vector<TraceLink> links;
    for (size_t i = 0; i < count && links.size() < span_links_max; ++i) {
        const wire::ReceivedMessage& message = body->messages[i];
        const std::optional<TraceLink> link = link_in(message.attributes());
        if (!link) continue;
        links.push_back(*link);
        handed_out_[message.receipt] = *link;
        by_age_.push_back(message.receipt);
    }
    for (; by_age_.size() > traced_receipts_max; by_age_.pop_front()) handed_out_.erase(by_age_.front());
    return links;
}

// A name that comes beside an id was never checked.
std::string Tracer::queue_of(const wire::Request& request) const {
    if (!request.queue) return request.queue_name;
    const metadata::QueueRecord* record = nullptr;
    catalogue_.cache().find_queue(request.queue, env_.clock.now(), &record);
    return record != nullptr ? std::string(record->whole_name()) : std::to_string(request.queue.value);
}

void Tracer::trace(const ActiveRequest& request, ErrorCode code, const wire::Encoded& response) {
    // The client follows referrals by itself, and whoever may not use the queue gets no span written.
    if (code == ErrorCode::stale_catalogue || code == ErrorCode::parts_changed || !request.was_granted()) return;
    const wire::Operation& operation = request.request().operation;
    std::vector<TraceLink> links;
    size_t count = 0;
    std::string_view name = "receive";
    if (const auto* send = std::get_if<wire::SendRequest>(&operation)) {
        name = "send";
        count = send->entries.size();
        for (size_t i = 0; i < std::min(count, limits::batch_entries_max) && links.size() < span_links_max; ++i) {
            const queue::SendEntry& entry = send->entries[i];
            const ByteSpan rest = entry.content.subspan(entry.body_bytes);
            if (auto link = link_in(as_text(rest.first(rest.size() - entry.label_bytes)))) links.push_back(*link);
        }
    } else if (const auto* deletion = std::get_if<wire::DeleteRequest>(&operation)) {
        name = "settle";
        count = deletion->receipts.size();
        for (size_t i = 0; i < std::min(count, limits::batch_entries_max) && links.size() < span_links_max; ++i) {
            if (auto known = handed_out_.find(deletion->receipts[i]); known != handed_out_.end())
                links.push_back(known->second);
        }
    } else if (std::holds_alternative<wire::ReceiveRequest>(operation)) {
        links = received(response, count);
    }
    if (links.empty()) return;
    std::vector<std::string> linked;
    for (const TraceLink& link : links)
        linked.push_back(fmt::format(R"({{"traceId":"{}","spanId":"{}"}})", link.trace, link.span));
    const std::string queue = queue_of(request.request());
    const WallReading wall = env_.clock.wall();
    const int64_t end_ns = wall.earliest.ns + (wall.latest - wall.earliest).ns / 2;
    const std::array ids = {env_.entropy.next(), env_.entropy.next() | 1, env_.entropy.next() | 1};
    options_.spans->write(fmt::format(
        R"({{"resourceSpans":[{{"resource":{{"attributes":[{},{}]}},"scopeSpans":[{{"scope":{{"name":"quern"}},)"
        R"("spans":[{{"traceId":"{:016x}{:016x}","spanId":"{:016x}",{},"kind":2,"startTimeUnixNano":"{}",)"
        R"("endTimeUnixNano":"{}","attributes":[{},{},{},{{"key":"messaging.batch.message_count","value":)"
        R"({{"intValue":"{}"}}}}],"links":[{}],"status":{}}}]}}]}}]}})",
        text_attribute("service.name", "quern"),
        text_attribute("service.instance.id", std::to_string(options_.self.value)), ids[0], ids[1], ids[2],
        JsonFields().text("name", fmt::format("{} {}", name, queue)).text(),
        end_ns - (env_.clock.now() - request.came()).ns, end_ns, text_attribute("messaging.system", "quern"),
        text_attribute("messaging.operation.type", name), text_attribute("messaging.destination.name", queue), count,
        fmt::join(linked, ","),
        code == ErrorCode::ok ? "{}" : fmt::format(R"({{"code":2,"message":"{}"}})", error_name(code))));
}

}  // namespace quern::balancer
