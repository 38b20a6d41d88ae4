#include "system/disk/salvage/salvage.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "system/base/number_text.h"
#include "system/disk/salvage/queue_copier.h"
#include "system/json/texts.h"

namespace quern::disk {

namespace {

Failure of_two_clusters(const std::string& one, const std::string& other, std::string_view why) {
    return fail(ErrorCode::data_foreign,
                fmt::format("{} and {} are of different clusters ({}); salvage them separately", one, other, why));
}

constexpr std::string_view founded_twice = "the same cluster id was founded twice";

class Salvage {
public:
    Salvage(const std::vector<NodeFiles*>& directories, Report& report) : directories_(directories), report_(report) {}
    Result<backup::Manifest> run(backup::Store& store);

private:
    Result<void> check_access() const;
    Result<void> survey_all();
    Result<void> check_one_cluster();
    Result<void> replay_catalogue();
    Result<void> replay_groups();
    std::vector<uint32_t> doubtful_groups() const;
    void report_damaged_logs();
    void report_doubts() const;

    const std::vector<NodeFiles*>& directories_;
    Report& report_;
    std::vector<Survivor> survivors_;
    std::map<GroupId, std::vector<const Replica*>> replicas_;
    ClusterId cluster_;
    CatalogueRemains catalogue_;
    SalvagedGroups groups_;
    ClusterTime cut_;
};

// A file that this user may not read would otherwise pass for a damaged one.
Result<void> Salvage::check_access() const {
    for (const NodeFiles* files : directories_) {
        if (const std::optional<Error>& error = files->obstacle())
            return fail(error->code, files->name() + ": " + error->detail);
    }
    return {};
}

Result<void> Salvage::survey_all() {
    for (NodeFiles* files : directories_) {
        Result<Survivor> survivor = survey(*files, report_);
        if (!survivor) return fail(survivor.error());
        survivors_.push_back(std::move(*survivor));
    }
    for (const Survivor& survivor : survivors_) {
        for (const Replica& replica : survivor.replicas) replicas_[replica.group].push_back(&replica);
    }
    return check_access();
}

// The data groups of two clusters have different incarnations, even if the clusters have the same id.
Result<void> Salvage::check_one_cluster() {
    const NodeFiles* first = nullptr;
    for (const Survivor& survivor : survivors_) {
        const ClusterId& own = survivor.identity.cluster;
        if (!own || own == cluster_) continue;
        if (first != nullptr) {
            return of_two_clusters(first->name(), survivor.files->name(),
                                   json::uuid_text(cluster_) + " and " + json::uuid_text(own));
        }
        first = survivor.files;
        cluster_ = own;
    }
    for (const auto& [group, replicas] : replicas_) {
        const Replica* known = nullptr;
        for (const Replica* replica : replicas) {
            if (!replica->log.incarnation) continue;
            if (known != nullptr && known->log.incarnation != replica->log.incarnation)
                return of_two_clusters(known->files->name(), replica->files->name(), founded_twice);
            known = replica;
        }
    }
    return {};
}

Result<void> Salvage::replay_catalogue() {
    const auto found = replicas_.find(metadata_group);
    if (found == replicas_.end()) return {};
    GroupHistory history(metadata_group);
    for (const Replica* replica : found->second) history.add(*replica);
    if (Result<void> replayed = history.replay(catalogue_, report_); !replayed) return replayed;
    cut_ = catalogue_.time();
    if (history.has_gaps() || directories_.size() == 1) return {};
    for (const auto& [id, record] : catalogue_.state().groups) {
        const auto held = replicas_.find(id);
        if (held == replicas_.end()) continue;
        for (const Replica* replica : held->second) {
            if (id != metadata_group && replica->log.incarnation && replica->log.incarnation != record.incarnation)
                return of_two_clusters(replica->files->name(), "the catalogue of the other directories", founded_twice);
        }
    }
    return {};
}

Result<void> Salvage::replay_groups() {
    QueueId highest;
    for (const auto& [id, replicas] : replicas_) {
        if (id == metadata_group) continue;
        SalvagedGroup& group = groups_.try_emplace(id, id).first->second;
        for (const Replica* replica : replicas) group.history.add(*replica);
        if (Result<void> replayed = group.history.replay(group.remains, report_); !replayed) return replayed;
        group.remains.finish();
        cut_ = std::max(cut_, group.remains.time());
        if (!group.remains.queues().empty()) highest = std::max(highest, group.remains.queues().rbegin()->first);
        if (!group.history.has_gaps()) continue;
        report_.may_come_again(
            fmt::format("in group {}, messages that the skipped entries removed, and all that were sent later, even by "
                        "a repeated or "
                        "rejected send; {} and {} after the damage could not be applied",
                        id.value, counted_text(group.remains.deletes_ignored(), "delete"),
                        counted_text(group.remains.purges_ignored(), "purge")));
    }
    catalogue_.finish(highest);
    return check_access();
}

// Whatever was acknowledged is on a majority, so half of a group's replicas, rounded up, have it among them. Returns
// the groups with fewer intact logs. A second directory of a damaged node does not count: it may be an older copy.
std::vector<uint32_t> Salvage::doubtful_groups() const {
    std::set<NodeId> whole_logs;
    for (const Survivor& survivor : survivors_) {
        const auto is_damaged_copy = [&](const Survivor& other) {
            return !other.log_damage.empty() && other.identity.node_uuid == survivor.identity.node_uuid;
        };
        if (std::ranges::none_of(survivors_, is_damaged_copy)) whole_logs.insert(survivor.identity.node);
    }
    std::vector<uint32_t> doubtful;
    for (const auto& [id, replicas] : replicas_) {
        const auto record = catalogue_.state().groups.find(id);
        std::set<NodeId> read;
        size_t voters = 1;
        if (catalogue_.is_genuine() && record != catalogue_.state().groups.end() && record->second.target.empty()) {
            voters = record->second.replicas.size();
            for (const Replica* replica : replicas) {
                if (metadata::has(record->second.replicas, replica->node) && whole_logs.contains(replica->node))
                    read.insert(replica->node);
            }
        }
        if (read.size() * 2 < voters) doubtful.push_back(id.value);
    }
    return doubtful;
}

// A damaged log may have held entries of any group, so it is harmless only if no group is in doubt without it.
void Salvage::report_damaged_logs() {
    const bool others_suffice = !replicas_.empty() && doubtful_groups().empty();
    for (const Survivor& survivor : survivors_) {
        if (survivor.log_damage.empty()) continue;
        const std::string text = survivor.files->name() + ": " + survivor.log_damage;
        if (others_suffice && survivor.identity.node_uuid) {
            report_.note(text + "; the intact directories hold enough replicas of every group");
        } else {
            report_.damage(text + "; its latest messages and changes may be missing");
        }
    }
}

void Salvage::report_doubts() const {
    if (const std::vector<uint32_t> doubtful = doubtful_groups(); !doubtful.empty()) {
        report_.may_be_missing(
            fmt::format("what was acknowledged while these nodes were down or behind; too few replicas are left to "
                        "tell in group{} {}",
                        doubtful.size() == 1 ? "" : "s", fmt::join(doubtful, ", ")));
    }
    report_.may_come_again(
        "messages that were in flight or whose delete had not reached these nodes, and sends that got no response");
}

Result<backup::Manifest> Salvage::run(backup::Store& store) {
    Result<void> done = survey_all();
    if (done) done = check_one_cluster();
    if (done) done = replay_catalogue();
    if (done) done = replay_groups();
    if (!done) return fail(done.error());
    report_damaged_logs();
    if (cut_.ms <= 0) return fail(ErrorCode::not_found, "found no queues, messages or users that can be read");
    if (!catalogue_.is_genuine()) {
        report_.missing(
            "the catalogue, which names the queues and users and says which groups exist; add the directory of a node "
            "that holds group 0 intact, if there is one");
    } else if (catalogue_.state().settings.upkeep.restoring.ms != 0) {
        report_.missing("the end of a restore that was running; its queues may be incomplete, and paused");
    }
    BackupWriter writer(store, cluster_ ? cluster_ : catalogue_.state().cluster, cut_);
    copy_queues(groups_, catalogue_, cut_, writer, report_);
    if (done = check_access(); !done) return fail(done.error());
    if (!writer.has_failed()) report_doubts();
    Result<backup::Manifest> manifest = writer.publish(catalogue_.take_snapshot(cut_));
    if (manifest && manifest->topics > 0) {
        report_.note(
            "topics come back with their deliveries paused; check that the queues of their subscriptions exist, "
            "then run `quern topic resume` for each");
    }
    return manifest;
}

}  // namespace

Result<backup::Manifest> salvage(const std::vector<NodeFiles*>& directories, backup::Store& store, Report& report) {
    return Salvage(directories, report).run(store);
}

}  // namespace quern::disk
