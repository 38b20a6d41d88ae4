// Applies the planner's steps to a real catalogue, and plays the leaders and nodes that carry them out.
#pragma once

#include "system/base/prng.h"
#include "system/metadata/planner/planner.h"
#include "tests/unit/metadata/placement_fixture.h"

namespace quern::metadata {

inline const int64_t long_ms = ClusterRecord{}.replace_after_ms;

class Planner : public PlacementTest {
protected:
    PlannerInput input() {
        PlannerInput result;
        result.settings = state.settings;
        result.groups_received_at_once = at_once;
        for (const auto& [id, record] : state.groups) {
            if (!record.has_ended()) result.groups.push_back(record);
        }
        for (const auto& [id, record] : state.nodes) {
            result.nodes.push_back(record);
            if (record.storage && record.state != removed) result.reports[id] = reports[id.value];
        }
        result.loads.take(answers());
        result.moved_lately = result.handed_over_lately = resting;
        return result;
    }
    // Each node that answers reports a terabyte of room, unless `sizes` says otherwise.
    std::map<NodeId, NodeLoad> answers() {
        std::map<NodeId, NodeLoad> loads;
        for (const auto& [id, record] : state.nodes) {
            if (record.state == removed || reports[id.value].silent_ms > 0 || unreported.contains(id.value)) continue;
            const uint64_t size = sizes.try_emplace(id.value, uint64_t{1} << 40).first->second;
            loads[id] = {0, size, size};
        }
        for (const auto& [id, record] : state.groups) {
            if (record.has_ended()) continue;
            GroupLoad load = group_loads[id.value];
            load.id = id;
            NodeId& leader = leaders[id.value];
            if (!has(record.replicas, leader)) leader = record.replicas.front();
            for (const NodeId node : record.replicas) {
                if (!loads.contains(node)) continue;
                loads[node].busy += static_cast<uint32_t>(load.work);
                loads[node].free_bytes -= std::min(loads[node].free_bytes, load.bytes);
                loads[node].free_messages -= std::min(loads[node].free_messages, load.messages);
                if (node != leader && !unfit.contains(node.value)) load.fit_to_lead.push_back(node);
            }
            if (loads.contains(leader)) loads[leader].led.push_back(load);
        }
        return loads;
    }
    bool rests() { return make_plan(input()).steps.empty(); }
    // Returns the waits, a line each.
    std::string waits() {
        std::string text;
        for (const std::string& wait : make_plan(input()).waits) text += wait + "\n";
        return text;
    }
    bool waits_for(const std::string& reason) { return waits().find(reason) != std::string::npos; }

    // Proposes one plan, and returns how many steps it had.
    size_t plan() {
        const Plan made = make_plan(input());
        for (const Plan::Step& step : made.steps) {
            EXPECT_EQ(std::visit([&](const auto& command) { return code(command); }, step.command), ok) << step.text;
        }
        std::map<NodeId, size_t> received;
        for (const auto& [id, record] : state.groups) {
            if (id == metadata_group) continue;
            for (const NodeId to : record.target) received[to] += has(record.replicas, to) ? 0 : 1;
        }
        for (const auto& [to, count] : received) EXPECT_LE(count, at_once) << "node " << to.value;
        return made.steps.size();
    }
    void carry_out(uint32_t id) {
        if (!group(id).target.empty()) {
            EXPECT_EQ(settle(id), ok);
        }
        const Nodes leaving = group(id).leaving;
        for (const NodeId leaver : leaving) {
            if (reports[leaver.value].silent_ms > 0) continue;
            EXPECT_EQ(forget(id, leaver.value), ok);
        }
    }
    // Goes on until nothing happens any more, and returns the number of steps.
    size_t run_to_rest() {
        size_t steps = 0;
        for (int round = 0; round < 100; ++round) {
            const CatalogueVersion before = state.version;
            steps += plan();
            for (uint32_t id = 0; id < state.groups.size(); ++id) carry_out(id);
            if (state.version == before) return steps;
        }
        ADD_FAILURE() << "the planner never rests";
        return steps;
    }

    void place(uint32_t id, const std::string& host, const std::string& zone) {
        NodeRecord record = node(id);
        record.host = host;
        record.peer_port = static_cast<uint16_t>(7000 + id);
        record.zone = zone;
        ASSERT_EQ(code(UpdateNode{record}), ok);
    }
    void silence(std::initializer_list<uint32_t> nodes, int64_t ms) {
        for (const uint32_t id : nodes) reports[id].silent_ms = ms;
    }
    size_t load(uint32_t id) const {
        size_t count = 0;
        for (const auto& [number, record] : state.groups) count += has(record.wanted(), NodeId(id)) ? 1 : 0;
        return count;
    }
    void disturb(Prng& random);

    std::map<uint32_t, NodeReport> reports;
    size_t at_once = 2;
    std::map<uint32_t, uint64_t> sizes;         // of nodes, in bytes and in messages
    std::map<uint32_t, GroupLoad> group_loads;  // one unit of work takes a thousandth of a core
    std::map<uint32_t, NodeId> leaders;
    std::set<uint32_t> unreported;  // nodes
    std::set<uint32_t> unfit;       // nodes that cannot lead
    std::set<GroupId> resting;
};

}  // namespace quern::metadata
