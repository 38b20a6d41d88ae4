#include "system/replica/host/registry/hosted_groups.h"

#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/base/prng.h"
#include "system/base/secret_fingerprints.h"
#include "system/base/tuning.h"
#include "system/storage/snapshot_removal.h"

namespace quern::replica {

namespace {

// Returns the incarnation of group 0. It follows from the cluster's id, since no record can hold it before the group
// runs.
Uuid metadata_incarnation(const ClusterId& cluster) { return {mix64(cluster.high ^ 0x6d657461), mix64(cluster.low)}; }

// True if the group can start without the catalogue. Its voters stand in
// its snapshot or its first entry; if that is damaged, the replica does not campaign before it is repaired.
bool knows_voters(const storage::RecoveredGroup& group) {
    return group.snapshot_index || !group.entries.empty() || group.faulty_from;
}

}  // namespace

HostedGroups::HostedGroups(GroupHost& host, ClusterClock& clock, const HostOptions& options,
                           Callback<void()> catalogue_changed)
    : host_(host),
      clock_(clock),
      options_(options),
      common_(host.env(), options.message_memory_bytes),
      metadata_(host, clock, common_.requests, options.tables.catalogue, common_.traffic.events,
                std::move(catalogue_changed)) {}

void HostedGroups::permissions_changed(CatalogueVersion policy_version) {
    if (policy_version <= policy_version_) return;
    policy_version_ = policy_version;
    for (const auto& [group, data] : data_) data->permissions_changed(policy_version);
}

void HostedGroups::start(std::vector<storage::RecoveredGroup> recovered, Callback<void(Result<void>)> ready) {
    auto shared = std::make_shared<Callback<void(Result<void>)>>(std::move(ready));
    // An only founder that has data groups and no group 0 has left that group, whatever an older superblock says. It
    // would elect itself, and create a second catalogue.
    const auto holds_log = [&](bool of_catalogue) {
        return std::ranges::any_of(recovered, [&](const storage::RecoveredGroup& group) {
            return knows_voters(group) && (group.group == metadata_group) == of_catalogue;
        });
    };
    const bool has_left = options_.nodes.size() == 1 && holds_log(false) && !holds_log(true);
    const bool founder = host_.storage().superblock().founder && !options_.nodes.empty() && !has_left;
    std::map<GroupId, storage::RecoveredGroup> found;
    for (storage::RecoveredGroup& group : recovered) {
        const bool starts = knows_voters(group) || (founder && group.group == metadata_group);
        // A snapshot that was broken off, or an erasure, may have left some.
        if (!starts) host_.storage().drop_all_bodies(group.group);
        (starts ? found : unplaced_).emplace(group.group, std::move(group));
    }
    if (founder) found.try_emplace(metadata_group);
    if (found.empty()) return (*shared)({});
    loading_ = found.size();
    for (auto& [id, group] : found) {
        GroupReplica::Options options = group_options(id, group.incarnation);
        if (founder && id == metadata_group) {
            for (const metadata::NodeRecord& node : options_.nodes) options.initial.voters.push_back(node.id);
        }
        start_group(std::move(options), std::move(group), guard_.wrap([this, shared](Result<void> started) {
            if (!started && *shared) std::exchange(*shared, nullptr)(std::move(started));
            QUERN_ASSERT(loading_ > 0);
            if (--loading_ == 0 && *shared) std::exchange(*shared, nullptr)({});
        }));
    }
}

void HostedGroups::start_group(GroupReplica::Options options, storage::RecoveredGroup recovered,
                               Callback<void(Result<void>)> ready) {
    const GroupId group = options.raft.group;
    const auto add_replica_of = [&](auto& service) {
        options.service = &service;
        auto replica = std::make_unique<GroupReplica>(host_, std::move(options), service);
        service.set_replica(*replica);
        return replicas_.emplace(group, std::move(replica)).first->second.get();
    };
    GroupReplica* replica = group == metadata_group ? add_replica_of(metadata_) : add_replica_of(add_data(group));
    replica->start(std::move(recovered), std::move(ready));
}

const queue::GroupState* HostedGroups::led_state(GroupId group) const {
    const GroupReplica* own = replica(group);
    const bool leads = own != nullptr && own->started() && own->status().leader_ready && data(group) != nullptr;
    return leads ? &data(group)->state() : nullptr;
}

QueueService& HostedGroups::add_data(GroupId group) {
    QueueService::Options options;
    options.self = options_.self;
    options.keys = options_.keys;
    options.room = &common_.room;
    options.requests = &common_.requests;
    options.answers = &common_.answers;
    options.users = &common_.users;
    options.traffic = &common_.traffic;
    options.tables = options_.tables;
    return *data_.emplace(group, std::make_unique<QueueService>(host_, clock_, options)).first->second;
}

GroupReplica::Options HostedGroups::group_options(GroupId group, const Uuid& incarnation) {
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
    options.incarnation = group == metadata_group ? metadata_incarnation(options_.cluster) : incarnation;
    // A snapshot slows its replica, so those of a group should not take theirs at the same moment.
    options.snapshot_entries = options_.snapshot_entries - options_.self.value % 8 * (options_.snapshot_entries / 64);
    return options;
}

void HostedGroups::place(const metadata::GroupRecord& record, Callback<void(GroupReplica&)> started) {
    QUERN_ASSERT(!holds(record.id));
    GroupReplica::Options options = group_options(record.id, record.incarnation);
    options.raft.settled_at = record.settled_at;
    if (metadata::has(record.founders, options_.self)) options.initial.voters = record.first_voters;
    if (PLANTED(newcomer_founds)) options.initial.voters = record.wanted();
    auto voted = unplaced_.extract(record.id);
    start_group(std::move(options), voted ? std::move(voted.mapped()) : storage::RecoveredGroup{},
                [this, started = std::move(started), id = record.id](const Result<void>& done) mutable {
                    QUERN_ASSERT(done.has_value());  // nothing to load
                    started(*replicas_.at(id));
                });
}

void HostedGroups::detach(GroupId group) {
    auto replica = replicas_.extract(group);
    if (!replica) return;
    auto service = data_.extract(group);
    leaving_[group] = {service ? std::move(service.mapped()) : nullptr, std::move(replica.mapped())};
}

bool HostedGroups::erase(GroupId group) {
    const auto found = leaving_.find(group);
    if (found == leaving_.end()) return true;
    auto& [service, replica] = found->second;
    if (replica == nullptr) return false;
    // It may still believe that it leads. Then those who wait for it get their answers now.
    if (replica->status().role != raft::Role::follower) replica->step_down();
    if (!replica->is_idle() || (service != nullptr && !service->is_idle())) return false;
    const bool recorded = replica->is_recorded();
    replica->end_activities();
    replica.reset();
    service.reset();
    if (group == metadata_group) metadata_.forget_replica();
    if (recorded) write_erasure(group);
    if (!recorded) leaving_.erase(found);
    return !recorded;
}

// One record of the log does it. A node that is added again must not vote twice in a term, so term and vote stay.
void HostedGroups::write_erasure(GroupId group) {
    const storage::RecoveredGroup old = host_.storage().log_of(group);
    ReplicaObserver* observer = host_.observer();
    if (observer != nullptr) observer->erases(options_.self, group, old.term);
    if (observer != nullptr) observer->activity(options_.self, group, Activity::erasing, true);
    storage::GroupChange change;
    change.group = group;
    change.remove = change.create = true;
    change.incarnation = old.incarnation;
    change.has_hard_state = !PLANTED(erased_vote_forgotten);
    change.term = old.term;
    change.voted_for = old.voted_for;
    host_.storage().write({std::move(change)}, guard_.wrap([this, group, observer](Result<void> written) {
        if (!written) return host_.storage_failed(written.error());
        unplaced_[group] = host_.storage().log_of(group);
        storage::remove_snapshots(host_.env().disk, group, guard_.wrap([this, group, observer] {
            leaving_.erase(group);
            if (observer != nullptr) observer->activity(options_.self, group, Activity::erasing, false);
        }));
        host_.env().log.write(LogLevel::info, {"host", "replica_erased", {.group = group.value}},
                              "the replica of group " + std::to_string(group.value) + " is erased");
    }));
}

storage::NodeStorage::BodyTotals HostedGroups::bodies_in_log(GroupId group) const {
    const QueueService* service = data(group);
    if (service == nullptr) return {};
    const storage::NodeStorage::BodyTotals stored = host_.storage().stored_totals(group);
    const uint64_t live_bytes = service->state().live_bytes();
    const uint64_t messages = service->state().messages();
    const uint64_t bytes = std::min(live_bytes - std::min(live_bytes, stored.bytes), host_.storage().wal_bytes());
    // Empty bodies are never stored.
    return {std::min(messages - std::min(messages, stored.count), bytes), bytes};
}

GroupReplica* HostedGroups::replica(GroupId group) const {
    const auto found = replicas_.find(group);
    return found != replicas_.end() ? found->second.get() : nullptr;
}

QueueService* HostedGroups::data(GroupId group) const {
    const auto found = data_.find(group);
    return found != data_.end() ? found->second.get() : nullptr;
}

bool HostedGroups::all_follow() const {
    return std::ranges::all_of(replicas_, [](const auto& entry) {
        const raft::Status status = entry.second->status();
        return status.joining || (status.leader && !status.recovering);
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
