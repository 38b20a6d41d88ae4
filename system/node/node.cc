#include "system/node/node.h"

#include <fmt/format.h>

#include "system/balancer/balancer.h"
#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"
#include "system/console/door.h"
#include "system/door/door.h"
#include "system/door/local_client.h"
#include "system/link/node_name.h"
#include "system/metadata/held_expiry.h"
#include "system/metadata/secret_box.h"
#include "system/metadata/validate.h"
#include "system/node/admin_reset.h"
#include "system/node/node_pages.h"
#include "system/node/sealed_secrets.h"
#include "system/node/waiting_port.h"
#include "system/replica/host/membership/joiner.h"
#include "system/replica/host/membership/membership.h"
#include "system/replica/host/monitor/reporter.h"
#include "system/replica/host/peer_requests.h"

namespace quern::node {

// Connects the balancer with the storage role of the same process.
class Node::Local final : public balancer::LocalStorage {
public:
    explicit Local(replica::ReplicaHost& host) : host_(host) {}
    balancer::LocalRequest forward(wire::Forward request, Callback<void(wire::Encoded)> done) override {
        return host_.requests().forward(request, std::move(done));
    }
    void query(wire::Query query, Callback<void(wire::QueryReply)> done) override {
        host_.requests().query(std::move(query), std::move(done));
    }
    balancer::LocalRequest relay(wire::Relay relay, Callback<void(Result<wire::Frame>)> done) override {
        return host_.requests().relay(std::move(relay), std::move(done));
    }
    void cancel(balancer::LocalRequest request) override { host_.requests().cancel(request); }
    void watch_leading(Callback<void(const wire::Leading&)> told) override { host_.watch_leading(std::move(told)); }

private:
    replica::ReplicaHost& host_;
};

namespace {

Failure wrong(std::string what) { return fail(ErrorCode::invalid_argument, std::move(what)); }

Result<void> validate_secrets(const std::vector<std::vector<uint8_t>>& secrets) {
    if (secrets.empty() || secrets.size() > ClusterKeys::secrets_max) {
        return wrong(fmt::format("cluster secret: 1 to {} may be active at a time, but there are {}",
                                 ClusterKeys::secrets_max, secrets.size()));
    }
    for (const std::vector<uint8_t>& secret : secrets) {
        if (secret.size() == ClusterKeys::secret_bytes) continue;
        return wrong(
            fmt::format("cluster secret: must be {} bytes, but has {}", ClusterKeys::secret_bytes, secret.size()));
    }
    return {};
}

// Returns the record of a node that joins, or that of a founder in the list.
metadata::NodeRecord own_record(const Config& config) {
    metadata::NodeRecord own;
    own.host = config.advertised_host.empty() ? config.peer_at.host : config.advertised_host;
    own.peer_port = config.peer_at.port;
    own.client_port = config.role == Role::all ? config.client_at.port : 0;
    const auto listed = std::ranges::find(config.nodes, config.self, &metadata::NodeRecord::id);
    if (listed != config.nodes.end()) own = *listed;
    own.id = {};
    own.zone = config.zone;
    own.certificate = config.self ? config.self : config.certificate;
    return own;
}

Result<void> validate_joining(const Config& config) {
    if (config.join.empty())
        return wrong("nodes: list the initial nodes of a new cluster, or name a running node in join");
    if (config.role == Role::balancer) return {};
    if (config.self) return wrong("node: a joining node gets its id from the cluster; remove this field");
    const metadata::NodeRecord own = own_record(config);
    if (own.host == "0.0.0.0" || own.host == "::" || own.host == "[::]") {
        return wrong("advertise: other nodes cannot connect to " + own.host +
                     "; set the name or address at which they can reach this node");
    }
    if (Result<void> valid = metadata::validate_host(own.host); !valid)
        return wrong("advertise: " + valid.error().detail);
    return own.peer_port != 0 ? Result<void>() : wrong("peer: a node that joins needs a fixed port");
}

Result<void> validate_list(const Config& config) {
    if (!config.self) return wrong("node id: must be 1 or more");
    bool self_listed = false;
    for (size_t i = 0; i < config.nodes.size(); ++i) {
        self_listed = self_listed || config.nodes[i].id == config.self;
        if (i > 0 && config.nodes[i].id <= config.nodes[i - 1].id)
            return wrong("nodes: must be listed in ascending order of id");
    }
    if (config.role == Role::balancer || self_listed) return {};
    return wrong(fmt::format("nodes: node {} itself is not in the list", config.self.value));
}

}  // namespace

Result<void> validate_sqs_url(const Config& config) {
    if (config.sqs_url.empty()) return {};
    if (!config.sqs_at && config.role != Role::storage) return wrong("requires `sqs`, the address to listen on");
    const Result<http::PublicUrl> url = http::PublicUrl::parse(config.sqs_url);
    return url ? Result<void>() : fail(url.error());
}

Result<void> validate(const Config& config) {
    if (!config.cluster) return wrong("cluster id: missing");
    if (Result<void> secrets = validate_secrets(config.cluster_secrets); !secrets) return secrets;
    if (Result<void> nodes = config.nodes.empty() ? validate_joining(config) : validate_list(config); !nodes)
        return nodes;
    if (Result<void> zone = metadata::validate_zone(config.zone); !zone) return wrong("zone: " + zone.error().detail);
    if (config.data_groups == 0 || config.data_groups > data_groups_max) {
        return wrong(fmt::format("data groups: must be 1 to {}, but is {}", data_groups_max, config.data_groups));
    }
    if (config.sqs_at && config.role == Role::storage) return wrong("sqs: requires the role all or balancer");
    if (Result<void> region = metadata::validate_region(config.sqs_region); !region && !config.sqs_region.empty()) {
        return wrong("sqs_region: " + region.error().detail);
    }
    if (Result<void> url = validate_sqs_url(config); !url) return wrong("sqs_url: " + url.error().detail);
    if (config.replication == 0) return wrong("replication: must be 1 or more");
    if (config.heartbeat_interval >= config.election_timeout) {
        return wrong(fmt::format("heartbeat_interval_ms: must be less than election_timeout_ms, which is {}, but is {}",
                                 config.election_timeout.to_milliseconds(),
                                 config.heartbeat_interval.to_milliseconds()));
    }
    if (config.nodes.empty()) return {};  // only a founder makes the administrator
    // Whoever observes a login can try secrets offline, so a short one would be found.
    if (config.admin_secret.size() < limits::secret_bytes_min ||
        config.admin_secret.size() > limits::secret_bytes_max) {
        return wrong(fmt::format("admin secret: must be {} to {} bytes, but has {}", limits::secret_bytes_min,
                                 limits::secret_bytes_max, config.admin_secret.size()));
    }
    return {};
}

std::string certificate_name(const Config& config) {
    return link::certificate_name(config.cluster, config.self ? config.self : config.certificate);
}

NodeId certified_node(const Config& config, const std::vector<std::string>& names) {
    return link::certified_node(names, certificate_name(config));
}

namespace {

metadata::UserRecord first_user(Env& env, const Config& config, const ClusterKeys& keys) {
    metadata::UserRecord user;
    user.id = config.admin_id;
    user.name = "admin";
    user.account = config.admin_account;
    metadata::AccessKey key;
    key.id = config.admin_key_id;
    const metadata::Nonce nonce = metadata::generate_nonce([&env] { return env.entropy.next(); });
    Result<Buffer> sealed = metadata::seal_secret(keys.current().key_encryption, nonce, key.id, config.admin_secret);
    QUERN_ASSERT(sealed.has_value());  // validate() checked the secret's length
    key.secret_sealed = std::move(*sealed);
    user.keys.push_back(std::move(key));
    user.grants.push_back({metadata::Effect::allow, metadata::all_actions, ""});
    return user;
}

// Returns how many connections are allowed: at most one in `parts` of the descriptors that the process may open.
size_t connections(const Config& config, size_t wanted, uint64_t parts) {
    if (config.descriptors_max == 0) return wanted;
    return static_cast<size_t>(std::min<uint64_t>(wanted, config.descriptors_max / parts));
}
size_t greetings(const Env& env, const Config& config) { return connections(config, env.tuning.greetings_max, 16); }

replica::HostOptions host_options(Env& env, const Config& config, const ClusterKeys& keys) {
    replica::HostOptions options;
    options.cluster = config.cluster;
    options.self = config.self;
    options.peer_at = config.peer_at;
    options.keys = &keys;
    options.nodes = config.nodes;
    options.join = config.join;
    options.data_groups = config.data_groups;
    options.replication = config.replication;
    options.own = own_record(config);
    options.founding_pause = config.founding_pause;
    options.founding = config.founding;
    options.hold_expiry = config.hold_expiry;
    options.level_max = config.level_max;
    options.first_level = config.first_level;
    options.first_balance = config.first_balance;
    if (!config.nodes.empty()) options.first_user = first_user(env, config, keys);
    options.election_timeout = config.election_timeout;
    options.heartbeat_interval = config.heartbeat_interval;
    options.ping_interval = config.ping_interval;
    options.snapshot_entries = config.snapshot_entries;
    options.storage = config.storage;
    options.scrub = config.scrub;
    options.tables = config.tables;
    options.message_memory_bytes = config.message_memory_bytes;
    options.observer = config.observer;
    options.greetings_max = greetings(env, config);
    return options;
}

}  // namespace

Node::Node(Env& env, Config config, Callback<void(const Error&)> fatal)
    : env_(env), config_(std::move(config)), fatal_(std::move(fatal)), drain_timer_(env.timers) {}

Node::~Node() {
    admin_.reset();
    console_.reset();
    door_.reset();
    balancer_.reset();  // first, since its calls into the host must end
    host_.reset();
}

void Node::start(Callback<void(Result<void>)> ready, Callback<void()> waits) {
    Result<void> valid = validate(config_);
    if (valid) valid = start_admin();
    if (!valid) {
        env_.loop.post(guard_.wrap([ready = std::move(ready), valid]() mutable { ready(valid); }));
        return;
    }
    keys_ = std::make_unique<ClusterKeys>(config_.cluster_secrets, PLANTED(secrets_under_own_key)
                                                                       ? fmt::format("of {}", config_.self.value)
                                                                       : "key-encryption");
    auto running = [this, ready = std::move(ready)](Result<void> started) mutable {
        started_ = started.has_value();
        ready(std::move(started));
    };
    replica::HostOptions options = host_options(env_, config_, *keys_);
    options.audit = [this](const replica::UserChange& change) { audit_admin_reset(env_, config_.audit, id(), change); };
    const bool stores = config_.role != Role::balancer;
    if (!stores && config_.join.empty()) return start_roles(std::move(options), std::move(running));
    joiner_ = std::make_unique<replica::Joiner>(env_, options, std::move(waits));
    auto known = [this, options, running = std::move(running)](Result<replica::Joiner::Identity> identity) mutable {
        joiner_.reset();
        waiting_port_.reset();
        if (!identity) return running(fail(std::move(identity.error())));
        options.self = identity->node;
        options.known = std::move(identity->known);
        // A node that joined with a certificate keeps that number in its name, also once TLS is switched off.
        const auto own = std::ranges::find(options.known, options.self, &metadata::NodeRecord::id);
        if (!options.own.certificate && own != options.known.end()) options.own.certificate = own->certificate;
        start_roles(std::move(options), std::move(running));
    };
    stores ? joiner_->start(std::move(known)) : joiner_->find_nodes(std::move(known));
}

void Node::order_new_cluster() {
    if (joiner_ != nullptr) joiner_->order_new_cluster();
}

void Node::explain_wait() {
    const std::string reason = joiner_ != nullptr ? joiner_->obstacle() : std::string();
    if (std::exchange(explained_, reason) == reason) return;
    if (reason.empty()) return waiting_port_.reset();
    env_.log.write(LogLevel::warning, {"join", "no_cluster_found"}, reason);
    // A node that only joins may share its client port with nodes that work.
    if (config_.role != Role::all || config_.nodes.empty()) return;
    if (waiting_port_ == nullptr) {
        const link::Acceptor::Options port{config_.client_at, wire::Port::client, greetings(env_, config_)};
        waiting_port_ = std::make_unique<WaitingPort>(env_, port, config_.cluster);
        // If the port is taken, the balancer will report that.
        if (!waiting_port_->open()) return waiting_port_.reset();
    }
    waiting_port_->set_reason(reason);
}

void Node::start_roles(replica::HostOptions options, Callback<void(Result<void>)> ready) {
    if (config_.role == Role::balancer) {
        // No storage node has so high an id.
        if (!options.self) options.self = NodeId(static_cast<uint32_t>(env_.entropy.next()) | 1u << 31);
        return start_balancer(options, std::move(ready));
    }
    options.nodes_changed = [this] {
        if (balancer_ != nullptr) balancer_->set_seeds(host_->membership().addresses());
    };
    host_ = std::make_unique<replica::ReplicaHost>(env_, options, [this](const Error& error) {
        if (PLANTED(broken_disk_not_told)) return;
        fatal_(error);
    });
    local_ = std::make_unique<Local>(*host_);
    host_->start(guard_.wrap([this, options, ready = std::move(ready)](Result<void> started) mutable {
        if (!started || config_.role == Role::storage) return ready(std::move(started));
        start_balancer(options, std::move(ready));
    }));
}

Result<void> Node::replace_secrets(std::vector<std::vector<uint8_t>> secrets) {
    Result<void> valid = validate_secrets(secrets);
    if (!valid || keys_ == nullptr) return valid;
    // Users' secrets are encrypted with one of the cluster's secrets. Without that one nobody could log in any more.
    const std::vector<std::vector<uint8_t>>& old = config_.cluster_secrets;
    if (std::none_of(old.begin(), old.end(), [&](const auto& secret) {
            return std::find(secrets.begin(), secrets.end(), secret) != secrets.end();
        })) {
        return wrong(
            "cluster secret: none of the secrets in use is in the new list; first add the new one as a second line");
    }
    const bool fewer = std::any_of(old.begin(), old.end(), [&](const auto& secret) {
        return std::find(secrets.begin(), secrets.end(), secret) == secrets.end();
    });
    if (fewer && host_ != nullptr) {
        Result<void> opens = check_seals(host_->catalogue(), *keys_, secrets, env_.tuning.sealed_users_checked_at_once);
        if (!opens) return opens;
    }
    keys_->replace(secrets);
    config_.cluster_secrets = std::move(secrets);
    if (host_ != nullptr) host_->keys_changed(fewer);
    if (balancer_ != nullptr) balancer_->keys_changed(fewer);
    return {};
}

// Starts the admin endpoint, which answers from now on, so that recovery can be watched.
Result<void> Node::start_admin() {
    if (!config_.admin_at) return {};
    pages_ = std::make_unique<NodePages>(env_, *this);
    http::Port::Options options = console::port_options(*config_.admin_at);
    options.limits.idle_time = config_.http_idle_time;
    options.trusted_proxies = config_.trusted_proxies;
    admin_ = std::make_unique<http::Port>(env_, std::move(options), *pages_);
    return admin_->start();
}

void Node::start_balancer(const replica::HostOptions& own, Callback<void(Result<void>)> ready) {
    balancer::Options options;
    options.client_at = config_.client_at;
    options.announce = config_.announce;
    options.notes_key_uses = config_.notes_key_uses;
    options.names_askers = config_.names_askers;
    options.region = config_.sqs_region;
    options.signing_cert_url = config_.sns_signing_cert_url;
    options.publish_waits = config_.emulator;
    options.compared_settings = config_.compared_settings;
    options.advertised_host = own.own.host;
    options.self = own.self;
    options.certificate = own.own.certificate;
    options.cluster = config_.cluster;
    options.keys = keys_.get();
    options.seeds = host_ != nullptr ? host_->membership().addresses() : own.nodes;
    // Of two seeds with one id the later counts.
    if (host_ == nullptr) options.seeds.insert(options.seeds.end(), own.known.begin(), own.known.end());
    options.audit = config_.audit;
    options.spans = config_.spans;
    options.audit_level = config_.audit_level;
    options.memory_bytes = config_.client_memory_bytes;
    options.connections_max = connections(config_, config_.tables.connections_max, 2);
    options.polls_max = config_.tables.polls_max;
    options.greetings_max = greetings(env_, config_);
    if (host_ != nullptr) {
        options.self_uuid = host_->node_storage()->superblock().node_uuid;
        options.users = &host_->recent_users();
    }
    balancer_ = std::make_unique<balancer::Balancer>(env_, std::move(options), local_.get());
    env_.loop.post(guard_.wrap([this, ready = std::move(ready)]() mutable {
        const Result<void> started = balancer_->start();
        if (started && admin_ != nullptr) start_console();
        ready(started && !config_.sqs_deferred ? start_door() : started);
    }));
}

void Node::start_console() {
    console::Door::Options options;
    options.open_client = [this](client::Options login, const http::Visitor& visitor) {
        return door::make_local_client(env_, balancer_->access(), visitor, std::move(login));
    };
    options.place = host_ != nullptr ? fmt::format("node {}", id().value) : "a balancer";
    options.files = config_.console_files;
    options.own_sentence = [this] {
        if (!storing()) return std::string();
        const std::vector<metadata::Problem> problems = metadata::find_problems(host_->reporter().survey());
        return problems.empty() ? std::string()
                                : fmt::format("{} Reported by node {}.", problems.front().text, id().value);
    };
    console_ = std::make_unique<console::Door>(env_, std::move(options));
}

http::Pages* Node::console() { return console_.get(); }

Result<void> Node::start_door() {
    if (!config_.sqs_at) return {};
    door::Door::Options options;
    options.at = *config_.sqs_at;
    options.cluster = config_.cluster;
    options.region = config_.sqs_region;
    options.region_in_urls = config_.sqs_region_in_urls;
    options.recognises_retries = config_.sqs_retry_recognition;
    if (!config_.sqs_url.empty()) options.url = *http::PublicUrl::parse(config_.sqs_url);
    options.limits.idle_time = config_.http_idle_time;
    options.trusted_proxies = config_.trusted_proxies;
    if (config_.emulator) options.emulator_key_id = config_.admin_key_id;
    options.enforces_policies = config_.sqs_enforces_policies;
    options.is_ready = [this] {
        if (storing()) host_->reporter().health().disk().probe();
        return reason_not_ready().empty();
    };
    options.strangers_max = greetings(env_, config_);
    door_ = std::make_unique<door::Door>(env_, std::move(options), balancer_->access());
    return door_->start();
}

// A load balancer that checks /ready gets time to see it fail, while requests are still served.
void Node::drain(Duration limit, Callback<void()> done) {
    draining_ = true;
    if (host_ != nullptr) host_->reporter().health().note_stopping();
    if (door_ == nullptr) return drain_roles(limit, std::move(done));
    const Duration notice = std::min(door_->notice_time(), limit / 2);
    if (notice == Duration::zero()) return drain_door(limit, std::move(done));
    drain_timer_.start(env_.clock.now() + notice, [this, rest = limit - notice, done = std::move(done)]() mutable {
        drain_door(rest, std::move(done));
    });
}

// The door goes first, since it needs the balancer for what is under way.
void Node::drain_door(Duration limit, Callback<void()> done) {
    const Instant end = env_.clock.now() + limit;
    door_->drain(limit / 2, [this, end, done = std::move(done)]() mutable {
        drain_roles(std::max(Duration::zero(), end - env_.clock.now()), std::move(done));
    });
}

void Node::drain_roles(Duration limit, Callback<void()> done) {
    auto finish = [this, limit, done = std::move(done)]() mutable {
        // A balancer needs a moment, too, to say that it leaves.
        if (host_ == nullptr && !config_.announce) return done();
        if (host_ != nullptr) host_->drain();
        const Duration grace = std::min(limit, env_.tuning.drain_grace);
        drain_timer_.start(env_.clock.now() + grace, [done = std::move(done)]() mutable { done(); });
    };
    if (balancer_ == nullptr) {
        env_.loop.post(guard_.wrap(std::move(finish)));
    } else {
        balancer_->drain(limit, guard_.wrap(std::move(finish)));
    }
}

std::string Node::reason_not_ready() const {
    if (joiner_ != nullptr) {
        const std::string reason = joiner_->obstacle();
        return "starting: " + (reason.empty() ? "the node is waiting for other nodes; its log says which" : reason);
    }
    if (!started_) return "starting: the data directory is being read";
    if (draining_) return "draining: the node is about to stop";
    const int64_t expires = env_.metrics.gauge_value("certificate_expires_seconds");
    if (expires > 0 && expires <= env_.clock.wall().latest.ns / 1'000'000'000)
        return "certificate: it has expired, so new connections fail; renew it";
    if (host_ != nullptr && !host_->healthy()) {
        return host_->view().groups().empty()
                   ? "storage: the node has not read the catalogue yet, which needs a majority of the metadata group"
                   : "storage: a group on this node has no leader; if this persists, a majority of its replicas is "
                     "unreachable";
    }
    using namespace metadata::impairment;
    const metadata::Impairments found = host_ == nullptr ? 0 : host_->reporter().health().impairments();
    if ((found & (disk_stuck | disk_full)) == disk_stuck) return "storage: the disk completes no writes";
    if (host_ != nullptr && host_->reporter().is_without_time())
        return "clock: there is no cluster time without a majority of clocks that agree";
    if ((found & awaits_level) != 0) return metadata::held_expiry_advice;
    if (balancer_ != nullptr && !balancer_->stats().catalogue_fresh)
        return "balancer: the metadata group cannot be reached";
    return {};
}

bool Node::healthy() const {
    if (joiner_ != nullptr) return false;
    const bool storage_ok = host_ == nullptr || host_->healthy();
    const bool balancer_ok = balancer_ == nullptr || balancer_->stats().catalogue_fresh;
    return storage_ok && balancer_ok;
}

}  // namespace quern::node
