#include "system/client/links.h"

#include <algorithm>

#include "system/base/planted_bug.h"
#include "system/base/prng.h"

namespace quern::client {

namespace {

// After how many protocol errors in a row an endpoint counts as something else than a balancer. A single one may be
// damage on the way.
constexpr unsigned misunderstandings_max = 3;

// How long a balancer may be silent after a request. A short answer takes a few milliseconds. After twice this long
// without a byte, another balancer is asked. It is longer where the link is slow, judged by earlier silences.
constexpr Duration silence_min = Duration::milliseconds(200);
constexpr int64_t slow_bytes_per_second = 1'000'000;
constexpr unsigned doublings_max = 4;

constexpr Duration pinged_every = Duration::seconds(1);

bool for_good(ErrorCode code) {
    return code == ErrorCode::unauthenticated || code == ErrorCode::protocol_version ||
           code == ErrorCode::certificate_refused || code == ErrorCode::tls_mismatch;
}

}  // namespace

Links::Links(Env& env, const Options& options, LinksHandler& handler)
    : env_(env), handler_(handler), unanswered_(env.timers) {
    QUERN_ASSERT(!options.endpoints.empty());
    for (const Endpoint& endpoint : options.endpoints) {
        link::Link::Options link;
        link.endpoint = endpoint;
        link.port = wire::Port::client;
        link.name = options.key_id;
        link.secret.assign(options.secret.begin(), options.secret.end());
        link.software = options.software;
        link.frame_bytes_max = limits::frame_bytes_max_client;
        link.backoff_max = std::max(link.backoff_min, options.backoff_max);
        link.silence_max = options.attempt_timeout;
        slots_.emplace_back(env, std::move(link), *this);
    }
    preferred_ = bounded(env.entropy.next(), slots_.size());
}

void Links::want(size_t endpoint) {
    Slot& slot = slots_[endpoint];
    if (slot.started) return;
    slot.started = true;
    slot.link->start();
}

Links::Choice Links::choose(std::optional<size_t> endpoint) {
    const size_t first = endpoint.value_or(preferred_);
    QUERN_ASSERT(first < slots_.size());
    want(first);
    if (slots_[first].link->up()) return {slots_[first].link.get(), first};
    if (endpoint) return {};
    for (size_t step = 1; step < slots_.size(); ++step) {
        const size_t other = (first + step) % slots_.size();
        if (slots_[other].link->up()) return {slots_[other].link.get(), other};
    }
    if (!unanswered_.pending()) unanswered_.start(env_.clock.now() + silence_min, [this] { look_further(); });
    return {};
}

// Dials the next endpoint if no link is up yet. A machine that stands still accepts connections, but does not answer on
// them.
void Links::look_further() {
    if (up_count() > 0) return;
    for (size_t step = 1; step < slots_.size(); ++step) {
        const size_t other = (preferred_ + step) % slots_.size();
        if (slots_[other].started) continue;
        want(other);
        if (PLANTED(only_two_endpoints_tried)) return;
        return unanswered_.start(env_.clock.now() + silence_min, [this] { look_further(); });
    }
}

void Links::expect_answer(size_t endpoint, size_t bytes) {
    Slot& slot = slots_[endpoint];
    ++slot.expected;
    if (slots_.size() == 1) return;  // there is nobody else to ask
    if (slot.silence.pending()) {
        if (slot.link->heard() <= slot.asked) return;  // the answer to an earlier request is still waited for
        slot.silences -= std::min(slot.silences, 1u);
    }
    const auto ahead = static_cast<int64_t>(bytes);
    slot.asked = env_.clock.now();
    slot.patience =
        silence_min * (int64_t{1} << slot.silences) + Duration::milliseconds(ahead * 1'000 / slow_bytes_per_second);
    slot.silence.start(slot.asked + slot.patience, [this, &slot] { judge_silence(slot); });
}

void Links::judge_silence(Slot& slot) {
    if (!slot.link->up()) return;
    if (slot.link->heard() > slot.asked) {
        slot.silences -= std::min(slot.silences, 1u);
        if (slot.expected == 0) return;
        slot.asked = slot.link->heard();  // other requests still wait
        slot.silence.start(env_.clock.now() + slot.patience, [this, &slot] { judge_silence(slot); });
    } else {
        slot.silences = std::min(slot.silences + 1, doublings_max);
        slot.link->probe(env_.clock.now() + slot.patience);
    }
}

void Links::expect_later(size_t endpoint) {
    Slot& slot = slots_[endpoint];
    if (slots_.size() == 1 || slot.pings.pending() || PLANTED(poll_keeps_silent_balancer)) return;
    slot.pings.start(env_.clock.now() + pinged_every, [this, &slot] { see_if_alive(slot); });
}

void Links::see_if_alive(Slot& slot) {
    if (!slot.link->up() || slot.link->outstanding() == 0) return;
    const Instant now = env_.clock.now();
    if (slot.link->heard() <= now - pinged_every) slot.link->probe(now + pinged_every);
    expect_later(index_of(*slot.link));
}

void Links::failed(size_t endpoint) {
    if (endpoint == preferred_) prefer_next(endpoint);
}

bool Links::stands_in(size_t endpoint) {
    if (!unanswered_.pending() || endpoint == preferred_) return false;
    const Choice choice = choose(std::nullopt);
    return choice.link != nullptr && choice.endpoint == endpoint;
}

void Links::prefer_next(size_t after) {
    preferred_ = (after + 1) % slots_.size();
    if (!slots_[preferred_].started && up_count() > 0) {
        unanswered_.start(env_.clock.now() + silence_min, [this] { look_further(); });
    }
    want(preferred_);
}

const Error& Links::last_error() const {
    for (const Slot& slot : slots_) {
        const Error& error = slot.link->last_error();
        if (error.code == ErrorCode::unavailable || error.code == ErrorCode::overloaded) return error;
    }
    return last_error_;
}

size_t Links::up_count() const {
    size_t count = 0;
    for (const Slot& slot : slots_) count += slot.link->up() ? 1 : 0;
    return count;
}

size_t Links::index_of(const link::Link& link) const {
    size_t index = 0;
    while (slots_[index].link.get() != &link) ++index;
    return index;
}

void Links::on_link_up(link::Link& link, const wire::HelloReply& server) {
    Slot& slot = slots_[index_of(link)];
    slot.refused = false;
    slot.misunderstandings = 0;
    handler_.on_link_usable(server);
}

void Links::on_link_down(link::Link& link, const Error& reason) {
    const size_t index = index_of(link);
    last_error_ = reason;
    unsigned& misunderstandings = slots_[index].misunderstandings;
    misunderstandings = reason.code == ErrorCode::protocol_error ? misunderstandings + 1 : 0;
    slots_[index].refused = for_good(reason.code) || misunderstandings >= misunderstandings_max;
    failed(index);
    for (const Slot& slot : slots_) {
        if (slot.started && !slot.refused) return;
    }
    handler_.on_refused(reason);
}

void Links::on_link_frame(link::Link&, wire::Frame) {}  // an answer that nobody waits for any more

}  // namespace quern::client
