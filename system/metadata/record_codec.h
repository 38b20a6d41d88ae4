// The records, commands' replies and sessions of the catalogue as bytes
// (docs/formats/catalogue.md). A read of damaged bytes makes the reader's ok() false; the record
// returned is then meaningless.
#pragma once

#include "system/metadata/byte_codec.h"
#include "system/metadata/command.h"

namespace quern::metadata {

void write_record(ByteWriter& writer, const QueueRecord& record);
void write_record(ByteWriter& writer, const UserRecord& record);
void write_record(ByteWriter& writer, const NodeRecord& record);
void write_record(ByteWriter& writer, const GroupRecord& record);
void write_reply(ByteWriter& writer, const Reply& reply);

QueueRecord read_queue(RecordReader& reader);
UserRecord read_user(RecordReader& reader);
NodeRecord read_node(RecordReader& reader);
GroupRecord read_group(RecordReader& reader);
Reply read_reply(RecordReader& reader);

// These write and read what elastic_level adds to a record. A snapshot has it apart from the rest, so that replies and
// the snapshots of a cluster at fixed_level stay as they were.
void write_elastic(ByteWriter& writer, const ClusterRecord& record);
void write_elastic(ByteWriter& writer, const NodeRecord& record);
void write_elastic(ByteWriter& writer, const GroupRecord& record);
void read_elastic(RecordReader& reader, ClusterRecord& record);
void read_elastic(RecordReader& reader, NodeRecord& record);
void read_elastic(RecordReader& reader, GroupRecord& record);

// Returns what a record counts for where bytes are bounded. Depends on its content alone.
size_t record_bytes(const QueueRecord& record);
size_t record_bytes(const UserRecord& record);
size_t record_bytes(const NodeRecord& record);
size_t record_bytes(const GroupRecord& record);

}  // namespace quern::metadata
