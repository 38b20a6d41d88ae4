#include "system/os/tls/certified_streams.h"

#include <algorithm>

#include "system/os/tls/tls_stream.h"

namespace quern::os {

void CertifiedStreams::add(std::weak_ptr<TlsStream> stream) {
    if (tls_ == nullptr && streams_.size() >= cleared_at_) {
        std::erase_if(streams_, [](const auto& one) { return one.expired(); });
        cleared_at_ = std::max<size_t>(64, 2 * streams_.size());
    }
    streams_.push_back(std::move(stream));
}

void CertifiedStreams::judge_anew(std::shared_ptr<const TlsContext> tls) {
    const bool idle = tls_ == nullptr;
    tls_ = std::move(tls);
    left_ = streams_.size();
    if (idle) judge_some();
}

void CertifiedStreams::judge_some() {
    for (size_t n = 0; n < judged_per_turn && left_ > 0; ++n) {
        const std::shared_ptr<TlsStream> stream = streams_[--left_].lock();
        if (stream != nullptr && !stream->stays_trusted(*tls_)) ++ended_;
    }
    if (left_ > 0) return loop_.post(guard_.wrap([this] { judge_some(); }));
    tls_.reset();
    const size_t ended = std::exchange(ended_, 0);
    if (ended == 0) return;
    log_.write(
        LogLevel::warning, {"tls", "authority_distrusted"},
        std::to_string(ended) + " connections were closed: the CA that signed their certificates is no longer trusted");
}

}  // namespace quern::os
