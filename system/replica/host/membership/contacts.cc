#include "system/replica/host/membership/contacts.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/base/tuning.h"
#include "system/link/node_name.h"

namespace quern::replica {

link::Link::Options anonymous_link(const Tuning& tuning, const ClusterId& cluster, const ClusterKeys& keys,
                                   const NodeUuid& uuid, const Endpoint& at) {
    link::Link::Options options;
    options.endpoint = at;
    options.port = wire::Port::peer;
    options.name = link::to_string({NodeId{}, uuid});
    options.certificate = link::certificate_name(cluster, NodeId{});
    options.secret = keys.current().peer;
    options.software = "quernd";
    options.frame_bytes_max = limits::frame_bytes_max_peer;
    options.backoff_min = std::min(tuning.peer_redial_min, tuning.join_retry_pause);
    options.backoff_max = tuning.join_retry_pause;
    options.handshake_timeout = tuning.join_answer_timeout;
    return options;
}

Contacts::Contacts(Env& env, const ClusterId& cluster, const ClusterKeys& keys, const NodeUuid& uuid,
                   Callback<void()> changed)
    : env_(env), cluster_(cluster), keys_(keys), uuid_(uuid), changed_(std::move(changed)), timer_(env.timers) {}

Contacts::~Contacts() = default;

// --- asking -------------------------------------------------------------------------------------------

void Contacts::add(const Endpoint& at, bool founder) {
    const auto is_there = [&](const Contact& contact) { return contact.link->options().endpoint == at; };
    if (std::ranges::any_of(contacts_, is_there)) return;
    link::Link::Options options = anonymous_link(env_.tuning, cluster_, keys_, uuid_, at);
    link::LinkHandler& handler = *this;
    contacts_.push_back({std::make_unique<link::Link>(env_, std::move(options), handler), founder});
    contacts_.back().link->start();
}

void Contacts::add_known(const metadata::NodeRecord& own) {
    for (const auto& [id, node] : view_.nodes()) {
        if (node.state == metadata::NodeStateKind::removed || node.has_address_of(own)) continue;
        add({node.host, node.peer_port}, false);
    }
}

void Contacts::ask_again() {
    if (env_.clock.now() < ask_again_from_) return;
    ask_again_from_ = env_.clock.now() + env_.tuning.join_answer_timeout;
    for (const Contact& contact : contacts_) {
        if (contact.link->up() && contact.ours && !contact.asking) ask(*contact.link);
    }
}

Contacts::Contact& Contacts::contact_of(const link::Link& link) {
    return *std::ranges::find_if(contacts_, [&](const Contact& contact) { return contact.link.get() == &link; });
}

void Contacts::on_link_up(link::Link& link, const wire::HelloReply& server) {
    Contact& contact = contact_of(link);
    contact.ours = server.cluster == cluster_;
    if (contact.ours) {
        contact.node = server.node;
        return ask(link);
    }
    contact.failure = Error(ErrorCode::data_foreign,
                            fmt::format("it belongs to cluster {:016x}{:016x}, not to the one in this configuration",
                                        server.cluster.high, server.cluster.low));
    tell_change();
}

void Contacts::on_link_down(link::Link& link, const Error& reason) {
    Contact& contact = contact_of(link);
    contact.node = {};
    contact.failure = reason;
    tell_change();
}

void Contacts::ask(link::Link& link) {
    contact_of(link).asking = true;
    link.request(wire::FrameKind::query, wire::encode(wire::Query(wire::Meet{})),
                 env_.clock.now() + env_.tuning.join_answer_timeout,
                 guard_.wrap([this, &link](const Result<wire::Frame>& frame) { on_answer(link, frame); }));
}

void Contacts::on_answer(link::Link& link, const Result<wire::Frame>& frame) {
    Contact& contact = contact_of(link);
    contact.asking = false;
    const Result<wire::QueryReply> reply = frame ? wire::decode_query_reply(*frame) : fail(frame.error());
    if (const auto* answer = reply ? std::get_if<wire::MeetAnswer>(&reply->answer) : nullptr) {
        contact.answered = true;
        contact.has_data = false;
        contact.failure.reset();
        view_.take(answer->nodes);
        level_ = std::max(level_, reply->level);
    } else if (reply && reply->error.code == ErrorCode::unavailable) {
        contact.answered = false;
        contact.has_data = true;
        contact.failure = reply->error;
    } else if (link.up()) {
        contact.failure = reply ? Error(ErrorCode::protocol_error, "its response is invalid") : reply.error();
        // The connection may be half-open.
        link.probe(env_.clock.now() + env_.tuning.join_answer_timeout);
        if (!frame) ask(link);
    }
    tell_change();
}

void Contacts::tell_change() {
    timer_.start_by(env_.clock.now(), [this] { env_.loop.post(guard_.wrap([this] { changed_(); })); });
}

// --- answering ----------------------------------------------------------------------------------------

Result<void> Contacts::listen(const Endpoint& at, size_t greetings_max) {
    link::AcceptorHandler& handler = *this;
    acceptor_ =
        std::make_unique<link::Acceptor>(env_, link::Acceptor::Options{at, wire::Port::peer, greetings_max}, handler);
    return acceptor_->start();
}

wire::HelloReply Contacts::greeting() {
    wire::HelloReply reply;
    reply.cluster = cluster_;
    return reply;
}

void Contacts::find_secret(const std::string& name, const std::string&, Callback<void(Result<link::Secrets>)> done) {
    done(link::node_secrets(keys_, name));
}

Result<void> Contacts::admit(const std::string& name) {
    std::erase_if(askers_, [](const auto& connection) { return !connection->open(); });
    if (!link::parse_node_name(name)->id && askers_.size() < limits::founders_max) return {};
    return fail(ErrorCode::unavailable, "this node has not joined the cluster yet");
}

void Contacts::on_session(std::unique_ptr<link::FrameConnection> connection, const std::string&) {
    connection->set_handler(*this);
    askers_.push_back(std::move(connection));
}

void Contacts::on_frame(link::FrameConnection& connection, wire::Frame frame) {
    const Result<wire::Query> query = wire::decode_query(frame);
    if (!query || !std::holds_alternative<wire::Meet>(*query)) return connection.close();
    if (view_.take(std::get<wire::Meet>(*query).nodes)) tell_change();
    wire::QueryReply reply;
    reply.answer = wire::MeetAnswer{};
    connection.send(wire::encode_frame(wire::FrameKind::query_reply, frame.request_id, wire::encode(reply).head));
}

}  // namespace quern::replica
