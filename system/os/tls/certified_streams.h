// Keeps a list of the TLS streams whose peer has shown a certificate. When the trusted authorities change, it checks
// each certificate again, a few in each turn of the loop, and ends the streams whose authority is no longer trusted: a
// connection may last for months. A certificate that has expired meanwhile does not end its stream. Private to this
// room.
#pragma once

#include <memory>
#include <vector>

#include "system/base/telemetry/log.h"
#include "system/io/env.h"
#include "system/os/event_loop.h"

namespace quern::os {

class TlsContext;
class TlsStream;

class CertifiedStreams {
public:
    static constexpr size_t judged_per_turn = 16;

    CertifiedStreams(EventLoop& loop, Log& log) : loop_(loop), log_(log) {}

    void add(std::weak_ptr<TlsStream> stream);
    void judge_anew(std::shared_ptr<const TlsContext> tls);
    size_t size() const { return streams_.size(); }

private:
    void judge_some();

    EventLoop& loop_;
    Log& log_;
    std::vector<std::weak_ptr<TlsStream>> streams_;  // some may be gone
    size_t cleared_at_ = 64;                         // at this size those that are gone are removed
    std::shared_ptr<const TlsContext> tls_;          // while streams are judged
    size_t left_ = 0;                                // still to be judged
    size_t ended_ = 0;
    LifeGuard guard_;
};

}  // namespace quern::os
