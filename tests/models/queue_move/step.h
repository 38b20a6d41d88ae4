// One line of a trace.
#pragma once

#include <string>

#include "tests/models/queue_move/state.h"

namespace quern::models::queue_move {

enum class Kind {
    // These change the catalogue.
    create_queue,
    move_queue,
    decide_moved,
    decide_stayed,
    decide_again,
    delete_queue,
    forget_copy,
    forget_copy_of_group_again,
    forget_copy_of_home_again,
    forget_queue,
    drop_another_queue,
    set_attributes,
    // These are commands for a group.
    ensure_queue,
    seal_queue,
    adopt_precopy,
    adopt_queue,
    drop_copy,
    drop_queue,
    // These concern the session.
    request,
    acknowledge,
    forget_session,
    expire_tokens,
};

// Each kind uses a few of the fields.
struct Step {
    Kind kind = Kind::create_queue;
    GroupId group = 0;
    Request request = 0;
    Record record = {};  // The step is taken by this record,
    Version as_of = 0;   // which was read at this version.
};

std::string describe(const Step& step);

}  // namespace quern::models::queue_move
