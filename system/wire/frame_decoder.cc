#include <algorithm>

#include "system/base/checksum.h"
#include "system/base/planted/planted_bug.h"
#include "system/wire/frame.h"
#include "system/wire/frame_layout.h"

namespace quern::wire {

namespace {

bool known_kind(uint16_t kind) {
    const auto first = [](FrameKind k) { return static_cast<uint16_t>(k); };
    return (kind >= first(FrameKind::hello) && kind <= first(FrameKind::goodbye)) ||
           kind == first(FrameKind::request) || kind == first(FrameKind::response) ||
           (kind >= first(FrameKind::raft) && kind <= first(FrameKind::leading));
}

constexpr std::string_view http_hint =
    "this port speaks Quern's native protocol; the bytes look like HTTP. SQS is at the `sqs` address of the "
    "configuration (127.0.0.2 with `quern dev`), and metrics at `admin`";

bool begins_like_http(std::string_view start) {
    constexpr std::string_view methods[] = {"GET ", "POST", "PUT ", "HEAD", "DELE",
                                            "OPTI", "PATC", "CONN", "TRAC", "PRI "};
    return std::find(std::begin(methods), std::end(methods), start.substr(0, 4)) != std::end(methods);
}

bool begins_like_tls(std::string_view start) { return start.starts_with("\x16\x03"); }

// Says which protocol a stream seems to speak that does not begin with our magic.
Failure describe_stranger(std::string_view start) {
    if (begins_like_http(start)) return fail(ErrorCode::protocol_error, std::string(http_hint));
    if (begins_like_tls(start)) {
        return fail(ErrorCode::tls_mismatch, "the other side uses TLS, but this side does not");
    }
    if (start.starts_with("\x15\x03")) {
        return fail(ErrorCode::tls_mismatch, "the other side requires TLS, but this side does not use it");
    }
    return fail(ErrorCode::protocol_error, "this port speaks Quern's native protocol; the bytes do not");
}

Result<void> check_magic(const uint8_t* bytes) {
    if (load<uint32_t>(bytes + frame_offset::magic) == frame_magic) return {};
    return describe_stranger({reinterpret_cast<const char*>(bytes), sizeof(frame_magic)});
}

}  // namespace

// Checks a frame's header. Returns the size of the whole frame with padding, or 0 if the header is not complete yet.
Result<size_t> FrameDecoder::check_header(const uint8_t* bytes, size_t available) const {
    if (available >= sizeof(frame_magic)) {
        if (auto magic = check_magic(bytes); !magic) return fail(std::move(magic.error()));
    }
    if (available < frame_header_bytes) return size_t{0};
    if (load<uint32_t>(bytes + frame_offset::header_checksum) != crc32c({bytes, frame_offset::header_checksum})) {
        return fail(ErrorCode::protocol_error, "a frame's header does not match its checksum");
    }
    if (!known_kind(load<uint16_t>(bytes + frame_offset::kind)) || load<uint16_t>(bytes + frame_offset::flags) != 0) {
        return fail(ErrorCode::protocol_error, "a frame is of an unknown kind");
    }
    const size_t body_bytes = load<uint32_t>(bytes + frame_offset::body_bytes);
    if (body_bytes > body_bytes_max_ && !PLANTED(length_believed)) {
        return fail(Error(ErrorCode::frame_too_large, "a frame's body is too long",
                          static_cast<int64_t>(body_bytes_max_), static_cast<int64_t>(body_bytes)));
    }
    if (load<uint32_t>(bytes + frame_offset::head_bytes) > body_bytes) {
        return fail(ErrorCode::protocol_error, "a frame's head is longer than its body");
    }
    return frame_header_bytes + padded_bytes(body_bytes);
}

FrameDecoder::Scan FrameDecoder::scan() const {
    // MutableBuffer gives no const access; the bytes are not changed.
    const uint8_t* bytes = const_cast<MutableBuffer&>(chunk_).data();
    Scan result;
    while (result.complete_bytes < filled_) {
        const uint8_t* frame = bytes + result.complete_bytes;
        const size_t available = filled_ - result.complete_bytes;
        Result<size_t> size = check_header(frame, available);
        if (!size) {
            result.damage = fail(std::move(size.error()));
            return result;
        }
        if (*size == 0 || *size > available) {
            result.next_bytes = *size;
            return result;
        }
        const size_t body_bytes = load<uint32_t>(frame + frame_offset::body_bytes);
        const uint8_t* body = frame + frame_header_bytes;
        const bool zeros = std::all_of(body + body_bytes, frame + *size, [](uint8_t byte) { return byte == 0; });
        const bool good = zeros && crc32c({body, body_bytes}) == load<uint32_t>(frame + frame_offset::body_checksum);
        if (!good && !PLANTED(frame_checksum_ignored)) {
            result.damage = fail(ErrorCode::protocol_error, "a frame's body does not match its checksum");
            return result;
        }
        result.complete_bytes += *size;
    }
    return result;
}

namespace {

Frame frame_without_body(const uint8_t* header) {
    Frame frame;
    frame.kind = static_cast<FrameKind>(load<uint16_t>(header + frame_offset::kind));
    frame.request_id = load<uint64_t>(header + frame_offset::request_id);
    frame.head_bytes = load<uint32_t>(header + frame_offset::head_bytes);
    return frame;
}

}  // namespace

// Cuts the complete frames out of the chunk. A frame that fills most of the chunk takes it along; others are copied
// out, and the chunk is used again.
void FrameDecoder::cut_frames(size_t complete_bytes, std::vector<Frame>& frames) {
    const size_t rest = filled_ - complete_bytes;
    const size_t first_body_bytes = load<uint32_t>(chunk_.data() + frame_offset::body_bytes);
    const bool alone = frame_header_bytes + padded_bytes(first_body_bytes) == complete_bytes;
    if (alone && complete_bytes >= chunk_.size() / 2) {
        MutableBuffer full = std::exchange(chunk_, {});
        filled_ = 0;
        if (rest > 0) {
            make_room(rest);
            std::memcpy(chunk_.data(), full.data() + complete_bytes, rest);
        }
        frames.push_back(frame_without_body(full.data()));
        frames.back().body = std::move(full).freeze(complete_bytes).slice(frame_header_bytes, first_body_bytes);
    } else {
        for (size_t at = 0; at < complete_bytes;) {
            const uint8_t* header = chunk_.data() + at;
            const size_t body_bytes = load<uint32_t>(header + frame_offset::body_bytes);
            frames.push_back(frame_without_body(header));
            frames.back().body = Buffer::copy_of({header + frame_header_bytes, body_bytes});
            at += frame_header_bytes + padded_bytes(body_bytes);
        }
        std::memmove(chunk_.data(), chunk_.data() + complete_bytes, rest);
    }
    filled_ = rest;
}

size_t FrameDecoder::usual_bytes() const {
    return std::min(chunk_bytes_, frame_header_bytes + padded_bytes(body_bytes_max_));
}

namespace {

// Returns the size of a chunk that holds `bytes`. Up to chunk_bytes there are few sizes, whatever is sent.
size_t chunk_for(size_t bytes) {
    size_t size = FrameDecoder::chunk_bytes_quiet;
    if (bytes <= size) return bytes;
    while (size < bytes && size < FrameDecoder::chunk_bytes) size *= 4;
    return std::max(size, bytes);
}

}  // namespace

size_t FrameDecoder::wanted_bytes() const { return next_bytes_ > chunk_.size() ? chunk_for(next_bytes_) : 0; }

// Makes chunk_ at least `wanted_bytes` large.
void FrameDecoder::make_room(size_t wanted_bytes) {
    const size_t bytes = chunk_for(std::max({wanted_bytes, filled_ + 1, usual_bytes()}));
    if (chunk_.size() >= bytes) return;
    MutableBuffer larger(bytes);
    if (filled_ > 0) std::memcpy(larger.data(), chunk_.data(), filled_);
    chunk_ = std::move(larger);
}

std::span<uint8_t> FrameDecoder::space() {
    make_room(next_bytes_);
    return chunk_.span().subspan(filled_);
}

// Chunks grow when reads fill them, and shrink when many in a row do not.
void FrameDecoder::learn_pace(size_t size) {
    constexpr unsigned small_reads_telling = 16;
    if (filled_ + size == chunk_.size() || size >= chunk_bytes_) {
        chunk_bytes_ = std::min(chunk_bytes_ * 4, chunk_bytes);
        small_reads_ = 0;
    } else if (size > chunk_bytes_ / 8) {
        small_reads_ = 0;
    } else if (++small_reads_ >= small_reads_telling) {
        chunk_bytes_ = std::max(chunk_bytes_ / 4, chunk_bytes_quiet);
        small_reads_ = 0;
    }
}

void FrameDecoder::skip_frame() {
    QUERN_ASSERT(wanted_bytes() > 0 && skip_left_ == 0);
    skipped_ = frame_without_body(chunk_.data());
    skipped_.skipped_bytes = load<uint32_t>(chunk_.data() + frame_offset::body_bytes);
    skipped_.head_bytes = 0;
    skip_left_ = next_bytes_ - filled_;
    next_bytes_ = 0;
    filled_ = 0;
}

// Removes what is to be skipped from the `size` bytes that came. Returns how many are left, at the start of the chunk.
size_t FrameDecoder::skip(size_t size, std::vector<Frame>& frames) {
    const size_t skipped = std::min(size, skip_left_);
    skip_left_ -= skipped;
    if (skip_left_ == 0) frames.push_back(std::exchange(skipped_, {}));
    std::memmove(chunk_.data(), chunk_.data() + skipped, size - skipped);
    return size - skipped;
}

Result<void> FrameDecoder::consumed(size_t size, std::vector<Frame>& frames) {
    QUERN_ASSERT(size <= chunk_.size() - filled_);
    learn_pace(size);
    if (skip_left_ > 0) size = skip(size, frames);
    filled_ += size;
    Scan found = scan();
    framed_ = framed_ || found.complete_bytes > 0;
    if (!found.damage && !framed_) {
        const std::string_view start = as_text(chunk_.span().first(filled_));
        stranger_ = begins_like_http(start) ? Stranger::http : begins_like_tls(start) ? Stranger::tls : Stranger::none;
    }
    if (!found.damage) filled_ = found.complete_bytes;
    const size_t rest = filled_ - found.complete_bytes;
    const size_t frames_before = frames.size();
    if (found.complete_bytes > 0) cut_frames(found.complete_bytes, frames);
    // A frame that got lost here would look like a fault of the network.
    QUERN_ASSERT(filled_ == rest && (found.complete_bytes == 0 || frames.size() > frames_before));
    next_bytes_ = found.next_bytes;
    if (!found.damage) return std::move(found.damage);
    if (filled_ == 0 && chunk_.size() > usual_bytes()) chunk_ = {};
    return {};
}

// A frame is one part, or its header is a part of its own.
Result<void> FrameDecoder::take_whole(BufferChain encoded, std::vector<Frame>& frames) const {
    const std::vector<Buffer> parts = encoded.take();
    for (size_t next = 0; next < parts.size();) {
        const Buffer& first = parts[next++];
        const Result<size_t> size = check_header(first.data(), first.size());
        if (!size) return fail(size.error());
        const size_t body_bytes = load<uint32_t>(first.data() + frame_offset::body_bytes);
        Frame& frame = frames.emplace_back(frame_without_body(first.data()));
        if (first.size() == *size) {
            frame.body = first.slice(frame_header_bytes, body_bytes);
            continue;
        }
        QUERN_ASSERT(first.size() == frame_header_bytes);
        MutableBuffer body(*size - frame_header_bytes);
        for (std::span<uint8_t> rest = body.span(); !rest.empty(); ++next) {
            QUERN_ASSERT(next < parts.size() && parts[next].size() <= rest.size());
            std::memcpy(rest.data(), parts[next].data(), parts[next].size());
            rest = rest.subspan(parts[next].size());
        }
        frame.body = std::move(body).freeze(body_bytes);
    }
    return {};
}

Buffer FrameDecoder::farewell() const {
    if (stranger_ == Stranger::none) return {};
    if (stranger_ == Stranger::tls) return Buffer::copy_of("this port does not use TLS\n");
    std::string text = "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\nConnection: close\r\n\r\n";
    text += http_hint;
    text += ".\n";
    return Buffer::copy_of(text);
}

}  // namespace quern::wire
