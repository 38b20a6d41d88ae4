// Seals users' secrets anew after the cluster's secret was replaced: in the catalogue they are still sealed under the
// old one. It reads them page by page, and has the catalogue store them sealed under the new one. Every balancer does
// this after each change of the cluster's keys, until a round finds nothing to do. So secrets that another balancer
// sealed under the old one, before it knew of the change, are found as well. The log says when all is done.
//
// A node that does not know the secret under which keys are sealed would lock their users out. So nothing is sealed
// anew until every storage node reports that it has the new secret.
//
// States: done → resting → asking nodes → listing → resealing → listing … → resting or done.
#pragma once

#include <deque>

#include "system/balancer/routing/group_call.h"
#include "system/balancer/routing/upstreams.h"

namespace quern::balancer {

class Resealer {
public:
    explicit Resealer(const Context& context);
    ~Resealer();
    // Called at the start, and whenever the cluster's keys have changed.
    void start() {
        told_lacking_ = false;
        begin_later();
    }

private:
    struct Old {
        std::string user;
        metadata::AccessKey key;
    };

    void begin_later();
    void begin_round();
    void ask_nodes();
    void on_node_reply(NodeId node, const Result<wire::QueryReply>& reply);
    void list();
    void listed(Result<GroupReply> result);
    void collect(const metadata::UserRecord& user);
    void reseal_next();
    void end_round(bool complete);

    const Context& context_;
    GroupCall call_;
    OwnedTimer timer_;
    std::map<NodeId, Upstreams::RequestId> asked_;  // nodes that are being asked whether they have the present secret
    std::optional<NodeId> lacking_;                 // a node that does not have it, or does not answer
    bool told_lacking_ = false;                     // it was logged since the keys changed
    std::string after_;                             // the last user of the page
    bool more_ = false;
    std::deque<Old> old_;  // of this page
    size_t found_ = 0;     // in this round
};

}  // namespace quern::balancer
