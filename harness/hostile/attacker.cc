#include "harness/hostile/attacker.h"

#include "harness/hostile/habits.h"

namespace quern::hostile {

namespace {
constexpr size_t leases_max = 64;
}

std::string own_queue(uint64_t number) { return own_prefix + std::to_string(number); }

std::string user_name(Role role) { return "hostile-" + std::string(role_name(role)); }

Attacker::Attacker(Env& env, const Ground& ground, const Attack& attack, uint64_t seed)
    : env_(env), ground_(ground), attack_(attack), seed_(seed), timer_(env.timers) {}

Attacker::~Attacker() = default;

void Attacker::start() {
    begins_ = env_.clock.now() + Duration::nanoseconds(attack_.at_ns);
    schedule();
}

void Attacker::schedule() {
    if (acts_ == attack_.acts) return;
    timer_.start(begins_ + Duration::nanoseconds(attack_.lasts_ns / attack_.acts * acts_), [this] { act(); });
}

void Attacker::act() {
    Prng dice(draw(seed_, attack_.id, acts_, 0));
    perform(*this, dice, acts_++);
    schedule();
}

RawConnection& Attacker::connection(size_t number, Role as) {
    if (number < connections_.size() && connections_[number] != nullptr && !connections_[number]->gone()) {
        return *connections_[number];
    }
    return dial(number, ground_.users[static_cast<size_t>(as)], RawConnection::Login::whole);
}

RawConnection& Attacker::dial(size_t number, const Credentials& credentials, RawConnection::Login login) {
    if (number >= connections_.size()) connections_.resize(number + 1);
    const Endpoint& to = ground_.balancers[(attack_.id + number) % ground_.balancers.size()];
    connections_[number] = std::make_unique<RawConnection>(env_, to, credentials, login);
    return *connections_[number];
}

void Attacker::drop(size_t number) {
    if (number < connections_.size()) connections_[number].reset();
}

uint64_t Attacker::ask(size_t number, const Wish& wish) {
    const wire::Request& request = wish.request;
    const uint64_t told = ground_.audience->asked(attack_.role, request);
    return connection(number).ask(
        request, guard_.wrap([this, told, queue = request.queue_name](Result<wire::Response> response) {
            if (told != 0) ground_.audience->on_answer(told, response);
            if (response) learn(queue, *response);
        }));
}

void Attacker::learn(const std::string& queue, const wire::Response& response) {
    time_ = std::max(time_, response.time);
    if (response.error.code != ErrorCode::ok) return;
    ++done_;
    if (response.queue) ids_[queue] = response.queue;
    const auto* received = std::get_if<wire::ReceiveResponse>(&response.body);
    if (received == nullptr) return;
    for (const wire::ReceivedMessage& message : received->messages) {
        if (leases_.size() >= leases_max) leases_.erase(leases_.begin());
        leases_.push_back({queue, message.receipt});
    }
}

// Cancels half of the open requests, in random order.
void Attacker::cancel_some(size_t number, Prng& dice) {
    std::vector<uint64_t> requests = connection(number).unanswered();
    for (size_t i = 0; i < requests.size(); ++i) std::swap(requests[i], requests[i + dice.below(requests.size() - i)]);
    requests.resize(requests.size() / 2);
    for (const uint64_t request : requests) connection(number).cancel(request);
}

void Attacker::cancel_latest_first(size_t number) {
    const std::vector<uint64_t> requests = connection(number).unanswered();
    for (size_t i = requests.size(); i > 0; --i) connection(number).cancel(requests[i - 1]);
}

QueueId Attacker::id_of(const std::string& queue) const {
    const auto found = ids_.find(queue);
    return found == ids_.end() ? QueueId{} : found->second;
}

}  // namespace quern::hostile
