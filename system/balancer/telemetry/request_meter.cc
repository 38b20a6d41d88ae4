#include "system/balancer/telemetry/request_meter.h"

#include <algorithm>

namespace quern::balancer {

namespace {

// Operations that have their own label, by wire::operation_name(), and the label of all others.
constexpr std::string_view kind_names[] = {"send", "receive", "delete", "change_visibility", "other"};
constexpr std::string_view result_names[] = {"ok", "refused", "failed", "unknown"};

// Returns the index in `kind_names`.
size_t kind_of(const wire::Operation& operation) {
    const auto* other = std::end(kind_names) - 1;
    return static_cast<size_t>(std::find(kind_names, other, wire::operation_name(operation)) - kind_names);
}

// Returns the place in `result_names`. A request has failed if the cluster is to blame.
size_t result_of(ErrorCode code) {
    if (code == ErrorCode::ok) return 0;
    if (error_info(code).outcome == Outcome::unknown) return 3;
    const bool failed = code == ErrorCode::unavailable || code == ErrorCode::overloaded ||
                        code == ErrorCode::deadline_exceeded || code == ErrorCode::insufficient_storage;
    return failed ? 2 : 1;
}

}  // namespace

RequestMeter::RequestMeter(Metrics& metrics) : metrics_(metrics), all_ok_(metrics.counter("balancer_requests_ok")) {
    for (size_t kind = 0; kind < kinds_.size(); ++kind) {
        const std::string name = labelled("requests_total", "operation", kind_names[kind]);
        for (size_t result = 0; result < std::size(result_names); ++result)
            kinds_[kind].results[result] = &metrics.counter(labelled(name, "result", result_names[result]));
        if (kind_names[kind] == "receive") continue;
        kinds_[kind].times = &metrics.histogram(labelled("request_seconds", "operation", kind_names[kind]));
    }
}

void RequestMeter::count(const wire::Operation* operation, ErrorCode code, Duration took) {
    // The client follows these referrals by itself, and its next attempt counts.
    if (code == ErrorCode::stale_catalogue || code == ErrorCode::parts_changed) return;
    const Kind& kind = operation == nullptr ? kinds_.back() : kinds_[kind_of(*operation)];
    kind.results[result_of(code)]->add();
    if (code != ErrorCode::ok) {
        metrics_.counter("balancer_requests_" + std::string(error_name(code))).add();
        return metrics_.counter(labelled("errors_total", "code", error_name(code))).add();
    }
    all_ok_.add();
    if (kind.times != nullptr) kind.times->record(took);
}

}  // namespace quern::balancer
