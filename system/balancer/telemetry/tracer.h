// Writes a span for each send, receive and delete of messages whose attribute `traceparent` says that they are sampled.
// A span begins a trace of its own and is linked to those of the producers, since one request has the messages of many.
// The lines are those of OpenTelemetry's file exporter (OTLP as JSON).
#pragma once

#include <deque>
#include <map>

#include "system/balancer/requests/active_request.h"

namespace quern::balancer {

// Returns the ids of trace and span as 32 and 16 hexadecimal digits; nothing unless the text is a `traceparent` of W3C
// Trace Context with the flag "sampled".
struct TraceLink {
    std::string trace;
    std::string span;
};
std::optional<TraceLink> parse_traceparent(std::string_view text);

class Tracer {
public:
    // All arguments outlive this object.
    Tracer(Env& env, const Options& options, CatalogueClient& catalogue)
        : env_(env), options_(options), catalogue_(catalogue) {}

    void on_answer(const ActiveRequest& request, ErrorCode code, const wire::Encoded& response) {
        if (options_.spans != nullptr && options_.spans->is_on()) trace(request, code, response);
    }

private:
    void trace(const ActiveRequest& request, ErrorCode code, const wire::Encoded& response);
    std::vector<TraceLink> received(const wire::Encoded& response, size_t& count);
    std::string queue_of(const wire::Request& request) const;

    Env& env_;
    const Options& options_;
    CatalogueClient& catalogue_;
    // A delete has only receipts, so those of sampled messages are remembered for a while.
    std::map<wire::ReceiptBytes, TraceLink> handed_out_;
    std::deque<wire::ReceiptBytes> by_age_;
};

}  // namespace quern::balancer
