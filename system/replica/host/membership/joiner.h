// Finds out who this node is, before its storage opens.
//
//   superblock with an id ──────────────────────────────────────────────────────────────→ done
//   none → format with a fresh uuid and id 0 → ask the others ─┬─ its listed id is free ─┬→ write the id → done
//                                                              └─ Join ──────────────────┘
//
// After a crash at any arrow it asks again under the same uuid, and gets the same id.
//
// An initial member with an empty disk cannot tell a new cluster from one in which it has lost its disk.
// * If an answer shows a running cluster, it takes its listed id only when a majority of the others has answered, the
//   rest has failed to, and nobody knows another disk under that id. Otherwise it joins as a new node, and the cluster
//   replaces the old one.
// * If no answer does, it creates the cluster only when the whole list has answered, since a silent member may hold the
//   only copy of the data. It also waits a moment for members that the list does not name: they keep dialling its
//   address. HostOptions::founding can forbid this, or make a majority enough.
#pragma once

#include <memory>

#include "system/base/telemetry/seldom_log.h"
#include "system/replica/host/membership/contacts.h"
#include "system/replica/host/registry/options.h"

namespace quern::replica {

class Joiner {
public:
    struct Identity {
        NodeId node;
        std::vector<metadata::NodeRecord> known;  // see HostOptions
    };
    using Done = Callback<void(Result<Identity>)>;
    // `options.self` is the id of the configuration, or 0. `waits` runs when other nodes are asked first.
    Joiner(Env& env, HostOptions options, Callback<void()> waits);

    // `done` may destroy this object. The errors are those of the data directory and the port, and the reasons why the
    // cluster does not take this node.
    void start(Done done);
    // Only asks for the cluster's nodes, as a balancer does that has no storage.
    void find_nodes(Done done);
    // Switches to Founding::ordered, and forgets all answers: the nodes that gave them may have been stopped since.
    void order_new_cluster();
    // Says why a node with an empty data directory cannot go on, and what to do; empty if nothing is known against it.
    std::string obstacle() const;

private:
    void on_superblock(Result<storage::Superblock> found);
    Result<void> check(const storage::Superblock& found) const;
    void ask_others();
    void decide();
    std::string obstacle_to_founding() const;
    void ask_again_later();
    bool may_take_listed_id() const;
    bool waits_for_members() const;
    Result<void> check_refusals(bool explained);
    void join();
    void on_join_answer(const Result<wire::Frame>& frame);
    void take_id(NodeId node, bool founder);
    void finish(Result<Identity> identity);

    Env& env_;
    HostOptions options_;
    Callback<void()> waits_;
    Done done_;
    NodeUuid uuid_;  // 0: only nodes are looked for
    NodeId id_;      // of the superblock
    std::unique_ptr<Contacts> contacts_;
    Instant began_;
    bool has_run_ = false;         // as a member that applied entries
    bool joining_ = false;         // Join is under way, or waits to be sent again
    bool lacks_majority_ = false;  // the last Join found no leader of group 0
    NodeId leader_;
    size_t turn_ = 0;
    SeldomLog log_;
    OwnedTimer timer_;
    LifeGuard guard_;
};

}  // namespace quern::replica
