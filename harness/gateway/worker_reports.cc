#include "harness/gateway/worker_reports.h"

#include <algorithm>

#include "system/http/fields.h"

namespace quern::harness::gateway {

namespace {

constexpr size_t report_bytes_max = 4096;

void record_report(RunState& run, const Worker& worker, std::string text, std::string_view query) {
    std::vector<consumer::MessageName> names;
    for (const auto& [field, id] : http::parse_fields(query).value_or(http::Fields{})) {
        const TrackedMessage* message = run.ledger.find_message(id);
        const size_t at = text.find(id);
        if (message == nullptr || at == std::string::npos) continue;
        text.replace(at, id.size(), message->name.to_string());
        names.push_back(message->name);
    }
    run.record(&worker, consumer::EntryKind::process, std::move(text), std::move(names));
}

void apply_report(RunState& run, Worker& worker, std::string_view verb, const http::Request& request) {
    std::string text = request.body.substr(0, report_bytes_max);
    run.last_activity = worker.active = run.now();
    if (verb == "done") {
        worker.leases.clear();
    } else if (verb == "single") {
        run.delivers_singly = true;
    } else if (verb == "abort" && run.experience.polled_queues.empty()) {
        run.conclude(consumer::Status::setup_error, std::move(text));
    } else if (verb == "abort") {
        record_report(run, worker, "gives up: " + text, "");
    } else if (verb == "note") {
        record_report(run, worker, std::move(text), request.query);
    }
}

}  // namespace

bool take_worker_report(RunState& run, ConnectionId connection, const http::Request& request) {
    constexpr std::string_view opening = "/worker/";
    constexpr std::string_view route = "/report/";
    if (request.method != "POST" || !request.path.starts_with(opening)) return false;
    const std::string_view rest = request.path.substr(opening.size());
    const std::string_view key = rest.substr(0, rest.find('/'));
    if (!rest.substr(key.size()).starts_with(route)) return false;
    const auto worker = std::ranges::find(run.workers, key, &Worker::access_key);
    if (worker != run.workers.end() && worker->state != Worker::State::killed)
        apply_report(run, *worker, rest.substr(key.size() + route.size()), request);
    run.server.respond(connection, http::plain(200, "ok"));
    return true;
}

}  // namespace quern::harness::gateway
