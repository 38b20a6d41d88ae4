#include "tests/models/membership/step.h"

#include <fmt/core.h>

namespace quern::models::membership {

std::string describe(NodeSet nodes) {
    std::string text;
    for (NodeId id = 0; id < nodes_max; ++id) {
        if (nodes.contains(id)) text += fmt::format("{}{}", text.empty() ? "" : ",", id + 1);
    }
    return fmt::format("{{{}}}", text);
}

std::string describe(const Step& step) {
    const int node = step.node + 1;
    switch (step.kind) {
        case Kind::restart: return fmt::format("{} restarts", node);
        case Kind::stand: return fmt::format("{} stands in term {}", node, step.term);
        case Kind::vote:
            return fmt::format("{} votes for {} in term {}{}", node, step.candidate + 1, step.term,
                               step.node == step.candidate ? ", who leads now" : "");
        case Kind::append:
            return fmt::format("{} takes the log up to {} from the leader of term {}", node, step.index, step.term);
        case Kind::install_snapshot:
            return fmt::format("{} installs a snapshot at {} from the leader of term {}", node, step.index, step.term);
        case Kind::write_command: return fmt::format("leader {} writes a command (term {})", node, step.term);
        case Kind::propose_learners:
        case Kind::propose_voters:
            return fmt::format("leader {}, who follows record {}, proposes {} {}", node, step.by_record,
                               step.kind == Kind::propose_voters ? "voters" : "learners", describe(step.nodes));
        case Kind::leave_joint: return fmt::format("leader {} leaves the joint configuration", node);
        case Kind::say_settle: return fmt::format("leader {} says SettleGroup for record {}", node, step.by_record);
        case Kind::settle:
            return fmt::format("the catalogue takes SettleGroup said for record {}: now record {}", step.by_record,
                               step.new_record);
        case Kind::set_target: return fmt::format("SetTarget {}: record {}", describe(step.nodes), step.new_record);
        case Kind::start_replica:
            return fmt::format("{} starts its replica as a {} by record {}", node,
                               step.as_founder ? "founder" : "newcomer", step.by_record);
        case Kind::erase: return fmt::format("{} erases its replica by record {}", node, step.by_record);
        case Kind::forget:
            return fmt::format("the catalogue takes ForgetReplica of {}: now record {}", node, step.new_record);
        case Kind::step_down: return fmt::format("{} steps down", node);
        case Kind::read_leaving: return fmt::format("{} reads in record {} that it must erase", node, step.by_record);
    }
    return {};
}

}  // namespace quern::models::membership
