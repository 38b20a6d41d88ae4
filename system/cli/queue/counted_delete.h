// Does the work of `quern delete`. A queue may report success for a receipt that deletes nothing, so each message is
// looked up before and after. That needs the get_attributes permission; without it, the queue's answer counts.
#pragma once

#include <string>
#include <vector>

#include "system/cli/session.h"

namespace quern::cli {

struct Deleted {
    size_t messages = 0;
    size_t already_gone = 0;
};

// Fails if any of the messages is still in the queue, and names those receipts by their positions.
Result<Deleted> delete_and_count(Session& session, const std::string& queue,
                                 const std::vector<wire::ReceiptBytes>& receipts);

}  // namespace quern::cli
