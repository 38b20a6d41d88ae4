// Keeps the balancer's copy of the catalogue. It follows the metadata group by a watch poll, and fetches missing
// records, each only once however many requests wait for it. It also reports nodes and placement to Upstreams and
// LeaderTable.
//
// A fetch answers its waiters with the record as the metadata group's leader read it after they came. If a read finds
// no record, waiters that came after it began have it read again. So "absent" is never older than the question.
//
// Each waiter takes a place. Users share the places. Strangers who log in have places of their own, shared by address.
// Users also share how many fetches may begin in a second (budget.h). So nobody can keep others from their queues, or
// from logging in, by asking for what does not exist.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "system/balancer/announcer.h"
#include "system/balancer/budget.h"
#include "system/balancer/context.h"
#include "system/balancer/freed_names.h"
#include "system/balancer/key_uses.h"
#include "system/balancer/permit_renewals.h"
#include "system/balancer/places.h"
#include "system/balancer/routing/group_call.h"
#include "system/base/cluster_time_estimate.h"
#include "system/base/open_work.h"
#include "system/metadata/cache.h"

namespace quern::balancer {

// A record, or the fact that there was none at `version`.
template <typename Record>
struct Found {
    std::optional<Record> record;
    CatalogueVersion version;
    Instant read_from;  // it shows all changes that were done by then
};
using FoundQueue = Found<metadata::QueueRecord>;
using FoundUser = Found<metadata::UserRecord>;

// Who asks: a user, or somebody at an address who has not logged in yet.
struct Asker {
    Asker(const Tenant& tenant) : user(tenant.user), weight(tenant.weight) {}  // NOLINT: is one
    explicit Asker(std::string stranger_at) : address(std::move(stranger_at)) {}

    UserId user;
    uint32_t weight = Shares<UserId>::weight_full;
    std::optional<std::string> address;  // set for a stranger
};

class CatalogueClient {
public:
    using Waiter = Strong<struct CatalogueWaiterTag>;
    using QueueDone = Callback<void(Result<FoundQueue>)>;
    using UserDone = Callback<void(Result<FoundUser>)>;
    using RefreshDone = Callback<void(Result<void>)>;

    // How long one turn of the loop may run callbacks of waiters. What they do may take time, such as refusing a
    // thousand messages.
    static constexpr Duration time_per_turn = Duration::microseconds(100);

    explicit CatalogueClient(const Context& context);
    ~CatalogueClient();
    void start();

    metadata::MetadataCache& cache() { return cache_; }
    const metadata::MetadataCache& cache() const { return cache_; }
    bool fresh() const;
    // Returns cluster time as far as is known; 0 if it was never heard.
    ClusterTime time() const { return time_.at(context_.env.clock.now()); }
    // Returns how far that is ahead of the time of day, after clocks were wrong.
    int64_t time_lead_ms() const { return time_lead_ms_; }
    ClusterTime time_of_day() const { return time().plus_ms(-time_lead_ms_); }
    uint32_t level() const { return level_; }                              // the cluster's, as far as is known
    const metadata::QueueSettings& settings() const { return settings_; }  // likewise
    // Takes the settings from a reply of the metadata group, unless newer ones are known.
    void learned_settings(const wire::QueryReply& reply);
    // True if this incarnation is known to be gone for good.
    bool dead(QueueId queue) const { return deleted_queues_.contains(queue); }

    const FreedNames& freed_names() const { return freed_names_; }
    KeyUses& key_uses() { return key_uses_; }
    Announcer& announcer() { return announcer_; }
    const Announcer& announcer() const { return announcer_; }

    // Callbacks run from the loop, once, at `deadline` at the latest, and never inside the call. They get `unavailable`
    // at the deadline, or if the metadata group cannot be reached, and `overloaded` if the asker takes too much.
    Waiter fetch_queue(const Asker& asker, const metadata::QueueName& name, Instant deadline, QueueDone done);
    Waiter fetch_queue(const Asker& asker, QueueId id, Instant deadline, QueueDone done);
    Waiter fetch_user(const Asker& asker, const std::string& key_id, Instant deadline, UserDone done);
    // Waits until the copy is as new as a version read after this call.
    Waiter refresh(const Asker& asker, Instant deadline, RefreshDone done);
    // Asks for the newest changes now, and not after the usual pause.
    void hurry();
    // Long polls join these to be judged again when permissions change.
    PermitRenewals& renewals() { return renewals_; }
    // Ends a wait; its callback will not run. Waiters that are 0 or not known are ignored.
    void cancel(Waiter waiter);

    // Takes the result of a change that this balancer made, so that its clients see it at once.
    void learned_queue(const metadata::QueueRecord& record, CatalogueVersion version);
    void learned_deletion(const metadata::QueueRecord& record, CatalogueVersion version);
    void forget_queue(const metadata::QueueName& name) { cache_.forget_queue(name); }

    void list_work(OpenWork& work) const {
        work.add("reads of the catalogue", fetches_.size());
        work.add("waits for the catalogue", waiting_.size() + deadlines_.size() + refreshing_.size());
        work.add("places of those who wait for the catalogue", users_.count() + strangers_.count());
        renewals_.list_work(work);
    }

private:
    using Key = std::variant<metadata::QueueName, QueueId, std::string>;  // string: an access key id
    using Done = std::variant<QueueDone, UserDone, RefreshDone>;
    struct Fetch {
        explicit Fetch(const Context& context) : call(context) {}
        GroupCall call;
        std::set<Waiter> waiters;  // the fetch ends with the last of them
    };
    struct Waiting {
        Asker asker;
        Instant came;
        Instant deadline;
        Done done;
        std::optional<Key> key;  // the record it waits for; none: it waits for the watch
        bool has_place = false;  // false: it is being refused
    };

    Waiter add_waiter(const Asker& asker, std::optional<Key> key, Instant deadline, Done done);
    Waiter wait_for(const Asker& asker, Key key, Instant deadline, Done done);
    template <typename Holder>
    bool take_place(Places<Holder, Waiter>& places, const Holder& holder, uint32_t weight, Waiter waiter);
    void give_place_back(Waiter waiter, Waiting& waiting);
    std::optional<Done> remove(Waiter waiter);
    void join_fetch(const Key& key, const std::set<Waiter>& waiters, Instant deadline);
    void begin_fetch(const Key& key, Fetch& fetch, Instant deadline, UserId payer);
    void fetched(const Key& key, Result<GroupReply> result);
    void take_queue(const Key& key, const wire::QueryReply& reply);
    void take_user(const Key& key, const wire::QueryReply& reply);
    void on_fetch_failed(const Key& key);
    void fetch_again(const Key& key, const std::set<Waiter>& late_ones);
    bool answer(Waiter waiter, const wire::QueryReply& reply, Instant read_from);
    void refuse(Waiter waiter, const Error& error);
    void refuse_later(Waiter waiter, Error error);
    void on_deadlines_due();
    // Waiters that one read answers. There may be thousands, so each turn of the loop answers some of them.
    struct Telling {
        std::vector<Waiter> waiters;
        Callback<void(Waiter)> each;
        Callback<void()> then;
        size_t next = 0;
    };
    void tell(std::vector<Waiter> waiters, Callback<void(Waiter)> each, Callback<void()> then = {});
    void tell_some(const std::shared_ptr<Telling>& telling);
    void arm_deadline_timer();

    void poll();
    void on_watch_reply(Result<GroupReply> result);
    bool take_watch(const wire::QueryReply& reply);
    void first_fill(const wire::WatchAnswer& answer, CatalogueVersion version, Instant asked_at);
    void note_freed_names(const std::vector<metadata::Change>& changes, ClusterTime until);
    void tell_placement();
    void note(const wire::QueryReply& reply);
    void remember_deleted(QueueId queue);
    void check_invariants() const;

    const Context& context_;
    metadata::MetadataCache cache_;
    FreedNames freed_names_;  // up to the cache's version
    ClusterTimeEstimate time_;
    int64_t time_lead_ms_ = 0;
    uint32_t level_ = fixed_level;
    metadata::QueueSettings settings_;
    CatalogueVersion settings_version_;
    Announcer announcer_;
    KeyUses key_uses_;
    GroupCall watch_;
    PermitRenewals renewals_;
    bool followed_ = false;  // a watch was answered at least once
    bool hurried_ = false;   // hurry() was called since the last poll began
    std::set<Waiter> refreshing_;
    OwnedTimer watch_timer_;
    std::map<Key, std::unique_ptr<Fetch>> fetches_;
    std::map<Waiter, Waiting> waiting_;
    std::set<std::pair<Instant, Waiter>> deadlines_;  // of waiters that have a place
    Places<UserId, Waiter> users_;
    Places<std::string, Waiter> strangers_;  // by address
    Waiter last_waiter_;
    OwnedTimer deadline_timer_;
    std::set<QueueId> deleted_queues_;
    LifeGuard guard_;
};

}  // namespace quern::balancer
