#include "system/replica/group/peer_repair.h"

#include <memory>

#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"
#include "system/replica/group/group_replica.h"

namespace quern::replica {

// A search for bodies that are damaged here. The first few of `missing` are asked for at a time.
struct PeerRepair::Fetch {
    std::vector<BodyRef> bodies;
    Bodies found;
    std::deque<size_t> missing;
    std::vector<size_t> asked;
    std::vector<NodeId> peers;  // peers that may still have some of the missing bodies
    size_t storing = 1;
    bool keep = false;
    Callback<void(Bodies)> done;

    void stored() {
        QUERN_ASSERT(storing > 0);
        if (--storing == 0) done(std::move(found));
    }
};

PeerRepair::PeerRepair(GroupHost& host, GroupReplica& group) : host_(host), group_(group), timer_(host.env().timers) {}

void PeerRepair::start() {
    if (!asking_) ask();
}

void PeerRepair::rest() {
    timer_.start(host_.env().clock.now() + host_.env().tuning.repair_pause, [this] { ask(); });
}

void PeerRepair::wait() {
    timer_.start(host_.env().clock.now() + host_.env().tuning.next_chunk_timeout, [this] { ask(); });
}

void PeerRepair::ask() {
    timer_.cancel();
    wire::RepairRequest request;
    request.group = group_.group();
    request.incarnation = group_.incarnation();
    if (group_.lacks_snapshot()) {
        request.snapshot_for = host_.self();
        const auto [index, term] = group_.lost_snapshot();
        request.lost_index = index;
        request.lost_term = term;
    } else {
        if (!group_.log_damaged()) return;
        run_ = host_.storage().lost_entries(group_.group(), host_.env().tuning.repaired_entries_at_once);
        if (run_.empty()) return group_.log_repaired();
        for (const auto& lost : run_) {
            if (!lost.term) return;
        }
        size_t length = 1;
        while (length < run_.size() && run_[length].index == run_[length - 1].index.next()) ++length;
        run_.resize(length);
        request.from = run_.front().index;
        request.to = run_.back().index;
    }
    const std::vector<NodeId> peers = host_.peer_nodes();
    if (peers.empty()) return rest();  // a node that has joined dials its peers only after its groups have loaded
    asking_ = true;
    host_.ask_peer(peers[next_peer_++ % peers.size()], request, guard_.wrap([this](Result<wire::RepairReply> reply) {
        asking_ = false;
        on_answer(std::move(reply));
    }));
}

std::vector<raft::Entry> PeerRepair::wanted_of(const wire::RepairReply& reply) const {
    std::vector<raft::Entry> wanted;
    for (const raft::Entry& entry : reply.entries) {
        if (wanted.size() == run_.size()) break;
        const auto& lost = run_[wanted.size()];
        if (entry.index != lost.index || entry.term != lost.term) break;
        wanted.push_back(entry);
    }
    return wanted;
}

void PeerRepair::on_answer(Result<wire::RepairReply> reply) {
    if (!reply) return rest();
    if (run_.empty()) return wait();
    std::vector<raft::Entry> entries = wanted_of(*reply);
    if (entries.empty() || !group_.log_damaged() || PLANTED(repaired_entries_not_written)) return rest();
    asking_ = true;
    group_.write_repaired(std::move(entries), guard_.wrap([this](bool written) {
        asking_ = false;
        if (!written) return rest();
        ask();
    }));
}

void PeerRepair::fetch(std::vector<BodyRef> bodies, bool keep, Callback<void(Bodies)> done) {
    auto fetch = std::make_shared<Fetch>();
    fetch->keep = keep;
    fetch->bodies = std::move(bodies);
    fetch->done = std::move(done);
    for (size_t i = 0; i < fetch->bodies.size(); ++i) {
        fetch->found.push_back(fail(ErrorCode::corrupt, "damaged here, and no peer holds it"));
        fetch->missing.push_back(i);
    }
    fetch->peers = host_.peer_nodes();
    fetch_from(fetch);
}

void PeerRepair::fetch_from(const std::shared_ptr<Fetch>& fetch) {
    if (fetch->peers.empty() || fetch->missing.empty()) return fetch->stored();
    wire::RepairRequest request;
    request.group = group_.group();
    request.incarnation = group_.incarnation();
    const size_t bodies_max = std::min(host_.env().tuning.repaired_bodies_at_once, wire::repair_bodies_max);
    uint64_t bytes = 0;
    fetch->asked.clear();
    for (size_t i : fetch->missing) {
        if (fetch->asked.size() == bodies_max || bytes > host_.env().tuning.loaded_bytes_max) break;
        fetch->asked.push_back(i);
        request.bodies.push_back(fetch->bodies[i]);
        bytes += fetch->bodies[i].size_bytes;
    }
    host_.ask_peer(fetch->peers.back(), request, guard_.wrap([this, fetch](Result<wire::RepairReply> reply) {
        fetched(fetch, reply ? *reply : wire::RepairReply());
    }));
}

// Takes a peer's answer. A peer that had some of the bodies is asked for more; one that had none is not asked again.
void PeerRepair::fetched(const std::shared_ptr<Fetch>& fetch, const wire::RepairReply& reply) {
    QUERN_ASSERT(!fetch->peers.empty());
    bool some = false;
    for (size_t i = 0; i < reply.bodies.size(); ++i) {
        for (size_t asked : fetch->asked) {
            if (fetch->bodies[asked] != reply.bodies[i] || fetch->found[asked]) continue;
            some = true;
            fetch->found[asked] = reply.contents[i];
            std::erase(fetch->missing, asked);
            if (!fetch->keep || group_.bodies().was_dropped(reply.bodies[i])) continue;
            ++fetch->storing;
            host_.storage().store_body(group_.group(), reply.bodies[i], reply.contents[i],
                                       guard_.wrap([fetch](Result<void>) { fetch->stored(); }));
        }
    }
    if (!some) fetch->peers.pop_back();
    fetch_from(fetch);
}

}  // namespace quern::replica
