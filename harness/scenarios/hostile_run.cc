#include "harness/scenarios/hostile_run.h"

#include <algorithm>

#include "harness/plan/concerns.h"
#include "harness/scenarios/stolen_logins.h"
#include "harness/testbed/disturbance_log.h"

namespace quern::harness {

namespace {

using hostile::user_name;
using metadata::Action;
using metadata::action_bit;

constexpr Duration answered_within = Duration::seconds(30);
const std::string newcomer = "newcomer";
constexpr uint64_t gigabit = 125'000'000;  // in bytes a second

constexpr metadata::ActionSet receiver_may =
    action_bit(Action::receive) | action_bit(Action::delete_message) | action_bit(Action::change_visibility);
constexpr metadata::ActionSet newcomer_may = action_bit(Action::send) | action_bit(Action::receive) |
                                             action_bit(Action::create_queue) | action_bit(Action::delete_queue);

}  // namespace

HostileRun::HostileRun(const Script& script) : Workload(script), judge_(bed_, faults_) {
    ground_.balancers = bed_.cluster().client_endpoints();
    ground_.audience = &judge_;
    ground_.text_bodies = bed_.plan().uses_sqs();
    for (int64_t i = 0; i < bed_.plan().queues; ++i) {
        const auto number = static_cast<uint64_t>(i);
        QueueAttributes attributes = usual_settings(bed_.plan(), number).attributes;
        attributes.receives_max = 0;  // hostile clients name no dead-letter queue
        ground_.shared.push_back({queue_name(number), attributes});
    }
}

// --- users and queues ---------------------------------------------------------------------------------

bool HostileRun::prepare() {
    const bool good = administrator_.create_queue(hostile::own_queue(0)) && create_users() && prepare_newcomers();
    if (!good && bed_.clock().time_left()) bed_.found("L2", "hostile users could not be created, without any fault");
    if (good) try_stolen_logins(bed_, ground_);
    return good;
}

bool HostileRun::create_users() {
    const std::string own = hostile::own_prefix;
    const auto create = [this](Role role) {
        return administrator_.create_user(user_name(role), ground_.users[static_cast<size_t>(role)]);
    };
    const auto grant = [this](Role role, const std::string& prefix, metadata::ActionSet actions) {
        return administrator_.grant(user_name(role), prefix, actions);
    };
    bool good = create(Role::receiver) && create(Role::sender);
    for (const std::string& prefix : {queue_name(0), own}) {
        good = good && grant(Role::receiver, prefix, receiver_may) &&
               grant(Role::sender, prefix, action_bit(Action::send));
    }
    return good && create(Role::tenant) &&
           grant(Role::tenant, own, metadata::all_actions & ~action_bit(Action::administer)) &&
           grant(Role::tenant, "q", action_bit(Action::create_queue)) &&
           grant(Role::tenant, "", action_bit(Action::list_queues));
}

bool HostileRun::prepare_newcomers() {
    hostile::Credentials user;
    bool good = administrator_.create_user(newcomer, user) &&
                administrator_.grant(newcomer, hostile::own_prefix, newcomer_may) &&
                administrator_.create_queue(hostile::empty_queue());
    for (uint64_t i = 0; i < Newcomers::queues; ++i) {
        good = good && administrator_.create_queue(Newcomers::queue(i));
    }
    // These names begin like the tenant's own, and it may guess their ids.
    const auto protect = [this](const std::string& queue) {
        wire::Request denial;
        const metadata::ActionSet harm = action_bit(Action::delete_queue) | action_bit(Action::set_attributes);
        denial.operation = wire::GrantRequest{user_name(Role::tenant), {metadata::Effect::deny, harm, queue}, false};
        return administrator_.ask(denial).has_value();
    };
    good = good && protect(hostile::empty_queue());
    for (uint64_t i = 0; i < Newcomers::queues; ++i) good = good && protect(Newcomers::queue(i));
    if (!good) return false;
    newcomers_.emplace(bed_.host().client_env(client_numbers::newcomers), ground_.balancers, user,
                       [this](const Error& error) { newcomer_refused(error); });
    return true;
}

// Judges a refused newcomer. If other things are wrong as well, they may be the reason: even a new token can expire
// during an outage. GroupJudge checks in the log, under any faults, that no token was forgotten early (H1).
void HostileRun::newcomer_refused(const Error& error) {
    if (!all_is_well_ || (error.code == ErrorCode::outcome_unknown && links_broke_)) return;
    bed_.found("H7", "a client that has just come is refused: " + error.to_string());
}

// --- attacks ------------------------------------------------------------------------------------------

void HostileRun::start(Duration /*length*/) {
    const RunPlan& plan = bed_.plan();
    all_is_well_ = plan.faults.faults.empty() && plan.aims.empty() && plan.fault_points == 0;
    // Not in the drill, where times are judged: a batch of 4 MB occupies such a link for 32 ms.
    if (std::any_of(plan.attacks.begin(), plan.attacks.end(), hostile::needs_real_links))
        give_links_a_rate(bed_, bed_.cluster().machines(), gigabit);
    begin(plan.attacks);
    for (const hostile::Attack& attack : plan.attacks) {
        if (hostile::links_break(attack)) break_links(attack);
        // Not in the drill either: after a revocation everybody's requests are checked with the catalogue again.
        if (attack.habit == hostile::Habit::lose_rights) take_rights(attack);
    }
}

void HostileRun::begin_at_once(Duration length) {
    std::vector<hostile::Attack> attacks = bed_.plan().attacks;
    for (hostile::Attack& attack : attacks) {
        attack.at_ns %= 12'000'000;  // keeps the milliseconds, on which habits depend
        attack.lasts_ns = length.ns;
    }
    all_is_well_ = true;
    give_links_a_rate(bed_, bed_.cluster().machines(), 0);
    begin(attacks);
}

void HostileRun::begin(const std::vector<hostile::Attack>& attacks) {
    const Duration first{std::ranges::min(attacks, {}, &hostile::Attack::at_ns).at_ns};
    disturbance_ = bed_.disturbances().open("attack", Excuse::service, first);
    for (const hostile::Attack& attack : attacks) {
        const uint64_t seed = draw(bed_.plan().seed, Concern::hostile, attack.id, 1);
        Env& env = bed_.host().client_env(HostileJudge::first_client + attack.id);
        attackers_.push_back(std::make_unique<hostile::Attacker>(env, ground_, attack, seed));
        attackers_.back()->start();
    }
    newcomers_->start();
}

// Deletes the user in the middle of the attack, or revokes all that it may do. In the second case its connections and
// polls stay.
void HostileRun::take_rights(const hostile::Attack& attack) {
    const int64_t at_ns = bed_.now().ns + attack.at_ns + attack.lasts_ns / 2;
    bed_.host().at(at_ns, crew_.first().number(), attack.id, guard_.wrap([this, attack] {
        const std::string name = user_name(attack.role);
        if (attack.role != Role::receiver || attack.at_ns / 1'000'000 % 4 < 2) {
            wire::Request request;
            request.operation = wire::DeleteUserRequest{name};
            return take(attack.role, {std::move(request)});
        }
        take(attack.role, {Administrator::revocation(name, queue_name(0), receiver_may),
                           Administrator::revocation(name, hostile::own_prefix, receiver_may)});
    }));
}

void HostileRun::take(Role role, std::vector<wire::Request> requests) {
    wire::Request next = std::move(requests.back());
    requests.pop_back();
    auto done = [this, role, requests = std::move(requests)](Result<wire::Response> response) mutable {
        if (!response || response->error.code != ErrorCode::ok) return;
        if (!requests.empty()) return take(role, std::move(requests));
        judge_.rights_end(role);
    };
    crew_.first().library().call(std::move(next), guard_.wrap(std::move(done)));
}

// Resets all streams between nodes at the end of the attack, which ends at once all that waits there for clients.
void HostileRun::break_links(const hostile::Attack& attack) {
    const int64_t at_ns = bed_.now().ns + attack.at_ns + attack.lasts_ns;
    bed_.host().at(at_ns, crew_.first().number(), attack.id, guard_.wrap([this, attack] {
        links_broke_ = true;
        const std::vector<sim::Machine*> machines = bed_.cluster().machines();
        for (size_t i = 0; i < machines.size(); ++i) {
            for (size_t j = i + 1; j < machines.size(); ++j) {
                bed_.world().fabric().reset_streams(machines[i]->index(), machines[j]->index(), attack.id);
            }
        }
    }));
}

void HostileRun::stop() {
    if (newcomers_) newcomers_->stop();
    for (const auto& attacker : attackers_) attacker->rest();
}

void HostileRun::count(RunResult& result) const {
    for (const auto& attacker : attackers_) {
        auto& [acts, done] = result.attacks[static_cast<size_t>(attacker->attack().habit)];
        acts += attacker->acts();
        done += attacker->done();
    }
}

// --- the end ------------------------------------------------------------------------------------------

// Revokes the rights of one user, who stays, and deletes the others.
bool HostileRun::end_rights() {
    bool good = true;
    for (const std::string& prefix : {queue_name(0), std::string(hostile::own_prefix)}) {
        const wire::Request revocation = Administrator::revocation(user_name(Role::receiver), prefix, receiver_may);
        good = good && administrator_.ask(revocation, {ErrorCode::user_does_not_exist});
    }
    for (const std::string& name : {newcomer, user_name(Role::sender), user_name(Role::tenant)}) {
        good = good && administrator_.delete_user(name);
    }
    for (const Role role : {Role::receiver, Role::sender, Role::tenant}) {
        if (good && judge_.has_rights(role)) judge_.rights_end(role);
    }
    return good;
}

// Sends messages to queues where polls of these users still wait. They must not get them.
bool HostileRun::tempt() {
    constexpr Duration sure = Duration::milliseconds(500);
    supervisor_.wait(HostileJudge::revocation_time + sure);
    bool good = true;
    for (const std::string& queue : {hostile::own_queue(0), hostile::empty_queue()}) {
        wire::Request request;
        request.queue_name = queue;
        request.operation = wire::SendRequest{std::vector<queue::SendEntry>(10)};
        good = good && administrator_.ask(request, {ErrorCode::queue_does_not_exist, ErrorCode::queue_full});
    }
    supervisor_.wait(sure);
    return good;
}

void HostileRun::evict() {
    if (newcomers_) bed_.clock().run_until([this] { return newcomers_->all_answered(); }, answered_within);
    newcomers_.reset();
    const bool good = end_rights() && tempt() && administrator_.delete_user(user_name(Role::receiver)) &&
                      administrator_.delete_queues(hostile::own_prefix);
    bed_.disturbances().close(disturbance_);
    if (good || !bed_.clock().time_left()) return;
    bed_.found("H2", "an administrator cannot delete hostile users and their queues");
}

}  // namespace quern::harness
