#include "system/replica/host/peer_port.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"
#include "system/link/node_name.h"
#include "system/replica/host/peer_session.h"

namespace quern::replica {

namespace {

// Returns a text such as "group 4 (term 2), group 7 (term 5) and 12 others".
std::string described(const wire::Leading& news) {
    constexpr size_t named_max = 8;
    const size_t named = std::min(news.groups.size(), named_max);
    std::string text;
    for (size_t i = 0; i < named; ++i) {
        text +=
            fmt::format("{}group {} (term {})", i == 0 ? "" : ", ", news.groups[i].id.value, news.groups[i].term.value);
    }
    if (news.groups.size() > named) text += fmt::format(" and {} others", news.groups.size() - named);
    return text;
}

// Returns the id of a storage node; 0 for a balancer, whose number may be that of any node, and for one that joins.
NodeId storage_node(const std::string& name) {
    const std::optional<link::NodeName> node = link::parse_node_name(name);
    return node && node->uuid ? node->id : NodeId{};
}

}  // namespace

PeerPort::PeerPort(Env& env, const HostOptions& options, const ClusterView& view, PeerRequests& node,
                   SessionEvents events)
    : env_(env),
      options_(options),
      view_(view),
      node_(node),
      events_(std::move(events)),
      process_(env.entropy.next() | 1),
      leading_(env.loop, [this](const wire::Leading& news) { tell_leading(news); }) {}

PeerPort::~PeerPort() { clear(); }

void PeerPort::clear() {
    sessions_.clear();
    sessions_ended_.clear();
}

Result<void> PeerPort::open() {
    link::Acceptor::Options options;
    options.at = options_.peer_at;
    options.port = wire::Port::peer;
    options.greetings_max = options_.greetings_max;
    acceptor_ = std::make_unique<link::Acceptor>(env_, options, *this);
    nodes_changed();
    return acceptor_->start();
}

void PeerPort::nodes_changed() {
    for (const auto& [id, node] : view_.nodes()) {
        if (node.state != metadata::NodeStateKind::removed) acceptor_->know(node.host);
    }
    for (auto at = sessions_.begin(); at != sessions_.end();) {
        PeerSession& session = *(at++)->second;
        if (const Result<void> admitted = admit(session.name()); !admitted) session.end(admitted.error());
    }
}

bool PeerPort::heard_from(NodeId node, Instant since) const {
    return std::any_of(sessions_.begin(), sessions_.end(), [node, since](const auto& entry) {
        return entry.second->heard() >= since && storage_node(entry.second->name()) == node;
    });
}

void PeerPort::list_work(OpenWork& work) const {
    work.add("ended sessions of nodes", sessions_ended_.size());
    if (acceptor_ != nullptr) acceptor_->list_work(work);
    for (const auto& [id, session] : sessions_) session->list_work(work);
}

void PeerPort::end_sessions(const Error& reason) {
    while (!sessions_.empty()) sessions_.begin()->second->end(reason);
}

wire::HelloReply PeerPort::greeting() {
    wire::HelloReply reply;
    reply.cluster = options_.cluster;
    reply.node = options_.self;
    reply.time = view_.time();
    reply.process = process_;
    return reply;
}

void PeerPort::find_secret(const std::string& name, const std::string&, Callback<void(Result<link::Secrets>)> done) {
    done(link::node_secrets(*options_.keys, name));
}

// Refuses a node that was removed, and one that the catalogue knows with another disk. Such a node has forgotten what it
// promised, and must not take part under its old id (R11).
Result<void> PeerPort::admit(const std::string& name) {
    const std::optional<link::NodeName> node = link::parse_node_name(name);
    QUERN_ASSERT(node.has_value());  // find_secret() knew it
    const metadata::NodeRecord* known = view_.node(storage_node(name));
    if (known == nullptr) return {};
    // A removal says something only about the disk that was removed. Another one may be the last of another cluster.
    const bool removed = known->state == metadata::NodeStateKind::removed;
    if (removed && known->uuid == node->uuid) return fail(was_removed(known->id));
    if (removed || (known->uuid && known->uuid != node->uuid)) {
        Error reason = has_another_disk(known->id);
        env_.log.write(LogLevel::error, {"host", "peer_refused"}, "refused " + printable(name) + ": " + reason.detail);
        return fail(std::move(reason));
    }
    if (known->certificate_number() == node->certificate_number()) return {};
    return fail(ErrorCode::certificate_refused,
                fmt::format("node {} must present a certificate for {}", known->id.value,
                            link::certificate_name(options_.cluster, known->certificate_number())));
}

void PeerPort::on_session(std::unique_ptr<link::FrameConnection> connection, const std::string& name) {
    acceptor_->know(connection->peer().host);
    const uint64_t id = next_session_++;
    auto session =
        std::make_unique<PeerSession>(env_, node_, std::move(connection), name, [this, id] { session_ended(id); });
    session->tell(leading_.all());
    sessions_.emplace(id, std::move(session));
    if (const NodeId node = storage_node(name)) events_.on_began(node);
}

void PeerPort::tell_leading(const wire::Leading& news) {
    env_.log.write(LogLevel::info, {"host", "leads"}, "this node leads " + described(news) + " from now on");
    for (const auto& [id, session] : sessions_) session->tell(news);
    if (on_leading_) on_leading_(news);
}

// Removes an ended session. This is called from inside the session, so it is destroyed later, from the loop.
void PeerPort::session_ended(uint64_t session) {
    const auto found = sessions_.find(session);
    if (found == sessions_.end()) return;
    if (sessions_ended_.empty() && !PLANTED(ended_sessions_kept)) env_.loop.post(guard_.wrap([this] { clear_up(); }));
    const NodeId node = storage_node(found->second->name());
    sessions_ended_.push_back(std::move(found->second));
    sessions_.erase(found);
    if (node) events_.on_ended(node);
}

// Cancels the requests of ended sessions, some in each turn of the loop: all clients of a balancer may have had some
// under way.
void PeerPort::clear_up() {
    for (size_t n = 0; !sessions_ended_.empty(); ++n) {
        if (n >= env_.tuning.peer_requests_withdrawn_per_turn && !PLANTED(link_cleared_in_one_turn)) break;
        if (!sessions_ended_.front()->withdraw_one()) sessions_ended_.pop_front();
    }
    if (!sessions_ended_.empty()) env_.loop.post(guard_.wrap([this] { clear_up(); }));
}

}  // namespace quern::replica
