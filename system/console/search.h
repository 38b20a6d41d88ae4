// Looks through a queue's messages by peeking, which takes none of them. One search reads at most 10,000 messages or 16 MiB,
// and begins no further page after a second. Its answer says where the next one goes on.
#pragma once

#include "system/console/answer.h"
#include "system/console/commands.h"
#include "system/console/sessions.h"

namespace quern::console {

void search_messages(Session& session, Command command, Answer answer);

}  // namespace quern::console
