#include "harness/scenarios/hot_queue.h"

#include <fmt/format.h>

#include "harness/plan/concerns.h"
#include "harness/scenarios/partition_space.h"
#include "harness/testbed/awaited_call.h"
#include "harness/testbed/footprint.h"
#include "harness/testbed/judging.h"
#include "system/metadata/validate.h"

namespace quern::harness {

namespace {

constexpr Duration spreads_within = Duration::seconds(30);
// So many sends alone fill a partition in these runs (test_bed.cc). Without latency, the clients make 100 a second.
constexpr int64_t hot_sends_per_second = 60;

bool allow_parts(Administrator& administrator, uint64_t partitions) {
    wire::SetAttributesRequest change{{}, metadata::partitions_mask()};
    change.attributes.partitions = partitions;
    return administrator.ask(request_by_name(HotClient::queue, change)).has_value();
}

}  // namespace

HotQueue::HotQueue(const Script& script)
    : Workload(script), rules_([this](std::string text) { bed_.found("Q27", std::move(text)); }) {
    for (uint32_t number = first_client; number < first_client + clients; ++number) {
        clients_.push_back(std::make_unique<HotClient>(add_client_machine(number), planned_options(),
                                                       draw(bed_.plan().seed, Concern::hot_queue, number, 0), mood_,
                                                       rules_));
    }
}

bool HotQueue::prepare() {
    wire::CreateQueueRequest creation;
    creation.attributes.partitions = HotClient::partitions;
    return administrator_.ask(request_by_name(HotClient::queue, creation)).has_value();
}

void HotQueue::start(Duration within) {
    // Messages may be lost with their last copy, or expire when most clocks are wrong.
    const CheckOptions options = check_options(bed_.plan(), faults_.faults());
    mood_ = {true, true, true, true, !options.damage && options.started_wall_ms != 0};
    const auto at_half_time = [this] {
        mood_.purges = false;
        clients_.back()->start();
    };
    after(Duration::nanoseconds(within.ns / 2), 0, at_half_time);
    for (size_t i = 0; i + 1 < clients_.size(); ++i) clients_[i]->start();
}

bool HotQueue::await(Duration within, Callback<bool()> reached) {
    return supervisor_.poll(std::move(reached), within, Duration::milliseconds(250));
}

// Returns how many parts the newest catalogue has records of.
size_t HotQueue::records() {
    const metadata::Catalogue* newest = newest_catalogue(bed_.cluster());
    if (newest == nullptr) return 0;
    const auto is_part = [](const metadata::QueueRecord* record) { return record->whole_name() == HotClient::queue; };
    return static_cast<size_t>(std::ranges::count_if(newest->queues_after({}, limits::queues_max), is_part));
}

// Returns what has gone wrong, if anything.
std::string HotQueue::keep_minimum() {
    const auto set_minimum = [&](uint8_t count) {
        const metadata::QueuePolicies policies{.min_partitions = count};
        return administrator_.ask(
            request_by_name(HotClient::queue, wire::SetAttributesRequest{{}, metadata::min_partitions_bit, policies}));
    };
    metadata::Parts parts;
    const auto look = [&]() -> const metadata::Parts& {
        const metadata::Catalogue* newest = newest_catalogue(bed_.cluster());
        const metadata::QueueName name{metadata::default_account, HotClient::queue};
        const metadata::QueueRecord* queue = newest == nullptr ? nullptr : newest->find_queue(name);
        if (queue != nullptr && queue->parts.version > parts.version) parts = queue->parts;
        return parts;
    };
    if (!set_minimum(2)) return "the minimum of the hot queue cannot be set";
    if (!await(liveness_bound, [&] { return look().open_count() == 2 && parts.all.size() == 2; }))
        return "the idle queue does not come to its minimum";
    const CatalogueVersion at_minimum = parts.version;
    const Duration merges_within = bed_.cluster().shape().tuning.moved_group_rest + Duration::seconds(12);
    if (await(merges_within, [&] { return look().version != at_minimum; }))
        return "the idle queue does not stay at its minimum";
    return set_minimum(1) ? "" : "the minimum of the hot queue cannot be lowered";
}

// Returns what has not happened; nothing if all has.
std::string HotQueue::spread_and_gather() {
    const RunPlan& plan = bed_.plan();
    const auto quiet = [this] {
        return std::ranges::all_of(clients_, [](const auto& one) { return one->calls_under_way() == 0; });
    };
    if (!await(liveness_bound, quiet)) return "calls on the hot queue have not ended";
    if (!allow_parts(administrator_, HotClient::partitions)) return "the attributes of the hot queue cannot be set";
    mood_.sends = mood_.receives = true;
    // A new leader of the catalogue starts to watch the load afresh.
    const Duration patience = spreads_within + Duration::milliseconds(10 * plan.election_ms + 7 * plan.ping_ms);
    const PartRules::Moment loaded = rules_.moment();
    if (!await(patience, [this] { return records() > 1; }) && has_usual_limits(plan)) {
        // Clients wait for their responses, so slow hardware or a slow link to a node outside the core lowers the load.
        const int64_t rate =
            static_cast<int64_t>(rules_.acknowledged_since(loaded)) * 1000 / patience.to_milliseconds();
        if (rate < hot_sends_per_second) {
            bed_.tell("load", fmt::format("is too light for another partition: {} sends a second", rate));
        } else if (unused_groups_lack_space(bed_, supervisor_.core(), HotClient::queue)) {
            bed_.tell("load", "needs another partition, but no group has disk space for it");
        } else {
            return "the hot queue has got no further part";
        }
    }
    const auto gathered = [this] { return records() == 1; };
    mood_.receives = false;
    supervisor_.wait(Duration::seconds(2));
    if (plan.seed % 4 == 2) {
        if (!allow_parts(administrator_, 1)) return "the attributes of the hot queue cannot be set";
        supervisor_.wait(Duration::seconds(5));  // the parts that close are not empty
        mood_.sends = false;
        supervisor_.wait(Duration::seconds(11));  // nor are they two rounds later, when the planner tries to end them
        mood_.sends = mood_.receives = true;
        if (!await(liveness_bound, gathered)) return "the busy queue keeps more parts than it may have";
    }
    mood_.receives = true;
    mood_.sends = false;
    const auto empty = [&] {
        const PartRules::Moment began = rules_.moment();
        const std::optional<wire::Response> status =
            administrator_.ask(request_by_name(HotClient::queue, wire::QueueStatusRequest{}));
        if (!status) return false;
        const uint64_t live = std::get<wire::QueueStatusResponse>(status->body).counters.live();
        if (mood_.trusts_counts) rules_.counted(live, began);
        return live == 0;
    };
    if (!await(liveness_bound, empty)) return "the hot queue does not give up all its messages";
    mood_.receives = false;
    if (plan.seed % 8 == 0 && has_usual_limits(plan) && records() > 1) {
        if (std::string wrong = keep_minimum(); !wrong.empty()) return wrong;
    }
    if (plan.seed % 2 == 0 && !await(liveness_bound, gathered)) return "the idle queue keeps its parts";
    return {};
}

void HotQueue::check(Stage stage) {
    if (stage != Stage::serving) return;
    std::string left = spread_and_gather();
    stop();
    const bool gone =
        administrator_.delete_queues(HotClient::queue) && await(liveness_bound, [this] { return records() == 0; });
    if (left.empty() && !gone) left = "parts of the deleted queue are left";
    if (!left.empty() && bed_.clock().time_left()) bed_.found("L34", "long after the heal " + left);
}

}  // namespace quern::harness
