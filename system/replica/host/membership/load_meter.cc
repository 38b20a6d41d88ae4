#include "system/replica/host/membership/load_meter.h"

#include "system/base/tuning.h"

namespace quern::replica {

void LoadMeter::measure() {
    Env& env = host_.env();
    const Instant now = env.clock.now();
    busy_ = busy_rate_.take_busy(now, env.loop.busy(), env.tuning.load_period);
    std::erase_if(work_, [this](const auto& entry) { return groups_.data(entry.first) == nullptr; });
    for (const auto& [id, replica] : groups_.replicas()) {
        QueueService* data = groups_.data(id);
        if (data == nullptr) continue;
        Work& work = work_[id];
        work.per_second = work.rate.take(now, data->work(), env.tuning.load_period);
        if ((now - work.aged) * 2 < env.tuning.load_period) continue;
        work.aged = now;
        data->queue_meter().age();
    }
}

metadata::NodeLoad LoadMeter::report() const {
    metadata::NodeLoad load{busy_, host_.storage().room_bytes(), groups_.message_room().left()};
    for (const auto& [id, replica] : groups_.replicas()) {
        if (!replica->status().leader_ready) continue;
        metadata::GroupLoad& group = load.led.emplace_back();
        group.id = id;
        group.stalled = moves_.stalled(id);
        const QueueService* data = groups_.data(id);
        if (data == nullptr) continue;
        group.bytes = data->state().live_bytes();
        group.messages = data->state().messages();
        if (const auto work = work_.find(id); work != work_.end()) group.work = work->second.per_second;
        group.fit_to_lead = fit_to_lead(*replica);
        group.busiest = busiest(group);
    }
    return load;
}

std::vector<metadata::QueueLoad> LoadMeter::busiest(const metadata::GroupLoad& group) const {
    QueueService& data = *groups_.data(group.id);
    std::vector<metadata::QueueLoad> queues;
    for (const QueueMeter::Share& share : data.queue_meter().busiest(metadata::GroupLoad::busiest_max)) {
        if (!data.state().has_queue(share.queue)) continue;
        const queue::Usage held = data.state().usage(share.queue);
        const bool fits = held.messages <= limits::moved_messages_max && held.bytes <= limits::moved_bytes_max;
        queues.push_back({share.queue, group.work * share.per_mille / 1000, fits});
    }
    return queues;
}

// Names nobody who would hand the group on at once (leadership.h), or who has only just come back.
metadata::Nodes LoadMeter::fit_to_lead(const GroupReplica& group) const {
    const Instant now = host_.env().clock.now();
    const metadata::Nodes& voters = group.configuration().voters;
    metadata::Nodes fit;
    for (const raft::PeerStatus& peer : group.peers()) {
        if (peer.learner || !peer.active || peer.recovering || peer.snapshotting || peer.lacks_bodies) continue;
        // The group takes no commands until the new leader has caught up.
        if (peer.match.plus(host_.env().tuning.entries_under_way_max) < group.status().commit) continue;
        if (!links_.is_ready(peer.id) || now - links_.level(peer.id).second < host_.env().tuning.leader_rest) continue;
        if (host_.room(peer.id).disk_bytes != Room::plenty || links_.lacks_time(peer.id)) continue;
        if (links_.reachability().is_slower_leader(voters, peer.id, now)) continue;
        if (links_.reachability().voters_in_reach(voters, peer.id, now) == voters.size()) fit.push_back(peer.id);
    }
    std::ranges::sort(fit);
    return fit;
}

}  // namespace quern::replica
