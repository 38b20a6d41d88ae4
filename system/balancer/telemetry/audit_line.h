// The text of a line of the audit log, a JSON object. Its fields are documented in
// docs/operating/security.md.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "system/io/clock.h"
#include "system/wire/client_messages.h"

namespace quern::balancer {

// Builds the fields of a JSON object, in the order in which they are added. Texts may come from anybody: they are cut
// after 200 bytes, and characters that are not printable ASCII are written as \xHH (printable() in base/telemetry/log.h).
class JsonFields {
public:
    JsonFields& text(std::string_view name, std::string_view value);
    JsonFields& texts(std::string_view name, const std::vector<std::string_view>& values);
    JsonFields& number(std::string_view name, int64_t value);
    JsonFields& flag(std::string_view name, bool value);
    JsonFields& object(std::string_view name, const JsonFields& value);

    bool empty() const { return fields_.empty(); }
    // Returns the fields without braces: "a":1,"b":"c".
    const std::string& text() const { return fields_; }

private:
    JsonFields& add(std::string_view name, std::string_view json);
    std::string fields_;
};

// Returns the value of the field "time".
std::string audit_time_text(WallTime at);

// True if the operation changes queues, users or the cluster, or destroys a queue's messages.
bool is_change(const wire::Operation& operation);
// Adds what the operation is about besides a queue: "user", "group".
void add_object(const wire::Operation& operation, JsonFields& fields);
// Adds what the operation changes there: attributes, grants.
void add_change(const wire::Operation& operation, JsonFields& fields);

}  // namespace quern::balancer
