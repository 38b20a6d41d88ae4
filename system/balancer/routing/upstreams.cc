#include "system/balancer/routing/upstreams.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/base/limits.h"
#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"
#include "system/link/node_name.h"

namespace quern::balancer {

namespace {

Result<Answer> read_answer(wire::Frame frame) {
    if (frame.kind != wire::FrameKind::forward_reply) {
        return fail(Error(ErrorCode::protocol_error, "a node answered a forward with another frame")
                        .with_outcome(Outcome::unknown));
    }
    Answer answer;
    answer.message.head = frame.body.slice(0, frame.head_bytes);
    answer.message.attachments = BufferChain(frame.body.slice(frame.head_bytes));
    Result<wire::ResponseSummary> summary = wire::summarise_response(answer.message.head);
    if (!summary) return fail(std::move(summary.error()).with_outcome(Outcome::unknown));
    answer.summary = *summary;
    return answer;
}

Result<wire::QueryReply> read_reply(const wire::Frame& frame) {
    if (frame.kind != wire::FrameKind::query_reply) {
        return fail(Error(ErrorCode::protocol_error, "a node answered a query with another frame")
                        .with_outcome(Outcome::unknown));
    }
    Result<wire::QueryReply> reply = wire::decode_query_reply(frame);
    if (!reply) return fail(std::move(reply.error()).with_outcome(Outcome::unknown));
    return reply;
}

}  // namespace

Upstreams::Upstreams(Env& env, const Options& options, LocalStorage* local)
    : env_(env), options_(options), local_(local), local_timer_(env.timers), ping_timer_(env.timers) {
    ping_nodes();
}

Upstreams::~Upstreams() {
    if (local_ == nullptr) return;
    for (auto& [call, pending] : pending_) {
        if (is_local(pending.node) && pending.at_node != 0) local_->cancel(pending.at_node);
    }
}

// --- nodes --------------------------------------------------------------------------------------------

void Upstreams::set_nodes(const std::map<NodeId, metadata::NodeRecord>& nodes) {
    auto wanted = [&nodes](NodeId id) {
        auto found = nodes.find(id);
        return found != nodes.end() && found->second.storage && found->second.state != metadata::NodeStateKind::removed;
    };
    for (auto it = nodes_.begin(); it != nodes_.end();) {
        if (wanted(it->first)) {
            ++it;
            continue;
        }
        end_dialling(it->second);
        end_link(std::move(it->second.link));
        it = nodes_.erase(it);
    }
    for (const auto& [id, record] : nodes) {
        if (wanted(id)) nodes_.try_emplace(id, env_.tuning);
    }
    for (auto& [id, node] : nodes_) {
        const metadata::NodeRecord& record = nodes.at(id);
        const bool moved = node.link != nullptr && !node.record.has_address_of(record);
        node.record = record;
        if (moved || (node.link == nullptr && !is_local(id) && !links_by_need())) dial_anew(node);
    }
}

void Upstreams::need(NodeId id) {
    const auto found = nodes_.find(id);
    if (found == nodes_.end() || is_local(id)) return;
    Node& node = found->second;
    node.needed = env_.clock.now();
    if (node.link != nullptr) return;
    env_.metrics.counter("balancer_links_made_on_demand_total").add();
    dial_anew(node);
    node.first_attempt = true;
    node.dialling = std::make_unique<OwnedTimer>(env_.timers);
    node.dialling->start(node.needed + env_.tuning.node_answer_patience, [this, &node] { end_dialling(node); });
}

// Sends what has waited. On a link that is not up, each request is refused at once.
void Upstreams::end_dialling(Node& node) {
    node.dialling.reset();
    node.first_attempt = false;
    for (Callback<void()>& send : std::exchange(node.waiting, {})) send();
}

void Upstreams::close_if_idle(Node& node) {
    const bool idle = env_.clock.now() - node.needed > env_.tuning.idle_link_time;
    if (!idle || node.link == nullptr || node.dialling != nullptr || node.link->outstanding() > 0) return;
    end_link(std::move(node.link));
    node.link_number = 0;
    node.health.connected();
}

void Upstreams::check_invariants() const {
    for (const auto& [id, node] : nodes_) {
        QUERN_ASSERT(is_local(id) ? node.link == nullptr : node.link != nullptr || links_by_need());
        QUERN_ASSERT(node.waiting.empty() || node.dialling != nullptr);
        if (node.link != nullptr) node.link->check_invariants();
    }
}

std::unique_ptr<link::Link> Upstreams::make_link(const metadata::NodeRecord& record) {
    link::Link::Options options;
    options.endpoint = Endpoint{record.host, record.peer_port};
    options.port = wire::Port::peer;
    options.name = link::to_string({options_.self, options_.self_uuid, options_.certificate});
    options.node = record.id;
    options.certificate = link::certificate_name(options_.cluster, record.certificate_number());
    options.secret = options_.keys->current().peer;
    options.software = "quern-balancer";
    options.frame_bytes_max = limits::frame_bytes_max_peer;
    options.handshake_timeout = env_.tuning.node_handshake_patience;
    options.refusal_pause = env_.tuning.node_refusal_pause;
    options.backoff_min = env_.tuning.node_redial_min;
    options.backoff_max = env_.tuning.node_redial_max;
    link::LinkHandler& handler = *this;
    return std::make_unique<link::Link>(env_, std::move(options), handler);
}

void Upstreams::keys_changed(bool fewer) {
    for (auto& [id, node] : nodes_) {
        if (node.link != nullptr) node.link->set_secret(options_.keys->current().peer, fewer);
    }
}

void Upstreams::end_link(std::unique_ptr<link::Link> link) {
    if (link != nullptr) link::destroy_when_answered(env_.loop, std::move(link));
}

std::vector<NodeId> Upstreams::nodes() const {
    std::vector<NodeId> ids;
    for (const auto& [id, node] : nodes_) ids.push_back(id);
    return ids;
}

bool Upstreams::connected(NodeId node) const {
    if (is_local(node)) return true;
    auto found = nodes_.find(node);
    if (found == nodes_.end()) return false;
    return found->second.link == nullptr || found->second.first_attempt || found->second.link->up();
}

bool Upstreams::suspect(NodeId node) const {
    auto found = nodes_.find(node);
    if (found == nodes_.end()) return false;
    return found->second.health.suspect(env_.clock.now());
}

bool Upstreams::answers_within(NodeId node, Duration time) const {
    const auto found = nodes_.find(node);
    return found == nodes_.end() || found->second.health.answers_within(time);
}

// Pings all connected nodes, to measure how far away they are. Answers to requests do not show that: they take as long
// as the work does.
void Upstreams::ping_nodes() {
    const Instant now = env_.clock.now();
    for (auto& [id, node] : nodes_) {
        if (links_by_need()) close_if_idle(node);
        if (node.link == nullptr || !node.link->up()) continue;
        node.link->request(wire::FrameKind::ping, wire::encode(wire::Ping{now}), now + env_.tuning.pong_patience,
                           guard_.wrap([this, id = id, now](Result<wire::Frame> frame) { pinged(id, now, frame); }));
    }
    ping_timer_.start(now + env_.tuning.balancer_ping_interval, [this] { ping_nodes(); });
}

void Upstreams::pinged(NodeId id, Instant asked, const Result<wire::Frame>& frame) {
    auto found = nodes_.find(id);
    if (found == nodes_.end() || found->second.link == nullptr || !found->second.link->up()) return;
    if (!frame && frame.error().code != ErrorCode::timed_out) return;
    Node& node = found->second;
    const Instant now = env_.clock.now();
    if (node.health.pinged(frame.has_value(), asked, node.link->heard(), now)) {
        env_.metrics.counter("balancer_nodes_quiet_total").add();
        env_.log.write(LogLevel::warning, {"balancer", "node_quiet", {.node = id.value}},
                       fmt::format("node {} has gone silent; requests will try other nodes first", id.value));
    }
    // Nothing else shows this while no request goes there, and the node could not tell us that it leads a group now.
    if ((!frame && node.health.may_be_half_open(node.link->heard(), now)) || PLANTED(links_made_again_and_again))
        dial_anew(node);
}

void Upstreams::on_link_up(link::Link& link, const wire::HelloReply&) {
    for (auto& [id, node] : nodes_) {
        if (node.link.get() != &link) continue;
        node.health.connected();
        end_dialling(node);
    }
}

void Upstreams::on_link_down(link::Link& link, const Error& reason) {
    for (auto& [id, node] : nodes_) {
        if (node.link.get() == &link) end_dialling(node);
    }
    env_.log.write(LogLevel::debug, {"balancer", "node_unreachable"},
                   link.options().endpoint.to_string() + " is not reachable: " + reason.detail);
}

// Takes frames that answer no request under way: news of leaders, and answers that came too late.
void Upstreams::on_link_frame(link::Link& link, wire::Frame frame) {
    for (auto& [id, node] : nodes_) {
        if (node.link.get() != &link) continue;
        if (frame.kind == wire::FrameKind::forward_reply) return node.health.on_answer(true, env_.clock.now());
        if (frame.kind != wire::FrameKind::leading || !on_leading_) return;
        const Result<wire::Leading> news = wire::decode_leading(frame);
        if (news && !PLANTED(news_of_leaders_ignored)) on_leading_(id, *news);
        return;
    }
}

void Upstreams::watch_leading(Callback<void(NodeId, const wire::Leading&)> told) {
    on_leading_ = std::move(told);
    if (local_ == nullptr) return;
    local_->watch_leading(guard_.wrap([this](const wire::Leading& news) { on_leading_(options_.self, news); }));
}

void Upstreams::probe(NodeId id) {
    const auto found = nodes_.find(id);
    if (found == nodes_.end() || found->second.link == nullptr) return;
    link::Link& link = *found->second.link;
    link.probe(env_.clock.now() + std::max(env_.tuning.probe_patience, link.greeting_took() * 4));
}

void Upstreams::probe_silent() {
    const Instant lately = env_.clock.now() - env_.tuning.probe_patience;
    for (const auto& [id, node] : nodes_) {
        if (node.link != nullptr && node.link->outstanding() > 0 && node.link->heard() < lately) probe(id);
    }
}

// --- requests -----------------------------------------------------------------------------------------

Upstreams::RequestId Upstreams::add(const Route& route, std::variant<ForwardDone, QueryDone> done) {
    const bool relayed = static_cast<bool>(route.relay);
    last_call_ = last_call_.next();
    pending_.emplace_hint(pending_.end(), last_call_,
                          Pending{relayed ? route.relay : route.node, 0, 0, env_.clock.now(), Instant::never(),
                                  std::move(done), relayed});
    return last_call_;
}

// Removes a request that is under way, and returns it.
std::optional<Upstreams::Pending> Upstreams::take(RequestId call) {
    const auto found = pending_.find(call);
    if (found == pending_.end()) return std::nullopt;
    Pending pending = std::move(found->second);
    pending_.erase(found);
    local_deadlines_.remove(pending.deadline, call);
    QUERN_ASSERT(local_deadlines_.size() <= pending_.size());
    return pending;
}

Upstreams::RequestId Upstreams::ask(const Route& route, const wire::Forward& request, Instant deadline,
                                    ForwardDone done) {
    const RequestId call = add(route, std::move(done));
    if (!is_local(route)) {
        const wire::ForwardHeader& header = request.header;
        send(call, {route.node, wire::FrameKind::forward, 0, 0, {}, header.principal, header.answer},
             wire::encode(request), deadline);
        return call;
    }
    pending_.at(call).at_node = local_->forward(
        request, guard_.wrap([this, call](wire::Encoded response) { on_local_answer(call, std::move(response)); }));
    expire_locally(call, deadline);
    return call;
}

Upstreams::RequestId Upstreams::ask(const Route& route, const wire::Query& query, Instant deadline, QueryDone done) {
    const RequestId call = add(route, std::move(done));
    if (!is_local(route)) {
        send(call, {route.node, wire::FrameKind::query}, wire::encode(query), deadline);
        return call;
    }
    local_->query(query, guard_.wrap([this, call](wire::QueryReply reply) {
        std::optional<Pending> pending = take(call);
        if (!pending) return;
        judge(*pending, nullptr);
        std::get<QueryDone>(pending->done)(std::move(reply));
    }));
    expire_locally(call, deadline);
    return call;
}

Upstreams::RequestId Upstreams::reconnect_and_ask(NodeId node, const wire::Query& query, Instant deadline,
                                                  QueryDone done) {
    if (is_local(node)) return ask({node}, query, deadline, std::move(done));
    const RequestId call = add({node}, std::move(done));
    pending_.at(call).reconnects = true;
    send(call, {node, wire::FrameKind::query}, wire::encode(query), deadline);
    return call;
}

// Sends the request to its node, or to the relay, which may be the storage of this process. The message takes the place
// of the request's body.
void Upstreams::send(RequestId call, wire::Relay request, wire::Encoded message, Instant deadline) {
    Pending& pending = pending_.at(call);
    QUERN_ASSERT(pending.at_node == 0);
    wire::FrameKind kind = request.kind;
    if (pending.relayed) {
        request.deadline_ms = std::max<int64_t>(1, (deadline - env_.clock.now()).to_milliseconds());
        if (is_local(pending.node)) {
            pending.at_node = relay_locally(call, std::move(request), std::move(message));
            return expire_locally(call, deadline);
        }
        message = wire::encode_relay(request, std::move(message));
        kind = wire::FrameKind::relay;
    }
    const auto found = nodes_.find(pending.node);
    if (found == nodes_.end()) {
        return refuse_later(
            call, Error(ErrorCode::connection_refused, fmt::format("node {} is not known", pending.node.value)));
    }
    Node& node = found->second;
    if (links_by_need()) need(pending.node);
    if (pending.reconnects && !node.link->up()) {
        if (node.dialling == nullptr) node.dialling = std::make_unique<OwnedTimer>(env_.timers);
        node.link->dial_now();
    } else if (!node.first_attempt) {
        return send_on_link(call, kind, std::move(message), deadline, request.user);
    }
    node.dialling->start_by(deadline, [this, &node] { end_dialling(node); });
    node.waiting.push_back([this, call, kind, message = std::move(message), deadline, user = request.user]() mutable {
        if (pending_.contains(call)) send_on_link(call, kind, std::move(message), deadline, user);
    });
}

void Upstreams::send_on_link(RequestId call, wire::FrameKind kind, wire::Encoded message, Instant deadline,
                             UserId user) {
    Pending& pending = pending_.at(call);
    const Node& node = nodes_.at(pending.node);
    QUERN_ASSERT(node.link != nullptr);
    // The attempt that was made for this request has shown that the node runs.
    if (pending.reconnects && !node.link->up() && node.link->last_error().code == ErrorCode::certificate_refused)
        return refuse_later(call, node.link->last_error());
    pending.link_number = node.link_number;
    pending.at_node = node.link->request(
        kind, std::move(message), deadline,
        guard_.wrap([this, call](Result<wire::Frame> frame) { on_answer(call, std::move(frame)); }), user);
}

uint64_t Upstreams::relay_locally(RequestId call, wire::Relay relay, wire::Encoded message) {
    relay.head_bytes = static_cast<uint32_t>(message.head.size());
    BufferChain body(std::move(message.head));
    body.append(message.attachments);
    relay.body = body.flatten();
    return local_->relay(std::move(relay),
                         guard_.wrap([this, call](Result<wire::Frame> frame) { on_answer(call, std::move(frame)); }));
}

void Upstreams::refuse_later(RequestId call, Error error) {
    env_.loop.post(guard_.wrap([this, call, reason = std::move(error)]() mutable {
        std::optional<Pending> pending = take(call);
        if (pending) finish(std::move(*pending), std::move(reason));
    }));
}

void Upstreams::cancel(RequestId call) {
    if (const std::optional<Pending> was = take(call)) withdraw(*was);
}

// Tells the node that nobody waits for the response. Otherwise a receive could go on and lease messages to nobody.
void Upstreams::withdraw(const Pending& pending) {
    if (pending.at_node == 0) return;
    if (is_local(pending.node)) return local_->cancel(pending.at_node);
    auto node = nodes_.find(pending.node);
    if (node == nodes_.end() || pending.link_number != node->second.link_number) return;
    QUERN_ASSERT(node->second.link != nullptr);
    link::Link& link = *node->second.link;
    if (link.cancel(pending.at_node) && std::holds_alternative<ForwardDone>(pending.done)) {
        link.send(wire::encode_frame(wire::FrameKind::cancel, pending.at_node, Buffer()));
    }
}

// --- answers ------------------------------------------------------------------------------------------

void Upstreams::on_answer(RequestId call, Result<wire::Frame> frame) {
    std::optional<Pending> pending = take(call);
    if (!pending) return;
    if (!frame) {
        if (frame.error().code == ErrorCode::timed_out) withdraw(*pending);
        return finish(std::move(*pending), std::move(frame.error()));
    }
    if (frame->kind == wire::FrameKind::relay_failed) return relay_failed(std::move(*pending), *frame);
    judge(*pending, nullptr);
    if (auto* done = std::get_if<ForwardDone>(&pending->done)) {
        (*done)(read_answer(std::move(*frame)));
    } else {
        std::get<QueryDone>(pending->done)(read_reply(*frame));
    }
}

void Upstreams::on_local_answer(RequestId call, wire::Encoded response) {
    std::optional<Pending> pending = take(call);
    if (!pending) return;
    judge(*pending, nullptr);
    Result<wire::ResponseSummary> summary = wire::summarise_response(response.head);
    QUERN_ASSERT(summary.has_value());
    std::get<ForwardDone>(pending->done)(Answer{std::move(response), *summary});
}

void Upstreams::relay_failed(Pending pending, const wire::Frame& frame) {
    const Result<wire::RelayFailed> failed = wire::decode_relay_failed(frame);
    const bool sent = !failed || failed->sent;
    const ErrorCode code = failed && failed->no_room ? ErrorCode::overloaded
                           : sent                    ? ErrorCode::connection_reset
                                                     : ErrorCode::connection_refused;
    Error error(code, fmt::format("node {} could not forward the request", pending.node.value));
    finish(std::move(pending), std::move(error).with_outcome(sent ? Outcome::unknown : Outcome::not_applied));
}

void Upstreams::finish(Pending pending, Error error) {
    judge(pending, &error);
    if (auto* done = std::get_if<ForwardDone>(&pending.done)) {
        (*done)(fail(std::move(error)));
    } else {
        std::get<QueryDone>(pending.done)(fail(std::move(error)));
    }
}

void Upstreams::judge(const Pending& pending, const Error* error) {
    if (pending.relayed && error != nullptr) return;
    auto found = nodes_.find(pending.node);
    if (found == nodes_.end()) return;
    Node& node = found->second;
    const Instant now = env_.clock.now();
    if (error == nullptr) return node.health.on_answer(std::holds_alternative<ForwardDone>(pending.done), now);
    if (error->code != ErrorCode::timed_out) return;
    const Instant heard = node.link == nullptr ? Instant::never() : node.link->heard();
    const NodeHealth::Finding finding = node.health.timed_out(pending.started, heard, now);
    if (finding == NodeHealth::Finding::nothing) return;
    env_.metrics.counter("balancer_nodes_suspected_total").add();
    env_.log.write(LogLevel::warning, {"balancer", "node_suspected", {.node = pending.node.value}},
                   fmt::format("node {} does not answer; it will be tried last for a while", pending.node.value));
    if (node.link != nullptr && finding == NodeHealth::Finding::silent) dial_anew(node);
}

void Upstreams::dial_anew(Node& node) {
    end_link(std::move(node.link));
    node.link = make_link(node.record);
    node.link_number = ++links_made_;
    node.link->start();
}

// --- deadlines of local requests ----------------------------------------------------------------------

void Upstreams::expire_locally(RequestId call, Instant deadline) {
    Pending& pending = pending_.at(call);
    QUERN_ASSERT(pending.deadline == Instant::never());
    QUERN_ASSERT(is_local(pending.node));
    pending.deadline = deadline;
    local_deadlines_.add(deadline, call);
    arm_local_timer();
}

void Upstreams::arm_local_timer() {
    local_timer_.start_by(local_deadlines_.earliest(), [this] { on_local_deadlines_due(); });
}

// Ends local requests whose time is over. A callback may cancel others that are due as well, so each is looked up when
// its turn comes.
void Upstreams::on_local_deadlines_due() {
    const Instant now = env_.clock.now();
    for (size_t n = 0; n < env_.tuning.local_requests_ended_per_turn; ++n) {
        const std::optional<RequestId> due = local_deadlines_.first_due(now);
        if (!due) break;
        std::optional<Pending> pending = take(*due);
        QUERN_ASSERT(pending.has_value());
        QUERN_ASSERT(pending->deadline <= now);
        withdraw(*pending);
        finish(std::move(*pending), Error(ErrorCode::timed_out, "no response from this node's storage in time"));
    }
    arm_local_timer();
}

}  // namespace quern::balancer
