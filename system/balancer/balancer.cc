#include "system/balancer/balancer.h"

#include <deque>
#include <map>
#include <set>

#include "system/balancer/catalogue_client.h"
#include "system/balancer/local_access.h"
#include "system/balancer/routers.h"
#include "system/balancer/routing/leader_table.h"
#include "system/balancer/session.h"
#include "system/balancer/tasks/couriers.h"
#include "system/balancer/tasks/janitor.h"
#include "system/balancer/tasks/mover.h"
#include "system/balancer/tasks/resealer.h"
#include "system/balancer/telemetry/audit.h"
#include "system/balancer/telemetry/request_meter.h"
#include "system/balancer/telemetry/tracer.h"
#include "system/base/development_key.h"
#include "system/base/planted/planted_bug.h"
#include "system/base/secret_text.h"
#include "system/base/tuning.h"
#include "system/base/wipe.h"
#include "system/link/acceptor.h"
#include "system/metadata/secret_box.h"

namespace quern::balancer {

namespace {

using SecretDone = Callback<void(Result<link::Secrets>)>;
using FoundKey = Result<std::optional<KeyOwner>>;

}  // namespace

class Balancer::Impl final : public link::AcceptorHandler, public SessionOwner, public LocalAccess {
public:
    Impl(Env& env, Options options, LocalStorage* local)
        : env_(env),
          options_(std::move(options)),
          stores_(local != nullptr),
          upstreams_(env, options_, local),
          leaders_(upstreams_),
          leader_wait_(env),
          budget_({options_.memory_bytes, options_.connections_max, options_.polls_max}, env.tuning),
          turns_(env, options_.users ? *options_.users : own_users_, env.tuning.frames_after_wait),
          meter_(env.metrics),
          context_{env,    options_, upstreams_, leaders_, leader_wait_, catalogue_, load_,   budget_,
                   turns_, meter_,   audit_,     mover_,   couriers_,    tracer_,    routers_},
          catalogue_(context_),
          audit_(env, options_, catalogue_),
          tracer_(env, options_, catalogue_),
          mover_(context_),
          couriers_(context_),
          janitor_(context_),
          resealer_(context_),
          acceptor_(env, acceptor_options(), *this),
          drain_timer_(env.timers),
          progress_timer_(env.timers) {
        upstreams_.watch_leading([this](NodeId node, const wire::Leading& news) { lead_began(node, news); });
    }

    Result<void> start();
    void drain(Duration limit, Callback<void()> done);
    void keys_changed(bool fewer);
    void set_seeds(std::vector<metadata::NodeRecord> seeds);
    const Endpoint& endpoint() const { return endpoint_; }
    Stats stats() const;
    const metadata::MetadataCache& cache() const { return catalogue_.cache(); }
    bool connected(NodeId node) const { return upstreams_.connected(node); }
    void check_invariants() const;
    void list_work(OpenWork& work) const;

private:
    // Takes the logins that come from within the process.
    struct LocalLogins final : link::AcceptorHandler {
        explicit LocalLogins(Impl& of) : impl(of) {}
        wire::HelloReply greeting() override { return impl.greeting(); }
        void find_secret(const std::string& name, const std::string& address, SecretDone done) override {
            impl.find_secret(name, address, std::move(done));
        }
        void on_session(std::unique_ptr<link::FrameConnection> connection, const std::string& name) override {
            impl.begin_session(std::move(connection), name, true);
        }
        Impl& impl;
    };

    link::Acceptor::Options acceptor_options() const;
    wire::HelloReply greeting() override;
    void find_secret(const std::string& name, const std::string& address, SecretDone done) override;
    void on_session(std::unique_ptr<link::FrameConnection> connection, const std::string& name) override {
        begin_session(std::move(connection), name, false);
    }
    void begin_session(std::unique_ptr<link::FrameConnection> connection, const std::string& name, bool prepaid);
    void on_refused(const std::string& name, const Endpoint& from) override { audit_.login_refused(name, from); }
    std::vector<std::string> balancers_for(const Endpoint& from) override {
        return catalogue_.announcer().others_for(from);
    }
    void session_ended(Session& session) override;
    void find_key(const std::string& key_id, const std::string& address, Callback<void(FoundKey)> done) override;
    bool key_unchanged(const std::string& key_id, CatalogueVersion version) override;
    void accept(std::unique_ptr<Connection> connection) override {
        if (!draining_) local_acceptor_.accepted(std::move(connection));
    }
    Budget& budget() override { return budget_; }
    UserTurns& turns() override { return turns_; }
    ClusterTime time_of_day() const override { return catalogue_.time_of_day(); }
    int64_t time_lead_ms() const override { return catalogue_.time_lead_ms(); }
    uint32_t level() const override { return catalogue_.level(); }
    std::optional<KeyOwner> owner_of(const std::string& key_id, const metadata::UserRecord* user) const;
    void lead_began(NodeId node, const wire::Leading& news);
    void end_polls();
    void check_drained();
    void check_progress(uint64_t last);
    void clear_up();

    Env& env_;
    Options options_;
    const bool stores_;  // the process is a storage node, too
    Load load_;
    Upstreams upstreams_;
    LeaderTable leaders_;
    LeaderWait leader_wait_;
    Budget budget_;
    RateShares<std::string> lookups_{env_.tuning.key_lookups_per_second_max};  // by address
    RecentUsers own_users_;
    UserTurns turns_;
    RequestMeter meter_;
    Routers routers_;
    Context context_;  // refers to the next five members, which are made after it
    CatalogueClient catalogue_;
    Audit audit_;
    Tracer tracer_;
    Mover mover_;
    Couriers couriers_;
    Janitor janitor_;
    Resealer resealer_;
    std::map<uint64_t, std::unique_ptr<Session>> sessions_;  // by number
    std::deque<std::unique_ptr<Session>> sessions_ended_;    // they wait for clear_up()
    uint64_t last_session_ = 0;
    link::Acceptor acceptor_;
    LocalLogins local_logins_{*this};
    link::Acceptor local_acceptor_{env_, acceptor_options(), local_logins_};  // it does not listen
    Endpoint endpoint_;
    bool draining_ = false;
    uint64_t polls_ended_ = 0;  // all polls of sessions up to this one have ended, since the balancer drains
    Callback<void()> drained_;
    OwnedTimer drain_timer_;
    OwnedTimer progress_timer_;
    LifeGuard guard_;
};

link::Acceptor::Options Balancer::Impl::acceptor_options() const {
    link::Acceptor::Options options;
    options.at = options_.client_at;
    options.port = wire::Port::client;
    options.greetings_max = options_.greetings_max;
    return options;
}

void Balancer::Impl::set_seeds(std::vector<metadata::NodeRecord> seeds) {
    if (!catalogue_.cache().nodes().empty()) return;
    options_.seeds = std::move(seeds);
    std::map<NodeId, metadata::NodeRecord> nodes;
    for (const metadata::NodeRecord& seed : options_.seeds) nodes[seed.id] = seed;
    upstreams_.set_nodes(nodes);
}

Result<void> Balancer::Impl::start() {
    set_seeds(options_.seeds);
    Result<void> listening = acceptor_.start();
    if (!listening) return listening;
    endpoint_ = acceptor_.local();
    catalogue_.announcer().start(options_, endpoint_, stores_);
    catalogue_.start();
    janitor_.start();
    resealer_.start();
    progress_timer_.start(env_.clock.now() + env_.tuning.progress_interval, [this] { check_progress(0); });
    return {};
}

void Balancer::Impl::keys_changed(bool fewer) {
    upstreams_.keys_changed(fewer);
    resealer_.start();
}

// --- connections --------------------------------------------------------------------------------------

wire::HelloReply Balancer::Impl::greeting() {
    wire::HelloReply hello;
    hello.cluster = options_.cluster;
    hello.time = catalogue_.time();
    hello.node = options_.self;
    return hello;
}

void Balancer::Impl::find_secret(const std::string& name, const std::string& address, SecretDone done) {
    find_key(name, address, [run = std::move(done)](FoundKey found) mutable {
        if (!found) return run(fail(std::move(found.error())));
        link::Secrets secrets;
        if (*found) {
            secrets = accepted_secrets(as_text((*found)->secret));
            wipe((*found)->secret);
        }
        run(std::move(secrets));
    });
}

// A key that is not known here costs a read of the catalogue, even if somebody invented it.
void Balancer::Impl::find_key(const std::string& key_id, const std::string& address, Callback<void(FoundKey)> done) {
    // Of an IPv6 address only the first half is known here, which does not show that it is ::1.
    if (key_id == development_key::id && !is_loopback(address)) return done(std::nullopt);
    const metadata::UserRecord* user = nullptr;
    const Instant now = env_.clock.now();
    const metadata::Lookup lookup = catalogue_.cache().find_user_by_key(key_id, now, &user);
    if (lookup != metadata::Lookup::unknown) return done(owner_of(key_id, user));
    if (key_id.size() > limits::access_key_id_bytes_max) return done(std::nullopt);
    // Keys that were seen before do not count, so that all clients may come back at once.
    if (catalogue_.cache().last_known_user(key_id) == nullptr && lookups_.refuse(address, now)) {
        return done(fail(ErrorCode::overloaded,
                         "too many logins from this address with keys that this balancer has not cached"));
    }
    catalogue_.fetch_user(
        Asker(address), key_id, now + env_.tuning.secret_patience,
        [this, key_id, run = std::move(done)](Result<FoundUser> found) mutable {
            if (!found) return run(fail(std::move(found.error())));
            // A catalogue without users cannot prove that a key is wrong.
            if (!found->version) {
                return run(fail(ErrorCode::unavailable, "the cluster is still being created and has no users yet"));
            }
            run(owner_of(key_id, found->record ? &*found->record : nullptr));
        });
}

bool Balancer::Impl::key_unchanged(const std::string& key_id, CatalogueVersion version) {
    const metadata::UserRecord* user = nullptr;
    const metadata::Lookup lookup = catalogue_.cache().find_user_by_key(key_id, env_.clock.now(), &user);
    return lookup == metadata::Lookup::found && user->version == version;
}

std::optional<KeyOwner> Balancer::Impl::owner_of(const std::string& key_id, const metadata::UserRecord* user) const {
    if (user == nullptr) return {};
    for (const metadata::AccessKey& key : user->keys) {
        if (key.id != key_id) continue;
        Result<std::string> secret = metadata::unseal_secret(*options_.keys, key.id, key.secret_sealed.span());
        if (!secret) {
            env_.log.write(LogLevel::error, {"balancer", "secret_unreadable"},
                           "the secret of an access key cannot be read: " + secret.error().detail);
            return {};
        }
        KeyOwner owner{user->id,         user->name,    user->account,
                       weight_of(*user), user->version, {secret->begin(), secret->end()}};
        metadata::wipe(*secret);
        return owner;
    }
    return {};
}

void Balancer::Impl::begin_session(std::unique_ptr<link::FrameConnection> connection, const std::string& name,
                                   bool prepaid) {
    Identity identity(name, catalogue_.cache().last_known_user(name), *options_.keys);
    identity.tenant.prepaid = prepaid;
    const uint64_t number = ++last_session_;
    Session& session = *sessions_
                            .emplace(number, std::make_unique<Session>(context_, *this, number, std::move(connection),
                                                                       std::move(identity)))
                            .first->second;
    if (draining_) return session.end(Error(ErrorCode::shutting_down, "this balancer is stopping"));
    session.start();
}

// Removes an ended session. This may be called from inside the session, so it is destroyed later, from the loop.
void Balancer::Impl::session_ended(Session& session) {
    auto found = sessions_.extract(session.number());
    QUERN_ASSERT(!found.empty());
    if (sessions_ended_.empty()) env_.loop.post(guard_.wrap([this] { clear_up(); }));
    sessions_ended_.push_back(std::move(found.mapped()));
    check_drained();
}

// Withdraws the requests of ended sessions, some in each turn of the loop. Many clients may go at once, and each may
// have thousands of requests under way.
void Balancer::Impl::clear_up() {
    for (size_t n = 0; (n < env_.tuning.requests_withdrawn_per_turn || PLANTED(leavers_cleared_in_one_turn)) &&
                       !sessions_ended_.empty();
         ++n) {
        if (!sessions_ended_.front()->withdraw_one()) sessions_ended_.pop_front();
    }
    if (!sessions_ended_.empty()) env_.loop.post(guard_.wrap([this] { clear_up(); }));
}

// Checks the sessions after `last`, some in each turn of the loop: there may be thousands, and ending one is work.
void Balancer::Impl::check_progress(uint64_t last) {
    for (size_t n = 0; n < env_.tuning.sessions_checked_per_turn; ++n) {
        const auto next = sessions_.upper_bound(last);
        if (next == sessions_.end()) {
            progress_timer_.start(env_.clock.now() + env_.tuning.progress_interval, [this] { check_progress(0); });
            return;
        }
        last = next->first;
        next->second->check_progress();  // it may end, and others with it
    }
    env_.loop.post(guard_.wrap([this, last] { check_progress(last); }));
}

// --- drain --------------------------------------------------------------------------------------------

void Balancer::Impl::drain(Duration limit, Callback<void()> done) {
    drained_ = std::move(done);
    draining_ = true;
    acceptor_.stop();
    if (catalogue_.announcer().leave()) catalogue_.hurry();
    drain_timer_.start(env_.clock.now() + limit, [this] {
        while (!sessions_.empty()) {
            sessions_.begin()->second->end(Error(ErrorCode::shutting_down, "this balancer is stopping"));
        }
    });
    std::vector<Session*> sessions;
    for (const auto& [number, session] : sessions_) sessions.push_back(session.get());
    for (Session* session : sessions) session->drain();
    end_polls();
    check_drained();
}

void Balancer::Impl::lead_began(NodeId node, const wire::Leading& news) {
    std::set<NodeId> doubtful;
    for (const auto& [group, term] : news.groups) {
        if (const NodeId before = leaders_.began(group, node, term)) doubtful.insert(before);
        leader_wait_.wake(group);
    }
    for (const NodeId before : doubtful) upstreams_.probe(before);
    upstreams_.probe_silent();
}

void Balancer::Impl::end_polls() {
    QUERN_ASSERT(draining_);
    for (size_t n = 0; n < env_.tuning.polls_ended_per_turn; ++n) {
        const auto next = sessions_.upper_bound(polls_ended_);
        if (next == sessions_.end()) return;
        const uint64_t number = next->first;
        if (!next->second->end_next_poll()) polls_ended_ = number;
    }
    env_.loop.post(guard_.wrap([this] { end_polls(); }));
}

void Balancer::Impl::check_drained() {
    if (!draining_ || !sessions_.empty() || !drained_) return;
    drain_timer_.cancel();
    audit_.stop();
    env_.loop.post(guard_.wrap([run = std::move(drained_)]() mutable { run(); }));
    drained_ = nullptr;
}

Stats Balancer::Impl::stats() const {
    Stats stats;
    stats.sessions = sessions_.size();
    stats.requests = load_.requests;
    stats.inflight = load_.inflight;
    stats.parked = budget_.polls();
    stats.memory_bytes = budget_.memory_bytes();
    stats.retries = load_.retries;
    stats.level = catalogue_.level();
    stats.busy = catalogue_.announcer().busy();
    stats.catalogue_fresh = catalogue_.fresh();
    for (const NodeId node : upstreams_.nodes()) stats.nodes_unconnected += upstreams_.connected(node) ? 0 : 1;
    return stats;
}

void Balancer::Impl::check_invariants() const {
    const auto prepaid = std::ranges::count_if(sessions_, [](const auto& one) { return one.second->prepaid(); });
    QUERN_ASSERT(sessions_.size() - prepaid <= options_.connections_max);
    QUERN_ASSERT(acceptor_.greetings() <= options_.greetings_max);
    QUERN_ASSERT(budget_.polls() <= options_.polls_max);
    for (const auto& [number, session] : sessions_) session->check_invariants();
    upstreams_.check_invariants();
}

void Balancer::Impl::list_work(OpenWork& work) const {
    work.add("ended sessions of clients", sessions_ended_.size());
    for (const auto& [number, session] : sessions_) session->list_work(work);
    acceptor_.list_work(work);
    local_acceptor_.list_work(work);
    upstreams_.list_work(work);
    leader_wait_.list_work(work);
    budget_.list_work(work);
    catalogue_.list_work(work);
    mover_.list_work(work);
    couriers_.list_work(work);
    janitor_.list_work(work);
}

// ------------------------------------------------------------------------------------------------------

Balancer::Balancer(Env& env, Options options, LocalStorage* local)
    : impl_(std::make_unique<Impl>(env, std::move(options), local)) {}
Balancer::~Balancer() = default;
Result<void> Balancer::start() { return impl_->start(); }
void Balancer::drain(Duration limit, Callback<void()> done) { impl_->drain(limit, std::move(done)); }
void Balancer::set_seeds(std::vector<metadata::NodeRecord> seeds) { impl_->set_seeds(std::move(seeds)); }
void Balancer::keys_changed(bool fewer) { impl_->keys_changed(fewer); }
const Endpoint& Balancer::client_endpoint() const { return impl_->endpoint(); }
LocalAccess& Balancer::access() { return *impl_; }
Stats Balancer::stats() const { return impl_->stats(); }
bool Balancer::connected(NodeId node) const { return impl_->connected(node); }
const metadata::MetadataCache& Balancer::cache() const { return impl_->cache(); }
void Balancer::check_invariants() const { impl_->check_invariants(); }
void Balancer::list_work(OpenWork& work) const { impl_->list_work(work); }

}  // namespace quern::balancer
