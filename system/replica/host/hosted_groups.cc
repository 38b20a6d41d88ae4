#include "system/replica/host/hosted_groups.h"

#include <algorithm>

#include "system/base/prng.h"
#include "system/base/secret_fingerprints.h"
#include "system/base/tuning.h"

namespace quern::replica {

namespace {

// Returns the incarnation of group 0. It follows from the cluster's id, since no record can hold it before the group
// runs.
Uuid metadata_incarnation(const ClusterId& cluster) { return {mix64(cluster.high ^ 0x6d657461), mix64(cluster.low)}; }

// True if the group can start without the catalogue. All nodes vote in group 0. The voters of a data group stand in
// its snapshot or its first entry; if that is damaged, the replica does not campaign before it is repaired.
bool knows_voters(const storage::RecoveredGroup& group) {
    return group.group == metadata_group || group.snapshot_index || !group.entries.empty() || group.faulty_from;
}

}  // namespace

HostedGroups::HostedGroups(GroupHost& host, ClusterClock& clock, const HostOptions& options,
                           Callback<void()> catalogue_changed)
    : host_(host),
      clock_(clock),
      options_(options),
      message_room_(options.message_memory_bytes),
      request_turns_(host.env(), recent_users_, 1),
      answer_turns_(host.env(), recent_users_, 1),
      metadata_(host, clock, options.self, request_turns_, options.tables.catalogue,
                [this, changed = std::move(catalogue_changed)]() mutable {
                    const CatalogueVersion policy_version = metadata_.catalogue().policy_version();
                    for (const auto& [group, data] : data_) data->permissions_changed(policy_version);
                    changed();
                }) {}

void HostedGroups::start(std::vector<storage::RecoveredGroup> recovered, Callback<void(Result<void>)> ready) {
    auto shared = std::make_shared<Callback<void(Result<void>)>>(std::move(ready));
    std::vector<NodeId> nodes;
    for (const metadata::NodeRecord& node : options_.nodes) nodes.push_back(node.id);
    std::sort(nodes.begin(), nodes.end());
    std::map<GroupId, storage::RecoveredGroup> found;
    for (storage::RecoveredGroup& group : recovered) {
        (knows_voters(group) ? found : unplaced_).emplace(group.group, std::move(group));
    }
    found.try_emplace(metadata_group);
    loading_ = found.size();
    for (auto& [id, group] : found) {
        const Uuid incarnation = id == metadata_group ? metadata_incarnation(options_.cluster) : group.incarnation;
        start_group(id, incarnation, nodes, std::move(group), guard_.wrap([this, shared](Result<void> started) {
            if (!started && *shared) std::exchange(*shared, nullptr)(std::move(started));
            QUERN_ASSERT(loading_ > 0);
            if (--loading_ == 0 && *shared) std::exchange(*shared, nullptr)({});
        }));
    }
}

void HostedGroups::start_group(GroupId group, const Uuid& incarnation, const std::vector<NodeId>& voters,
                               storage::RecoveredGroup recovered, Callback<void(Result<void>)> ready) {
    const auto add_replica_of = [&](auto& service) {
        GroupReplica::Options options = group_options(group, incarnation, voters);
        options.service = &service;
        auto replica = std::make_unique<GroupReplica>(host_, std::move(options), service);
        service.set_replica(*replica);
        return replicas_.emplace(group, std::move(replica)).first->second.get();
    };
    GroupReplica* replica = group == metadata_group ? add_replica_of(metadata_) : add_replica_of(add_data(group));
    replica->start(std::move(recovered), std::move(ready));
}

QueueService& HostedGroups::add_data(GroupId group) {
    QueueService::Options options;
    options.self = options_.self;
    options.keys = options_.keys;
    options.room = &message_room_;
    options.requests = &request_turns_;
    options.answers = &answer_turns_;
    options.users = &recent_users_;
    options.tables = options_.tables;
    return *data_.emplace(group, std::make_unique<QueueService>(host_, clock_, options)).first->second;
}

GroupReplica::Options HostedGroups::group_options(GroupId group, const Uuid& incarnation,
                                                  const std::vector<NodeId>& voters) {
    GroupReplica::Options options;
    options.raft.group = group;
    options.raft.self = options_.self;
    options.raft.election_timeout = options_.election_timeout;
    options.raft.heartbeat_interval = options_.heartbeat_interval;
    options.raft.seed = host_.env().entropy.next();
    options.raft.hibernate_after = options_.election_timeout * 4;
    const Tuning& tuning = host_.env().tuning;
    options.raft.append_bytes_max = tuning.append_bytes_max;
    options.raft.inflight_messages_max = tuning.append_inflight_messages_max;
    options.raft.inflight_bytes_max = tuning.append_inflight_bytes_max;
    options.raft.uncommitted_bytes_max = tuning.uncommitted_bytes_max;
    options.raft.committed_entries_max = tuning.committed_entries_max;
    options.raft.load_entries_max = tuning.load_entries_max;
    options.raft.reads_pending_max = tuning.reads_pending_max;
    options.raft.pre_vote_repetition = tuning.pre_vote_repetition;
    options.raft.successor_head_start = tuning.successor_head_start;
    options.raft.hurried_vote_patience = tuning.hurried_vote_patience;
    options.raft.late_timer_grace = tuning.late_timer_grace;
    options.raft.faults = &host_.env().faults;
    options.incarnation = incarnation;
    options.initial.voters = voters;
    options.snapshot_entries = options_.snapshot_entries;
    return options;
}

void HostedGroups::place(const std::function<void(GroupReplica&)>& started) {
    if (loading_ > 0) return;
    for (const metadata::GroupRecord& record : catalogue().groups()) {
        const bool here = std::binary_search(record.replicas.begin(), record.replicas.end(), options_.self);
        if (!here || record.id == metadata_group || replicas_.contains(record.id)) continue;
        auto voted = unplaced_.extract(record.id);
        start_group(record.id, record.incarnation, record.replicas,
                    voted ? std::move(voted.mapped()) : storage::RecoveredGroup{},
                    [this, started, id = record.id](const Result<void>& done) {
                        QUERN_ASSERT(done.has_value());  // nothing to load
                        started(*replicas_.at(id));
                    });
    }
}

void HostedGroups::free_log_space() {
    storage::NodeStorage& storage = host_.storage();
    if (storage.wal_bytes() <= host_.env().tuning.wal_segments_kept * options_.storage.segment_bytes) return;
    for (const GroupId group : storage.groups_pinning_oldest_segment()) {
        GroupReplica* found = replica(group);
        if (found != nullptr && found->started()) found->take_snapshot();
    }
}

GroupReplica* HostedGroups::replica(GroupId group) const {
    const auto found = replicas_.find(group);
    return found != replicas_.end() ? found->second.get() : nullptr;
}

QueueService* HostedGroups::data(GroupId group) const {
    const auto found = data_.find(group);
    return found != data_.end() ? found->second.get() : nullptr;
}

bool HostedGroups::healthy() const {
    return catalogue().bootstrapped() && std::all_of(replicas_.begin(), replicas_.end(), [](const auto& entry) {
               return entry.second->started() && entry.second->status().leader;
           });
}

wire::GroupStatusAnswer HostedGroups::status() const {
    wire::GroupStatusAnswer answer;
    for (const auto& [id, group] : replicas_) {
        if (!group->started()) continue;
        const raft::Status status = group->status();
        answer.groups.push_back(
            {id, status.term, status.leader, status.role == raft::Role::leader, status.commit, status.applied});
    }
    answer.queues = catalogue().queue_count();
    answer.users = catalogue().user_count();
    answer.secrets = secret_fingerprints(*options_.keys);
    return answer;
}

}  // namespace quern::replica
