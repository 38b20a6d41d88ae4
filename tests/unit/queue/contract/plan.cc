#include "tests/unit/queue/contract/plan.h"

#include <algorithm>

#include "system/base/prng.h"

namespace quern::queue::contract {

namespace {

struct Frequency {
    Action action;
    size_t weight;
    bool essential = false;  // no plan goes without it
};
constexpr Frequency frequencies[] = {
    {Action::send, 10, true},    {Action::receive, 16, true}, {Action::transfer, 12, true},
    {Action::wait, 6, true},     {Action::remove, 4},         {Action::change_visibility, 5},
    {Action::retry, 2},          {Action::purge, 1},          {Action::start_redrive, 4},
    {Action::cancel_redrive, 1}, {Action::set_attribute, 7},  {Action::drop_or_create, 1},
    {Action::late_step, 3},      {Action::move, 3},           {Action::late_change, 1},
    {Action::snapshot, 1},       {Action::backup, 1}};

// Each plan leaves some actions out and favours others, which reaches states that an even mix seldom does (Groce et
// al., "Swarm Testing", 2012).
std::vector<Action> draw_mix(Prng& random) {
    std::vector<Action> mix;
    for (const Frequency& frequency : frequencies) {
        const size_t factor = random.between(frequency.essential ? 1 : 0, 2);
        mix.insert(mix.end(), frequency.weight * factor, frequency.action);
    }
    return mix;
}

Step draw_step(Prng& random, Action action, size_t queue, uint64_t plain_percent) {
    Step step{action, static_cast<uint8_t>(queue), random.chance(1, 8)};
    for (uint8_t& choice : step.choices) {
        const bool is_plain = action != Action::set_attribute && random.chance(plain_percent, 100);
        if (!is_plain) choice = static_cast<uint8_t>(random.next());
    }
    return step;
}

void add_shorter_plans(const Plan& plan, std::vector<Plan>& plans) {
    for (size_t length = (plan.steps.size() + 1) / 2; length > 0; length /= 2) {
        for (size_t end = plan.steps.size(); end >= length; end -= length) {
            std::vector<Step>& steps = plans.emplace_back(plan).steps;
            steps.erase(steps.begin() + (end - length), steps.begin() + end);
        }
    }
}

void add_plainer_plans(const Plan& plan, size_t place, std::vector<Plan>& plans) {
    const Step& step = plan.steps[place];
    const auto change = [&]() -> Step& { return plans.emplace_back(plan).steps[place]; };
    if (step.shares_entry) change().shares_entry = false;
    for (size_t i = 0; i < step.choices.size(); ++i) {
        if (step.choices[i] == 0) continue;
        Step& cut = change();
        std::fill(cut.choices.begin() + i, cut.choices.end(), 0);
        change().choices[i] = 0;
    }
}

}  // namespace

Plan generate_plan(uint64_t seed, int size) {
    Prng random(seed);
    Plan plan;
    plan.fifo = random.chance(1, 2);
    plan.slow_sweeps = random.chance(1, 5);
    plan.small_batches = random.chance(1, 3);
    plan.sdk_clients = random.chance(1, 3);
    for (size_t queue = 0; queue < queue_count; ++queue) {
        for (uint64_t n = random.between(1, 8); n > 0; --n) {
            plan.steps.push_back(draw_step(random, Action::set_attribute, queue, 0));
        }
        // The plainest attribute change gives the queue a dead-letter queue.
        if (random.chance(2, 3)) plan.steps.push_back({Action::set_attribute, static_cast<uint8_t>(queue)});
    }
    const std::vector<Action> mix = draw_mix(random);
    const uint64_t plain_percent = random.between(20, 70);
    size_t queue = 0;
    for (int n = 60 + size; n > 0; --n) {
        if (random.chance(1, 3)) queue = random.below(queue_count + 1) % queue_count;
        plan.steps.push_back(draw_step(random, mix[random.below(mix.size())], queue, plain_percent));
    }
    return plan;
}

std::vector<Plan> simpler_plans(const Plan& plan) {
    std::vector<Plan> plans;
    add_shorter_plans(plan, plans);
    if (plan.slow_sweeps) plans.emplace_back(plan).slow_sweeps = false;
    if (plan.small_batches) plans.emplace_back(plan).small_batches = false;
    if (plan.sdk_clients) plans.emplace_back(plan).sdk_clients = false;
    if (plan.fifo) plans.emplace_back(plan).fifo = false;
    for (size_t place = 0; place < plan.steps.size(); ++place) add_plainer_plans(plan, place, plans);
    return plans;
}

}  // namespace quern::queue::contract
