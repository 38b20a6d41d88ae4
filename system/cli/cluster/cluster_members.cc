#include "system/cli/cluster/cluster_members.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "system/cli/job/drain_estimate.h"

namespace quern::cli {

namespace {

using Status = wire::ClusterStatusResponse;

constexpr Duration other_endpoint_patience = Duration::seconds(2);

bool has_observation(const wire::Response& response) {
    const auto* status = std::get_if<Status>(&response.body);
    return status != nullptr && status->observation != nullptr;
}

size_t groups_that_need(const Status& status, NodeId node) {
    return static_cast<size_t>(std::ranges::count_if(status.groups, [node](const Status::Group& group) {
        return std::ranges::count(group.replicas, node, &Status::Replica::node) > 0;
    }));
}

std::string progress_text(const Status& status, const Status::Node& node, size_t at_first, size_t left,
                          const std::string& rest) {
    const NodeId id = node.record.id;
    std::string text = fmt::format("node {}: {} of {} replicas moved{}", id.value, at_first - left, at_first, rest);
    if (!node.reachable && groups_that_need(status, id) == 0) {
        return text + fmt::format(
                          "; it does not answer, so it cannot erase the rest: start it, or run `quern cluster remove "
                          "{} --lost`",
                          id.value);
    }
    if (!status.moves.waits.empty()) return text + "; " + status.moves.waits.front();
    return status.moves.under_way.empty() ? text : text + "; " + status.moves.under_way.front();
}

}  // namespace

Result<Status> ask_cluster_status(Session& session) {
    wire::Request request;
    request.operation = wire::ClusterStatusRequest{};
    return session.ask_for<Status>(std::move(request));
}

Result<wire::Response> ask_to_observe(Session& session, const metadata::Look& look) {
    const wire::Request request = on_queue("", wire::ClusterStatusRequest{std::make_shared<metadata::Look>(look)});
    Result<wire::Response> first = session.ask(request);
    if (!first || has_observation(*first)) return first;
    for (size_t endpoint = 0; session.endpoint_count() > 1 && endpoint < session.endpoint_count(); ++endpoint) {
        Result<wire::Response> other =
            ask_and_wait(session.os(), session.client(), request, {other_endpoint_patience, endpoint},
                         [&session] { return session.interrupted(); });
        if (other && has_observation(*other)) return other;
        // That took time, in which a node may have stopped.
        if (other) first = std::move(other);
    }
    return first;
}

Result<Status> observe_cluster(Session& session, const metadata::Look& look, bool needed) {
    Result<wire::Response> response = ask_to_observe(session, look);
    if (!response) return fail(std::move(response.error()));
    Status* status = std::get_if<Status>(&response->body);
    if (status == nullptr) return fail(ErrorCode::protocol_error, "the cluster's response is not a status");
    if (status->observation != nullptr || !needed) return std::move(*status);
    return fail(ErrorCode::unsupported_operation, "the responding balancer runs an older version");
}

Result<Status> ask_who_is_gone(Session& session, const std::function<bool(const metadata::NodeRecord&)>& is_suspect) {
    Instant end = session.env().clock.now() + change_known_within;
    bool seen = false;
    for (;; session.run_until([] { return false; }, session.env().clock.now() + look_interval)) {
        Result<Status> status = ask_cluster_status(session);
        if (!status) return status;
        bool known = false;
        bool silent = false;
        for (const Status::Node& node : status->nodes) {
            if (!is_suspect(node.record)) continue;
            known = true;
            if (node.record.state == metadata::NodeStateKind::removed) continue;
            if (node.reachable) return status;
            silent = true;
        }
        if (known && !silent) return status;
        // The balancer may hear of the node only later. Its silence counts from then on.
        if (known && !std::exchange(seen, true)) {
            end = session.env().clock.now() + silent_when_gone;
            if (::isatty(STDERR_FILENO) != 0) {
                fmt::print(stderr, "no response yet; waiting {} s to be sure\n",
                           silent_when_gone.to_milliseconds() / 1000);
            }
        }
        if (session.env().clock.now() >= end) return status;
    }
}

Result<void> change_cluster(Session& session, wire::Operation operation) {
    wire::Request request;
    request.operation = std::move(operation);
    Result<wire::Response> response = session.ask(std::move(request));
    if (response) return {};
    const ErrorCode code = response.error().code;
    // The first release gives no advice. As a leader it closes the connection, which ends in a timeout.
    if (response.error().detail.find("unknown to this version") != std::string::npos)
        response.error().detail += "; upgrade all nodes first, and see `quern upgrade check`";
    response.error().advises =
        code == ErrorCode::invalid_argument || code == ErrorCode::not_found || code == ErrorCode::unsupported_operation;
    return fail(std::move(response.error()));
}

Result<void> wait_until_empty(Session& session, NodeId node, bool gone, bool quiet) {
    const Instant known_by = session.env().clock.now() + change_known_within;
    size_t at_first = 0;
    DrainEstimate estimate;
    std::string printed;
    for (;; session.run_until([] { return false; }, session.env().clock.now() + look_interval)) {
        const Result<Status> status = ask_cluster_status(session);
        if (!status && !error_info(status.error().code).retryable) return fail(status.error());
        if (!status) continue;
        const auto known =
            std::ranges::find(status->nodes, node, [](const Status::Node& one) { return one.record.id; });
        if (known == status->nodes.end() || known->record.state == metadata::NodeStateKind::active) {
            if (session.env().clock.now() < known_by) continue;
            return fail(
                Error(ErrorCode::cancelled, fmt::format("node {} is active again, and keeps its replicas", node.value))
                    .with_advice());
        }
        const size_t left = gone ? groups_that_need(*status, node) : status->groups_on(node);
        if (left == 0) return {};
        at_first = std::max(at_first, left);
        if (const auto held = status->moves.leaving_mib.find(node); held != status->moves.leaving_mib.end()) {
            estimate.take(session.env().clock.now(), held->second);
        }
        const std::string text = progress_text(*status, *known, at_first, left, estimate.text());
        if (quiet || std::exchange(printed, text) == text) continue;
        fmt::print("{}\n", text);
        std::fflush(stdout);
    }
}

}  // namespace quern::cli
