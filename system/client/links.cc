#include "system/client/links.h"

#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/base/prng.h"
#include "system/base/secret_text.h"
#include "system/wire/peer_messages.h"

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

// For so long after a request has failed at an endpoint that is still connected, a learned one is preferred to it.
constexpr Duration failure_counts_for = Duration::seconds(10);
// A learned endpoint is not dialled again so soon after it has failed.
constexpr Duration learned_rest = Duration::seconds(1);
// With so many learned endpoints connected no more are dialled. When a whole cluster fails or is overloaded, its
// clients must not all connect to every balancer.
constexpr size_t learned_up_max = 2;

// A client that takes longer for Options::follow_leader_after responses stays where it is. So the many clients that
// mostly wait remain spread over the balancers.
constexpr Duration streak_time_max = Duration::seconds(1);

bool for_good(ErrorCode code) {
    return code == ErrorCode::unauthenticated || code == ErrorCode::protocol_version ||
           code == ErrorCode::certificate_refused || code == ErrorCode::tls_mismatch;
}

}  // namespace

Links::Links(Env& env, const Options& options, LinksHandler& handler)
    : env_(env),
      handler_(handler),
      configured_(options.endpoints.size()),
      learns_(options.learn_endpoints),
      secret_(options.secret),
      follow_after_(options.follow_leader_after),
      unanswered_(env.timers),
      learned_unanswered_(env.timers) {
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
    slot.spare = false;
    if (slot.started) return;
    slot.started = true;
    slot.link->start();
}

Links::Choice Links::choose(std::optional<size_t> endpoint) {
    const size_t first = endpoint.value_or(preferred_);
    QUERN_ASSERT(first < configured_);
    want(first);
    if (endpoint) return slots_[first].link->up() ? Choice{slots_[first].link.get(), first} : Choice{};
    std::optional<size_t> best = configured_up();
    if (!best && !unanswered_.pending()) unanswered_.start(env_.clock.now() + silence_min, [this] { look_further(); });
    const std::optional<size_t> learned = choose_learned();
    if (learned && (!best || slots_[*learned].failed_at < slots_[*best].failed_at)) best = learned;
    return best ? Choice{slots_[*best].link.get(), *best} : Choice{};
}

// Returns the first configured endpoint that is up, from the preferred one on.
std::optional<size_t> Links::configured_up() const {
    for (size_t step = 0; step < configured_; ++step) {
        const size_t endpoint = (preferred_ + step) % configured_;
        if (slots_[endpoint].link->up()) return endpoint;
    }
    return std::nullopt;
}

// Dials the next endpoint if no link is up yet. A machine that stands still accepts connections, but does not answer on
// them.
void Links::look_further() {
    if (configured_up()) return;
    for (size_t step = 1; step < configured_; ++step) {
        const size_t other = (preferred_ + step) % configured_;
        if (slots_[other].started) continue;
        want(other);
        if (PLANTED(only_two_endpoints_tried)) return;
        return unanswered_.start(env_.clock.now() + silence_min, [this] { look_further(); });
    }
}

void Links::expect_answer(size_t endpoint, size_t bytes) {
    Slot& slot = slots_[endpoint];
    ++slot.expected;
    if (slots_.size() == 1 || PLANTED(request_keeps_silent_balancer)) return;  // there is nobody else to ask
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
        ping(slot, (PLANTED(pong_not_awaited) ? slot.asked : env_.clock.now()) + slot.patience);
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
    if (slot.link->heard() <= now - pinged_every) ping(slot, now + pinged_every);
    expect_later(index_of(*slot.link));
}

// Pings, and gives the connection up if nothing comes. The only configured endpoint is not given up before a learned
// one has answered, since this client may be unable to reach any of them.
void Links::ping(Slot& slot, Instant deadline) {
    if (configured_ > 1 || learned_up_count() > 0) return slot.link->probe(deadline);
    const Instant sent = env_.clock.now();
    slot.link->request(wire::FrameKind::ping, wire::encode(wire::Ping{sent}), deadline,
                       [this, &slot, sent](const Result<wire::Frame>&) {
                           if (!slot.link->up() || slot.link->heard() >= sent) return;
                           ping_unanswered_ = sent;
                           failed(index_of(*slot.link));
                           leave_if_silent();
                           dial_learned();
                       });
}

void Links::leave_if_silent() {
    link::Link& only = *slots_.front().link;
    if (!ping_unanswered_ || only.heard() >= *ping_unanswered_ || learned_up_count() == 0) return;
    only.probe(env_.clock.now() + silence_min);
}

void Links::failed(size_t endpoint) {
    slots_[endpoint].failed_at = env_.clock.now();
    if (endpoint == preferred_) prefer_next(endpoint);
}

bool Links::stands_in(size_t endpoint) {
    if (!unanswered_.pending() || endpoint == preferred_ || endpoint >= configured_) return false;
    const Choice choice = choose(std::nullopt);
    return choice.link != nullptr && choice.endpoint == endpoint;
}

void Links::prefer_next(size_t after) {
    preferred_ = (after + 1) % configured_;
    if (!slots_[preferred_].started && configured_up()) {
        unanswered_.start(env_.clock.now() + silence_min, [this] { look_further(); });
    }
    want(preferred_);
}

const Error& Links::last_error() const {
    for (size_t endpoint = 0; endpoint < configured_; ++endpoint) {
        const Error& error = slots_[endpoint].link->last_error();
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

// A secret from a file may be stored with or without the bytes that an editor added. After a refusal the other form is
// tried at once. Returns false if there is none, or if both were refused.
bool Links::retry_with_other_secret(Slot& slot) {
    const std::string clean = clean_secret(secret_);
    if (clean == secret_ || clean.empty()) return false;
    const std::string& other = as_text(slot.link->options().secret) == clean ? secret_ : clean;
    slot.link->set_secret({other.begin(), other.end()}, false);
    slot.retries_login = !slot.retries_login;
    if (slot.retries_login) slot.link->dial_now();
    return slot.retries_login;
}

void Links::on_link_up(link::Link& link, const wire::HelloReply& server) {
    const size_t index = index_of(link);
    Slot& slot = slots_[index];
    slot.refused = false;
    slot.retries_login = false;
    slot.misunderstandings = 0;
    slot.failed_at.reset();
    slot.node = server.node;
    slot.cluster = server.cluster;
    if (slot.spare && slots_[preferred_].link->up()) return;  // no call waits for it
    if (index < configured_) cluster_ = server.cluster;
    if (learns_ && server.cluster == cluster_) learn(link);
    if (index >= configured_) leave_if_silent();
    handler_.on_link_usable(server);
}

void Links::on_link_down(link::Link& link, const Error& reason) {
    const size_t index = index_of(link);
    if (reason.code == ErrorCode::unauthenticated && retry_with_other_secret(slots_[index])) return;
    unsigned& misunderstandings = slots_[index].misunderstandings;
    misunderstandings = reason.code == ErrorCode::protocol_error ? misunderstandings + 1 : 0;
    slots_[index].refused = for_good(reason.code) || misunderstandings >= misunderstandings_max;
    failed(index);
    const bool unneeded = std::exchange(slots_[index].spare, false) && slots_[preferred_].link->up();
    if (index >= configured_ || unneeded) {
        link.rest();
        slots_[index].started = false;
        if (!unneeded) dial_learned();
        return;
    }
    last_error_ = reason;
    if (all_configured_refuse()) handler_.on_refused(reason);
}

bool Links::all_configured_refuse() const {
    for (size_t endpoint = 0; endpoint < configured_; ++endpoint) {
        if (slots_[endpoint].started && !slots_[endpoint].refused) return false;
    }
    return true;
}

void Links::on_link_frame(link::Link&, wire::Frame) {}  // an answer that nobody waits for any more

// --- following the leader -----------------------------------------------------------------------------

void Links::served_by(NodeId leader) {
    if (follow_after_ == 0 || configured_ == 1) return;
    const Instant now = env_.clock.now();
    if (leader != streak_.leader || now - streak_.since > streak_time_max) streak_ = {leader, now};
    if (!leader || ++streak_.count < follow_after_) return;
    streak_ = {};
    if (works(slots_[preferred_])) follow(leader);
}

// Takes one step towards the leader's node: dials an endpoint, or prefers the one that has turned out to be there.
void Links::follow(NodeId leader) {
    close_spares(leader);
    if (slots_[preferred_].node == leader) return;
    const std::optional<size_t> endpoint = endpoint_of(leader);
    if (!endpoint) return;
    Slot& slot = slots_[*endpoint];
    if (!slot.started) {
        want(*endpoint);
        slot.spare = true;
    } else if (slot.link->up()) {
        slots_[std::exchange(preferred_, *endpoint)].spare = true;
        slot.spare = false;
    }
}

void Links::close_spares(NodeId leader) {
    for (Slot& slot : slots_) {
        if (!slot.spare || slot.node == leader || !slot.link->up() || slot.link->outstanding() > 0) continue;
        slot.link->hang_up();
        slot.spare = slot.started = false;
    }
}

// Returns the configured endpoint that is known to be the leader's node, else one that may be and is not dialled yet.
std::optional<size_t> Links::endpoint_of(NodeId leader) const {
    std::optional<size_t> unknown;
    for (size_t endpoint = 0; endpoint < configured_; ++endpoint) {
        const Slot& slot = slots_[endpoint];
        const bool usable = !slot.refused && !failed_lately(slot);
        if (slot.node == leader && slot.cluster == slots_[preferred_].cluster) {
            return usable ? std::optional(endpoint) : std::nullopt;
        }
        if (usable && !unknown && !slot.cluster && !slot.started) unknown = endpoint;
    }
    return unknown;
}

// --- learned endpoints --------------------------------------------------------------------------------

// Takes the balancers that a server has named. Earlier ones stay while there is room, since a list may be incomplete.
void Links::learn(const link::Link& from) {
    std::vector<Endpoint> unknown;
    for (Slot& slot : slots_) slot.named = slot.link.get() == &from;
    for (const std::string& address : from.balancers()) {
        const Result<Endpoint> at = Endpoint::parse(address);
        if (!at || at->port == 0 || is_wildcard(at->host)) continue;
        // Behind a proxy on its own machine a balancer takes every client for a local one.
        if (is_loopback(at->host) && !is_loopback(from.address())) continue;
        const auto known = std::find_if(slots_.begin(), slots_.end(), [&](const Slot& slot) {
            const link::Link::Options& options = slot.link->options();
            return options.endpoint == *at && (!options.cluster || options.cluster == cluster_);
        });
        if (known != slots_.end()) {
            known->named = true;
            if (index_of(*known->link) >= configured_) known->refused = false;
        } else if (std::count(unknown.begin(), unknown.end(), *at) == 0) {
            unknown.push_back(*at);
        }
    }
    for (const Endpoint& endpoint : unknown) add_learned(endpoint);
}

// Gives the endpoint a new slot, or that of one which is neither named any more nor in use. If there is none, it is
// left out.
void Links::add_learned(const Endpoint& endpoint) {
    if (slots_.size() == configured_) next_learned_ = bounded(env_.entropy.next(), UINT32_MAX);
    size_t index = slots_.size();
    if (index < configured_ + wire::balancers_named_max) {
        slots_.emplace_back(env_, slots_.front().link->options(), *this);
    } else {
        index = configured_;
        while (index < slots_.size() && (slots_[index].named || slots_[index].started)) ++index;
        if (index == slots_.size()) return;
    }
    Slot& slot = slots_[index];
    slot.link->aim_at(endpoint, cluster_);
    slot.named = true;
    slot.refused = false;
    slot.misunderstandings = 0;
    slot.silences = 0;
    slot.failed_at.reset();
}

bool Links::failed_lately(const Slot& slot) const {
    return slot.failed_at && env_.clock.now() - *slot.failed_at < failure_counts_for;
}

bool Links::works(const Slot& slot) const { return slot.link->up() && !failed_lately(slot); }

// Who is refused at the configured endpoints does not try the same key elsewhere.
bool Links::needs_learned() const {
    if (slots_.size() == configured_) return false;
    for (size_t endpoint = 0; endpoint < configured_; ++endpoint) {
        if (works(slots_[endpoint])) return false;
    }
    return !all_configured_refuse();
}

size_t Links::learned_up_count() const {
    size_t count = 0;
    for (size_t index = configured_; index < slots_.size(); ++index) count += slots_[index].link->up() ? 1 : 0;
    return count;
}

// If a learned endpoint is needed, returns the one that is up and has not failed for the longest time. Dials if needed.
std::optional<size_t> Links::choose_learned() {
    if (!needs_learned()) return std::nullopt;
    if (!learned_unanswered_.pending()) {
        // A configured endpoint that has not failed yet gets a head start.
        bool all_failed = true;
        for (size_t index = 0; index < configured_; ++index) all_failed = all_failed && slots_[index].failed_at;
        learned_unanswered_.start(env_.clock.now() + (all_failed ? Duration::zero() : silence_min),
                                  [this] { dial_learned(); });
    }
    std::optional<size_t> best;
    for (size_t index = configured_; index < slots_.size(); ++index) {
        const Slot& slot = slots_[index];
        if (!slot.link->up() || slot.link->options().cluster != cluster_) continue;
        if (!best || slot.failed_at < slots_[*best].failed_at) best = index;
    }
    return best;
}

// Dials one more learned endpoint, and goes on with others until one works. Those that were named last come first.
void Links::dial_learned() {
    if (!needs_learned() || learned_up_count() >= learned_up_max) return;
    const Instant now = env_.clock.now();
    const size_t learned = slots_.size() - configured_;
    std::optional<size_t> next;
    for (size_t step = 0; step < learned; ++step) {
        const size_t index = configured_ + (next_learned_ + step) % learned;
        const Slot& slot = slots_[index];
        if (slot.link->options().cluster != cluster_) continue;
        if (works(slot)) return;
        if (slot.started || slot.refused || (slot.failed_at && now - *slot.failed_at < learned_rest)) continue;
        if (!next || (slot.named && !slots_[*next].named)) next = index;
    }
    learned_unanswered_.start(now + silence_min, [this] { dial_learned(); });
    if (!next) return;
    next_learned_ = *next - configured_ + 1;
    want(*next);
}

}  // namespace quern::client
