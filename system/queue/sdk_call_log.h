// The remembered SDK calls of one user, oldest first (sdk_calls.h). They are packed into chunks, which copies of the
// log share, so a snapshot begins without touching every call.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <string_view>

#include "system/base/ids.h"
#include "system/base/session/sdk_attempt.h"
#include "system/base/shared.h"
#include "system/base/time.h"

namespace quern::queue {

struct SdkCall {
    uint64_t key = 0;  // a digest of the call's session and queue
    ClusterTime at;
    std::string_view reply;  // see stored_reply.h
    SdkClaim claim{};
};

class SdkCallLog {
public:
    // Names a call for as long as it is in the log. Never 0.
    using Position = uint64_t;

    bool empty() const { return size_ == 0; }
    size_t size() const { return size_; }
    Position begin() const { return begin_; }
    Position end() const { return end_; }
    Position next(Position position) const;
    // The call's reply is valid until the log changes.
    SdkCall at(Position position) const;
    ClusterTime newest() const { return newest_; }
    uint64_t memory_bytes() const;

    // The call must not be older than newest().
    Position push_back(const SdkCall& call);
    void pop_front();

private:
    // A position is the number of a chunk, followed by so many bits for the offset in it.
    static constexpr unsigned offset_bits = 32;
    static constexpr Position offset_mask = (Position{1} << offset_bits) - 1;

    struct Chunk {
        uint32_t references = 1;
        std::string bytes{};  // for each call: key u64, claim u32, time i64, reply text

        Chunk* duplicate() const { return new Chunk{1, bytes}; }
        void destroy() { delete this; }
    };

    std::string_view bytes_from(Position position) const;
    static Position advanced(Position position, size_t bytes);

    std::deque<Shared<Chunk>> chunks_;
    Position begin_ = Position{1} << offset_bits;
    Position end_ = begin_;
    size_t size_ = 0;
    ClusterTime newest_;
};

// No log is empty.
using SdkCallImage = std::map<UserId, SdkCallLog>;

}  // namespace quern::queue
