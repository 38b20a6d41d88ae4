// Notices that the files behind a TlsContext have changed: a client gets no signal when an authority was replaced.
// Private to this room.
#pragma once

#include <sys/stat.h>

#include <array>
#include <memory>

#include "system/base/telemetry/log.h"
#include "system/os/tls/tls_context.h"

namespace quern::os {

class TlsFollower {
public:
    // Notices changes from now on.
    explicit TlsFollower(const TlsFiles& files) : files_(files), seen_(look()) {}

    // Reads the files if they have changed since the last call. nullptr: they have not, or they cannot be used as they
    // are, which is logged.
    std::shared_ptr<const TlsContext> changed(Log& log);

private:
    // Which file it is, how long, and when it was written; zeros: there is none.
    using Stamp = std::array<int64_t, 4>;
    using Stamps = std::array<Stamp, 3>;
    Stamps look() const;

    TlsFiles files_;
    Stamps seen_;
};

}  // namespace quern::os
