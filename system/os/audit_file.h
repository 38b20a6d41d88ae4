// Writes the audit log, or other lines of JSON, to a file through a LineWriter.
//
// The file may be moved away at any time, and no signal is needed (logrotate without copytruncate). After lines were
// dropped, the next one that is kept says how many ("lost_before"). The ordinary log reports failures and losses.
#pragma once

#include <string>

#include "system/base/telemetry/audit_log.h"
#include "system/os/line_writer.h"

namespace quern::os {

class AuditFile final : public AuditLog {
public:
    // `log` is a ProcessLog that outlives this object. For the other arguments see AppendedFile.
    AuditFile(Log& log, const std::string& path, const std::string& name = "audit log", uint64_t rotated_bytes = 0);

    // Loop thread only.
    void write(std::string line) override;
    // See LineWriter::close.
    void close() { writer_.close(); }

private:
    LineWriter writer_;
    uint64_t lost_ = 0;
};

}  // namespace quern::os
