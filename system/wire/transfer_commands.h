// Private to wire's .cc files: the column of a command batch that holds the steps of transfers, and of redrives.
#pragma once

#include "proto/command_generated.h"
#include "system/queue/command.h"
#include "system/wire/codec_internal.h"

namespace quern::wire {

using TransferColumn = Offset<flatbuffers::Vector<Offset<fb::CommandTransfer>>>;

// True if the command has a row in that column.
inline bool is_transfer(const queue::Command& command) {
    static const size_t first = decltype(command.operation)(queue::BeginTransfer{}).index();
    return command.operation.index() >= first && !std::holds_alternative<queue::RestoreMessages>(command.operation);
}
TransferColumn make_transfer_column(FlatBufferBuilder& builder, const std::vector<queue::Command>& commands);
// Sets the command's operation, except for the entries of an admission.
void read_transfer_row(Reader& reader, fb::CommandKind kind, const fb::CommandTransfer& row, queue::Command& command);

}  // namespace quern::wire
