#include "tests/models/queue_move/protocol.h"

namespace quern::models::queue_move {

namespace {

constexpr Answer done = {.done = true};
constexpr Answer refused = {.done = false};

Session what_travels(const Flaws& flaws, Session session) {
    if (flaws.results_left_behind) session.results = {};
    if (flaws.acknowledged_left_behind) session.acknowledged_below = 0;
    if (flaws.forgotten_left_behind) session.forgotten_below = 0;
    return session;
}

void join_sessions(const Flaws& flaws, Group& group, const Session& arrived) {
    Session& session = group.session;
    if (flaws.session_begins_anew && !arrived.results.empty()) session.forgotten_below = 0;
    session.results = session.results | arrived.results;
    session.acknowledged_below = std::max(session.acknowledged_below, arrived.acknowledged_below);
    session.forgotten_below = std::max(session.forgotten_below, arrived.forgotten_below);
    session.drop_acknowledged();
}

}  // namespace

Answer ensure_queue(const Flaws& flaws, State& state, Version as_of) {
    const Record& seen = state.records[as_of];
    Group& group = state.groups[seen.group];
    Copy& copy = group.copies[seen.queue];
    if (as_of < group.floor) return refused;
    if (!copy.exists) {
        // A queue that ever moved can only be adopted, so that a mistake shows as an error and not as an empty queue.
        if (seen.home != state.created_at[seen.queue] && !flaws.begun_anew) return refused;
        copy.exists = true;
    } else if (!copy.is_open()) {
        const Version evidence = flaws.any_change_opens ? state.changed_at(as_of) : seen.home;
        if (evidence <= copy.move && !flaws.copy_opens_itself) return refused;
        copy.move = 0;
        copy.session = {};
    }
    copy.home = std::max(copy.home, seen.home);
    return done;
}

Answer seal_queue(const Flaws& flaws, State& state, Version as_of) {
    const Record& seen = state.records[as_of];
    Group& group = state.groups[seen.group];
    Copy& copy = group.copies[seen.queue];
    if (!copy.exists || seen.move < copy.home) return refused;
    Copy closed = copy;
    if (copy.is_open()) {
        if (group.session.misses_results()) return refused;
        closed.session = group.session;
        closed.session.results = group.session.results & requests_of(seen.queue);
    }
    if (seen.move > copy.move || flaws.seal_takes_older) closed.move = seen.move;
    if (!flaws.seal_ignored) copy = closed;
    Image& image = state.images[state.image_index(seen.move)];
    const bool differs = image.exists && image.contents != closed.contents;
    image = {.exists = true, .home = closed.home, .contents = closed.contents, .session = closed.session};
    return {.done = true, .harm = differs ? "two seals of one move give different images" : ""};
}

// What a pre-copy holds does not matter, since it must never open. Here it holds nothing, so it would show if it did.
Answer adopt_precopy(const Flaws& flaws, State& state, Version as_of) {
    const Record& seen = state.records[as_of];
    Group& group = state.groups[seen.other];
    Copy& copy = group.copies[seen.queue];
    if (as_of < group.floor && !flaws.late_adoption_taken) return refused;
    if (copy.exists && copy.move == seen.move) return done;
    if (copy.exists && (copy.is_open() || copy.last_version() > seen.move)) return refused;
    copy = {};
    copy.exists = true;
    copy.home = seen.home;
    copy.move = flaws.precopy_counts_as_image ? seen.move : static_cast<Version>(seen.move - 1);
    return done;
}

Answer adopt_queue(const Flaws& flaws, State& state, Version as_of) {
    const Record& seen = state.records[as_of];
    const Image& image = state.images[state.image_index(seen.move)];
    Group& group = state.groups[seen.other];
    Copy& copy = group.copies[seen.queue];
    const Version evidence = flaws.adopt_without_as_of ? seen.move : as_of;
    if (evidence < group.floor && !flaws.late_adoption_taken) return refused;
    if (image.session.expired && !group.session.expired && !flaws.adopted_too_early) return refused;
    if (copy.exists && copy.move == seen.move) return done;
    if (copy.exists && copy.last_version() >= seen.move && !flaws.older_adoption_taken) return refused;
    const bool was_open = copy.is_open();
    copy = {.exists = true,
            .home = image.home,
            .move = seen.move,
            .contents = image.contents,
            .session = what_travels(flaws, image.session)};
    join_sessions(flaws, group, copy.session);
    return {.done = true, .harm = was_open ? "an adoption replaces an open queue" : ""};
}

void drop_copy(const Flaws& flaws, State& state, Version as_of) {
    const Record& seen = state.records[as_of];
    Group& group = state.groups[seen.other];
    group.floor = std::max(group.floor, seen.home);
    Copy& copy = group.copies[seen.queue];
    if (copy.last_version() < seen.home || flaws.late_drop_takes_all) copy = {};
}

void drop_queue(State& state, Version as_of) {
    const Record& seen = state.records[as_of];
    Group& group = state.groups[seen.group];
    group.floor = std::max(group.floor, state.changed_at(as_of));
    group.copies[seen.queue] = {};
}

Harm apply_request(const Flaws& flaws, State& state, Attempt attempt) {
    const Request request = attempt.request;
    Copy& copy = state.groups[attempt.group].copies[queue_of(request)];
    Session& session = state.groups[attempt.group].session;
    const bool was_applied = state.applied.contains(request);
    if (!copy.exists) return {};
    if (!copy.is_open()) {
        return flaws.moving_is_final && was_applied ? "\"not done\" is said of a request that was done" : "";
    }
    // The answer is the first result again, or that the outcome is unknown.
    if (session.results.contains(request)) return {};
    if (request < session.acknowledged_below || request < session.forgotten_below) return {};
    if (session.expired) {
        state.denied.insert(request);
        return was_applied ? "\"too late, and never done\" is said of a request that was done" : "";
    }
    if (was_applied) return "a token is applied twice";
    if (state.denied.contains(request)) return "a request is done after \"too late, and never done\" was said of it";
    if (copy.contents != state.due_contents(queue_of(request))) return "a queue opened without what was done to it";
    copy.contents.insert(request);
    state.applied.insert(request);
    session.results.insert(request);
    if (flaws.session_begins_anew) session.forgotten_below = 0;
    return {};
}

Record& change_record(State& state) {
    const Record last = state.record();
    return state.records[++state.version] = last;
}

void decide_move(State& state, Decision decision) {
    Record& record = change_record(state);
    if (decision == Decision::moved) std::swap(record.group, record.other);
    record.home = state.version;
    record.move = 0;
    state.adopted = state.told = state.copy_dropped = {};
}

void forget_copy(State& state) {
    change_record(state).other = no_group;
    state.told = state.copy_dropped = {};
}

}  // namespace quern::models::queue_move
