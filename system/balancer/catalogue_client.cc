#include "system/balancer/catalogue_client.h"

#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"

namespace quern::balancer {

namespace {

template <typename... F>
struct Overloaded : F... {
    using F::operator()...;
};
template <typename... F>
Overloaded(F...) -> Overloaded<F...>;

wire::Query query_for(const std::variant<metadata::QueueName, QueueId, std::string>& key) {
    return std::visit(Overloaded{[](const metadata::QueueName& name) -> wire::Query { return wire::FindQueue{name}; },
                                 [](QueueId id) -> wire::Query { return wire::FindQueueById{id}; },
                                 [](const std::string& key_id) -> wire::Query { return wire::FindUser{key_id}; }},
                      key);
}

// Returns the record in the answer if it is active. For users, a queue that is being deleted no longer exists.
std::optional<metadata::QueueRecord> active_queue(const wire::QueryReply& reply) {
    const auto* answer = std::get_if<wire::QueueAnswer>(&reply.answer);
    if (answer == nullptr || !answer->record || answer->record->state != metadata::QueueStateKind::active) {
        return std::nullopt;
    }
    return answer->record;
}

std::optional<metadata::UserRecord> user_of(const wire::QueryReply& reply) {
    const auto* answer = std::get_if<wire::UserAnswer>(&reply.answer);
    return answer != nullptr ? answer->record : std::nullopt;
}

Error late() { return Error(ErrorCode::unavailable, "the catalogue could not be read in time"); }

}  // namespace

CatalogueClient::CatalogueClient(const Context& context)
    : context_(context),
      cache_(metadata::MetadataCache::Options{.queues_max = context.env.tuning.cached_queues_max,
                                              .users_max = context.env.tuning.cached_users_max,
                                              .bytes_max = context.env.tuning.cached_bytes_max,
                                              .absences_max = context.env.tuning.cached_absences_max,
                                              .tombstones_max = context.env.tuning.cache_tombstones_max,
                                              .lease = context.env.tuning.cache_lease}),
      freed_names_(context.env.tuning.freed_names_max),
      time_(context.env.tuning.time_estimate_period),
      watch_(context),
      renewals_(context.env),
      watch_timer_(context.env.timers),
      users_(context.env.tuning.users_waiting_max),
      strangers_(context.env.tuning.strangers_waiting_max),
      deadline_timer_(context.env.timers) {}

CatalogueClient::~CatalogueClient() = default;

void CatalogueClient::start() { poll(); }

bool CatalogueClient::fresh() const { return cache_.fresh(context_.env.clock.now()); }

// --- fetches ------------------------------------------------------------------------------------------

CatalogueClient::Waiter CatalogueClient::fetch_queue(const Asker& asker, const metadata::QueueName& name,
                                                     Instant deadline, QueueDone done) {
    return wait_for(asker, name, deadline, std::move(done));
}

CatalogueClient::Waiter CatalogueClient::fetch_queue(const Asker& asker, QueueId id, Instant deadline, QueueDone done) {
    return wait_for(asker, id, deadline, std::move(done));
}

CatalogueClient::Waiter CatalogueClient::fetch_user(const Asker& asker, const std::string& key_id, Instant deadline,
                                                    UserDone done) {
    return wait_for(asker, key_id, deadline, std::move(done));
}

CatalogueClient::Waiter CatalogueClient::wait_for(const Asker& asker, Key key, Instant deadline, Done done) {
    const Waiter waiter = add_waiter(asker, key, deadline, std::move(done));
    if (!waiting_.at(waiter).has_place) return waiter;
    // How often strangers may look up keys is checked where they log in.
    if (!asker.address && !fetches_.contains(key)) {
        Result<void> may = context_.budget.read_catalogue(asker.user, asker.weight, context_.env.clock.now());
        if (!may) {
            refuse_later(waiter, std::move(may.error()));
            return waiter;
        }
    }
    join_fetch(key, {waiter}, deadline);
    return waiter;
}

void CatalogueClient::join_fetch(const Key& key, const std::set<Waiter>& waiters, Instant deadline) {
    QUERN_ASSERT(!waiters.empty());
    std::unique_ptr<Fetch>& fetch = fetches_[key];
    const bool first = fetch == nullptr;
    // The newest asker pays for the repetitions, so that nobody can use up what others need. Strangers have a rate.
    const UserId asker = waiting_.at(*waiters.rbegin()).asker.user;
    if (first) fetch = std::make_unique<Fetch>(context_);
    QUERN_ASSERT(fetch->waiters.empty() == first);
    fetch->waiters.insert(waiters.begin(), waiters.end());
    if (first) {
        begin_fetch(key, *fetch, deadline, asker);
    } else {
        fetch->call.extend(deadline);
        if (asker) fetch->call.set_payer(asker);
    }
}

void CatalogueClient::begin_fetch(const Key& key, Fetch& fetch, Instant deadline, UserId payer) {
    if (const auto* name = std::get_if<metadata::QueueName>(&key)) cache_.begin_fetch_queue(*name);
    if (const auto* key_id = std::get_if<std::string>(&key)) cache_.begin_fetch_user(*key_id);
    context_.env.metrics.counter("balancer_catalogue_reads_total").add();
    GroupCall::Options options;
    options.group = metadata_group;
    options.deadline = deadline;
    options.attempt_timeout = context_.env.tuning.fetch_attempt_timeout;
    options.payer = payer;
    fetch.call.query(options, query_for(key),
                     [this, key](Result<GroupReply> result) { fetched(key, std::move(result)); });
}

void CatalogueClient::fetched(const Key& key, Result<GroupReply> result) {
    auto found = fetches_.extract(key);
    QUERN_ASSERT(!found.empty());
    const std::unique_ptr<Fetch> fetch = std::move(found.mapped());
    const Key which = std::move(found.key());
    QUERN_ASSERT(!fetch->waiters.empty());
    if (!result || result->reply->error.code != ErrorCode::ok) {
        const Error error = result ? result->reply->error : result.error();
        on_fetch_failed(which);
        return tell({fetch->waiters.begin(), fetch->waiters.end()},
                    [this, error](Waiter waiter) { refuse(waiter, error); });
    }
    const wire::QueryReply& reply = *result->reply;
    note(reply);
    if (std::holds_alternative<std::string>(which)) {
        take_user(which, reply);
    } else {
        take_queue(which, reply);
    }
    const auto late_ones = std::make_shared<std::set<Waiter>>();
    tell(
        {fetch->waiters.begin(), fetch->waiters.end()},
        [this, late_ones, read = std::make_shared<GroupReply>(std::move(*result)),
         from = fetch->call.attempt_started()](Waiter waiter) {
            if (!answer(waiter, *read->reply, from)) late_ones->insert(waiter);
        },
        [this, which, late_ones] {
            if (!late_ones->empty()) fetch_again(which, *late_ones);
        });
}

void CatalogueClient::tell(std::vector<Waiter> waiters, Callback<void(Waiter)> each, Callback<void()> then) {
    auto telling = std::make_shared<Telling>();
    telling->waiters = std::move(waiters);
    telling->each = std::move(each);
    telling->then = std::move(then);
    tell_some(telling);
}

void CatalogueClient::tell_some(const std::shared_ptr<Telling>& telling) {
    QUERN_ASSERT(telling->next <= telling->waiters.size());
    Instant now = context_.env.clock.now();
    const Instant until = now + time_per_turn;
    for (size_t n = 0;
         PLANTED(readers_told_in_one_turn) || (n < context_.env.tuning.readers_told_per_turn && now <= until); ++n) {
        if (telling->next == telling->waiters.size()) {
            if (telling->then) telling->then();
            return;
        }
        const Waiter waiter = telling->waiters[telling->next++];
        const auto found = waiting_.find(waiter);
        if (found == waiting_.end()) continue;
        const UserId user = found->second.asker.user;
        telling->each(waiter);
        const Instant before = std::exchange(now, context_.env.clock.now());
        context_.turns.spent(user, now - before);
    }
    context_.env.loop.post(guard_.wrap([this, telling] { tell_some(telling); }));
}

void CatalogueClient::take_queue(const Key& key, const wire::QueryReply& reply) {
    const auto record = active_queue(reply);
    if (const auto* name = std::get_if<metadata::QueueName>(&key)) {
        cache_.fetched_queue(*name, record, reply.version);
    } else if (record) {
        cache_.fetched_queue(record->name, record, reply.version);
    } else if (std::get<QueueId>(key).value <= reply.version.value) {
        remember_deleted(std::get<QueueId>(key));
    }
}

// Takes the result of a read into the cache. If a key does not exist and was never known here, nothing is kept: such
// keys can be invented without end, and would push out those of users.
void CatalogueClient::take_user(const Key& key, const wire::QueryReply& reply) {
    const std::string& key_id = std::get<std::string>(key);
    const std::optional<metadata::UserRecord> user = user_of(reply);
    if (!user && cache_.last_known_user(key_id) == nullptr) return cache_.fetch_failed_user(key_id);
    cache_.fetched_user(key_id, user, reply.version);
}

void CatalogueClient::on_fetch_failed(const Key& key) {
    if (const auto* name = std::get_if<metadata::QueueName>(&key)) cache_.fetch_failed_queue(*name);
    if (const auto* key_id = std::get_if<std::string>(&key)) cache_.fetch_failed_user(*key_id);
}

// Reads the record again for waiters for whom the last read was too old.
void CatalogueClient::fetch_again(const Key& key, const std::set<Waiter>& late_ones) {
    Instant deadline;
    std::set<Waiter> still;
    for (const Waiter waiter : late_ones) {
        auto found = waiting_.find(waiter);
        if (found == waiting_.end() || !found->second.has_place) continue;
        still.insert(waiter);
        deadline = std::max(deadline, found->second.deadline);
    }
    if (!still.empty()) join_fetch(key, still, deadline);
}

// Answers one waiter. Returns false if the read is too old for this waiter: it found nothing and began before the
// waiter came, or it began more than the cache's lease before.
bool CatalogueClient::answer(Waiter waiter, const wire::QueryReply& reply, Instant read_from) {
    auto found = waiting_.find(waiter);
    if (found == waiting_.end()) return true;
    QUERN_ASSERT(found->second.key.has_value());
    if (found->second.came - read_from > context_.env.tuning.cache_lease) return false;
    const bool came_late = found->second.came > read_from;
    if (std::holds_alternative<QueueDone>(found->second.done)) {
        FoundQueue answer{active_queue(reply), reply.version, read_from};
        if (!answer.record && came_late) return false;
        std::get<QueueDone> (*remove(waiter))(std::move(answer));
        return true;
    }
    FoundUser answer{user_of(reply), reply.version, read_from};
    if (!answer.record && came_late) return false;
    std::get<UserDone> (*remove(waiter))(std::move(answer));
    return true;
}

// --- who waits ----------------------------------------------------------------------------------------

// Whoever has a place has a deadline, and waits for one fetch or for the watch.
void CatalogueClient::check_invariants() const {
    QUERN_ASSERT(deadlines_.size() == users_.count() + strangers_.count());
    QUERN_ASSERT(deadlines_.size() <= waiting_.size());
    QUERN_ASSERT(fetches_.size() + refreshing_.size() <= deadlines_.size());
}

CatalogueClient::Waiter CatalogueClient::add_waiter(const Asker& asker, std::optional<Key> key, Instant deadline,
                                                    Done done) {
    last_waiter_ = last_waiter_.next();
    const Waiter waiter = last_waiter_;
    Waiting waiting{asker, context_.env.clock.now(), deadline, std::move(done), std::move(key)};
    waiting_.emplace(waiter, std::move(waiting));
    const bool has_place = asker.address ? take_place(strangers_, *asker.address, asker.weight, waiter)
                                         : take_place(users_, asker.user, asker.weight, waiter);
    if (!has_place) return waiter;
    waiting_.at(waiter).has_place = true;
    deadlines_.emplace(deadline, waiter);
    check_invariants();
    arm_deadline_timer();
    return waiter;
}

template <typename Holder>
bool CatalogueClient::take_place(Places<Holder, Waiter>& places, const Holder& holder, uint32_t weight, Waiter waiter) {
    const auto claim = places.claim(holder, weight);
    if (!claim.granted || (PLANTED(catalogue_places_not_shared) && places.full())) {
        refuse_later(
            waiter,
            Error(ErrorCode::overloaded,
                  "too many requests from this user, or logins from this address, are waiting for the catalogue",
                  static_cast<int64_t>(claim.limit), static_cast<int64_t>(places.held(holder)) + 1));
        return false;
    }
    if (claim.leaves) {
        refuse_later(*claim.leaves, Error(ErrorCode::overloaded,
                                          "too many requests are waiting for the catalogue, and most are this user's",
                                          static_cast<int64_t>(places.count_max()), static_cast<int64_t>(claim.held)));
    }
    places.enter(holder, weight, waiter);
    return true;
}

// Gives back the waiter's place. From now on it waits only for its callback.
void CatalogueClient::give_place_back(Waiter waiter, Waiting& waiting) {
    if (!std::exchange(waiting.has_place, false)) return;
    const size_t erased = deadlines_.erase({waiting.deadline, waiter});
    QUERN_ASSERT(erased == 1);
    if (waiting.asker.address) {
        strangers_.leave(*waiting.asker.address, waiter);
    } else {
        users_.leave(waiting.asker.user, waiter);
    }
    refreshing_.erase(waiter);
    const auto fetch = waiting.key ? fetches_.find(*waiting.key) : fetches_.end();
    if (fetch == fetches_.end() || fetch->second->waiters.erase(waiter) == 0) return;
    if (!fetch->second->waiters.empty()) return;
    fetches_.erase(fetch);
    on_fetch_failed(*waiting.key);
}

// Ends a wait. Returns its callback, or nothing if it had ended.
std::optional<CatalogueClient::Done> CatalogueClient::remove(Waiter waiter) {
    const auto found = waiting_.find(waiter);
    if (found == waiting_.end()) return std::nullopt;
    give_place_back(waiter, found->second);
    QUERN_ASSERT(!refreshing_.contains(waiter));
    Done done = std::move(found->second.done);
    waiting_.erase(found);
    check_invariants();
    return done;
}

void CatalogueClient::refuse(Waiter waiter, const Error& error) {
    std::optional<Done> waiting = remove(waiter);
    if (waiting) std::visit([&error](auto& done) { done(fail(error)); }, *waiting);
}

void CatalogueClient::refuse_later(Waiter waiter, Error error) {
    give_place_back(waiter, waiting_.at(waiter));
    context_.env.loop.post(guard_.wrap([this, waiter, reason = std::move(error)] { refuse(waiter, reason); }));
}

void CatalogueClient::cancel(Waiter waiter) { remove(waiter); }

void CatalogueClient::arm_deadline_timer() {
    if (deadlines_.empty()) return;
    deadline_timer_.start_by(deadlines_.begin()->first, [this] { on_deadlines_due(); });
}

void CatalogueClient::on_deadlines_due() {
    const Instant now = context_.env.clock.now();
    std::vector<Waiter> due;
    for (const auto& [deadline, waiter] : deadlines_) {
        if (deadline > now || due.size() == context_.env.tuning.readers_told_per_turn) break;
        due.push_back(waiter);
    }
    for (const Waiter waiter : due) refuse(waiter, late());
    arm_deadline_timer();
}

// --- what this balancer changed itself ----------------------------------------------------------------

void CatalogueClient::learned_queue(const metadata::QueueRecord& record, CatalogueVersion version) {
    cache_.fetched_queue(record.name, record, version);
}

void CatalogueClient::learned_deletion(const metadata::QueueRecord& record, CatalogueVersion version) {
    cache_.fetched_queue(record.name, std::nullopt, version);
    remember_deleted(record.id);
}

void CatalogueClient::remember_deleted(QueueId queue) {
    deleted_queues_.insert(queue);
    if (deleted_queues_.size() > context_.env.tuning.deleted_queues_max) deleted_queues_.erase(deleted_queues_.begin());
}

}  // namespace quern::balancer
