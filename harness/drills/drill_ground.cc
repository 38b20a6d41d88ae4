#include "harness/drills/drill_ground.h"

#include <algorithm>

#include <fmt/format.h>

namespace quern::harness {

namespace {

constexpr uint32_t ordinals_each = 1'000'000;  // more than a load asks

}  // namespace

std::vector<WorkClient*> DrillGround::clients(Who who) const {
    std::vector<WorkClient*> list;
    for (const auto& client : crew_.all()) {
        if (client->of_administrator()) list.push_back(client.get());
    }
    if (who == Who::all || list.size() < 2) return list;
    const auto half = list.begin() + static_cast<std::ptrdiff_t>(list.size() / 2);
    who == Who::first_half ? list.erase(half, list.end()) : list.erase(list.begin(), half);
    return list;
}

SteadyLoad& DrillGround::load(uint64_t queue, Duration interval, uint32_t body_bytes, bool sends_only, Who who) {
    SteadyLoad::Options options;
    options.queue = queue;
    options.interval = interval;
    options.body_bytes = body_bytes;
    options.sends_only = sends_only;
    options.first_ordinal = ordinals_;
    ordinals_ += ordinals_each;
    loads_.push_back(std::make_unique<SteadyLoad>(bed_.host(), clients(who), options));
    return *loads_.back();
}

SteadyLoad& DrillGround::usual_load(Who who) {
    SteadyLoad& steady = load(calm(), usual_interval, 64, false, who);
    steady.start();
    supervisor_.wait(warm_up);
    return steady;
}

void DrillGround::stop_loads() {
    for (const auto& load : loads_) load->stop();
}

uint32_t DrillGround::ask(PlannedOperation planned, client::CallOptions options) {
    struct Answer {
        bool came = false;
        bool ok = false;
    };
    for (int attempt = 0; attempt < 10 && bed_.clock().time_left(); ++attempt) {
        const auto answer = std::make_shared<Answer>();  // shared, since the answer may come when this loop has ended
        planned.ordinal = ordinals_++;
        auto keep = [answer](const Operation& op) {
            *answer = {true, op.ok() && (op.kind != OpKind::receive || !op.seen.empty())};
        };
        if (!crew_.first().ask(planned, keep, options)) return 0;
        bed_.clock().run_until([&] { return answer->came; }, Duration::seconds(40));
        if (answer->ok) return planned.ordinal;
        supervisor_.wait(Duration::milliseconds(200));
    }
    return 0;
}

void DrillGround::phase(const char* name, Duration length, std::string subject) {
    Phase phase{name, bed_.now().ns, 0, std::move(subject)};
    supervisor_.wait(length);
    phase.until_ns = bed_.now().ns;
    bed_.history().phases.push_back(std::move(phase));
}

GroupId DrillGround::group_of_calm() const {
    const std::vector<Operation>& operations = bed_.history().operations;
    const auto sent = std::find_if(operations.rbegin(), operations.rend(), [this](const Operation& op) {
        return op.ok() && op.kind == OpKind::send && op.queue == queue_name(calm());
    });
    return sent == operations.rend() ? GroupId{} : sent->at.group;
}

std::vector<sim::Machine*> DrillGround::replicas_of_calm() const {
    std::vector<sim::Machine*> voters;
    const GroupId group = group_of_calm();
    replica::ReplicaHost* leader = group ? bed_.cluster().leader_of(group) : nullptr;
    if (leader == nullptr) return voters;
    const std::vector<NodeId>& ids = leader->groups().at(group)->configuration().voters;
    for (sim::Machine* machine : bed_.cluster().storage_machines()) {
        replica::ReplicaHost* host = bed_.cluster().host_on(*machine);
        const bool votes = host != nullptr && std::find(ids.begin(), ids.end(), host->self()) != ids.end();
        if (votes) voters.push_back(machine);
    }
    return voters;
}

std::vector<sim::Machine*> DrillGround::leader_and_followers() const {
    std::vector<sim::Machine*> voters = replicas_of_calm();
    const replica::ReplicaHost* leader = bed_.cluster().leader_of(group_of_calm());
    std::stable_partition(voters.begin(), voters.end(),
                          [&](sim::Machine* voter) { return bed_.cluster().host_on(*voter) == leader; });
    return voters;
}

raft::Status DrillGround::status_on(const sim::Machine& machine, GroupId group) const {
    const replica::ReplicaHost* host = bed_.cluster().host_on(machine);
    if (host == nullptr || !host->groups().contains(group) || !host->groups().at(group)->started()) return {};
    return host->groups().at(group)->status();
}

PlannedOperation DrillGround::send_of(uint32_t body_bytes) const {
    PlannedOperation send;
    send.queue = calm();
    send.bodies.push_back({body_bytes, 0});
    return send;
}

PlannedOperation DrillGround::receive(uint64_t queue, int64_t visibility_ms) {
    PlannedOperation receive;
    receive.kind = OpKind::receive;
    receive.queue = queue;
    receive.visibility_ms = visibility_ms;
    return receive;
}

bool DrillGround::send_one() { return ask(send_of(64)) != 0; }

std::shared_ptr<const std::optional<bool>> DrillGround::begin_send(client::CallOptions options, uint32_t body_bytes) {
    const auto accepted = std::make_shared<std::optional<bool>>();
    PlannedOperation send = send_of(body_bytes);
    send.ordinal = ordinals_++;
    auto keep = [accepted](const Operation& op) { *accepted = op.ok(); };
    crew_.first().ask(send, keep, options);
    return accepted;
}

bool DrillGround::expect(const char* invariant, const std::string& what, Duration within, Callback<bool()> done) {
    const sim::SimTime began = bed_.now();
    const bool good = supervisor_.poll(std::move(done), within, Duration::milliseconds(5));
    const int64_t took_ms = (bed_.now() - began).to_milliseconds();
    if (good) bed_.tell("drill", fmt::format("{}: after {} ms of {}", what, took_ms, within.to_milliseconds()));
    return bed_.expect(good, invariant,
                       fmt::format("this did not happen within {} ms: {}", within.to_milliseconds(), what));
}

Duration DrillGround::election_time() const {
    // Some 16 messages and 8 syncs pass until the first answer comes again.
    return Duration::milliseconds(50) + Duration::microseconds(16 * bed_.plan().latency_us + 8 * bed_.plan().sync_us);
}

}  // namespace quern::harness
