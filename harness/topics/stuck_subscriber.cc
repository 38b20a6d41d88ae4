#include "harness/topics/stuck_subscriber.h"

#include <fmt/format.h>

#include "harness/testbed/footprint.h"
#include "harness/testbed/judging.h"
#include "harness/topics/topic_run.h"
#include "system/metadata/validate.h"

namespace quern::harness {

namespace {

constexpr const char* stuck_topic = "~stuck";
constexpr uint64_t stuck_publishes = 3;

class StuckSubscriber : Script {
public:
    explicit StuckSubscriber(const Script& script)
        : Script(script), random_(draw(bed_.plan().seed, Concern::topics, 1, 0)) {}

    void run() {
        const metadata::Catalogue* catalogue = newest_catalogue(bed_.cluster());
        if (catalogue == nullptr || catalogue->settings().level < evidence_level || has_small_catalogue(bed_.plan()) ||
            is_memory_crowded(bed_.cluster()))
            return;
        if (create()) try_obstacle();
        ask(stuck_topic, wire::DeleteQueueRequest{}, {ErrorCode::queue_does_not_exist});
        delete_queues("stuck-", "L15");
    }

private:
    struct Subscriber {
        std::string name;
        GroupId group{};
        bool is_stuck = false;
    };

    std::optional<wire::Response> ask(const std::string& name, wire::Operation operation,
                                      std::initializer_list<ErrorCode> done = {}) {
        const std::string what = fmt::format("{} {} fails", wire::operation_name(operation), name);
        std::optional<wire::Response> response = administrator_.ask(topic_request(name, std::move(operation)), done);
        expect(response.has_value(), "L39", what);
        return response;
    }

    // Returns its group; 0 if it cannot be created.
    GroupId create(const std::string& name, const QueueAttributes& attributes) {
        const std::optional<wire::Response> created = ask(name, wire::CreateQueueRequest{attributes, {}});
        return created ? std::get<wire::QueueResponse>(created->body).record.group : GroupId{};
    }

    bool create() {
        home_ = create(stuck_topic, metadata::default_topic_attributes());
        return home_ && std::ranges::all_of(subscribers_, [this](Subscriber& one) {
                   one.group = create(one.name, {});
                   return one.group &&
                          ask(stuck_topic, subscription_change(metadata::ChangeSubscription::Step::subscribe,
                                                               {.queue = {"", one.name}}));
               });
    }

    void cut(const std::set<GroupId>& groups) {
        for (sim::Machine* machine : bed_.cluster().storage_machines()) machine->fault_points().set_cut_groups(groups);
    }

    // Drills need leaders that have stayed, and the planner may move the topic into the group.
    bool cuts_a_group() {
        const RunPlan& plan = bed_.plan();
        if (plan.drill != 0 || bed_.cluster().shape().balance == metadata::Balance::on || throttles(plan.limits) ||
            links_come_and_go(bed_, faults_.faults(), supervisor_.core()) || random_.chance(1, 3))
            return false;
        const auto away = std::ranges::find_if(subscribers_, [this](const auto& one) { return one.group != home_; });
        if (away == subscribers_.end()) return false;
        for (Subscriber& one : subscribers_) one.is_stuck = one.group == away->group;
        bed_.tell("topics", fmt::format("group {} loses its majority", away->group.value));
        ++bed_.tallies()["topics.groups_cut"];
        cut({away->group});
        return true;
    }

    bool set_obstacle(const QueueAttributes& attributes) {
        const uint32_t mask = metadata::attribute_bit("paused") | metadata::attribute_bit("queue_messages_max");
        subscribers_.front().is_stuck = true;
        return ask(subscribers_.front().name, wire::SetAttributesRequest{attributes, mask}).has_value();
    }

    bool await_deliveries(uint64_t count, bool also_stuck) {
        const auto missing = [&]() -> std::string {
            for (const Subscriber& one : subscribers_) {
                if (one.is_stuck && !also_stuck) continue;
                const std::optional<wire::Response> status = ask(one.name, wire::QueueStatusRequest{});
                if (status && std::get<wire::QueueStatusResponse>(status->body).counters.sent < count)
                    return one.name + (also_stuck ? " stays stuck" : " gets nothing while another subscriber is stuck");
            }
            return {};
        };
        return supervisor_.eventually("L39", missing, Duration::seconds(30));
    }

    void try_obstacle() {
        const bool is_cut = cuts_a_group();
        if (!is_cut && !set_obstacle(random_.chance(1, 2) ? QueueAttributes{.paused = sends_paused}
                                                          : QueueAttributes{.queue_messages_max = 1}))
            return;
        const wire::SendRequest publish{{queue::SendEntry{as_bytes(std::string_view("x")), 1}}};
        bool good = true;
        for (uint64_t count = 1; good && count <= stuck_publishes; ++count)
            good = ask(stuck_topic, publish) && await_deliveries(count, false);
        if (is_cut) cut({});
        if (good && (is_cut || set_obstacle({}))) await_deliveries(stuck_publishes, true);
    }

    Prng random_;
    GroupId home_;
    std::array<Subscriber, 3> subscribers_{{{"stuck-a"}, {"stuck-b"}, {"stuck-c"}}};
};

}  // namespace

void try_stuck_subscriber(const Script& script) { StuckSubscriber(script).run(); }

}  // namespace quern::harness
