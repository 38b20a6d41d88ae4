#include "system/os/audit_file.h"

#include "system/os/append_file.h"

namespace quern::os {

AuditFile::AuditFile(Log& log, const std::string& path, const std::string& name, uint64_t rotated_bytes)
    : writer_(appender_to({.path = path, .name = name, .rotated_bytes = rotated_bytes}),
              {.log = &log, .module = "audit", .name = name}) {}

void AuditFile::write(std::string line) {
    if (lost_ > 0) {
        line.pop_back();  // the object's brace
        line += ",\"lost_before\":" + std::to_string(lost_) + "}";
    }
    lost_ = writer_.write(std::move(line) + '\n') ? 0 : lost_ + 1;
}

}  // namespace quern::os
