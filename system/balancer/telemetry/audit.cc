#include "system/balancer/telemetry/audit.h"

#include <fmt/chrono.h>

#include "system/base/planted/planted_bug.h"
#include "system/io/neighbourhood.h"
#include "system/metadata/secret_box.h"

namespace quern::balancer {

namespace {

// Decodes the answer to a change. The secret of a new user is wiped from it.
wire::Response read_response(const Buffer& head) {
    Result<wire::Response> response = wire::decode_response(head, static_cast<uint32_t>(head.size()));
    if (!response) return {};
    if (auto* made = std::get_if<wire::CreateUserResponse>(&response->body)) metadata::wipe(made->secret);
    return std::move(*response);
}

// True if the request deleted a queue of another user. Such deletions are few, since somebody else has to create each
// queue first.
bool deletes_anothers(const Identity& identity, const wire::Request& request, const wire::Response& answer) {
    const auto* deleted = std::get_if<wire::QueueResponse>(&answer.body);
    return deleted != nullptr && std::holds_alternative<wire::DeleteQueueRequest>(request.operation) &&
           deleted->record.owner != identity.tenant.user;
}

JsonFields who(const Identity& identity) {
    JsonFields fields;
    if (!identity.user_name().empty()) fields.text("user", identity.user_name());
    return fields.text("key", identity.key_id());
}

}  // namespace

std::string audit_time_text(WallTime at) {
    const int64_t ms = at.ns / 1'000'000;
    return fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z", fmt::gmtime(static_cast<std::time_t>(ms / 1000)), ms % 1000);
}

void Audit::record(const Identity& identity, const Endpoint& from, const wire::Request& request, ErrorCode code,
                   const Buffer& response) {
    const bool denied = is_denial(code);
    if (options_.audit_level == AuditLevel::off || (options_.audit_level == AuditLevel::refusals && !denied)) return;
    JsonFields fields = who(identity);
    fields.text("from", from.host).text("operation", wire::operation_name(request.operation));
    fields.flag("allowed", !denied).text("result", error_name(code));
    const wire::Response answer = code == ErrorCode::ok ? read_response(response) : wire::Response();
    JsonFields object;
    JsonFields change;
    add_queue(request, answer, object);
    add_object(request.operation, object);
    add_change(request.operation, change);
    if (const auto* made = std::get_if<wire::CreateUserResponse>(&answer.body)) {
        change.text("key", made->key_id);
    }
    if (!object.empty()) fields.object("on", object);
    if (!change.empty()) fields.object("change", change);
    if (is_written(identity, request, code, answer, fields.text(), object.text())) {
        write(fields.text(), fmt::format(",\"port\":{}", from.port));
    }
    wait();
}

bool Audit::is_written(const Identity& identity, const wire::Request& request, ErrorCode code,
                       const wire::Response& answer, const std::string& line, const std::string& object) {
    const auto* purge = std::get_if<wire::PurgeResponse>(&answer.body);
    JsonFields kind = who(identity);
    const std::string source = kind.text();
    const bool took_effect = code == ErrorCode::ok || error_info(code).outcome == Outcome::unknown;
    if (!took_effect || (purge != nullptr && purge->purged == 0)) {
        LineCounter& counter = is_denial(code) ? denials_ : idle_;
        return counter.first(env_.clock.now(), source, line);
    }
    // Lines that are only counted are later written with what they have in common.
    kind.text("operation", wire::operation_name(request.operation));
    kind.flag("allowed", true).text("result", error_name(code));
    return changes_.first(env_.clock.now(), source, kind.text(), object) ||
           deletes_anothers(identity, request, answer) || PLANTED(audit_without_bound);
}

// Adds the queue that the request is about. If the request gives an id, the name beside it is not used, since the asker
// may have invented it.
void Audit::add_queue(const wire::Request& request, const wire::Response& response, JsonFields& object) const {
    QueueId id = request.queue ? request.queue : response.queue;
    std::string name = request.queue ? "" : request.queue_name;
    const metadata::QueueRecord* record = nullptr;
    if (const auto* answer = std::get_if<wire::QueueResponse>(&response.body)) {
        record = &answer->record;
    } else if (request.queue) {
        catalogue_.cache().find_queue(request.queue, env_.clock.now(), &record);
        if (record != nullptr && record->id != request.queue) record = nullptr;
    }
    if (record != nullptr) {
        id = record->id;
        name = record->name.has_region() ? record->name.in_full() : record->name.name;
    }
    const size_t mark = name.rfind(':') + 1;  // 0 without an account
    const bool is_topic = metadata::is_topic_name(std::string_view(name).substr(mark));
    if (is_topic) name.erase(mark, 1);
    if (!name.empty()) object.text(is_topic ? "topic" : "queue", name);
    if (id) object.number("queue_id", static_cast<int64_t>(id.value));
}

void Audit::login_refused(std::string_view key_id, const Endpoint& from) {
    if (options_.audit_level == AuditLevel::off) return;
    JsonFields fields;
    fields.text("key", key_id).text("from", from.host).text("operation", "login");
    fields.flag("allowed", false).text("result", error_name(ErrorCode::unauthenticated));
    // All addresses of one network are one source, so nobody can take the places of all others by having many. And
    // strangers cannot hide that somebody tries the secrets of a key that exists.
    const Instant now = env_.clock.now();
    const bool exists = catalogue_.cache().last_known_user(std::string(key_id)) != nullptr;
    JsonFields source;
    exists ? source.text("key", key_id) : source.text("from", neighbourhood(from.host));
    if ((exists ? wrong_logins_ : strangers_).first(now, source.text(), fields.text())) {
        write(fields.text(), fmt::format(",\"port\":{}", from.port));
    }
    wait();
}

void Audit::write(const std::string& fields, const std::string& more) {
    std::string line = fmt::format("{{\"time\":\"{}\",\"node\":{},{}{}}}", audit_time_text(env_.clock.wall().earliest),
                                   options_.self.value, fields, more);
    if (options_.audit != nullptr) return options_.audit->write(std::move(line));
    env_.log.write(LogLevel::info, {"audit", "audited"}, line);
}

void Audit::tell_counted(Instant until) {
    for (LineCounter* counter : {&changes_, &idle_, &denials_, &strangers_, &wrong_logins_}) {
        for (const LineCounter::Counted& counted : counter->take_ended(until)) {
            JsonFields several;
            several.text("operation", "several").flag("allowed", counter == &changes_ || counter == &idle_);
            // The source is written as fields that say who it was. It is empty if there were too many sources.
            const std::string comma = counted.source.empty() ? "" : ",";
            write(counted.kind.empty() ? counted.source + comma + several.text() : counted.kind,
                  fmt::format(",\"repeated\":{}", counted.count));
        }
    }
}

void Audit::wait() {
    if (timer_.pending()) return;
    const std::optional<Instant> ends[] = {changes_.next_end(), idle_.next_end(), denials_.next_end(),
                                           strangers_.next_end(), wrong_logins_.next_end()};
    std::optional<Instant> next;
    for (const auto& end : ends)
        if (end && (!next || *end < *next)) next = end;
    if (!next) return;
    timer_.start(*next, [this] {
        tell_counted(env_.clock.now());
        wait();
    });
}

}  // namespace quern::balancer
