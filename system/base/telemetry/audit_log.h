// The audit log: a record of who did what (balancer/telemetry/audit.h). quernd writes it to a file (os/audit_file.h).
#pragma once

#include <string>

namespace quern {

enum class AuditLevel : unsigned char {
    off,
    refusals,  // of logins and permissions
    changes,   // of queues, users and the cluster, and refusals
};

class AuditLog {
public:
    virtual ~AuditLog() = default;
    // Appends one line: `line` is a JSON object without a line break. Never blocks.
    virtual void write(std::string line) = 0;
};

}  // namespace quern
