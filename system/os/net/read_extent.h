// How much a read took from a socket, which tells whether another read could find more.
#pragma once

#include <cstdint>

namespace quern::os {

enum class ReadExtent : uint8_t {
    unknown,  // the buffer was filled, or the stream has ended
    partial,  // all the data was taken, but the end of the stream may follow
    nothing,  // the read would have blocked
};

}  // namespace quern::os
