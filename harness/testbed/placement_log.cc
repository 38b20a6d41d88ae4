#include "harness/testbed/placement_log.h"

#include <algorithm>

#include "system/base/tuning.h"

namespace quern::harness {

namespace {

// The names of the workload's and the drills' queues begin with this. Other scenarios may create very many.
constexpr const char* followed_prefix = "q";

template <typename Key>
void note_presence(std::map<Key, std::vector<Interval>>& times, const std::set<Key>& present, int64_t now_ns) {
    for (auto& [key, list] : times) {
        if (list.back().until_ns == never_ns && !present.contains(key)) list.back().until_ns = now_ns;
    }
    for (const Key& key : present) {
        std::vector<Interval>& list = times[key];
        if (list.empty() || list.back().until_ns != never_ns) list.push_back({now_ns, never_ns});
    }
}

}  // namespace

bool PlacementLog::see(const metadata::Catalogue& catalogue, int64_t now_ns) {
    if (catalogue.version() <= version_) return false;
    version_ = catalogue.version();
    const bool has_new_group = catalogue.placement_version() > placement_version_ && see_groups(catalogue, now_ns);
    return see_queues(catalogue, now_ns) || has_new_group;
}

bool PlacementLog::see_groups(const metadata::Catalogue& catalogue, int64_t now_ns) {
    const GroupId last_before = last_group_;
    placement_version_ = catalogue.placement_version();
    std::set<NameAndGroup> replicas;
    groups_move_ = false;
    for (const metadata::GroupRecord& group : catalogue.groups()) {
        for (const metadata::Nodes* nodes : {&group.replicas, &group.target, &group.held}) {
            for (const NodeId id : *nodes) {
                if (const metadata::NodeRecord* node = catalogue.find_node(id)) replicas.emplace(node->host, group.id);
            }
        }
        last_group_ = std::max(last_group_, group.id);
        groups_move_ |= !group.target.empty();
    }
    note_presence(replicas_, replicas, now_ns);
    return last_before && last_group_ > last_before;
}

bool PlacementLog::see_queues(const metadata::Catalogue& catalogue, int64_t now_ns) {
    for (const auto* record : catalogue.list_queues(metadata::default_account, followed_prefix, "", SIZE_MAX)) {
        queues_.try_emplace(record->id);
        for (const metadata::Parts::Part& part : record->parts.all) queues_.try_emplace(part.id);
    }
    std::erase_if(queues_, [&catalogue](const auto& queue) { return catalogue.find_queue(queue.first) == nullptr; });
    bool partitioned = false;
    std::set<NameAndGroup> homes;
    queues_move_ = false;
    for (auto& [id, parts] : queues_) {
        const metadata::QueueRecord& record = *catalogue.find_queue(id);
        const std::string name(record.whole_name());
        homes.emplace(name, record.group);
        if (record.other) homes.emplace(name, record.other);
        if (record.move) queues_move_ = true;
        if (parts == record.parts.all) continue;
        if (std::max(parts.size(), record.parts.all.size()) > 1) partitioned = true;
        parts = record.parts.all;
    }
    note_presence(homes_, homes, now_ns);
    return partitioned;
}

std::vector<GroupId> PlacementLog::groups_on(const std::string& machine, Interval when) const {
    std::vector<GroupId> groups;
    for (auto at = replicas_.lower_bound({machine, {}}); at != replicas_.end() && at->first.first == machine; ++at) {
        if (std::ranges::any_of(at->second, [when](Interval held) { return held.overlaps(when); })) {
            groups.push_back(at->first.second);
        }
    }
    return groups;
}

// A balancer may use an old record until the lease of its cache ends.
void PlacementLog::place_queues(Disturbances& disturbances) const {
    for (const auto& [home, times] : homes_) {
        for (const Interval when : times) {
            disturbances.place(home.first, home.second, extended(when, usual_tuning.cache_lease));
        }
    }
}

}  // namespace quern::harness
