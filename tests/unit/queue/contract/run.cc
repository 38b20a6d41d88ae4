#include "tests/unit/queue/contract/run.h"

#include "tests/unit/queue/contract/administrator.h"
#include "tests/unit/queue/contract/clients.h"
#include "tests/unit/queue/contract/workers.h"

namespace quern::queue::contract {

namespace {

constexpr int64_t day_ms = 24LL * 3600 * 1000;
constexpr int64_t longest_lease_ms = 400'000;
constexpr size_t idle_rounds_max = 30;

class Run {
public:
    Run(const Plan& plan, uint32_t level, Coverage& coverage, std::string* trace)
        : ledger_(coverage),
          cluster_(plan, level, ledger_, trace),
          clients_(cluster_, plan.sdk_clients && level >= lossless_level) {}

    void start() {
        for (Record& queue : cluster_.records()) administrator_.create(queue);
    }
    void take(const Step& step);
    void drain();

private:
    Record& queue_for(const Step& step);
    void wait(Choices& choices);
    bool has_work();

    Ledger ledger_;
    Cluster cluster_;
    Administrator administrator_{cluster_};
    Clients clients_;
    Workers workers_{cluster_};
};

// A step that would find nothing to do in its queue goes to the next one where it does.
Record& Run::queue_for(const Step& step) {
    const bool needs_worker = step.action == Action::transfer || step.action == Action::cancel_redrive;
    const bool needs_messages = step.action == Action::receive || step.action == Action::remove ||
                                step.action == Action::change_visibility || step.action == Action::start_redrive;
    for (size_t i = 0; i < queue_count && (needs_worker || needs_messages); ++i) {
        Record& queue = cluster_.records()[(step.queue + i) % queue_count];
        if (!queue.is_open()) continue;
        const GroupState& state = cluster_.state(queue.group);
        const Counters counters = state.counters(queue.id);
        if (needs_worker ? state.courier_queues().contains(queue.id) : counters.ready + counters.leased > 0)
            return queue;
    }
    return cluster_.records()[step.queue];
}

void Run::take(const Step& step) {
    Record& queue = queue_for(step);
    Choices choices(step);
    cluster_.share_next_entry(step.shares_entry);
    if (!queue.id) {
        if (step.action == Action::drop_or_create || step.action == Action::set_attribute) administrator_.create(queue);
        return;
    }
    switch (step.action) {
        case Action::send: return clients_.send(queue, choices);
        case Action::receive:
            for (size_t n = choices.below(2) + 1; n > 0; --n) clients_.receive(queue, choices);
            return;
        case Action::remove: return clients_.remove(queue, choices);
        case Action::change_visibility: return clients_.change_visibility(queue, choices);
        case Action::retry: return clients_.retry(choices);
        case Action::purge: return clients_.purge(queue);
        case Action::start_redrive: return clients_.start_redrive(queue, choices);
        case Action::cancel_redrive: return clients_.cancel_redrive(queue, choices);
        case Action::set_attribute: return administrator_.set_attribute(queue, choices);
        case Action::drop_or_create:
            administrator_.drop(queue);
            if (!choices.one_in(2)) administrator_.create(queue);
            return;
        case Action::wait: return wait(choices);
        case Action::transfer:
            for (size_t n = choices.of<size_t>({3, 1, 2, 1}); n > 0; --n) workers_.step(queue, choices);
            return;
        case Action::late_step: return workers_.deliver_late(choices);
        case Action::move: return administrator_.move(queue, choices);
        case Action::late_change: return administrator_.repeat_late(choices);
        case Action::snapshot: return cluster_.restart_from_snapshot(queue.group);
        case Action::backup: return administrator_.back_up(queue, choices);
    }
}

// Goes to one of the next boundaries, or a millisecond beside it. The longest wait outlasts every documented period.
void Run::wait(Choices& choices) {
    std::vector<ClusterTime> boundaries = ledger_.boundaries(cluster_.now());
    std::erase_if(boundaries, [&](ClusterTime time) { return time > cluster_.now().plus_ms(longest_lease_ms); });
    int64_t ms = choices.of<int64_t>({0, 1, 1000, 0, 30'000, 0, 60'000, 0});
    if (ms == 0 && !boundaries.empty()) {
        ms = boundaries[choices.below(std::min<size_t>(boundaries.size(), 4))].ms - cluster_.now().ms;
        ms += choices.of<int64_t>({0, -1, 1});
    }
    if (choices.one_in(32)) ms = choices.of({16 * day_ms, 14 * day_ms});
    cluster_.pass_time(ms);
    if (!choices.one_in(2)) cluster_.sweep();
}

bool Run::has_work() {
    for (size_t group = 0; group < group_count; ++group) {
        if (!cluster_.state(group).courier_queues().empty()) return true;
    }
    return ledger_.live_count() > 0;
}

// With healthy consumers and workers every queue must become empty, and every redrive end. Size limits and dead-letter
// settings stay, and retention is raised so that it does not remove what is stranded.
void Run::drain() {
    cluster_.note("drain");
    administrator_.finish_moves();
    for (Record& queue : cluster_.records()) {
        queue.attributes.paused = 0;
        queue.attributes.retention_ms = 14 * day_ms;
        queue.id ? administrator_.publish(queue) : administrator_.create(queue);
    }
    for (size_t idle_rounds = 0; has_work(); ++idle_rounds) {
        require(idle_rounds < idle_rounds_max, Rule::nothing_stranded, "the queues do not drain");
        const size_t live = ledger_.live_count();
        cluster_.pass_time(longest_lease_ms);
        cluster_.sweep();
        for (const Record& queue : cluster_.records()) {
            clients_.consume(queue);
            // A worker ends its batch, and then rests. Meanwhile consumers get what the target has not taken.
            size_t steps = 0;
            do {
                Choices plain;
                workers_.step(queue, plain);
            } while (cluster_.state(queue.group).transfer_work(queue.id).batch != 0 && ++steps < 4);
        }
        if (ledger_.live_count() < live) idle_rounds = 0;
    }
}

}  // namespace

std::optional<Violation> run_plan(const Plan& plan, uint32_t level, Coverage& coverage, std::string* trace) {
    Run run(plan, level, coverage, trace);
    try {
        run.start();
        for (const Step& step : plan.steps) run.take(step);
        run.drain();
    } catch (const Violation& violation) {
        return violation;
    } catch (const std::bad_variant_access&) {
        return Violation{Rule::true_responses, "the command was refused, or got the response of another"};
    }
    return std::nullopt;
}

}  // namespace quern::queue::contract
