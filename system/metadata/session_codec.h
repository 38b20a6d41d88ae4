// Remembered replies in the catalogue's snapshots (docs/formats/catalogue.md).
#pragma once

#include "system/base/session/session_image.h"
#include "system/metadata/record_codec.h"

namespace quern::metadata {

// Encode and decode a reply as it is kept for a repetition.
std::string store_reply(const Reply& reply);
Reply load_reply(const std::string& stored);

// Write what stands before the sessions, and each session.
void write_session_head(ByteWriter& writer, const SessionImage& sessions);
void write_session(ByteWriter& writer, const SessionData& session);
// Reads the sessions. Returns false if they are damaged, or if no table can look like this at `now`. Version 1 did not
// say whose the replies were, so only the floor is taken from it.
bool read_sessions(RecordReader& reader, ClusterTime now, const SessionBounds& bounds, SessionImage& sessions);

}  // namespace quern::metadata
