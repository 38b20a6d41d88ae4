// Makes answers from the messages that the state machine handed out or shows, and their contents. Pure, but for the
// log.
#pragma once

#include <vector>

#include "system/base/cluster_keys.h"
#include "system/base/telemetry/log.h"
#include "system/queue/group_state.h"
#include "system/wire/client_messages.h"

namespace quern::replica {

// Returns a message as an answer has it, without a receipt.
wire::ReceivedMessage message_of(const queue::Delivery& delivery, Buffer content);
// Returns the answer to a receive, with a sealed receipt for each message. `found` has the contents of `deliveries`, in
// their order. A message is left out if its content is damaged here and on all other nodes that answer; its lease ends,
// and it may be served later. In a FIFO queue the rest of its group is left out with it.
wire::ReceiveResponse received_messages(const queue::GroupState& state, QueueId queue, const ClusterKeys& keys,
                                        Log& log, const std::vector<queue::Delivery>& deliveries,
                                        std::vector<Result<Buffer>>& found);
// True if there are deliveries and none of their messages is in the queue any more: each was deleted, or has expired,
// since it was handed out.
bool all_gone(const queue::GroupState& state, QueueId queue, const std::vector<queue::Delivery>& deliveries);
// Returns the answer to a peek, in the same way but without receipts.
wire::PeekResponse peeked_messages(const std::vector<queue::GroupState::Peeked>& peeked,
                                   std::vector<Result<Buffer>>& found);

}  // namespace quern::replica
