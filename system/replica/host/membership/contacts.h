// The links of a node that has no id yet, or of a balancer that knows only addresses. It asks everybody there which
// nodes the cluster has, and dials those, too. It answers the same question itself, with "none": founders that start
// together ask each other. Members that call may tell it of nodes, too (introductions.h).
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "system/base/cluster_keys.h"
#include "system/link/acceptor.h"
#include "system/link/link.h"
#include "system/replica/host/registry/cluster_view.h"

namespace quern::replica {

// Returns the options of a link to a peer port that logs in without a node id.
link::Link::Options anonymous_link(const Tuning& tuning, const ClusterId& cluster, const ClusterKeys& keys,
                                   const NodeUuid& uuid, const Endpoint& at);

class Contacts final : private link::LinkHandler, private link::AcceptorHandler, private link::FrameHandler {
public:
    struct Contact {
        std::unique_ptr<link::Link> link;
        bool founder = false;  // it is in the configured list
        NodeId node{};         // who answers there; 0: nobody, or a node without an id
        bool ours = false;     // its last greeting named this cluster
        bool answered = false;
        bool has_data = false;           // it has a log of this cluster, but cannot name the nodes yet
        bool asking = false;             // a question is under way
        std::optional<Error> failure{};  // of the last attempt to ask it
    };
    // `changed` runs from the loop when somebody has answered, or an attempt has failed. It may destroy this object.
    Contacts(Env& env, const ClusterId& cluster, const ClusterKeys& keys, const NodeUuid& uuid,
             Callback<void()> changed);
    ~Contacts() override;

    // Answers others at this address from now on. The error may be address_in_use.
    Result<void> listen(const Endpoint& at, size_t greetings_max);
    void add(const Endpoint& at, bool founder);
    // Dials all nodes that were named in answers, except those at this node's own address.
    void add_known(const metadata::NodeRecord& own);
    // Asks everybody once more. That finds nodes that have joined since, and connections whose other end is gone.
    // Each answer lists all nodes, so calls within Tuning::join_answer_timeout of the last round do nothing.
    void ask_again();

    const std::vector<Contact>& all() const { return contacts_; }
    const ClusterView& view() const { return view_; }
    uint32_t level() const { return level_; }  // the highest that anybody has named

private:
    Contact& contact_of(const link::Link& link);
    void ask(link::Link& link);
    void on_answer(link::Link& link, const Result<wire::Frame>& frame);
    void tell_change();
    void on_link_up(link::Link& link, const wire::HelloReply& server) override;
    void on_link_down(link::Link& link, const Error& reason) override;
    void on_link_frame(link::Link&, wire::Frame) override {}

    wire::HelloReply greeting() override;
    void find_secret(const std::string& name, const std::string& address,
                     Callback<void(Result<link::Secrets>)> done) override;
    Result<void> admit(const std::string& name) override;
    void on_session(std::unique_ptr<link::FrameConnection> connection, const std::string& name) override;
    void on_frame(link::FrameConnection& connection, wire::Frame frame) override;
    void on_closed(link::FrameConnection&, const Error&) override {}

    Env& env_;
    ClusterId cluster_;
    const ClusterKeys& keys_;
    NodeUuid uuid_;
    Callback<void()> changed_;
    std::vector<Contact> contacts_;
    ClusterView view_;
    uint32_t level_ = fixed_level;
    std::unique_ptr<link::Acceptor> acceptor_;
    std::vector<std::unique_ptr<link::FrameConnection>> askers_;
    Instant ask_again_from_;
    OwnedTimer timer_;
    LifeGuard guard_;
};

}  // namespace quern::replica
