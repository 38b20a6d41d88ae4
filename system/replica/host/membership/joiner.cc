#include "system/replica/host/membership/joiner.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/base/tuning.h"
#include "system/replica/host/membership/known_nodes.h"
#include "system/storage/node_storage.h"
#include "system/storage/superblock_file.h"

namespace quern::replica {

namespace {

// Says what to do about a failure that asking again will not end; null for all others.
const char* advice_on(ErrorCode code) {
    switch (code) {
        case ErrorCode::unauthenticated: return "give this node the secret_file of the other nodes";
        // With TLS this is also how a node of another cluster fails.
        case ErrorCode::certificate_refused:
            return "correct `cluster` or `join`; all nodes need the same `authority`, and `quern certificate node` "
                   "issues a certificate from it";
        case ErrorCode::tls_mismatch: return "either all nodes must have [tls], or none";
        case ErrorCode::protocol_version: return "install the version that the other nodes run";
        case ErrorCode::data_foreign: return "correct `cluster` or `join`";
        default: return nullptr;
    }
}

constexpr const char* advice_on_lost_nodes =
    "if nodes have lost their data, keep every remaining data directory: `quern-disk salvage DIR... --to FOLDER` makes "
    "a backup of them. To create a new, empty cluster, run `quernd --config FILE --new-cluster` on a majority of the "
    "initial members";

Error is_no_founder(NodeId node) {
    return Error(ErrorCode::data_foreign,
                 fmt::format("the cluster is already running, and node {} is not one of its initial members; to add "
                             "this node, replace `node` and `[[nodes]]` with `join`",
                             node.value))
        .with_advice();
}

}  // namespace

Joiner::Joiner(Env& env, HostOptions options, Callback<void()> waits)
    : env_(env), options_(std::move(options)), waits_(std::move(waits)), log_(env.log), timer_(env.timers) {}

void Joiner::start(Done done) {
    done_ = std::move(done);
    storage::read_superblock_file(env_, guard_.wrap([this](const Result<storage::PickedSuperblock>& picked) {
        has_run_ = picked && !picked->watermark.committed.empty();
        on_superblock(picked.map([](const storage::PickedSuperblock& found) { return found.superblock; }));
    }));
}

void Joiner::find_nodes(Done done) {
    done_ = std::move(done);
    ask_others();
}

void Joiner::order_new_cluster() {
    options_.founding = Founding::ordered;
    if (contacts_ == nullptr || !uuid_) return;
    contacts_.reset();
    timer_.cancel();
    joining_ = lacks_majority_ = false;
    ask_others();
}

std::string Joiner::obstacle() const {
    if (contacts_ == nullptr || !uuid_) return {};
    if (lacks_majority_) {
        return fmt::format(
            "this node is empty, and the cluster exists; joining it needs a majority of the metadata group. Start the "
            "nodes that are down; {} once all old nodes are stopped",
            advice_on_lost_nodes);
    }
    if (options_.nodes.empty() || contacts_->view().shows_a_cluster()) return {};
    const std::string reason = obstacle_to_founding();
    if (reason.empty()) return {};
    return fmt::format("node {} is empty and does not create a cluster: {}; {}", options_.self.value, reason,
                       advice_on_lost_nodes);
}

void Joiner::on_superblock(Result<storage::Superblock> found) {
    if (!found && found.error().code != ErrorCode::not_found) return finish(fail(std::move(found.error())));
    if (!found) {
        uuid_ = {env_.entropy.next(), env_.entropy.next() | 1};
        return storage::NodeStorage::format(env_, {0, options_.cluster, uuid_, NodeId{}},
                                            guard_.wrap([this](Result<void> formatted) {
                                                formatted ? ask_others() : finish(fail(std::move(formatted.error())));
                                            }));
    }
    // An attempt with a wrong `cluster` has left this. Without an id the directory holds nothing else.
    if (!found->node && found->cluster != options_.cluster) {
        return env_.disk.remove(storage::superblock_path, guard_.wrap([this](Result<void> removed) {
            removed ? on_superblock(fail(ErrorCode::not_found)) : finish(fail(std::move(removed.error())));
        }));
    }
    if (Result<void> own = check(*found); !own) return finish(fail(std::move(own.error())));
    id_ = found->node;
    if (!id_) uuid_ = found->node_uuid;
    if (!id_) return ask_others();
    KnownNodes::read(env_, has_run_, guard_.wrap([this](KnownNodes::Records known) {
        // If this node was removed meanwhile, nobody dials it. It has to know somebody who tells it so.
        known.empty() && options_.nodes.empty() ? ask_others() : finish(Identity{id_, std::move(known)});
    }));
}

// The superblock's id counts, since a founder may have joined anew. But no founder runs on another one's disk.
Result<void> Joiner::check(const storage::Superblock& found) const {
    const bool listed = std::ranges::count(options_.nodes, found.node, &metadata::NodeRecord::id) > 0;
    if (found.cluster == options_.cluster && (found.node == options_.self || !listed)) return {};
    const auto id_of = [](const ClusterId& cluster) {
        return fmt::format("{:016x}{:016x}", cluster.high, cluster.low);
    };
    const std::string wanted = found.cluster == options_.cluster ? fmt::format("node {}", options_.self.value)
                                                                 : "cluster " + id_of(options_.cluster);
    return fail(ErrorCode::data_foreign, fmt::format("the data directory belongs to node {} of cluster {}, not to {}",
                                                     found.node.value, id_of(found.cluster), wanted));
}

void Joiner::ask_others() {
    began_ = env_.clock.now();
    contacts_ = std::make_unique<Contacts>(env_, options_.cluster, *options_.keys, uuid_, [this] { decide(); });
    if (uuid_) {
        Result<void> listening = contacts_->listen(options_.peer_at, options_.greetings_max);
        if (!listening) return finish(fail(std::move(listening.error())));
    }
    for (const metadata::NodeRecord& node : options_.nodes) {
        if (node.id != options_.self) contacts_->add({node.host, node.peer_port}, true);
    }
    for (const Endpoint& at : options_.join) {
        if ((!uuid_ && !id_) || at != Endpoint{options_.own.host, options_.own.peer_port}) contacts_->add(at, false);
    }
    if (!contacts_->all().empty() && waits_) waits_();
    decide();
}

void Joiner::decide() {
    if (contacts_ == nullptr) return;
    const ClusterView& view = contacts_->view();
    if (Result<void> understood = check_level(contacts_->level(), options_.level_max); !understood) {
        return finish(fail(std::move(understood.error())));
    }
    const auto is_asked = [](const Contacts::Contact& contact) { return contact.answered || contact.failure; };
    if (!uuid_ && (!view.nodes().empty() || (id_ && std::ranges::all_of(contacts_->all(), is_asked)))) {
        return finish(Identity{id_ ? id_ : options_.self, view.node_list()});
    }
    const bool listed = uuid_ && !options_.nodes.empty();
    const metadata::NodeRecord* holder = listed ? view.node(options_.self) : nullptr;
    const bool taken = holder != nullptr && (holder->uuid || holder->state == metadata::NodeStateKind::removed);
    if (taken || (!listed && !view.nodes().empty())) {
        contacts_->add_known(options_.own);
        return join();
    }
    if (listed && view.shows_a_cluster() && (holder == nullptr || !holder->version)) {
        return finish(fail(is_no_founder(options_.self)));
    }
    const bool hindered = listed && !view.shows_a_cluster() && !obstacle_to_founding().empty();
    if (listed && !hindered && may_take_listed_id()) {
        if (!waits_for_members()) return take_id(options_.self, true);
        return timer_.start(began_ + options_.founding_pause, [this] { decide(); });
    }
    if (hindered || std::ranges::any_of(contacts_->all(), &Contacts::Contact::has_data)) ask_again_later();
    if (Result<void> hopeful = check_refusals(hindered); !hopeful) finish(fail(std::move(hopeful.error())));
}

// Returns an empty text if the answers so far allow a new cluster.
std::string Joiner::obstacle_to_founding() const {
    std::vector<std::string> silent;
    for (const Contacts::Contact& contact : contacts_->all()) {
        const std::string address = contact.link->options().endpoint.to_string();
        if (contact.has_data) return fmt::format("the node at {} has data of this cluster. Start its peers", address);
        if (!contact.answered) silent.push_back(address);
    }
    if (options_.founding == Founding::ordered) return {};
    if (options_.founding == Founding::never) {
        return "it has been a member of this one before. Put its data directory back, or start the nodes that have "
               "theirs";
    }
    if (!std::ranges::all_of(contacts_->all(), &Contacts::Contact::founder)) {
        return "`join` says that one exists, though no node there knows it yet. Start those nodes";
    }
    if (silent.empty()) return {};
    return fmt::format("{}{} has not answered, and may hold its data. Start all initial members", silent.front(),
                       silent.size() > 1 ? fmt::format(" (and {} more)", silent.size() - 1) : "");
}

// Those who have answered may create the cluster, or find their leader, and would not tell this node.
void Joiner::ask_again_later() {
    const auto is_there = [](const Contacts::Contact& contact) { return contact.answered || contact.has_data; };
    if (std::ranges::none_of(contacts_->all(), is_there)) return;
    timer_.start_by(env_.clock.now() + env_.tuning.join_answer_timeout, [this] {
        if (contacts_ != nullptr) contacts_->ask_again();
        decide();
    });
}

bool Joiner::may_take_listed_id() const {
    // In a cluster that runs, this node may have forgotten what it knew, so only the others count.
    size_t answers = contacts_->view().shows_a_cluster() ? 0 : 1;
    for (const Contacts::Contact& contact : contacts_->all()) {
        if (!contact.answered && !contact.failure) return false;
        answers += contact.founder && contact.answered ? 1 : 0;
    }
    return answers > options_.nodes.size() / 2;
}

bool Joiner::waits_for_members() const {
    if (contacts_->view().shows_a_cluster() || env_.clock.now() >= began_ + options_.founding_pause) return false;
    if (options_.founding != Founding::ordered) return true;
    return options_.nodes.size() == 1 || !std::ranges::all_of(contacts_->all(), &Contacts::Contact::answered);
}

// Says in the log what this node waits for. Fails if it is refused wherever anybody answers. A founder goes on, since
// the mistake may be the other one's. `explained`: obstacle() says what it waits for.
Result<void> Joiner::check_refusals(bool explained) {
    std::string waits;
    std::optional<Error> refused;
    bool hopeful = false;
    for (const Contacts::Contact& contact : contacts_->all()) {
        hopeful = hopeful || !contact.failure;
        if (!contact.failure) continue;
        const std::string where = contact.link->options().endpoint.to_string() + ": ";
        std::string text = (contact.failure->detail.starts_with(where) ? "" : where) + contact.failure->detail;
        // The refusal is worded for clients. A node has no access key.
        if (text.find("access key") != std::string::npos) text = where + "it refuses this node's secret";
        const char* advice = advice_on(contact.failure->code);
        if (advice != nullptr)
            refused = Error(contact.failure->code, fmt::format("cannot join at {}; {}", text, advice));
        if (waits.empty()) waits = text;
    }
    if (refused && !hopeful && options_.nodes.empty()) return fail(std::move(*refused).with_advice());
    if (refused)
        log_.write(env_.clock.now(), LogLevel::warning, {"join", "join_refused"},
                   std::move(*refused).with_advice().to_string());
    if (refused || explained || waits.empty() || env_.clock.now() < began_ + env_.tuning.join_answer_timeout) return {};
    const char* whom = options_.nodes.empty() ? "a node of the cluster" : "a majority of the listed nodes";
    log_.write(env_.clock.now(), LogLevel::info, {"join", "join_waits"},
               fmt::format("this node is waiting for {} ({})", whom, waits));
    return {};
}

void Joiner::join() {
    if (joining_) return;
    const Contacts::Contact* asked = nullptr;
    const std::vector<Contacts::Contact>& contacts = contacts_->all();
    ++turn_;
    for (size_t i = 0; i < contacts.size(); ++i) {
        const Contacts::Contact& contact = contacts[(turn_ + i) % contacts.size()];
        if (contact.node && (asked == nullptr || contact.node == leader_)) asked = &contact;
    }
    if (asked == nullptr) return;
    joining_ = true;
    metadata::Join join{options_.own};
    join.node.uuid = uuid_;
    metadata::Command command;
    command.operation = std::move(join);
    asked->link->request(wire::FrameKind::query, wire::encode(wire::Query(wire::Change{std::move(command)})),
                         env_.clock.now() + env_.tuning.join_answer_timeout,
                         guard_.wrap([this](const Result<wire::Frame>& frame) { on_join_answer(frame); }));
}

void Joiner::on_join_answer(const Result<wire::Frame>& frame) {
    if (contacts_ == nullptr) return;
    const Result<wire::QueryReply> reply = frame ? wire::decode_query_reply(*frame) : fail(frame.error());
    if (const auto* answer = reply ? std::get_if<wire::ChangeAnswer>(&reply->answer) : nullptr) {
        if (const auto* record = std::get_if<metadata::NodeRecord>(&answer->reply.result)) {
            env_.log.write(LogLevel::info, {"join", "joined", {.node = record->id.value}},
                           fmt::format("this node has joined as node {}", record->id.value));
            return take_id(record->id, false);
        }
        const auto* error = std::get_if<Error>(&answer->reply.result);
        if (error != nullptr && error->code != ErrorCode::unavailable) return finish(fail(Error(*error).with_advice()));
    }
    const Error error = reply ? reply->error : reply.error();
    const bool patient = env_.clock.now() < began_ + env_.tuning.address_taken_patience;
    if (error.code == ErrorCode::unsupported_operation || (error.code == ErrorCode::already_exists && !patient)) {
        return finish(fail(Error(error).with_advice()));
    }
    leader_ = reply ? reply->leader : NodeId{};
    lacks_majority_ = error.code != ErrorCode::already_exists;
    // The leader may be at an address that nobody has named yet, or behind a connection that only seems to be open.
    if (!patient) contacts_->ask_again();
    if (error.code == ErrorCode::already_exists) {
        log_.write(env_.clock.now(), LogLevel::warning, {"join", "id_in_use"},
                   "this node is waiting, in case the other one has just stopped: " + error.detail);
    } else if (!patient && !leader_) {
        log_.write(env_.clock.now(), LogLevel::info, {"join", "no_catalogue_leader"},
                   "group 0 has no leader: " + error.to_string());
    }
    timer_.start(env_.clock.now() + env_.tuning.join_retry_pause, [this] {
        joining_ = false;
        decide();
    });
}

void Joiner::take_id(NodeId node, bool founder) {
    KnownNodes::Records known = contacts_->view().node_list();
    contacts_.reset();
    storage::NodeStorage::set_identity(
        env_, node, founder, guard_.wrap([this, node, known = std::move(known)](Result<void> written) mutable {
            written ? finish(Identity{node, std::move(known)}) : finish(fail(std::move(written.error())));
        }));
}

void Joiner::finish(Result<Identity> identity) {
    contacts_.reset();
    timer_.cancel();
    env_.loop.post(guard_.wrap(
        [this, identity = std::move(identity)]() mutable { std::exchange(done_, nullptr)(std::move(identity)); }));
}

}  // namespace quern::replica
