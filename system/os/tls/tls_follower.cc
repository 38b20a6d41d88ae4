#include "system/os/tls/tls_follower.h"

namespace quern::os {

TlsFollower::Stamps TlsFollower::look() const {
    Stamps stamps{};
    size_t next = 0;
    for (const std::string* path : {&files_.authority, &files_.certificate, &files_.key}) {
        struct stat status {};
        Stamp& stamp = stamps[next++];
        if (path->empty() || ::stat(path->c_str(), &status) != 0) continue;
        stamp = {static_cast<int64_t>(status.st_ino), static_cast<int64_t>(status.st_size),
                 static_cast<int64_t>(status.st_mtim.tv_sec), static_cast<int64_t>(status.st_mtim.tv_nsec)};
    }
    return stamps;
}

std::shared_ptr<const TlsContext> TlsFollower::changed(Log& log) {
    // Before they are read: what changes meanwhile is seen by the next call.
    const Stamps now = look();
    if (now == seen_) return nullptr;
    seen_ = now;
    Result<std::shared_ptr<const TlsContext>> loaded = TlsContext::load(files_);
    if (loaded) return std::move(*loaded);
    log.write(LogLevel::warning, {"tls", "certificate_refused"},
              "the changed certificate files cannot be used, so the old certificates stay in use: " +
                  loaded.error().to_string());
    return nullptr;
}

}  // namespace quern::os
