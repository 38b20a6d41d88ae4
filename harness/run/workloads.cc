#include "harness/run/workloads.h"

#include "harness/backups/backup_run.h"
#include "harness/scenarios/accounts.h"
#include "harness/scenarios/cluster_operator.h"
#include "harness/scenarios/disk_filler.h"
#include "harness/scenarios/hostile_run.h"
#include "harness/scenarios/hot_queue.h"
#include "harness/scenarios/library_run.h"
#include "harness/scenarios/listing_run.h"
#include "harness/scenarios/partition_operator.h"
#include "harness/scenarios/queue_operator.h"
#include "harness/scenarios/revocations.h"
#include "harness/scenarios/rising_level.h"
#include "harness/scenarios/scripts.h"
#include "harness/scenarios/staged_moves.h"
#include "harness/scenarios/state_trial.h"
#include "harness/scenarios/subscription_run.h"
#include "harness/scenarios/tours.h"
#include "harness/testbed/judging.h"
#include "harness/topics/stuck_subscriber.h"
#include "harness/topics/topic_run.h"

namespace quern::harness {

namespace {

template <Stage when, void (*script)(const Script&)>
struct ScriptAt final : Workload {
    using Workload::Workload;
    void check(Stage stage) override {
        if (stage == when && bed_.verdict().good()) script(*this);
    }
};

uint64_t state_trial_seed(const RunPlan& plan) { return draw(plan.seed, Concern::features, 0, 0); }

struct StateTrialRun final : Workload {
    using Workload::Workload;
    bool prepare() override {
        constexpr size_t steps = 1500;
        run_state_trial(state_trial_seed(bed_.plan()), steps, bed_.verdict());
        return true;
    }
};

template <typename Kind>
std::unique_ptr<Workload> make_workload(const Script& script) {
    return std::make_unique<Kind>(script);
}

}  // namespace

std::vector<MakeWorkload> workloads_of(const RunPlan& plan) {
    // A plan that lacks the setting leaves the choice to its seed.
    const auto chosen = [](int64_t setting, bool by_seed) { return setting < 0 ? by_seed : setting != 0; };
    const bool dead_letters = plan.dead_letters != 0;
    const bool remembers_calls = has_usual_limits(plan) && plan.sessions_max == 0;
    const bool has_space = plan.disk_mib >= RunPlan{}.disk_mib;
    const std::initializer_list<std::pair<MakeWorkload, bool>> table = {
        {make_workload<LibraryRun>, plan.library_clients > 0},
        {make_workload<ScriptAt<Stage::stable, try_partitions_ahead>>,
         remembers_calls && has_space && chosen(plan.partitions_ahead, plan.partitions != 0 && plan.seed % 2 == 1)},
        {make_workload<Tours>, plan.tours != 0},
        {make_workload<ListingRun>,
         plan.listings != 0 && plan.attacks.empty() && plan.tours == 0 && plan.hot_queue == 0},
        {make_workload<ClusterOperator>, plan.founders > 0},
        {make_workload<ScriptAt<Stage::finished, try_staged_moves>>,
         plan.founders > 0 && plan.backups == 0 && has_usual_limits(plan) && has_space},
        {make_workload<ScriptAt<Stage::transferred, try_poison_messages>>,
         has_usual_limits(plan) && chosen(plan.poison_messages, dead_letters && plan.seed % 8 == 0)},
        {make_workload<ScriptAt<Stage::transferred, try_allowed_sources>>,
         remembers_calls && chosen(plan.allowed_sources, dead_letters && plan.seed % 4 == 1)},
        {make_workload<ScriptAt<Stage::transferred, try_policies>>,
         remembers_calls && chosen(plan.policies, plan.seed % 4 == 3)},
        {make_workload<ScriptAt<Stage::transferred, try_regions>>,
         remembers_calls && has_space && plan.regions != 0 && plan.uses_sqs()},
        {make_workload<QueueOperator>, plan.queue_moves > 0},
        {make_workload<HotQueue>, plan.hot_queue != 0},
        {make_workload<SubscriptionRun>, plan.subscriptions != 0},
        {make_workload<PartitionOperator>, plan.partitions != 0},
        {make_workload<StateTrialRun>, chosen(plan.state_trial, dead_letters && state_trial_seed(plan) % 4 == 0)},
        {make_workload<BackupRun>, plan.backups != 0},
        {make_workload<DiskFiller>, plan.fills_disk != 0 || plan.small_disks != 0},
        {make_workload<RisingLevel>, plan.rising_level != 0},
        {make_workload<Accounts>, plan.accounts != 0 && has_usual_limits(plan)},
        {make_workload<TopicRun>, plan.topics != 0},
        {make_workload<ScriptAt<Stage::stable, try_stuck_subscriber>>, plan.topics != 0 && has_space},
        {make_workload<Revocations>, true},
        {make_workload<HostileRun>, !plan.attacks.empty()},
    };
    std::vector<MakeWorkload> on;
    for (const auto& [make, is_on] : table) {
        if (is_on) on.push_back(make);
    }
    return on;
}

}  // namespace quern::harness
