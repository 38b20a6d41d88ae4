// One line of a trace.
#pragma once

#include <string>

#include "tests/models/membership/state.h"

namespace quern::models::membership {

enum class Kind {
    restart,
    stand,
    vote,  // A candidate's vote for itself is the step that makes it the leader.
    append,
    install_snapshot,
    write_command,
    propose_learners,
    propose_voters,
    leave_joint,
    say_settle,
    settle,
    set_target,
    start_replica,
    erase,
    forget,
    step_down,
    read_leaving,
};

// Each kind uses a few of the fields.
struct Step {
    Kind kind = Kind::restart;
    NodeId node = 0;
    NodeId candidate = 0;
    Term term = 0;
    LogIndex index = 0;
    Version by_record = 0;
    Version new_record = 0;
    NodeSet nodes = {};
    bool as_founder = false;
};

std::string describe(NodeSet nodes);
std::string describe(const Step& step);

}  // namespace quern::models::membership
