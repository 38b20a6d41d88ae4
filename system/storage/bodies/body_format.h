// Byte layout of body segments. Tables: docs/formats/bodies.md.
//
//     header (64 bytes), then records: record header (32 bytes), body, zeros to a multiple of 16;
//     a sealed segment ends with a footer: one 24-byte line a record, and a trailer of 32 bytes.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "system/base/body_ref.h"
#include "system/base/buffer.h"

namespace quern::storage {

constexpr size_t body_header_bytes = 64;
constexpr size_t body_record_header_bytes = 32;
constexpr size_t body_trailer_bytes = 32;
constexpr size_t body_line_bytes = 24;
constexpr uint64_t body_align_bytes = 16;

constexpr const char* body_folder = "bodies";
std::string body_path(GroupId group, uint64_t number);
// Reads group and number from a file's name. Returns false if it is no name of a body segment.
bool parse_body_name(const std::string& file_name, GroupId& group, uint64_t& number);

struct BodySegmentId {
    Uuid node_uuid;
    Uuid incarnation;
    GroupId group;
    uint64_t number = 0;
};
// Returns the tag that stands in every record of the segment, so that a misdirected or foreign record is not accepted.
uint32_t body_tag(const BodySegmentId& id);

Buffer encode_body_header(const BodySegmentId& id);
bool body_header_matches(ByteSpan bytes, const BodySegmentId& id);

// Writes a whole record, with header and padding, to the body_record_bytes() bytes at `out`.
void encode_body_record(uint8_t* out, uint32_t tag, const BodyRef& body, ByteSpan bytes);
uint64_t body_record_bytes(uint32_t size_bytes);
// Checks a record, which begins with its header, and returns the body in it. Nothing if it is another body, or damaged.
std::optional<Buffer> decode_body_record(const Buffer& record, uint32_t tag, const BodyRef& body);

struct BodyLine {
    BodyRef body;
    uint32_t unit = 0;  // file offset of the record / body_align_bytes
};
Buffer encode_body_footer(uint32_t tag, uint64_t offset_bytes, const std::vector<BodyLine>& lines);
// Where the footer starts, if `trailer` is the good trailer of a file of `file_bytes`.
struct BodyFooterPlace {
    uint64_t offset_bytes = 0;
    uint64_t count = 0;
};
std::optional<BodyFooterPlace> decode_body_trailer(ByteSpan trailer, uint32_t tag, uint64_t file_bytes);
// Decodes a footer, which is the lines and the trailer. Nothing if it is damaged.
std::optional<std::vector<BodyLine>> decode_body_footer(ByteSpan footer, uint32_t tag);

struct BodyScan {
    std::vector<BodyLine> lines;
    bool damaged = false;    // a record fails its checksum, or other bytes lie between records of this part
    uint64_t end_bytes = 0;  // where the next part begins; the file's size if there is none
};
// Says how much of a segment is scanned at a time. A part ends with the record that reaches one of the bounds.
struct BodyScanPart {
    uint64_t from_bytes = 0;
    uint64_t bytes_max = UINT64_MAX;
    size_t records_max = SIZE_MAX;
};
// Finds the records of a segment, not using its footer. What lies behind the last good one is an unfinished write.
BodyScan scan_body_segment(ByteSpan file, uint32_t tag, const BodyScanPart& part = {});

}  // namespace quern::storage
