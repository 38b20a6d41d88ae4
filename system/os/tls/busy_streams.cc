#include "system/os/tls/busy_streams.h"

#include "system/os/tls/tls_stream.h"

namespace quern::os {

bool BusyStreams::add(std::weak_ptr<TlsStream> stream) {
    if (streams_.size() >= streams_max) return false;
    streams_.push_back(std::move(stream));
    if (!timer_.pending()) timer_.start(clock_.now() + round, [this] { end_round(); });
    return true;
}

void BusyStreams::end_round() {
    std::erase_if(streams_, [](const std::weak_ptr<TlsStream>& each) {
        const std::shared_ptr<TlsStream> stream = each.lock();
        return stream == nullptr || !stream->stays_busy();
    });
    if (!streams_.empty()) timer_.start(clock_.now() + round, [this] { end_round(); });
}

}  // namespace quern::os
