// One authenticated connection that came in on the peer port. It brings a node's Raft messages, or a balancer's
// forwards and queries. The session decodes them and sends the answers. A frame that does not decode ends it.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "system/base/open_work.h"
#include "system/replica/host/answer_line.h"
#include "system/replica/host/peer_requests.h"

namespace quern::replica {

class PeerSession final : public link::FrameHandler {
public:
    // `ended` may run more than once. It must not destroy the session, which may be at work.
    PeerSession(Env& env, PeerRequests& node, std::unique_ptr<link::FrameConnection> connection, std::string name,
                Callback<void()> ended);
    ~PeerSession() override;  // cancels the requests under way
    // Ends the session, and sends the other end the reason.
    void end(const Error& reason);
    void tell(const wire::Leading& news);
    const std::string& name() const { return name_; }
    // Returns when the last bytes came.
    Instant heard() const { return connection_->heard(); }
    // Cancels one request of an ended session that was under way. Returns false if there is none.
    bool withdraw_one();

    void list_work(OpenWork& work) const {
        work.add("requests of balancers", forwards_.size());
        answers_.list_work(work);
    }

private:
    void on_frame(link::FrameConnection& connection, wire::Frame frame) override;
    void on_closed(link::FrameConnection& connection, const Error& reason) override;
    void on_sent(link::FrameConnection&) override { answers_.go_on(); }
    Result<void> dispatch(wire::Frame& frame);
    Result<void> forward(const wire::Frame& frame);
    bool refuse_for_room(UserId user, uint64_t id, wire::ForwardHeader::Answer asked);
    Result<void> query(const wire::Frame& frame);
    Result<void> relay(const wire::Frame& frame);
    void reply(wire::FrameKind kind, uint64_t request_id, wire::Encoded message);
    void answer(UserId user, uint64_t request_id, bool changed, wire::Encoded response);

    Env& env_;
    PeerRequests& node_;
    std::unique_ptr<link::FrameConnection> connection_;
    AnswerLine answers_;
    std::string name_;
    Callback<void()> ended_;
    std::map<uint64_t, uint64_t> forwards_;  // asker's request id → the node's number
    LifeGuard guard_;
};

}  // namespace quern::replica
