#include "system/balancer/requests/queue_requests.h"

#include "system/balancer/tasks/mover.h"
#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"
#include "system/metadata/authorise.h"
#include "system/metadata/listable.h"
#include "system/metadata/validate.h"

namespace quern::balancer {

namespace {

using Kind = wire::ForwardHeader::Kind;

// Returns the version at which the record in the reply was the newest. A repeated reply has the record as it was then.
CatalogueVersion seen_at(const metadata::Reply& reply) {
    return reply.repeated ? std::get<metadata::QueueRecord>(reply.result).version : reply.version;
}

// The error for a token that was used for another request. Replies remembered by older versions did not say whose they
// were, and of which request.
Error another_request() {
    return Error(ErrorCode::invalid_argument, "the request's idempotency token was already used for another request")
        .with_outcome(Outcome::unknown);
}

// Keeps what no queue could have out of the catalogue's log.
Result<void> check_tags(const wire::TagQueueRequest& request) {
    std::map<std::string, std::string> removed;
    for (const std::string& key : request.remove) removed.try_emplace(key);
    if (request.remove.size() > limits::tags_max) {
        return fail(Error(ErrorCode::invalid_argument, "too many tags to remove", limits::tags_max,
                          static_cast<int64_t>(request.remove.size())));
    }
    Result<void> valid = metadata::validate_tags(removed);
    return valid ? metadata::validate_tags(request.set) : valid;
}

// Changes the record of a queue, and then sends the change to the queue's group.
class QueueChange : public CatalogueChange {
public:
    using CatalogueChange::CatalogueChange;

protected:
    // Asks for the permission on the queue that the request names.
    void authorise_queue(Target target) {
        const wire::Request& request = arrived_.request;
        if (!request.queue) {
            const metadata::QueueName given = metadata::resolve_queue_name(request.queue_name, {});
            Result<void> valid = metadata::validate_queue_name(given.has_region() ? given.name : request.queue_name);
            if (!valid) return finish(std::move(valid.error()));
        }
        authorise(target);
    }
    // Returns the queue's name. A queue given by id is changed under its own name, whatever the request calls it.
    metadata::QueueName name() const { return granted().record ? granted().record->name : own_name(); }
    // Returns the queue that the permission is for. If there was none of that name, it returns an id that no queue has:
    // nobody has judged the policy of one that is made meanwhile.
    QueueId incarnation() const { return granted().record ? granted().record->id : QueueId{UINT64_MAX}; }
    // Returns the record in the answer to a change. If it is of another queue than the one asked for, returns null and
    // answers the request: nobody has judged what this user may do to that queue.
    const metadata::QueueRecord* take_record(const metadata::Reply& reply) {
        const auto* record = std::get_if<metadata::QueueRecord>(&reply.result);
        // An SDK names a queue, and the gateway that takes its retry may know the ID of a later one.
        const QueueId wanted = reply.repeated && arrived_.request.token.sdk_call ? QueueId{} : arrived_.request.queue;
        const bool asked = record != nullptr && record->name == name() && (!wanted || wanted == record->id);
        if (asked || (record != nullptr && PLANTED(reply_of_any_queue))) return record;
        finish(another_request());
        return nullptr;
    }
    // Sends an idempotent command to the queue's group, and to those of its other parts. `seen_at` is the catalogue
    // version at which the record was the newest. → on_group_result(), with code ok when it is done.
    void tell_group(const metadata::QueueRecord& record, CatalogueVersion seen_at, Kind kind) {
        parts_left_ = record.parts.all;
        tell_part(record, seen_at, kind, [this] { tell_next_part(); });
    }
    // Reads the record of a queue. `then` gets nothing if the queue is forgotten.
    void read_record(QueueId queue,
                     Callback<void(const std::optional<metadata::QueueRecord>&, CatalogueVersion)> then) {
        GroupCall::Options options;
        options.group = metadata_group;
        options.deadline = arrived_.deadline;
        options.payer = identity_.tenant.user;
        call_.query(options, wire::FindQueueById{queue},
                    [this, then = std::move(then)](Result<GroupReply> result) mutable {
                        if (!result) return on_group_result(result.error());
                        const wire::QueryReply& reply = *result->reply;
                        if (reply.error.code != ErrorCode::ok) return on_group_result(reply.error);
                        const auto* answer = std::get_if<wire::QueueAnswer>(&reply.answer);
                        if (answer == nullptr)
                            return on_group_result(Error(ErrorCode::protocol_error, "the response is not a record"));
                        then(answer->record, reply.version);
                    });
    }
    void tell_next_part() {
        if (parts_left_.size() <= 1) return on_group_result({});
        const QueueId id = parts_left_.back().id;
        parts_left_.pop_back();
        read_record(id, [this](const std::optional<metadata::QueueRecord>& part, CatalogueVersion seen_at) {
            if (!part) return tell_next_part();
            if (part->state == metadata::QueueStateKind::active) {
                return tell_part(*part, seen_at, Kind::ensure_queue, [this] { tell_next_part(); });
            }
            tell_part(*part, seen_at, Kind::drop_queue,
                      [this, dropped = *part] { forget_queue(dropped, [this] { tell_next_part(); }); });
        });
    }
    // `then` runs if it is done.
    void tell_part(const metadata::QueueRecord& record, CatalogueVersion seen_at, Kind kind, Callback<void()> then) {
        wire::Forward forward;
        forward.header.group = record.group;
        forward.header.queue = record.id;
        forward.header.record_version = record.version;
        forward.header.authorised_at = seen_at;
        forward.header.principal = granted().user;
        forward.header.kind = kind;
        forward.header.attributes = record.attributes_in_group();
        forward.header.home = record.home;
        if (!PLANTED(group_knows_no_owner)) forward.header.owner = record.owner;
        GroupCall::Options options;
        options.group = record.group;
        options.deadline = arrived_.deadline;
        options.payer = identity_.tenant.user;
        options.mutates = true;
        call_.forward(options, std::move(forward),
                      [this, then = std::move(then)](const Result<GroupReply>& result) mutable {
                          const Error& error = result ? result->answer.summary.error : result.error();
                          error.code == ErrorCode::ok ? then() : on_group_result(error);
                      });
    }
    virtual void on_group_result(const Error& error) = 0;
    // Removes the record of a dropped queue. `then` runs whether this succeeds or not: if not, the janitor does it
    // later.
    void forget_queue(const metadata::QueueRecord& record, Callback<void()> then) {
        if (!record.other) return forget_record(record.id, std::move(then));
        // A move has left a copy in another group, which has to go first.
        context_.mover.drive(record.id);
        const Instant deadline =
            std::min(arrived_.deadline, context_.env.clock.now() + context_.env.tuning.adoption_patience);
        copy_wait_ = std::make_unique<Mover::Wait>(
            context_.mover, record.id, granted().user, deadline,
            [this, queue = record.id, then = std::move(then)]() mutable { forget_record(queue, std::move(then)); });
    }
    void forget_record(QueueId queue, Callback<void()> then) {
        metadata::Command command;
        command.principal = granted().user;
        command.operation = metadata::ForgetQueue{queue};
        GroupCall::Options options;
        options.group = metadata_group;
        options.deadline = arrived_.deadline;
        options.mutates = true;
        options.payer = identity_.tenant.user;
        call_.query(options, wire::Change{std::move(command)},
                    [then = std::move(then)](Result<GroupReply>) mutable { then(); });
    }

private:
    std::unique_ptr<Mover::Wait> copy_wait_;
    std::vector<metadata::Parts::Part> parts_left_;
};

class CreateQueue final : public QueueChange {
public:
    using QueueChange::QueueChange;

    void start() override {
        const auto& create = std::get<wire::CreateQueueRequest>(arrived_.request.operation);
        arrived_.request.queue = QueueId{};
        Result<void> valid = metadata::validate_attributes(create.attributes);
        if (valid) valid = metadata::validate_tags(create.tags);
        if (valid) valid = metadata::validate_policies(*create.policies);
        if (valid) valid = check_region();
        if (!valid) return finish(std::move(valid.error()));
        authorise_queue(Target::name);
    }

private:
    // Refuses a queue that no door would ever reach.
    Result<void> check_region() const {
        const metadata::QueueName given = metadata::resolve_queue_name(arrived_.request.queue_name, {});
        const std::string& own = context_.options.region;
        if (!given.has_region() || (!own.empty() && !given.account.starts_with(own + ':'))) return {};
        const char* why = own.empty() ? "this cluster has no regions because sqs_region is not set; use the plain name"
                                      : "that is the cluster's own region, whose queues have plain names";
        return fail(ErrorCode::invalid_argument, why);
    }
    void permitted() override { create(); }
    void create() {
        const auto& create = std::get<wire::CreateQueueRequest>(arrived_.request.operation);
        change(metadata::CreateQueue{name(), create.attributes, create.tags, create.policies});
    }
    void changed(const metadata::Reply& reply) override {
        const metadata::QueueRecord* record = take_record(reply);
        if (record == nullptr) return;
        record_ = *record;
        if (record_.state == metadata::QueueStateKind::deleting) {
            change_comes_again();
            return tell_group(record_, seen_at(reply), Kind::drop_queue);
        }
        // A repeated reply may show a queue that was deleted long ago.
        if (!reply.repeated) context_.catalogue.learned_queue(record_, reply.version);
        tell_group(record_, seen_at(reply), Kind::ensure_queue);
    }
    void on_group_result(const Error& error) override {
        if (record_.state == metadata::QueueStateKind::active) return finish_with(record_);
        if (error.code == ErrorCode::ok && ++drops_ <= context_.env.tuning.change_corrections_max) {
            return forget_queue(record_, [this] { create(); });
        }
        change_failed(Error(ErrorCode::unavailable,
                            "the deleted queue of this name has not been removed from its group yet: " + error.detail));
    }

    metadata::QueueRecord record_;  // of an older queue of this name while that is dropped
    unsigned drops_ = 0;
};

// Changes a queue's attributes, its tags or its owner.
class ChangeQueue : public QueueChange {
public:
    using QueueChange::QueueChange;
    void start() override {
        const auto* set = std::get_if<wire::SetAttributesRequest>(&arrived_.request.operation);
        Result<void> valid = set == nullptr ? Result<void>() : metadata::validate_policies(*set->policies);
        valid ? authorise_queue(Target::existing_queue) : finish(std::move(valid.error()));
    }

protected:
    // Answers once the queue's group uses this record.
    void put_in_force(const metadata::QueueRecord& record, const metadata::Reply& reply) {
        record_ = record;
        if (!reply.repeated) context_.catalogue.learned_queue(record_, reply.version);
        tell_group(record_, seen_at(reply), Kind::ensure_queue);
    }

private:
    void permitted() override {
        if (const auto* owner = std::get_if<wire::SetOwnerRequest>(&arrived_.request.operation)) {
            return change(metadata::SetQueueOwner{name(), owner->user, incarnation()});
        }
        if (const auto* tag = std::get_if<wire::TagQueueRequest>(&arrived_.request.operation)) {
            if (Result<void> valid = check_tags(*tag); !valid) return finish(std::move(valid.error()));
            return change(metadata::TagQueue{name(), tag->set, tag->remove, incarnation()});
        }
        const auto& set = std::get<wire::SetAttributesRequest>(arrived_.request.operation);
        change(
            metadata::SetQueueAttributes{name(), set.attributes, set.mask, incarnation(), set.policies, set.expected});
    }
    void changed(const metadata::Reply& reply) override {
        if (const metadata::QueueRecord* record = take_record(reply)) put_in_force(*record, reply);
    }
    void on_group_result(const Error& error) override {
        if (error.code == ErrorCode::ok) return finish_with(record_);
        // The group has dropped some queue since the record was seen. Only the catalogue knows whether it was this one.
        const bool stale = error.code == ErrorCode::stale_catalogue;
        if (!stale || ++reads_ > context_.env.tuning.change_corrections_max) return finish_unconfirmed(error);
        read_record(record_.id, [this](const std::optional<metadata::QueueRecord>& record, CatalogueVersion seen_at) {
            // A forgotten queue is gone from its group. One that is being deleted may still take messages there.
            if (!record) return finish_with(record_);
            const bool deleting = record->state == metadata::QueueStateKind::deleting;
            tell_group(*record, seen_at, deleting ? Kind::drop_queue : Kind::ensure_queue);
        });
    }
    void finish_unconfirmed(const Error& error) {
        finish(Error(ErrorCode::outcome_unknown,
                     "the queue's record was changed, but its group has not confirmed the change: " + error.detail));
    }

    metadata::QueueRecord record_;
    unsigned reads_ = 0;
};

// Makes or opens a queue of a backup.
class RestoreQueue final : public ChangeQueue {
public:
    using ChangeQueue::ChangeQueue;
    void start() override { authorise(Target::none); }

private:
    void permitted() override { change(*std::get<wire::RestoreQueueRequest>(arrived_.request.operation).restore); }
    void changed(const metadata::Reply& reply) override {
        const auto* record = std::get_if<metadata::QueueRecord>(&reply.result);
        record == nullptr ? finish(another_request()) : put_in_force(*record, reply);
    }
};

class DeleteQueue final : public QueueChange {
public:
    using QueueChange::QueueChange;
    void start() override { authorise_queue(Target::existing_queue); }

private:
    void permitted() override { change(metadata::DeleteQueue{name(), incarnation()}); }

    void changed(const metadata::Reply& reply) override {
        const metadata::QueueRecord* record = take_record(reply);
        if (record == nullptr) return;
        record_ = *record;
        if (record_.state != metadata::QueueStateKind::deleting && !PLANTED(reply_of_any_queue)) {
            return finish(another_request());
        }
        if (!reply.repeated) context_.catalogue.learned_deletion(record_, reply.version);
        if (PLANTED(deletion_answered_early)) return finish_with(record_);
        tell_group(record_, seen_at(reply), Kind::drop_queue);
    }
    void on_group_result(const Error& error) override {
        if (error.code != ErrorCode::ok) {
            return finish(
                Error(ErrorCode::outcome_unknown,
                      "the queue was deleted, but its group has not confirmed that it deleted the messages: " +
                          error.detail));
        }
        forget_queue(record_, [this] { finish_with(record_); });
    }

    metadata::QueueRecord record_;
};

class ListQueues final : public CatalogueQuery {
public:
    using CatalogueQuery::CatalogueQuery;
    void start() override { authorise(Target::listing); }

private:
    void permitted() override {
        const auto& list = std::get<wire::ListQueuesRequest>(arrived_.request.operation);
        if (list.count_max == 0 || list.count_max > limits::listed_queues_max) {
            return finish(
                Error(ErrorCode::invalid_argument,
                      "the page size for listing queues must be from 1 to " + std::to_string(limits::listed_queues_max),
                      limits::listed_queues_max, list.count_max));
        }
        if (!list.dead_letter_queue.empty()) {
            if (auto valid = metadata::validate_queue_name(list.dead_letter_queue); !valid)
                return finish(std::move(valid.error()));
            if (context_.catalogue.level() < ordered_level) return finish(metadata::level_too_low(ordered_level));
        }
        foreign_ = !list.account.empty() && metadata::without_region(list.account) != granted().account;
        if (foreign_ && !administers() && !PLANTED(tenants_list_each_other)) {
            return finish(Error(ErrorCode::access_denied, "only administrators can list queues of other accounts"));
        }
        in_full_ = list.account == metadata::all_accounts;
        if (in_full_ && !(list.prefix.empty() && list.dead_letter_queue.empty())) {
            return finish(Error(ErrorCode::invalid_argument,
                                "a list of all accounts cannot be filtered by prefix or dead-letter queue"));
        }
        if (!list.account.empty() && !in_full_) {
            Result<void> valid = metadata::validate_account_in_region(list.account);
            if (!valid) return finish(std::move(valid.error()));
        }
        ask_behind(list.after);
    }
    void ask_behind(const std::string& after) {
        const auto& list = std::get<wire::ListQueuesRequest>(arrived_.request.operation);
        const std::optional<std::string> from =
            foreign_ ? after : metadata::next_listable(*granted().lister, after, shown_by());
        if (!from) return finish_page();
        const std::string& account = list.account.empty() ? granted().account : list.account;
        const auto wanted = static_cast<uint32_t>(list.count_max - page_.names.size() + 1);
        ask_catalogue(wire::ListQueues{account, list.prefix, *from, wanted, granted().user, list.dead_letter_queue});
    }
    void on_catalogue_reply(const wire::QueryReply& reply) override {
        page_.version = reply.version;
        const auto* answer = std::get_if<wire::QueueListAnswer>(&reply.answer);
        if (answer == nullptr) return finish_page();
        for (const auto& record : answer->records) {
            if (!visible(record.name.name)) continue;
            // `more` is set only for a name that the user may see.
            page_.more = page_.names.size() == count_max();
            if (page_.more) return finish_page();
            page_.names.push_back(listed(record));
            if (administers()) page_.owners.push_back(record.owner);
        }
        // Where names are hidden, the next read skips all names of the same denial.
        if (answer->more) return ask_behind(listed(answer->records.back()));
        finish_page();
    }
    std::string listed(const metadata::QueueRecord& record) const {
        return in_full_ ? record.name.in_full() : record.name.name;
    }
    size_t count_max() const { return std::get<wire::ListQueuesRequest>(arrived_.request.operation).count_max; }
    bool administers() const { return metadata::allowed(*granted().lister, metadata::Action::administer, ""); }
    bool visible(const std::string& name) const {
        return foreign_ || metadata::is_listable(*granted().lister, name, shown_by());
    }
    metadata::Action shown_by() const { return wire::required_action(arrived_.request.operation); }
    void finish_page() {
        wire::Response response = response_now();
        response.body = std::move(page_);
        finish(response);
    }

    bool foreign_ = false;  // the queues are of another account; grants are only for one's own
    bool in_full_ = false;  // they are of all accounts
    wire::ListQueuesResponse page_;
};

}  // namespace

std::unique_ptr<ActiveRequest> make_queue_request(const Context& context, AnswerSink& sink, Identity& identity,
                                                  Arrived arrived) {
    const wire::Operation& operation = arrived.request.operation;
    if (std::holds_alternative<wire::CreateQueueRequest>(operation)) {
        return std::make_unique<CreateQueue>(context, sink, identity, std::move(arrived));
    }
    if (std::holds_alternative<wire::DeleteQueueRequest>(operation)) {
        return std::make_unique<DeleteQueue>(context, sink, identity, std::move(arrived));
    }
    if (std::holds_alternative<wire::SetAttributesRequest>(operation) ||
        std::holds_alternative<wire::TagQueueRequest>(operation) ||
        std::holds_alternative<wire::SetOwnerRequest>(operation)) {
        return std::make_unique<ChangeQueue>(context, sink, identity, std::move(arrived));
    }
    if (std::holds_alternative<wire::RestoreQueueRequest>(operation)) {
        return std::make_unique<RestoreQueue>(context, sink, identity, std::move(arrived));
    }
    QUERN_ASSERT(std::holds_alternative<wire::ListQueuesRequest>(operation));
    return std::make_unique<ListQueues>(context, sink, identity, std::move(arrived));
}

}  // namespace quern::balancer
