#include "system/replica/host/membership/address_search.h"

#include <fmt/format.h>

#include "system/base/tuning.h"
#include "system/replica/host/membership/contacts.h"

namespace quern::replica {

namespace {

Error is_second_process(const Error& evidence) {
    return Error(ErrorCode::data_foreign,
                 evidence.detail +
                     ", so this process has a copy of its data directory. A new node needs an empty directory, and a "
                     "copy of a whole cluster must name none of the original's addresses")
        .with_advice();
}

}  // namespace

Error runs_elsewhere(NodeId node, const Endpoint& at) {
    return Error(ErrorCode::already_exists,
                 fmt::format("node {} is already running at {}", node.value, at.to_string()));
}

void AddressSearch::start(uint64_t process) {
    process_ = process;
    links_due_ = host_.env().clock.now() + links_.ping_patience();
}

metadata::NodeRecord AddressSearch::own_claim() const {
    metadata::NodeRecord claim = options_.own;
    claim.id = options_.self;
    claim.uuid = host_.storage().superblock().node_uuid;
    return claim;
}

void AddressSearch::every_ping() {
    if (!book_.is_confirmed() && !std::exchange(has_moved_, true)) dialled_by_.clear();
    has_reached_all_ = book_.is_confirmed() && (has_reached_all_ || links_.all_up());
    const std::set<Endpoint> addresses = wanted();
    for (auto& [at, contact] : contacts_) {
        if (!addresses.contains(at)) link::destroy_when_answered(host_.env().loop, std::move(contact.link));
    }
    std::erase_if(contacts_, [](const auto& contact) { return contact.second.link == nullptr; });
    for (auto& [at, contact] : contacts_) {
        contact.link->set_secret(options_.keys->current().peer, false);
        ask(contact);
    }
    for (const Endpoint& at : addresses) dial(at);
    if (!book_.is_confirmed() && host_.env().clock.now() >= links_due_) explain_wait();
}

std::set<Endpoint> AddressSearch::wanted() const {
    const Instant now = host_.env().clock.now();
    std::set<Endpoint> addresses;
    if (book_.must_claim() || (!has_reached_all_ && now >= links_due_)) {
        addresses.insert(options_.join.begin(), options_.join.end());
        for (const metadata::NodeRecord& node : options_.nodes) addresses.insert(peer_address(node));
    }
    if (book_.must_claim()) {
        for (const metadata::NodeRecord& node : book_.claims()) addresses.insert(peer_address(node));
        for (const auto& [id, at] : hearsay_) addresses.insert(at);
    } else if (!addresses.empty()) {
        for (const auto& [id, node] : view_.nodes()) addresses.erase(peer_address(node));
    }
    addresses.erase(peer_address(options_.own));
    if (dialled_by_.empty() && now >= links_due_ && !links_.reachability().reached(now).empty())
        addresses.insert(peer_address(options_.own));
    return addresses;
}

void AddressSearch::dial(const Endpoint& at) {
    if (contacts_.contains(at)) return;
    Env& env = host_.env();
    link::Link::Options options = anonymous_link(env.tuning, options_.cluster, *options_.keys, own_claim().uuid, at);
    options.cluster = options_.cluster;
    options.backoff_min = env.tuning.peer_redial_min;
    options.backoff_max = env.tuning.peer_redial_max;
    options.silence_max = options.handshake_timeout = links_.ping_patience();
    link::LinkHandler& handler = *this;
    contacts_[at].link = std::make_unique<link::Link>(env, std::move(options), handler);
    contacts_[at].link->start();
}

void AddressSearch::on_link_up(link::Link& link, const wire::HelloReply& server) {
    const Endpoint& at = link.options().endpoint;
    if (server.node != options_.self) {
        contacts_.at(at).node = server.node;
        return ask(contacts_.at(at));
    }
    // Of two processes, the one that peers find at the recorded address stays.
    if (server.process != process_ && (!book_.is_confirmed() || at == peer_address(options_.own)))
        host_.storage_failed(is_second_process(runs_elsewhere(options_.self, at)));
}

void AddressSearch::on_link_down(link::Link& link, const Error& /*reason*/) {
    Contact& contact = contacts_.at(link.options().endpoint);
    contact.node = {};
    contact.refuses_since.reset();
}

void AddressSearch::ask(Contact& contact) {
    if (!contact.node || contact.link->outstanding() > 0) return;
    contact.link->request(wire::FrameKind::query, wire::encode(wire::Query(wire::Meet{{own_claim()}})),
                          host_.env().clock.now() + links_.ping_patience() * 2,
                          guard_.wrap([this, at = contact.link->options().endpoint](const Result<wire::Frame>& frame) {
                              on_answer(at, frame);
                          }));
}

void AddressSearch::on_answer(const Endpoint& at, const Result<wire::Frame>& frame) {
    const Result<wire::QueryReply> reply = frame ? wire::decode_query_reply(*frame) : fail(frame.error());
    if (!reply || !contacts_.contains(at)) return;
    Contact& contact = contacts_.at(at);
    if (reply->error.code == ErrorCode::already_exists) return on_refusal(contact, reply->error);
    contact.refuses_since.reset();
    const auto* answer = std::get_if<wire::MeetAnswer>(&reply->answer);
    if (answer == nullptr) return;
    AddressBook::Records first_hand;
    for (const metadata::NodeRecord& node : answer->nodes) {
        if (!is_claim(node) || node.id == contact.node) {
            first_hand.push_back(node);
        } else if (node.id != options_.self && hearsay_.size() < limits::node_records_max) {
            hearsay_[node.id] = peer_address(node);
        }
    }
    met_(first_hand);
}

// The peer may not have noticed yet that the earlier process has ended, so that must have responded since the first
// refusal. If the peer dials this process, both addresses lead here.
void AddressSearch::on_refusal(Contact& contact, const Error& refusal) {
    if (dialled_by_.contains(contact.node)) return;
    const Instant now = host_.env().clock.now();
    const int64_t since = contact.refuses_since.value_or(refusal.limit);
    contact.refuses_since = since;
    if (has_moved_ && refusal.actual > since) return host_.storage_failed(is_second_process(refusal));
    log_.write(now, LogLevel::warning, {"host", "id_in_use"},
               fmt::format("{} refuses this node: {}", contact.link->options().endpoint.to_string(), refusal.detail));
}

void AddressSearch::explain_wait() {
    std::string tried;
    for (const auto& [at, contact] : contacts_) {
        tried += fmt::format("{}{} ({})", tried.empty() ? "" : ", ", at.to_string(),
                             contact.link->up() ? "connected" : error_name(contact.link->last_error().code));
    }
    log_.write(host_.env().clock.now(), LogLevel::warning, {"host", "address_not_recorded"},
               fmt::format("the cluster has not recorded this node at {} yet, so the node dials no recorded address. "
                           "Start the other nodes, and name their present addresses in `[[nodes]]` or `join`. It "
                           "dials: {}",
                           peer_address(options_.own).to_string(), tried.empty() ? "nothing" : tried));
}

}  // namespace quern::replica
