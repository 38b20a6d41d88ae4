// Lets TLS streams keep their buffers while bytes pass: to take and free them for each record costs about as much as to
// encrypt it. Every few seconds a round goes over these streams, and those that were idle since the last round free
// their buffers. So ten thousand idle connections hold none. At most streams_max streams keep buffers, however many are
// busy. Private to this room.
#pragma once

#include <memory>
#include <vector>

#include "system/io/clock.h"
#include "system/io/timers.h"

namespace quern::os {

class TlsStream;

class BusyStreams {
public:
    // Each may hold some 80 KiB.
    static constexpr size_t streams_max = 1024;
    static constexpr Duration round = Duration::seconds(5);

    BusyStreams(const Clock& clock, Timers& timers) : clock_(clock), timer_(timers) {}

    // Lets `stream` keep its buffers until a round finds it idle. False if streams_max streams do so already.
    bool add(std::weak_ptr<TlsStream> stream);
    void end_round();

private:
    const Clock& clock_;
    std::vector<std::weak_ptr<TlsStream>> streams_;
    OwnedTimer timer_;  // pending while there are any
};

}  // namespace quern::os
