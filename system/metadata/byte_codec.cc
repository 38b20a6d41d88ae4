#include "system/metadata/byte_codec.h"

namespace quern::metadata {

ByteWriter::ByteWriter(size_t chunk_bytes) : chunk_bytes_(chunk_bytes) { QUERN_ASSERT(chunk_bytes > 0); }

void ByteWriter::raw(ByteSpan bytes) { pending_.insert(pending_.end(), bytes.begin(), bytes.end()); }

void ByteWriter::text(std::string_view value) {
    QUERN_ASSERT(value.size() <= UINT16_MAX);
    u16(static_cast<uint16_t>(value.size()));
    raw(as_bytes(value));
}

void ByteWriter::cut() {
    if (pending_.size() >= chunk_bytes_) emit(chunk_bytes_);
}

void ByteWriter::emit(size_t keep_below_bytes) {
    size_t done = 0;
    while (done < pending_.size() && pending_.size() - done >= keep_below_bytes) {
        const size_t size = std::min(chunk_bytes_, pending_.size() - done);
        const ByteSpan part(pending_.data() + done, size);
        checksum_ = crc32c(part, checksum_);
        chunks_.push_back(Buffer::copy_of(part));
        done += size;
    }
    pending_.erase(pending_.begin(), pending_.begin() + static_cast<ptrdiff_t>(done));
}

void ByteWriter::end() {
    const uint32_t checksum = crc32c({pending_.data(), pending_.size()}, checksum_);
    u32(checksum);
    emit(1);
}

Buffer ByteWriter::take() {
    if (chunks_.empty()) return {};
    Buffer chunk = std::move(chunks_.front());
    chunks_.pop_front();
    return chunk;
}

std::vector<Buffer> ByteWriter::finish() && {
    end();
    return {chunks_.begin(), chunks_.end()};
}

void write_text_map(ByteWriter& writer, const std::map<std::string, std::string>& map) {
    writer.u64(map.size());
    for (const auto& [key, value] : map) {
        writer.text(key);
        writer.text(value);
    }
}

std::map<std::string, std::string> read_text_map(RecordReader& reader, size_t count_max, size_t key_bytes_max,
                                                 size_t value_bytes_max) {
    std::map<std::string, std::string> map;
    for (uint64_t left = reader.count(count_max); left > 0 && reader.ok(); --left) {
        std::string key = reader.short_text(key_bytes_max);
        if (key.empty() || (!map.empty() && key <= map.rbegin()->first)) reader.reject();
        map.emplace(std::move(key), reader.short_text(value_bytes_max));
    }
    return map;
}

uint8_t RecordReader::below(uint8_t bound) {
    const uint8_t value = u8();
    if (value < bound) return value;
    reject();
    return 0;
}

std::string RecordReader::short_text(size_t bytes_max) {
    const size_t size = u16();
    if (size > bytes_max) reject();
    return std::string(text(size));
}

uint64_t RecordReader::count(uint64_t count_max) {
    const uint64_t value = u64();
    if (ok() && value <= count_max && value <= left()) return value;
    reject();
    return 0;
}

}  // namespace quern::metadata
