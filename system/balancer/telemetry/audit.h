// Writes the audit log: one JSON line for each change of queues, users and the cluster, each purge, and each refused
// login or permission. Reading writes no lines. What is refused in a loop, or changes nothing, is counted
// (line_counter.h). Real changes are written one by one, up to Tuning::audit_changes_max for each user and operation,
// so that nobody can fill a disk with them. Beyond that, only the first change to each object is written.
//
// Lines go to Options::audit, or to the ordinary log if there is none.
#pragma once

#include "system/balancer/catalogue_client.h"
#include "system/balancer/identity.h"
#include "system/balancer/telemetry/audit_line.h"
#include "system/balancer/telemetry/line_counter.h"
#include "system/base/tuning.h"

namespace quern::balancer {

class Audit {
public:
    Audit(Env& env, const Options& options, CatalogueClient& catalogue)
        : env_(env),
          options_(options),
          catalogue_(catalogue),
          changes_(interval(), {env.tuning.audit_changes_max, env.tuning.audit_kinds_max, env.tuning.audit_keys_max,
                                env.tuning.audit_objects_max, env.tuning.audit_objects_all_max}),
          timer_(env.timers) {}

    // Records that a request was answered with `code`. `response` is the head of the answer.
    void on_answer(const Identity& identity, const Endpoint& from, const wire::Request& request, ErrorCode code,
                   const Buffer& response) {
        if (is_denial(code) || is_change(request.operation)) record(identity, from, request, code, response);
    }
    // Records that somebody at `from` did not prove to hold this key.
    void login_refused(std::string_view key_id, const Endpoint& from);
    // Writes at once what was only counted, since the balancer stops.
    void stop() { tell_counted(Instant{INT64_MAX}); }

private:
    Duration interval() const { return env_.tuning.audit_interval; }
    static bool is_denial(ErrorCode code) {
        return code == ErrorCode::access_denied || code == ErrorCode::unauthenticated;
    }
    void record(const Identity& identity, const Endpoint& from, const wire::Request& request, ErrorCode code,
                const Buffer& response);
    void add_queue(const wire::Request& request, const wire::Response& response, JsonFields& object) const;
    bool is_written(const Identity& identity, const wire::Request& request, ErrorCode code,
                    const wire::Response& answer, const std::string& line, const std::string& object);
    void write(const std::string& fields, const std::string& more);
    void tell_counted(Instant until);
    void wait();

    Env& env_;
    const Options& options_;
    CatalogueClient& catalogue_;
    // These are kept apart, so that neither strangers nor refused requests can hide what users change. A line that
    // counts several events can then also say whether they were allowed.
    LineCounter changes_;
    LineCounter idle_{interval(), {}};  // allowed, but nothing was changed
    LineCounter denials_{interval(), {}};
    LineCounter strangers_{interval(), {}};
    LineCounter wrong_logins_{interval(), {.sources_max = 10'000}};  // with keys that exist
    OwnedTimer timer_;
};

}  // namespace quern::balancer
