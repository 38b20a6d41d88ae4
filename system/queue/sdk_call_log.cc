#include "system/queue/sdk_call_log.h"

#include "system/base/assert.h"
#include "system/queue/encoding.h"

namespace quern::queue {

namespace {

// The call that reaches this size is the last one of its chunk.
constexpr size_t call_chunk_bytes = 4096;

SdkCall read_logged_call(ByteReader& in) {
    SdkCall call;
    call.key = in.u64();
    call.claim = {in.u32()};
    call.at = ClusterTime{in.i64()};
    call.reply = in.text(in.varint());
    QUERN_ASSERT(in.ok());
    return call;
}

}  // namespace

std::string_view SdkCallLog::bytes_from(Position position) const {
    const Chunk& chunk = *chunks_[(position >> offset_bits) - (begin_ >> offset_bits)];
    return std::string_view(chunk.bytes).substr(position & offset_mask);
}

SdkCallLog::Position SdkCallLog::advanced(Position position, size_t bytes) {
    return (position & offset_mask) + bytes < call_chunk_bytes ? position + bytes : (position | offset_mask) + 1;
}

SdkCall SdkCallLog::at(Position position) const {
    ByteReader in(as_bytes(bytes_from(position)));
    return read_logged_call(in);
}

SdkCallLog::Position SdkCallLog::next(Position position) const {
    const std::string_view bytes = bytes_from(position);
    ByteReader in(as_bytes(bytes));
    read_logged_call(in);
    return advanced(position, bytes.size() - in.left());
}

SdkCallLog::Position SdkCallLog::push_back(const SdkCall& call) {
    QUERN_ASSERT(call.at >= newest_);
    const Position position = end_;
    if ((position & offset_mask) == 0) chunks_.emplace_back(new Chunk);
    std::string& bytes = chunks_.back().edit().bytes;
    ByteWriter out(bytes);
    out.u64(call.key);
    out.u32(call.claim.bits);
    out.i64(call.at.ms);
    out.text(call.reply);
    end_ = advanced(position, bytes.size() - (position & offset_mask));
    if ((end_ & offset_mask) == 0) bytes.shrink_to_fit();
    newest_ = call.at;
    ++size_;
    return position;
}

void SdkCallLog::pop_front() {
    QUERN_ASSERT(size_ > 0);
    begin_ = next(begin_);
    if ((begin_ & offset_mask) == 0) chunks_.pop_front();
    --size_;
}

uint64_t SdkCallLog::memory_bytes() const {
    if (chunks_.empty()) return 0;
    return (chunks_.size() - 1) * (sizeof(Chunk) + call_chunk_bytes) + chunks_.back()->bytes.capacity();
}

}  // namespace quern::queue
