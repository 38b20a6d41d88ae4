#include "system/balancer/requests/queue_requests.h"

#include "system/balancer/requests/queue_change.h"
#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"
#include "system/metadata/authorise.h"
#include "system/metadata/listable.h"
#include "system/metadata/validate.h"

namespace quern::balancer {

namespace {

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
            return tell_group(record_, version_seen(reply), Kind::drop_queue);
        }
        put_in_force(*record, reply);
    }
    void on_group_result(const Error& error) override {
        if (record_.state == metadata::QueueStateKind::active) {
            // The record of a topic has its subscriptions, which must not be shown before they are in force.
            return record_.is_topic() ? QueueChange::on_group_result(error) : finish_with(record_);
        }
        // This is the record of an older queue of that name.
        if (error.code == ErrorCode::ok && ++drops_ <= context_.env.tuning.change_corrections_max) {
            return forget_queue(record_, [this] { create(); });
        }
        change_failed(Error(ErrorCode::unavailable,
                            "the deleted queue of this name has not been removed from its group yet: " + error.detail));
    }

    unsigned drops_ = 0;
};

// Changes a queue's attributes, its tags or its owner.
class ChangeQueue final : public QueueChange {
public:
    using QueueChange::QueueChange;
    void start() override {
        const auto* set = std::get_if<wire::SetAttributesRequest>(&arrived_.request.operation);
        Result<void> valid = set == nullptr ? Result<void>() : metadata::validate_policies(*set->policies);
        valid ? authorise_queue(Target::existing_queue) : finish(std::move(valid.error()));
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
        // A client may send back the policies that it has read.
        metadata::QueuePolicies policies = *set.policies;
        policies.subscriptions.clear();
        change(metadata::SetQueueAttributes{name(), set.attributes, set.mask, incarnation(), std::move(policies),
                                            set.expected});
    }
    void changed(const metadata::Reply& reply) override {
        if (const metadata::QueueRecord* record = take_record(reply)) put_in_force(*record, reply);
    }
};

// Makes or opens a queue of a backup.
class RestoreQueue final : public QueueChange {
public:
    using QueueChange::QueueChange;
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
        tell_group(record_, version_seen(reply), Kind::drop_queue);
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
        if (Result<void> valid = check_kind(list.prefix); !valid) return finish(std::move(valid.error()));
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
        if (in_full_ && !(metadata::without_topic_mark(list.prefix).empty() && list.dead_letter_queue.empty())) {
            return finish(Error(ErrorCode::invalid_argument,
                                "a list of all accounts cannot be filtered by prefix or dead-letter queue"));
        }
        if (!list.account.empty() && !in_full_) {
            Result<void> valid = metadata::validate_account_in_region(list.account);
            if (!valid) return finish(std::move(valid.error()));
        }
        const bool starts_topics = arrived_.request.is_topic && !in_full_ && !metadata::is_topic_name(list.after);
        ask_behind(starts_topics ? metadata::topic_mark + list.after : list.after);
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
            if (record.is_topic() != arrived_.request.is_topic || !visible(record.name.name)) continue;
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
    if (std::holds_alternative<wire::ChangeSubscriptionRequest>(operation)) {
        return make_subscription_request(context, sink, identity, std::move(arrived));
    }
    if (std::holds_alternative<wire::RestoreQueueRequest>(operation)) {
        return std::make_unique<RestoreQueue>(context, sink, identity, std::move(arrived));
    }
    QUERN_ASSERT(std::holds_alternative<wire::ListQueuesRequest>(operation));
    return std::make_unique<ListQueues>(context, sink, identity, std::move(arrived));
}

}  // namespace quern::balancer
