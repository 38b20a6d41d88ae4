#include "system/node/node_pages.h"

#include "system/http/fields.h"
#include "system/node/departure.h"
#include "system/node/gauges.h"
#include "system/node/host_departure.h"
#include "system/node/node.h"
#include "system/replica/host/monitor/reporter.h"

namespace quern::node {

namespace {

http::Response verdict(const std::string& reason_against, std::string_view yes) {
    return reason_against.empty() ? http::plain(200, yes) : http::plain(503, reason_against);
}

std::optional<GroupSeries> group_series_of(std::string_view query) {
    const std::string wanted =
        http::find_field(http::parse_fields(query).value_or(http::Fields{}), "groups").value_or("both");
    if (wanted == "both") return GroupSeries::both;
    if (wanted == "total") return GroupSeries::total;
    if (wanted == "by_role") return GroupSeries::by_role;
    return std::nullopt;
}

}  // namespace

void NodePages::answer(http::Request request, const http::Visitor& visitor, http::Reply reply) {
    if (request.path == "/ready" && node_.storing()) node_.host()->reporter().health().disk().probe();
    if (visitor.lacks_certificate) {
        const bool is_probe = request.method == "GET" && (request.path == "/health" || request.path == "/ready");
        if (!is_probe) return reply(http::plain(403, http::certificate_needed));
        if (request.path == "/ready")
            return reply(verdict(node_.reason_not_ready().empty() ? "" : "not ready", "ready"));
    }
    if (request.method == "GET" && (request.path == "/metrics/queues" || request.path == "/metrics/topics")) {
        if (http::may_be_rebound(request, visitor))
            return reply(http::plain(403, "Without TLS, access this machine as localhost or by its address."));
        const auto which = request.path == "/metrics/topics" ? QueueMetrics::Page::topics : QueueMetrics::Page::queues;
        if (node_.storing()) return queues_.answer(*node_.host(), which, request.query, visitor.from, std::move(reply));
        return reply(node_.config().role == Role::balancer ? metrics_page({})
                                                           : http::plain(503, node_.reason_not_ready()));
    }
    if (request.method == "GET" && (request.path == "/safe-to-stop" || request.path == "/host/safe-to-stop"))
        return answer_safe_to_stop(request.path.starts_with("/host/"), std::move(reply));
    std::optional<http::Response> own = request.method == "GET" ? page(request.path, request.query) : std::nullopt;
    if (own) return reply(std::move(*own));
    if (http::Pages* console = node_.console()) return console->answer(std::move(request), visitor, std::move(reply));
    reply(http::plain(request.method == "GET" ? 404 : 405,
                      "Available: GET /metrics, /health and /ready. The console is on nodes that serve clients."));
}

void NodePages::answer_safe_to_stop(bool whole_host, http::Reply reply) {
    auto respond = [this, whole_host, reply = std::move(reply)](const metadata::Survey& survey) mutable {
        const auto reason = whole_host ? reason_own_host_not_safe_to_stop : reason_not_safe_to_stop;
        reply(verdict(of_storage([&](replica::ReplicaHost& host) { return reason(host, survey); }), "safe to stop"));
    };
    node_.storing() ? surveys_.take(*node_.host(), std::move(respond)) : respond({});
}

std::optional<http::Response> NodePages::page(std::string_view path, std::string_view query) {
    if (path == "/health") return http::plain(200, "alive");
    if (path == "/ready") {
        // Another node would refuse the same requests, and consumers must get through to free space.
        const std::string refusals = node_.storing() ? node_.host()->reporter().refusals() : "";
        return verdict(node_.reason_not_ready(), refusals.empty() ? "ready" : "ready, but " + refusals);
    }
    if (path == "/drained") return verdict(of_storage(reason_not_drained), "drained");
    if (path == "/host/drained") return verdict(of_storage(reason_own_host_not_drained), "drained");
    if (path != "/metrics") return std::nullopt;
    const std::optional<GroupSeries> groups = group_series_of(query);
    if (!groups) return http::plain(400, "The parameter groups must be both, total or by_role.");
    Metrics now = env_.metrics;  // the gauges go into a copy, so that no label outlives its value
    const auto by_pings = [](replica::ReplicaHost& host) {
        return reason_not_safe_to_stop(host, host.reporter().health().survey());
    };
    now.gauge("node_safe_to_stop").set(of_storage(by_pings).empty() ? 1 : 0);
    add_gauges(node_, env_.clock.wall().latest, *groups, now);
    return metrics_page(now);
}

std::string NodePages::of_storage(const std::function<std::string(replica::ReplicaHost&)>& reason) {
    if (node_.config().role == Role::balancer) return {};
    return node_.storing() ? reason(*node_.host()) : node_.reason_not_ready();
}

}  // namespace quern::node
