// The port that peers and balancers connect to. It decides who may come in, holds their sessions, and reports to all of
// them which groups this node leads.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>

#include "system/base/open_work.h"
#include "system/link/acceptor.h"
#include "system/replica/host/leading_notices.h"
#include "system/replica/host/peer_requests.h"
#include "system/replica/host/registry/cluster_view.h"
#include "system/replica/host/registry/options.h"

namespace quern::replica {

class PeerSession;

class PeerPort final : public link::AcceptorHandler {
public:
    // These run when a storage node has logged in, and when its session has ended.
    struct SessionEvents {
        Callback<void(NodeId)> on_began;
        Callback<void(NodeId)> on_ended;
    };
    // Sessions bring their requests to `node`.
    PeerPort(Env& env, const HostOptions& options, const ClusterView& view, PeerRequests& node, SessionEvents events);
    ~PeerPort() override;

    // Opens the port. The error may be address_in_use.
    Result<void> open();
    const Endpoint& local() const { return acceptor_->local(); }
    uint64_t process() const { return process_; }
    // Notes that a node is at this address.
    void know(const std::string& address) { acceptor_->know(address); }
    // Notes that the view has other records of nodes. Sessions of those that may not come in any more are ended.
    void nodes_changed();
    // True if a session of this node has brought anything since then.
    bool heard_from(NodeId node, Instant since) const;
    // Ends all sessions, and sends the other ends the reason.
    void end_sessions(const Error& reason);
    // Ends all sessions without a reason sent, when the node is destroyed.
    void clear();

    // Notes a group's new status. If this node leads the group from now on, all connected nodes are notified.
    void status_changed(GroupId group, const raft::Status& status) { leading_.status_changed(group, status); }
    // Notifies the balancer in the same process, which has no connection, in the same way.
    void watch_leading(Callback<void(const wire::Leading&)> told) { on_leading_ = std::move(told); }

    void list_work(OpenWork& work) const;

private:
    wire::HelloReply greeting() override;
    void find_secret(const std::string& name, const std::string& address,
                     Callback<void(Result<link::Secrets>)> done) override;
    Result<void> admit(const std::string& name) override;
    void on_session(std::unique_ptr<link::FrameConnection> connection, const std::string& name) override;
    void session_ended(uint64_t session);
    void clear_up();
    void tell_leading(const wire::Leading& news);

    Env& env_;
    const HostOptions& options_;
    const ClusterView& view_;
    PeerRequests& node_;
    SessionEvents events_;
    const uint64_t process_;  // HelloReply::process
    std::unique_ptr<link::Acceptor> acceptor_;
    LeadingNotices leading_;
    Callback<void(const wire::Leading&)> on_leading_;
    uint64_t next_session_ = 1;
    std::map<uint64_t, std::unique_ptr<PeerSession>> sessions_;
    std::deque<std::unique_ptr<PeerSession>> sessions_ended_;  // they wait for clear_up()
    LifeGuard guard_;
};

}  // namespace quern::replica
