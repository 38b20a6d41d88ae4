#include "harness/gateway/control_routes.h"

#include <fmt/format.h>

#include "harness/consumer/report.h"
#include "harness/workload/sqs/document.h"
#include "system/base/quantity.h"

namespace quern::harness::gateway {

namespace {

// Every event of the skipped time is executed, so a day takes about a minute.
constexpr int64_t advance_ms_max = int64_t{24} * 3600 * 1000;
// Lets what is due exactly at the end happen, although the cluster's time lags behind the simulator's.
constexpr Duration advance_margin = Duration::milliseconds(200);

http::Response add_rules(RunState& run, const std::string& text) {
    const Result<std::vector<consumer::Rule>> rules = consumer::parse_rules(text);
    if (!rules) return http::plain(400, rules.error().detail);
    if (rules->empty()) return http::plain(400, "The body must have one rule per line.");
    if (run.matcher.rules().size() + rules->size() > consumer::scenario_rules_max) {
        return http::plain(400,
                           fmt::format("There may be at most {} rules until /reset.", consumer::scenario_rules_max));
    }
    for (const consumer::Rule& rule : *rules) {
        if (rule.event == consumer::EventKind::dependency)
            return http::plain(400, rule.to_string() + ": serve relays no dependencies; use quern-sim test");
        if (rule.action.kind == consumer::ActionKind::duplicate)
            return http::plain(400, rule.to_string() + ": serve has no input to repeat; send the message twice");
        if (rule.action.kind != consumer::ActionKind::kill && rule.action.kind != consumer::ActionKind::term) continue;
        return http::plain(400, rule.to_string() + ": serve has no processes to signal; use drop, or quern-sim test");
    }
    run.matcher.add(*rules);
    return http::plain(200, "ok");
}

http::Response list_rules(const RunState& run) {
    using Type = aws::Node::Type;
    aws::Node list{Type::list};
    for (size_t i = 0; i < run.matcher.rules().size(); ++i) {
        aws::Node& item = list.add(Type::object, "").add_text("rule", run.matcher.rules()[i].to_string());
        item.add(Type::flag, "fired", run.matcher.fired()[i] ? "true" : "false");
    }
    return {.content_type = "application/json", .body = aws::to_json(list) + '\n'};
}

void begin_advance(RunState& run, ConnectionId connection, const http::Request& request) {
    const http::Fields fields = http::parse_fields(request.query).value_or(http::Fields{});
    const Result<int64_t> by = parse_duration(http::find_field(fields, "by").value_or(""), {0, advance_ms_max});
    if (!by)
        return run.server.respond(connection, http::plain(400, "by " + by.error().detail + ", as in /advance?by=15m"));
    run.advances.push_back({connection, run.simulated_now() + Duration::milliseconds(*by) + advance_margin});
}

http::Response show_timeline(RunState& run) {
    std::string text = consumer::timeline_text(run.result.timeline);
    if (const std::string violation = run.cluster->violation(); !violation.empty()) {
        text += "QUERN BUG " + violation + '\n';
    }
    return {.body = std::move(text)};
}

}  // namespace

std::optional<PointPath> parse_point_path(std::string_view path) {
    constexpr std::string_view worker = "/worker/";
    constexpr std::string_view point = "/point/";
    std::string_view key;
    if (path.starts_with(worker)) {
        path.remove_prefix(worker.size());
        key = path.substr(0, path.find('/'));
        path.remove_prefix(key.size());
    }
    if (!path.starts_with(point)) return std::nullopt;
    return PointPath{key, path.substr(point.size())};
}

bool take_control_request(RunState& run, ConnectionId connection, const http::Request& request) {
    const bool posts = request.method == "POST";
    const bool gets = request.method == "GET";
    if (request.path == "/advance" && posts) {
        begin_advance(run, connection, request);
    } else if (request.path == "/rules" && (posts || gets)) {
        run.server.respond(connection, posts ? add_rules(run, request.body) : list_rules(run));
    } else if (request.path == "/timeline" && gets) {
        run.server.respond(connection, show_timeline(run));
    } else if (request.path == "/advance" || request.path == "/rules" || request.path == "/timeline" ||
               request.path == "/reset") {
        run.server.respond(connection, http::plain(405,
                                                   "The routes are POST /rules, /reset and /advance?by=DURATION, "
                                                   "and GET /rules and /timeline."));
    } else {
        return false;
    }
    return true;
}

}  // namespace quern::harness::gateway
