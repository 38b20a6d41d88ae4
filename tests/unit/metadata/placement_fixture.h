// Short functions for the commands about nodes and groups. Each names the version that the record has now.
#pragma once

#include "tests/unit/metadata/catalogue_fixture.h"

namespace quern::metadata {

inline Nodes node_ids(std::initializer_list<uint32_t> numbers) {
    Nodes nodes;
    for (const uint32_t number : numbers) nodes.emplace_back(number);
    return nodes;
}

class PlacementTest : public CatalogueTest {
protected:
    using enum NodeStateKind;
    static constexpr ErrorCode ok = ErrorCode::ok;
    static constexpr ErrorCode invalid = ErrorCode::invalid_argument;

    // Also checks that a refused command changes nothing, and that watchers can tell when something has changed.
    ErrorCode code(const decltype(Command::operation)& operation) {
        const auto before = std::tuple(state.nodes, state.groups, state.settings);
        const CatalogueVersion version = state.version;
        const ErrorCode result = error_of(run(operation));
        const bool changed = before != std::tuple(state.nodes, state.groups, state.settings);
        EXPECT_FALSE(changed && result != ok);
        EXPECT_EQ(state.version, changed ? version.next() : version);
        EXPECT_TRUE(!changed || state.placement_version == state.version);
        return result;
    }
    void begin(uint32_t nodes, uint32_t data_groups, uint32_t replication = 3) {
        state = CatalogueState(CatalogueBounds{});
        ASSERT_EQ(code(make_bootstrap(nodes, data_groups, replication)), ok);
    }
    NodeRecord node(uint32_t id) const { return state.nodes.at(NodeId(id)); }
    GroupRecord group(uint32_t id) const { return state.groups.at(GroupId(id)); }

    ErrorCode join(uint32_t number) { return code(Join{make_node(number)}); }
    ErrorCode make(uint32_t id, NodeStateKind kind, bool gone = false) {
        return code(SetNodeState{NodeId(id), kind, gone});
    }
    ErrorCode set(Setting setting, int64_t value) { return code(SetCluster{setting, value}); }
    ErrorCode aim(uint32_t id, std::initializer_list<uint32_t> target) {
        return code(SetTarget{GroupId(id), node_ids(target), group(id).version});
    }
    ErrorCode settle(uint32_t id) {
        return code(SettleGroup{GroupId(id), group(id).target, group(id).settled_at.plus(10), group(id).version});
    }
    ErrorCode forget(uint32_t id, uint32_t leaver) {
        return code(ForgetReplica{GroupId(id), NodeId(leaver), group(id).version});
    }
};

}  // namespace quern::metadata
