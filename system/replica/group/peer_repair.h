// Gets from peers what this node's disk has lost of one group: log entries, the snapshot, bodies.
//
// This needs no leader. Peers are asked one after another, again and again, until nothing is missing. An entry that
// a peer holds at the same index and with the same term is the same entry, so the log becomes what it was
// (raft/durability.cc). The repair of the log stops when the log no longer needs its lost entries. It also stops at a
// lost entry of unknown term: only a leader can replace that.
#pragma once

#include <deque>

#include "system/base/open_work.h"
#include "system/io/env.h"
#include "system/storage/node_storage.h"
#include "system/wire/repair_messages.h"

namespace quern::replica {

class GroupHost;
class GroupReplica;

class PeerRepair {
public:
    using Bodies = std::vector<Result<Buffer>>;

    PeerRepair(GroupHost& host, GroupReplica& group);
    // Starts to ask peers for lost parts of the log or the snapshot. Does nothing while a question is under way.
    void start();
    // Puts off the next question for a while, since a snapshot is arriving.
    void wait();
    // Asks peers for bodies that are damaged here. `done` gets a result for each: its content, or `corrupt` if no peer
    // has it. With `keep` the bodies are also stored here again, except those dropped meanwhile.
    void fetch(std::vector<BodyRef> bodies, bool keep, Callback<void(Bodies)> done);

    void list_work(OpenWork& work) const { work.add("repairs of entries", asking_); }

private:
    struct Fetch;
    void ask();
    void on_answer(Result<wire::RepairReply> reply);
    void rest();
    std::vector<raft::Entry> wanted_of(const wire::RepairReply& reply) const;
    void fetch_from(const std::shared_ptr<Fetch>& fetch);
    void fetched(const std::shared_ptr<Fetch>& fetch, const wire::RepairReply& reply);

    GroupHost& host_;
    GroupReplica& group_;
    size_t next_peer_ = 0;
    bool asking_ = false;
    std::vector<storage::NodeStorage::LostEntry> run_;  // the lost entries that a peer is being asked for
    OwnedTimer timer_;
    LifeGuard guard_;
};

}  // namespace quern::replica
