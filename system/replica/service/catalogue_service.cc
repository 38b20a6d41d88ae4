#include "system/replica/service/catalogue_service.h"

#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/base/session/token_check.h"
#include "system/base/tuning.h"
#include "system/metadata/catalogue/frozen_catalogue.h"

namespace quern::replica {

namespace {

// Ten times the largest useful command, a queue's creation with all its tags.
constexpr size_t command_bytes_max = 256 * 1024;
constexpr uint64_t pending_unit = 8;  // users with fewer commands waiting count as equal

class CatalogueSource final : public SnapshotSource {
public:
    explicit CatalogueSource(std::unique_ptr<metadata::FrozenCatalogue> frozen) : frozen_(std::move(frozen)) {}
    Buffer next_chunk(size_t) override { return frozen_->next_chunk(); }
    std::vector<BodyRef> next_bodies(size_t) override { return {}; }

private:
    std::unique_ptr<metadata::FrozenCatalogue> frozen_;
};

UserId lister(const wire::Query& query) {
    if (const auto* queues = std::get_if<wire::ListQueues>(&query)) return queues->user;
    const auto* users = std::get_if<wire::ListUsers>(&query);
    return users == nullptr ? UserId{} : users->user;
}

}  // namespace

CatalogueService::CatalogueService(GroupHost& host, ClusterClock& clock, UserTurns& turns,
                                   const CatalogueBounds& bounds, EventBook& events, Callback<void()> changed)
    : host_(host),
      clock_(clock),
      events_(events),
      bounds_(bounds),
      lists_{turns},
      changed_(std::move(changed)),
      pending_shares_(host.env().tuning.catalogue_commands_waiting_max, pending_unit),
      refusals_(host.env()) {}

void CatalogueService::forget_replica() {
    replica_ = nullptr;
    status_changed({});
    cut_ = {};
    catalogue_ = metadata::Catalogue(bounds_);
}

void CatalogueService::submit(metadata::Command command, Applied applied) {
    if (!status_.leader_ready) {
        if (replica_ != nullptr) replica_->leader_sought();
        return refusals_.add(std::move(applied), Error(ErrorCode::not_leader));
    }
    const size_t bytes = wire::encode_metadata_commands(ClusterTime{}, {command}).size();
    const auto* restore = std::get_if<metadata::RestoreQueue>(&command.operation);
    const bool has_subscriptions = restore != nullptr && restore->queue.is_topic();
    const size_t bytes_max = command_bytes_max + (has_subscriptions ? limits::topic_record_bytes_max : 0);
    if (bytes > bytes_max) {
        return refusals_.add(std::move(applied),
                             Error(ErrorCode::invalid_argument, "the change is too large for the catalogue",
                                   static_cast<int64_t>(bytes_max), static_cast<int64_t>(bytes)));
    }
    const UserId user = command.principal;
    QUERN_ASSERT(pending_shares_.total() <= pending_shares_.total_max());
    const bool full = pending_shares_.total() >= pending_shares_.total_max();
    pending_shares_.add(user, 1);
    pending_.push(user, bytes, {std::move(command), bytes, std::move(applied)});
    if (full) refuse_newest(PLANTED(room_goes_to_the_first) ? user : *pending_shares_.heaviest());
    replica_->wake_up();
}

void CatalogueService::refuse_newest(UserId user) {
    Error error(ErrorCode::overloaded, "too many changes are waiting for the catalogue, and most are this user's",
                static_cast<int64_t>(pending_shares_.total_max()), static_cast<int64_t>(pending_shares_.held(user)));
    pending_shares_.remove(user, 1);
    std::optional<Pending> newest = pending_.take_last(user);
    QUERN_ASSERT(newest.has_value());
    refusals_.add(std::move(newest->applied), std::move(error));
}

void CatalogueService::flush() {
    if (!status_.leader_ready || pending_.empty() || !proposed_.empty()) return;
    const std::optional<ClusterTime> time = clock_.time(host_.env().clock.now());
    std::vector<metadata::Command> commands;
    std::vector<Applied> applied;
    size_t bytes = 0;
    while (!pending_.empty() && commands.size() < host_.env().tuning.catalogue_entry_commands_max &&
           bytes < host_.env().tuning.catalogue_entry_bytes_target) {
        Pending next = pending_.pop();
        pending_shares_.remove(next.command.principal, 1);
        bytes += next.bytes;
        if (!time) {
            refusals_.add(std::move(next.applied), no_time_yet());
            continue;
        }
        commands.push_back(std::move(next.command));
        applied.push_back(std::move(next.applied));
    }
    if (commands.empty()) return;
    Result<GroupReplica::Position> position = replica_->propose(wire::encode_metadata_commands(*time, commands));
    if (!position) {
        for (Applied& one : applied) refusals_.add(std::move(one), position.error());
        return;
    }
    proposed_.add(position->index, position->term, std::move(applied));
}

void CatalogueService::apply(const raft::Entry& entry) {
    const CatalogueVersion before = catalogue_.version();
    std::vector<metadata::Reply> replies;
    if (entry.kind == raft::EntryKind::command) {
        const Result<wire::MetadataBatch> batch = wire::decode_metadata_commands(entry.payload);
        QUERN_ASSERT_MSG(batch.has_value(), "a committed entry does not decode");
        cut_.before_entry(catalogue_, batch->time, host_.env().tuning.catalogue_chunk_bytes);
        catalogue_.begin_entry(entry.index, batch->time);
        clock_.correction().on_logged(catalogue_.time());
        for (const metadata::Command& command : batch->commands) {
            const CatalogueVersion version = catalogue_.version();
            replies.push_back(catalogue_.apply(command));
            if (catalogue_.version() != version) events_.add(command, replies.back(), catalogue_);
        }
    } else {
        catalogue_.begin_entry(entry.index, ClusterTime{});
    }
    if (proposed_.has(entry.index)) {
        proposed_.resolve(entry.index, entry.term, replies,
                          [this](Applied gone) { refusals_.add(std::move(gone), Error(ErrorCode::not_leader)); });
        if (!pending_.empty()) replica_->wake_up();
    }
    if (catalogue_.version() == before) return;
    if (host_.env().faults.fire(FaultPoint::changes_forgotten)) catalogue_.forget_changes();
    changed_();
}

std::unique_ptr<SnapshotSource> CatalogueService::freeze() {
    return std::make_unique<CatalogueSource>(catalogue_.freeze(host_.env().tuning.catalogue_chunk_bytes));
}

Result<void> CatalogueService::restore(const std::vector<Buffer>& chunks) {
    Result<metadata::Catalogue> restored = metadata::Catalogue::restore(chunks, bounds_);
    if (!restored) return fail(std::move(restored.error()));
    fail_pending();
    catalogue_ = std::move(*restored);
    clock_.correction().on_logged(catalogue_.time());
    changed_();
    return {};
}

void CatalogueService::status_changed(const raft::Status& status) {
    const bool lost =
        status_.role == raft::Role::leader && (status.role != raft::Role::leader || status.term != status_.term);
    status_ = status;
    if (lost) fail_pending();
}

void CatalogueService::fail_pending() {
    FairQueue<UserId, Pending> pending = std::exchange(pending_, {});
    while (!pending.empty()) {
        Pending next = pending.pop();
        pending_shares_.remove(next.command.principal, 1);
        refusals_.add(std::move(next.applied), Error(ErrorCode::not_leader));
    }
    QUERN_ASSERT(pending_shares_.total() == 0);
    proposed_.give_up([this](Applied applied) {
        refusals_.add(std::move(applied),
                      Error(ErrorCode::outcome_unknown, "leadership was lost while the request was in flight"));
    });
}

wire::QueryReply CatalogueService::reply_at_now() const {
    wire::QueryReply reply;
    reply.leader = status_.role == raft::Role::leader ? host_.self() : status_.leader;
    reply.version = catalogue_.version();
    reply.policy_version = catalogue_.policy_version();
    reply.cluster = catalogue_.cluster();
    reply.time = catalogue_.time();
    reply.level = catalogue_.settings().level;
    reply.settings = catalogue_.settings().queue_settings();
    // The last entry may be old, and askers stamp their requests' expiry by this time.
    if (status_.leader_ready) {
        const std::optional<ClusterTime> now = clock_.time(host_.env().clock.now());
        if (now) reply.time = std::max(reply.time, *now);
        if (now) reply.time_lead_ms = clock_.correction().lead().to_milliseconds();
    }
    return reply;
}

wire::Response CatalogueService::read_cut(const wire::Forward& forward) {
    wire::Response response;
    response.leader = reply_at_now().leader;
    const Result<wire::Request> request = wire::decode_request(forward.request, forward.header.request_head_bytes);
    const auto* asked = request ? std::get_if<wire::CutRequest>(&request->operation) : nullptr;
    Result<wire::CutResponse> piece = fail(ErrorCode::invalid_argument, "the cut of group 0 can only be read");
    if (!status_.leader_ready) {
        piece = fail(ErrorCode::not_leader);
    } else if (asked != nullptr && asked->step == wire::CutRequest::Step::read) {
        piece = cut_.piece(catalogue_, *asked, forward.header.level);
    }
    piece ? void(response.body = std::move(*piece)) : void(response.error = std::move(piece.error()));
    return response;
}

void CatalogueService::finish(QueryDone done, Error error) {
    wire::QueryReply reply = reply_at_now();
    reply.error = std::move(error);
    done(std::move(reply));
}

void CatalogueService::query(wire::Query query, QueryDone done) {
    if (auto* change = std::get_if<wire::Change>(&query)) {
        host_.env().loop.post(
            guard_.wrap([this, command = std::move(change->command), done = std::move(done)]() mutable {
                const std::optional<ClusterTime> time = clock_.time(host_.env().clock.now());
                if (!time && status_.leader_ready) return finish(std::move(done), no_time_yet());
                std::optional<Error> wrong = time ? check_token(command.token, *time) : std::nullopt;
                if (wrong) return finish(std::move(done), std::move(*wrong));
                submit(std::move(command), [this, done = std::move(done)](Result<metadata::Reply> applied) mutable {
                    if (!applied) return finish(std::move(done), std::move(applied.error()));
                    wire::QueryReply reply = reply_at_now();
                    reply.answer = wire::ChangeAnswer{std::move(*applied)};
                    done(std::move(reply));
                });
            }));
        return;
    }
    host_.env().loop.post(guard_.wrap([this, query = std::move(query), done = std::move(done)]() mutable {
        if (replica_ == nullptr) return finish(std::move(done), Error(ErrorCode::not_leader));
        replica_->read_barrier(
            guard_.wrap([this, query = std::move(query), done = std::move(done)](Result<void> read) mutable {
                if (!read) return finish(std::move(done), std::move(read.error()));
                this->read(std::move(query), std::move(done));
            }));
    }));
}

// Answers a query. A page of a list costs as much as hundreds of look-ups, so users take turns to get theirs.
void CatalogueService::read(wire::Query query, QueryDone done) {
    if (const auto* watch = std::get_if<wire::Watch>(&query)) lists_.keys.take(watch->uses, catalogue_);
    const UserId user = lister(query);
    if (!user || lists_.turns.step(user) || PLANTED(listings_first_come)) return answer_now(query, done);
    size_t& waiting = lists_.waiting[user];
    const size_t lists_waiting_max = host_.env().tuning.listings_waiting_max;
    if (waiting >= lists_waiting_max) {
        return finish(std::move(done),
                      Error(ErrorCode::overloaded, "too many list requests from this user are waiting",
                            static_cast<int64_t>(lists_waiting_max), static_cast<int64_t>(waiting) + 1));
    }
    ++waiting;
    lists_.turns.wait(user, guard_.wrap([this, user, query = std::move(query), done = std::move(done)]() mutable {
        if (--lists_.waiting.at(user) == 0) lists_.waiting.erase(user);
        answer_now(query, done);
    }));
}

void CatalogueService::answer_now(const wire::Query& query, QueryDone& done) const {
    wire::QueryReply reply = reply_at_now();
    answer(query, reply);
    done(std::move(reply));
}

namespace {

void answer_watch(const metadata::Catalogue& catalogue, const raft::Configuration& members, const Tuning& tuning,
                  const wire::Watch& watch, wire::QueryReply& reply) {
    wire::WatchAnswer answer;
    if (!catalogue.groups().empty() && !catalogue.groups().front().target.empty()) answer.voters = members.voters;
    auto changes = catalogue.changes_since(watch.since, tuning.changes_per_answer_max);
    answer.reset = !changes || !watch.since;
    if (changes && watch.since) {
        answer.more = changes->size() >= tuning.changes_per_answer_max && changes->back().version < catalogue.version();
        if (answer.more && !PLANTED(rest_of_changes_skipped)) reply.version = changes->back().version;
        answer.changes = std::move(*changes);
    } else {
        answer.nodes = catalogue.nodes();
        answer.groups = catalogue.groups();
        metadata::FreedNames freed = catalogue.freed_names(tuning.changes_per_answer_max);
        answer.changes = std::move(freed.names);
        answer.names_kept_since = freed.since;
        answer.names_freed_until = freed.until;
    }
    reply.answer = std::move(answer);
}

// Returns only what names the closing subscriptions.
metadata::QueuePolicies closing_subscriptions(const metadata::QueueRecord& topic) {
    metadata::QueuePolicies told;
    for (const metadata::Subscription& one : topic.policies->subscriptions) {
        if (one.closed_at) told.subscriptions.push_back({.id = one.id, .closed_at = one.closed_at});
    }
    return told;
}

wire::QueueListAnswer unfinished_queues(const metadata::Catalogue& catalogue, QueueId after, size_t count_max) {
    // During a restore, a backlog may be empty only because its messages are still to come.
    const bool restores = catalogue.settings().upkeep.restoring.ms != 0;
    const std::vector<QueueId> topics = restores ? std::vector<QueueId>() : catalogue.topics_with_closing();
    std::vector<QueueId> queues;
    std::ranges::set_union(catalogue.deleting_queues(), catalogue.moving_queues(), std::back_inserter(queues));
    std::vector<QueueId> ids;
    std::ranges::set_union(queues, topics, std::back_inserter(ids));
    wire::QueueListAnswer answer;
    size_t subscriptions = 0;
    for (auto id = std::upper_bound(ids.begin(), ids.end(), after); id != ids.end(); ++id) {
        answer.more = answer.records.size() + subscriptions >= count_max;
        if (answer.more) break;
        const metadata::QueueRecord& record = *catalogue.find_queue(*id);
        metadata::QueueRecord& told = answer.records.emplace_back();
        told.id = record.id;
        told.group = record.group;
        told.version = record.version;
        told.state = record.state;
        told.other = record.other;
        if (std::ranges::binary_search(topics, *id)) told.policies = closing_subscriptions(record);
        subscriptions += told.policies->subscriptions.size();
    }
    return answer;
}

}  // namespace

void CatalogueService::answer(const wire::Query& query, wire::QueryReply& reply) const {
    const Tuning& tuning = host_.env().tuning;
    auto copy = [](const auto* record) {
        using Record = std::remove_cvref_t<decltype(*record)>;
        return record != nullptr ? std::optional<Record>(*record) : std::nullopt;
    };
    if (auto* find = std::get_if<wire::FindQueue>(&query)) {
        reply.answer = wire::QueueAnswer{copy(catalogue_.find_queue(find->name))};
    } else if (auto* find_id = std::get_if<wire::FindQueueById>(&query)) {
        reply.answer = wire::QueueAnswer{copy(catalogue_.find_queue(find_id->id))};
    } else if (auto* user = std::get_if<wire::FindUser>(&query)) {
        reply.answer = wire::UserAnswer{
            copy(user->id ? catalogue_.find_user(user->id) : catalogue_.find_user_by_key(user->key_id))};
    } else if (auto* watch = std::get_if<wire::Watch>(&query)) {
        answer_watch(catalogue_, replica_->configuration(), tuning, *watch, reply);
    } else if (auto* list = std::get_if<wire::ListQueues>(&query)) {
        wire::QueueListAnswer answer;
        const size_t count = std::min<size_t>(std::max<uint32_t>(list->count_max, 1), tuning.queues_per_answer_max);
        for (const metadata::QueueRecord* record :
             list->dead_letter_queue.empty()
                 ? catalogue_.list_queues(list->account, list->prefix, list->after, count + 1)
                 : catalogue_.list_sources({list->account, list->dead_letter_queue}, list->prefix, list->after,
                                           count + 1)) {
            // Only names and owners are sent: tags may be long, and balancers share their link with all their clients.
            metadata::QueueRecord& named = answer.records.emplace_back();
            named.id = record->id;
            named.name = record->name;
            named.owner = record->owner;
            if (list->with_places) std::tie(named.group, named.parts) = std::tie(record->group, record->parts);
        }
        answer.more = answer.records.size() > count;
        if (answer.more) answer.records.pop_back();
        reply.answer = std::move(answer);
    } else if (auto* users = std::get_if<wire::ListUsers>(&query)) {
        wire::UserListAnswer answer;
        const size_t count = std::min<size_t>(std::max<uint32_t>(users->count_max, 1), tuning.users_per_answer_max);
        for (const metadata::UserRecord* record :
             catalogue_.list_users(users->after, count + (PLANTED(last_page_not_announced) ? 0 : 1))) {
            answer.records.push_back(*record);
        }
        answer.more = answer.records.size() > count;
        if (answer.more) answer.records.pop_back();
        lists_.keys.add_to(answer);
        reply.answer = std::move(answer);
    } else if (auto* deletions = std::get_if<wire::ListDeleting>(&query)) {
        reply.answer = unfinished_queues(catalogue_, deletions->after, tuning.queues_per_answer_max);
    } else if (!std::holds_alternative<wire::CallCouriers>(query)) {  // for that it is enough that this node leads
        reply.error = Error(ErrorCode::unsupported_operation);
    }
}

}  // namespace quern::replica
