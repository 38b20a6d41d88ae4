#include "harness/backups/backup_run.h"

#include <fmt/format.h>

#include "harness/backups/aftercare.h"
#include "harness/backups/busy_client.h"
#include "harness/backups/site.h"
#include "system/backup/restore.h"

namespace quern::harness {

namespace {

constexpr const char* busy_queues[] = {"dead", "poison", "plain", "order.fifo", "in", "out"};
constexpr Duration faults_last = Duration::seconds(10);
// A node that has lost its time, or a cluster whose clocks were ahead, needs a while after the faults.
constexpr Duration done_after_heal_within = Duration::seconds(120);

using Places = std::map<QueueId, GroupId>;

Places places_in(const metadata::Catalogue& catalogue) {
    Places places;
    for (const metadata::QueueRecord* record : catalogue.queues_after({}, SIZE_MAX)) places[record->id] = record->group;
    return places;
}

class BackupRun {
public:
    explicit BackupRun(uint64_t seed) : seed_(seed), prng_(seed) {}
    BackupResult execute();

private:
    sim::ClusterShape drawn_shape(uint32_t nodes);
    Result<void> prepare(backup::Calls& calls);
    // Repeats `attempt` under faults and after them, until it succeeds. Without faults the first one must.
    Result<void> persist(BackupSite& site, uint64_t& repeated, const std::function<Result<void>()>& attempt);
    Result<void> back_up(uint32_t nodes);
    Result<QueueContents> restore(uint32_t nodes);
    Result<QueueContents> read_back(BackupSite& site);

    const uint64_t seed_;
    Prng prng_;
    CutLedger ledger_;
    MemoryStore store_;
    wire::CreateUserResponse user_;
    ClusterTime cut_;
    std::map<ClusterTime, Places> places_;  // for each cut, where the queues were when its last page was read
    bool one_moment_ = false;
    bool kept_errors_ = true;
    BackupResult result_;
};

sim::ClusterShape BackupRun::drawn_shape(uint32_t nodes) {
    sim::ClusterShape shape{.storage_nodes = nodes, .balancers = static_cast<uint32_t>(2 * prng_.below(2))};
    shape.data_groups = static_cast<uint32_t>(2 + prng_.below(3));
    shape.snapshot_entries = 30 + prng_.below(300);
    shape.segment_bytes = 256u << 10;
    shape.payload_cache_bytes = prng_.chance(1, 2) ? 16u << 10 : 0;
    shape.tuning.catalogue_chunk_bytes = 512u << prng_.below(6);
    if (prng_.chance(1, 2)) shape.scrub.interval = Duration::seconds(2);
    return shape;
}

Result<void> BackupRun::prepare(backup::Calls& calls) {
    for (const char* name : busy_queues) {
        wire::CreateQueueRequest create;
        if (name == std::string_view("poison")) {
            create.attributes.receives_max = 1;
            create.policies = metadata::QueuePolicies{"dead"};
        }
        wire::Request request = backup::request_of(std::move(create));
        request.queue_name = name;
        if (const auto made = calls.ask_all({request}); !made) return fail(made.error());
    }
    const auto user = backup::body_of<wire::CreateUserResponse>(calls.ask(wire::CreateUserRequest{"reader", ""}));
    if (!user) return fail(user.error());
    user_ = *user;
    const auto granted =
        calls.ask(wire::GrantRequest{"reader", {metadata::Effect::allow, action_bit(metadata::Action::peek), ""}});
    return granted ? Result<void>() : fail(granted.error());
}

Result<void> BackupRun::persist(BackupSite& site, uint64_t& repeated, const std::function<Result<void>()>& attempt) {
    const sim::SimTime end = site.world().now() + faults_last + done_after_heal_within;
    for (;; ++repeated, site.world().run_for(Duration::milliseconds(500))) {
        Result<void> done = attempt();
        if (done || site.is_quiet() || site.world().now() > end) return done;
    }
}

Result<void> BackupRun::back_up(uint32_t nodes) {
    using Job = BusyClient::Job;
    BackupSite site(seed_, drawn_shape(nodes));
    if (!site.cluster().wait_healthy(Duration::seconds(60)))
        return fail(ErrorCode::unavailable, "the cluster did not come up");
    backup::Calls calls = site.calls_of(site.add_client());
    if (Result<void> prepared = prepare(calls); !prepared) return prepared;
    ledger_.lead_to("poison", "dead", false);
    ledger_.lead_to("in", "out", true);
    const BusyClient::Order orders[] = {
        {Job::send, "plain"},
        {Job::consume, "plain"},
        {Job::send, "order.fifo"},
        {Job::consume, "order.fifo"},
        {Job::send, "poison"},
        {Job::fail, "poison"},
        {Job::send, "in"},
        {Job::forward, "in", "out"},
        {Job::move, "plain", prng_.chance(1, 2) ? "dead" : "poison", site.cluster().shape().data_groups}};
    std::deque<BusyClient> clients;
    for (const BusyClient::Order& order : orders) clients.emplace_back(site.add_client(), ledger_, order, prng_.next());
    const sim::SimTime healed = site.world().now() + faults_last;
    site.strike(faults_last);
    site.world().run_for(Duration::milliseconds(static_cast<int64_t>(1000 + prng_.below(4000))));
    backup::CreateOptions options{
        .cutter = 1, .bytes_per_second = prng_.chance(1, 2) ? 40'000u : 0u, .lead = Duration::milliseconds(500)};
    options.on_setback = [&](const Error& why) {
        ++result_.cuts_lost;
        if (site.is_quiet()) result_.violations.push_back("a cut was lost without any fault: " + why.to_string());
    };
    options.on_progress = [&](uint64_t) {
        const replica::ReplicaHost* leader = site.cluster().leader_of(metadata_group);
        if (leader != nullptr) places_[leader->catalogue().settings().upkeep.cut] = places_in(leader->catalogue());
    };
    const Result<void> done = persist(site, result_.cuts_lost, [&]() -> Result<void> {
        const Result<backup::Created> created = backup::create(calls, store_, options);
        if (created) cut_ = created->manifest.cut;
        return created ? Result<void>() : fail(created.error());
    });
    result_.under_faults = !site.is_quiet() && site.world().now() < healed;
    one_moment_ = site.keeps_time();
    ledger_.times_are_exact = site.is_quiet();
    if (site.fills_disks()) kept_errors_ = false;
    site.world().run_for(Duration::milliseconds(200));  // answers that are on their way
    return done;
}

// Reads as the user of the old cluster.
Result<QueueContents> BackupRun::read_back(BackupSite& site) {
    backup::Calls calls = site.calls_of(site.add_client(user_.key_id, user_.secret));
    QueueContents contents;
    for (const char* name : busy_queues) {
        const auto messages = peek_all(calls, name);
        if (!messages) return fail(messages.error());
        for (const wire::ReceivedMessage& message : *messages) contents[name].emplace_back(message.body());
    }
    return contents;
}

Result<QueueContents> BackupRun::restore(uint32_t nodes) {
    BackupSite site(~seed_, drawn_shape(nodes));
    if (!site.cluster().wait_healthy(Duration::seconds(60)))
        return fail(ErrorCode::unavailable, "the cluster did not come up");
    const Result<backup::Contents> contents = backup::Contents::open(store_, {});
    if (!contents) return fail(contents.error());
    if (places_.contains(cut_) && places_.at(cut_) != places_in(contents->catalogue()))
        result_.violations.emplace_back("a queue has moved to another group while the backup was read");
    const ClusterKeys keys(site.cluster().config_of(*site.cluster().machines().front()).cluster_secrets);
    // The first command is broken off at some point, as by Ctrl-C.
    client::Client& client = site.add_client();
    uint64_t waits_left = prng_.below(30);
    const auto run_until = [&](Callback<bool()> done, Duration within) {
        site.world().run_until(std::move(done), within);
        waits_left -= waits_left > 0 ? 1 : 0;
    };
    backup::Calls broken_off(client, run_until, [&waits_left] { return waits_left == 0; });
    backup::Calls calls = site.calls_of(client);
    if (!backup::restore(broken_off, *contents, {&keys})) {
        site.strike(Duration::seconds(3));
        site.world().run_for(Duration::milliseconds(static_cast<int64_t>(prng_.below(2000))));
        const Result<void> done = persist(site, ++result_.restores_resumed, [&]() -> Result<void> {
            const Result<backup::Restored> restored = backup::restore(calls, *contents, {&keys});
            // The answer to the last step of an earlier attempt may have been lost.
            const bool was_complete = !restored && (restored.error().detail.starts_with("the cluster is not empty") ||
                                                    restored.error().detail.starts_with("the restore is over"));
            return restored || was_complete ? Result<void>() : fail(restored.error());
        });
        if (!done) return fail(done.error());
        site.heal();
    }
    if (Result<void> moved = await_dead_letters(site, "poison"); !moved) return fail(moved.error());
    Result<QueueContents> found;
    uint64_t repeated = 0;
    (void)persist(site, repeated, [&] { return (found = read_back(site)) ? Result<void>() : fail(found.error()); });
    if (!found) return found;
    // A backup has the last errors only of messages that had reached the dead-letter queue.
    const Result<std::vector<std::string>> not_moved = saved_bodies(*contents, "poison");
    if (!not_moved) return fail(not_moved.error());
    for (const std::string& body : *not_moved) ledger_.reported.erase(body);
    Result<void> cared = check_last_errors(site, kept_errors_ ? ledger_.reported : std::set<std::string>());
    if (cared) cared = check_chosen_redrive(site, "poison");
    if (cared) cared = check_backup_send(site, *contents, "order.fifo");
    if (cared) cared = check_spare_node(site, busy_queues, prng_);
    if (!cared) result_.violations.push_back("after the restore: " + cared.error().detail);
    return found;
}

BackupResult BackupRun::execute() {
    constexpr uint32_t sizes[] = {3, 5, 1, 4};
    const uint64_t first = prng_.below(2);
    if (const Result<void> done = back_up(sizes[first]); !done) {
        result_.violations.push_back("there is no backup: " + done.error().to_string());
        return result_;
    }
    const Result<QueueContents> found = restore(sizes[(first + 1 + prng_.below(3)) % 4]);
    if (!found) {
        result_.violations.push_back("the backup does not come back: " + found.error().to_string());
        return result_;
    }
    const CutLedger::Verdict verdict = ledger_.judge(*found, cut_, one_moment_);
    result_.violations.insert(result_.violations.end(), verdict.wrong.begin(), verdict.wrong.end());
    result_.required = verdict.required;
    result_.forbidden = verdict.forbidden;
    return result_;
}

}  // namespace

BackupResult run_backup(uint64_t seed) { return BackupRun(seed).execute(); }

}  // namespace quern::harness
