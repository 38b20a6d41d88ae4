// Little-endian bytes for the catalogue's snapshots (docs/formats/catalogue.md). The writer cuts
// its output into chunks as it goes.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "system/base/byte_reader.h"
#include "system/base/checksum.h"
#include "system/base/integer_writer.h"

namespace quern::metadata {

// The format that the catalogue's snapshots are written in. Earlier versions can still be read.
constexpr uint16_t catalogue_format_version = 7;
// This one is written instead once the cluster has an Upkeep. Records are the same in both.
constexpr uint16_t upkeep_catalogue_format_version = 8;
// This one is written once the cluster has used a setting or a policy extension that needs lossless_level. Until then
// the previous release's `quern backup` can read its snapshots.
constexpr uint16_t extended_catalogue_format_version = 9;
// This one is written once a queue has had the totals of a removed partition, or a restore has begun in send order.
// Both need evidence_level.
constexpr uint16_t totals_catalogue_format_version = 10;
// This one is written once the cluster has had a topic, a grant for one topic, or a policy that names the SNS service.
constexpr uint16_t topics_catalogue_format_version = 11;
// A cluster at a lower level writes the one that all of its nodes can read.
constexpr uint16_t mobile_catalogue_format_version = 6;
constexpr uint16_t elastic_catalogue_format_version = 5;
constexpr uint16_t fixed_catalogue_format_version = 4;

class ByteWriter : public IntegerWriter<ByteWriter> {
public:
    explicit ByteWriter(size_t chunk_bytes);

    // Writes a u16 length and the bytes, at most 65,535.
    void text(std::string_view value);
    // Bytes as they are, without a length.
    void raw(ByteSpan bytes);
    // Cuts off full chunks, for take(); called after each record.
    void cut();
    // Returns the bytes that were written and not cut into a chunk yet.
    ByteSpan pending() const { return {pending_.data(), pending_.size()}; }
    // Appends the CRC-32C of everything written; only the last chunk is shorter. Nothing may
    // follow.
    void end();
    // Returns the next chunk that is full, or the rest after end(); empty if there is none.
    Buffer take();
    // Calls end(), and returns all chunks that were not taken.
    std::vector<Buffer> finish() &&;

private:
    void emit(size_t keep_below_bytes);

    size_t chunk_bytes_;
    uint32_t checksum_ = 0;
    std::vector<uint8_t> pending_;
    std::deque<Buffer> chunks_;
};

class RecordReader : public ByteReader {
public:
    using ByteReader::ByteReader;

    // Reads an enumeration or flag, which must be below `bound`.
    uint8_t below(uint8_t bound);
    // Reads what ByteWriter::text() wrote, of at most `bytes_max` bytes.
    std::string short_text(size_t bytes_max);
    // Reads a count of items. They have at least one byte each, and must still fit into the input.
    uint64_t count(uint64_t count_max);

    // The version of the format that the bytes are in, for readers that depend on it.
    uint16_t version() const { return version_; }
    void set_version(uint16_t version) { version_ = version; }

private:
    uint16_t version_ = topics_catalogue_format_version;
};

// Writes a count, and then each key and value as a text. The reader rejects keys that are empty or out of order.
void write_text_map(ByteWriter& writer, const std::map<std::string, std::string>& map);
std::map<std::string, std::string> read_text_map(RecordReader& reader, size_t count_max, size_t key_bytes_max,
                                                 size_t value_bytes_max);

}  // namespace quern::metadata
