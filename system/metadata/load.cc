#include "system/metadata/load.h"

#include <algorithm>
#include <utility>

namespace quern::metadata {

void Loads::take(std::map<NodeId, NodeLoad> answers) {
    constexpr uint64_t of_a_group_max = uint64_t{1} << 44;
    constexpr uint64_t of_a_node_max = uint64_t{1} << 48;
    nodes = std::move(answers);
    for (auto& [id, group] : groups) group.leader = {};
    for (auto& [id, node] : nodes) {
        node.busy = std::min(node.busy, 1000u);
        node.free_bytes = std::min(node.free_bytes, of_a_node_max);
        node.free_messages = std::min(node.free_messages, of_a_node_max);
        for (GroupLoad& load : std::exchange(node.led, {})) {
            load.bytes = std::min(load.bytes, of_a_group_max);
            load.messages = std::min(load.messages, of_a_group_max);
            load.work = std::min<uint64_t>(load.work, UINT32_MAX);
            for (QueueLoad& queue : load.busiest) queue.work = std::min(queue.work, load.work);
            if (const GroupId group = load.id; group.value <= UINT16_MAX) groups[group] = {id, std::move(load)};
        }
    }
}

const GroupLoad* Loads::of(GroupId group) const {
    const auto found = groups.find(group);
    return found == groups.end() ? nullptr : &found->second.load;
}

}  // namespace quern::metadata
