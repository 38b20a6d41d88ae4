#include "system/balancer/permit.h"

#include "system/balancer/routers.h"
#include "system/base/planted/planted_bug.h"
#include "system/base/telemetry/log.h"
#include "system/metadata/listable.h"
#include "system/metadata/validate.h"

namespace quern::balancer {

using metadata::Action;
using metadata::Lookup;

namespace {

// True if a decision may change without a change of the catalogue or the connection.
bool depends_on_clock(const metadata::QueuePolicies& policies) {
    return std::ranges::any_of(policies.statements, [](const metadata::Statement& statement) {
        return std::ranges::count(statement.conditions, metadata::KeySource::clock, metadata::source_of) > 0;
    });
}

// Returns "queue NAME" or "topic NAME".
std::string kind_and_name(std::string_view name) {
    const size_t start = name.rfind(':') + 1;
    if (!metadata::is_topic_name(name.substr(start))) return "queue " + printable(name);
    return "topic " + printable(std::string(name).erase(start, 1));
}

// The values are left out, since the user may not be allowed to read the policy.
std::string explicit_deny_text(const metadata::Statement& deny) {
    std::string text = "explicit deny in the queue's policy";
    const char* separator = ", under the condition ";
    for (const metadata::Condition& condition : deny.conditions) {
        text.append(std::exchange(separator, " and "))
            .append(printable(condition.test, 64))
            .append(" ")
            .append(printable(condition.key, 64));
    }
    return text;
}

}  // namespace

std::optional<Result<Granted>> Permit::ask(Ask ask, Done done) {
    context_.catalogue.cancel(std::exchange(waiter_, {}));
    ask_ = std::move(ask);
    asked_ = context_.env.clock.now();
    user_.reset();
    fetched_.reset();
    confirmed_ = false;
    followed_ = false;
    Decision decision = step();
    if (!decision) done_ = std::move(done);
    return decision;
}

void Permit::ask_again(Instant deadline, Done done) {
    context_.catalogue.cancel(std::exchange(waiter_, {}));
    ask_.deadline = deadline;
    done_ = std::move(done);
    user_.reset();
    fetched_.reset();
    identity_.forget();
    refresh();
}

Permit::Decision Permit::step() {
    if (user_ == nullptr) {
        const Instant now = context_.env.clock.now();
        if (now >= identity_.noted_until && context_.options.notes_key_uses) {
            identity_.noted_until = now + KeyUses::period;
            context_.catalogue.key_uses().note(identity_.key_id(), context_.catalogue.time());
        }
        const Lookup lookup = identity_.look_up(context_.catalogue, now);
        if (lookup == Lookup::unknown) {
            waiter_ = context_.catalogue.fetch_user(identity_.tenant, identity_.key_id(), ask_.deadline,
                                                    [this](Result<FoundUser> user) { on_user(std::move(user)); });
            return std::nullopt;
        }
        if (lookup == Lookup::absent) return fail(Identity::gone());
        user_ = identity_.user();
        user_version_ = identity_.version();
    }
    if (ask_.queue_must_exist) return judge_queue();
    if (ask_.listing || ask_.about_asker) {
        // A list refuses each name that it leaves out.
        if (ask_.listing && !confirmed_) return refresh_first();
        const std::string kind(ask_.is_topic ? 1 : 0, metadata::topic_mark);
        if (ask_.listing && !metadata::next_listable(*user_, kind, ask_.action)) return denied();
        Granted granted = grant_on({});
        granted.lister = user_;
        return granted;
    }
    if (!may(ask_.action, ask_.name)) return denied();
    const Further* lacking = first_lacking(nullptr);
    return lacking != nullptr ? denied(lacking->first, lacking->second) : grant_on({});
}

const Permit::Further* Permit::first_lacking(const metadata::QueueRecord* record) const {
    for (const Further& further : ask_.further) {
        const auto& [action, queue] = further;
        const bool on_record = queue.empty() && record != nullptr;
        if (!(on_record ? may_also(action, *record) : may(action, queue.empty() ? ask_.name : queue))) return &further;
    }
    return nullptr;
}

// Policies often deny messages to the user who deploys them, by a condition. That user could remove the old policy
// first, so such a statement does not stop a change of the attributes.
bool Permit::may_also(Action action, const metadata::QueueRecord& record) const {
    if (!mine(record)) return false;
    const metadata::QueueAccess access = metadata::access_to(*user_, action, record, facts());
    return access.allowed ||
           (ask_.action == Action::set_attributes && access.deny != nullptr && !access.deny->conditions.empty());
}

metadata::RequestFacts Permit::facts() const {
    return {identity_.secure, identity_.address, context_.options.region, context_.catalogue.time_of_day()};
}

// Such a user learns nothing from the refusal that a request over TLS would not show.
bool Permit::lacks_only_tls(const metadata::QueueRecord& record) const {
    metadata::RequestFacts over_tls = facts();
    over_tls.secure = true;
    return !identity_.secure && metadata::access_to(*user_, ask_.action, record, over_tls).allowed;
}

Permit::Decision Permit::judge_queue() {
    const bool cached_user = user_ == identity_.user();
    if (ask_.queue && cached_user && !ask_.want_record && ask_.further.empty()) {
        const QueueTarget* target = identity_.recall(ask_.queue, ask_.action);
        if (target != nullptr && target->attributes.topic == ask_.is_topic) return grant_on(*target);
    }
    if (!ask_.queue && !may_by_name()) return denied();
    const metadata::QueueRecord* record = nullptr;
    if (fetched_) {
        if (!fetched_->record) return absent();
        record = &*fetched_->record;
    } else if (ask_.queue) {
        if (context_.catalogue.dead(ask_.queue)) return absent();
        context_.catalogue.cache().find_queue(ask_.queue, context_.env.clock.now(), &record);
        // The cache may hold another incarnation under this name by now.
        if (record != nullptr && (record->id != ask_.queue || PLANTED(queues_never_cached))) record = nullptr;
    } else {
        const Lookup lookup = context_.catalogue.cache().find_queue(name(), context_.env.clock.now(), &record);
        if (lookup == Lookup::absent) {
            if (followed_) return absent();
            // One read shows all who wait whether anything was made since.
            return refresh_first();
        }
        // A client that is referred to this id, and refused there, would ask by name again without end.
        if (record != nullptr && context_.catalogue.dead(record->id)) record = nullptr;
    }
    if (record != nullptr && !fetched_ && context_.env.faults.fire(FaultPoint::cache_forgotten)) {
        const metadata::QueueName name = record->name;
        context_.catalogue.forget_queue(name);
        record = nullptr;
    }
    if (record == nullptr) {
        fetch_queue();
        return std::nullopt;
    }
    return judge_record(*record, cached_user);
}

Permit::Decision Permit::judge_record(const metadata::QueueRecord& record, bool cached_user) {
    if (record.is_topic() != ask_.is_topic && !ask_.any_account) return absent();
    const bool may_be_stale = !fetched_ && !followed_ && !PLANTED(refusal_from_cache);
    bool allowed =
        ask_.any_account ? may(ask_.action, "") : metadata::access_to(*user_, ask_.action, record, facts()).allowed;
    if (PLANTED(fetched_queue_of_any_account) && fetched_) allowed = may(ask_.action, record.whole_name());
    if (!allowed && !mine(record) && !lacks_only_tls(record)) {
        return may_be_stale && !ask_.queue ? refresh_first() : absent();
    }
    const Further* lacking = first_lacking(&record);
    if ((!allowed || lacking != nullptr) && !(PLANTED(permission_by_said_name) && may(ask_.action, ask_.name))) {
        // The cached queue may have been deleted. A read of the user alone does not show that.
        if (may_be_stale) return refresh_first();
        if (!allowed) return denied_on(record, ask_.action);
        return lacking->second.empty() ? denied_on(record, lacking->first) : denied(lacking->first, lacking->second);
    }
    const CatalogueVersion seen_at = fetched_ ? fetched_->version : context_.catalogue.cache().version();
    QueueTarget target{record.id,    record.group, record.version, seen_at, record.attributes_in_group(),
                       record.owner, record.home};
    if (record.parts.version) target.parts = std::make_shared<const metadata::Parts>(record.parts);
    target.foreign = !mine(record);
    target.late_deletes = record.policies->late_deletes;
    if (record.is_topic()) target.router = context_.routers.of(record, context_);
    if (cached_user && !fetched_ && !depends_on_clock(*record.policies)) identity_.remember(target, ask_.action);
    Granted granted = grant_on(target);
    if (!ask_.want_record) return granted;
    granted.record = std::make_shared<const metadata::QueueRecord>(record);
    granted.lister = user_;
    return granted;
}

Granted Permit::grant_on(const QueueTarget& target) const {
    Granted granted;
    granted.user = user_->id;
    granted.account = user_->account;
    granted.authorised_at = user_version_;
    granted.queue = target;
    return granted;
}

Permit::Decision Permit::denied(Action action, std::string_view queue, std::string_view cause) {
    if (!confirmed_ && !PLANTED(refusal_from_cache)) return refresh_first();
    if (queue.empty()) queue = ask_.name;
    if (cause.empty()) cause = "the user's grants do not allow it";
    return fail(ErrorCode::access_denied,
                "user " + user_->name + " may not " + std::string(metadata::action_name(action)) +
                    (queue.empty() ? "" : " on " + kind_and_name(queue)) + ": " + std::string(cause));
}

// The policy is named only to a user whose grants suffice, so the cause does not show others that the queue exists.
Permit::Decision Permit::denied_on(const metadata::QueueRecord& record, Action action) {
    const metadata::Statement* deny = metadata::access_to(*user_, action, record, facts()).deny;
    if (deny != nullptr) return denied(action, {}, explicit_deny_text(*deny));
    if (mine(record)) return denied(action, {});
    return denied(
        action, {},
        action == ask_.action ? "the queue's policy allows it only over TLS" : "the queue belongs to another account");
}

// Answers that there is no such queue in the user's account. The catalogue was read to be sure.
Permit::Decision Permit::absent() {
    if (ask_.queue_may_be_absent && !ask_.queue) return grant_on({});
    if (!may(ask_.action, ask_.name) && !may(Action::list_queues, "") && !may(Action::administer, "")) {
        return denied();
    }
    return fail(
        ErrorCode::queue_does_not_exist,
        ask_.name.empty()
            ? (ask_.is_topic ? "no topic has the id " : "no queue has the id ") + std::to_string(ask_.queue.value)
            : "there is no " + kind_and_name(ask_.name) + (ask_.queue ? " with this id; it was deleted" : ""));
}

// A grant holds in every region.
bool Permit::may(Action action, std::string_view name) const {
    const metadata::QueueName queue = metadata::resolve_queue_name(name, user_->account);
    return metadata::allowed(*user_, action, queue.is_of(user_->account) ? queue.name : name);
}

bool Permit::mine(const metadata::QueueRecord& record) const { return record.name.is_of(user_->account); }

metadata::QueueName Permit::name() const { return metadata::resolve_queue_name(ask_.name, user_->account); }

// Judges what can be judged before the queue is looked up.
bool Permit::may_by_name() const {
    const metadata::QueueName queue = name();
    return may(ask_.action, queue.is_of(user_->account) ? queue.name : "");
}

void Permit::fetch_queue() {
    auto done = [this](Result<FoundQueue> queue) { on_queue(std::move(queue)); };
    CatalogueClient& catalogue = context_.catalogue;
    waiter_ = ask_.queue ? catalogue.fetch_queue(identity_.tenant, ask_.queue, ask_.deadline, done)
                         : catalogue.fetch_queue(identity_.tenant, name(), ask_.deadline, done);
}

void Permit::refresh() {
    waiter_ = context_.catalogue.refresh(identity_.tenant, ask_.deadline,
                                         [this](Result<void> result) { refreshed(std::move(result)); });
}

Permit::Decision Permit::refresh_first() {
    refresh();
    return std::nullopt;
}

void Permit::on_user(Result<FoundUser> user) {
    if (!user) return finish(fail(std::move(user.error())));
    if (!user->record || !identity_.is(*user->record)) return finish(fail(Identity::gone()));
    user_ = std::make_shared<const metadata::UserRecord>(std::move(*user->record));
    user_version_ = user->version;
    // The read may have been under way for another request, and miss a grant that was given since.
    confirmed_ = user->read_from >= asked_ || PLANTED(refusal_from_old_read);
    go_on();
}

void Permit::on_queue(Result<FoundQueue> queue) {
    if (!queue) return finish(fail(std::move(queue.error())));
    fetched_ = std::make_unique<FoundQueue>(std::move(*queue));
    go_on();
}

void Permit::refreshed(Result<void> result) {
    if (!result) return finish(fail(std::move(result.error())));
    confirmed_ = true;
    followed_ = true;
    user_.reset();
    go_on();
}

void Permit::go_on() {
    waiter_ = {};
    Decision decision = step();
    if (decision) finish(std::move(*decision));
}

void Permit::finish(Result<Granted> decision) {
    waiter_ = {};
    Done done = std::move(done_);
    done(std::move(decision));
}

}  // namespace quern::balancer
