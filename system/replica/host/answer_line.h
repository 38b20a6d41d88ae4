// Sends answers to one balancer. All its clients share the connection. So it must not be lost because it is full, and
// no user may wait for all that another has asked for. At most Tuning::link_window_bytes are queued on the connection.
// The rest waits here, and the users take turns.
//
// What waits is bounded, and shared by users (base/shares.h). The user who has most waiting is refused when it asks for
// more messages, and in the end gets errors in place of its newest answers. Owned by the PeerSession.
#pragma once

#include "system/base/client_limits.h"
#include "system/base/fair_queue.h"
#include "system/base/ids.h"
#include "system/base/open_work.h"
#include "system/base/shares.h"
#include "system/base/tuning.h"
#include "system/link/frame_connection.h"

namespace quern::replica {

class AnswerLine {
public:
    AnswerLine(link::FrameConnection& connection, const Tuning& tuning)
        : connection_(connection),
          shares_(tuning.waiting_answers_bytes_max, tuning.link_window_bytes / 16),
          bytes_max_(tuning.waiting_answers_bytes_max),
          window_bytes_(tuning.link_window_bytes) {}

    // Checks a request that asks for messages. The error is `overloaded` while so many bytes of its user wait that more
    // would not reach it sooner.
    Result<void> admit(UserId user) const;
    // Sends an answer, or lets it wait for its user's turn. `changed` says that the request may have changed something.
    // If the answer must then be replaced by an error, that has the outcome `unknown`.
    void send(UserId user, uint64_t request, bool changed, BufferChain frame);
    // Sends answers that wait, since the connection has room again.
    void go_on();

    void list_work(OpenWork& work) const {
        work.add("answers that wait for their connection", !waiting_.empty() + shares_.total());
    }

private:
    struct Waiting {
        uint64_t request = 0;
        bool changed = false;
        UserId user;
        BufferChain frame;
    };
    void send_now(BufferChain frame);
    void replace(const Waiting& answer, const Error& reason);

    link::FrameConnection& connection_;
    FairQueue<UserId, Waiting> waiting_;
    Shares<UserId> shares_;
    const size_t bytes_max_;
    size_t window_bytes_;
};

}  // namespace quern::replica
