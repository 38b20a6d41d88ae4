// Subscribes a queue to a topic, changes the subscription or ends it. The response waits until the topic's group has
// the record, because from then on the group refuses every publish that was filtered under an older one.
#include "system/balancer/requests/queue_change.h"
#include "system/balancer/requests/queue_requests.h"
#include "system/balancer/tasks/couriers.h"
#include "system/base/planted/planted_bug.h"
#include "system/metadata/authorise.h"
#include "system/metadata/topics.h"
#include "system/metadata/validate.h"
#include "system/topic/filter.h"

namespace quern::balancer {

namespace {

class SubscriptionRequest final : public QueueChange {
public:
    using QueueChange::QueueChange;

    void start() override {
        wire::Request& request = arrived_.request;
        request.is_topic = true;
        if (asked().step > Step::unsubscribe) {
            return finish(Error(ErrorCode::invalid_argument,
                                "only the cluster removes a subscription, once it has ended and its backlog is empty"));
        }
        if (!request.queue) {
            // Unlike other changes, this one may name a topic of another account.
            Result<void> valid =
                metadata::validate_topic_name(metadata::resolve_queue_name(request.queue_name, {}).name);
            if (!valid) return finish(std::move(valid.error()));
        }
        authorise(Target::existing_queue);
    }

private:
    using Command = metadata::ChangeSubscription;
    using Step = Command::Step;

    const Command& asked() const {
        return *std::get<wire::ChangeSubscriptionRequest>(arrived_.request.operation).change;
    }
    bool sets(uint32_t bits) const {
        return asked().step == Step::subscribe || (asked().step == Step::set && (asked().mask & bits) != 0);
    }

    void permitted() override {
        command_ = {.step = asked().step, .mask = asked().mask, .name = name(), .topic = incarnation()};
        take_given_fields();
        if (command_.step == Step::subscribe) add_origin();
        add_permissions();
        if (sets(Command::filter_bit | Command::filter_scope_bit)) {
            const bool uses_stored = take_stored_filter();
            if (Result<void> parsed = parse_filter(); !parsed) {
                // A refusal is never based on the cache alone.
                if (uses_stored && !std::exchange(has_read_again_, true)) return authorise_again();
                return finish(std::move(parsed.error()));
            }
        }
        if (command_.step == Step::subscribe && granted().record) {
            Result<void> valid = metadata::validate_subscription(command_.name, command_.subscription);
            if (!valid) return finish(std::move(valid.error()));
        }
        change(command_);
    }

    void take_given_fields() {
        const metadata::Subscription& given = asked().subscription;
        metadata::Subscription& taken = command_.subscription;
        if (command_.step != Step::subscribe) taken.serial = given.serial;
        if (!taken.serial) taken.queue = {stored_account(given.queue.account), given.queue.name};
        if (sets(Command::raw_bit)) taken.raw = given.raw;
        if (sets(Command::filter_bit)) taken.filter = given.filter;
        if (sets(Command::filter_scope_bit)) taken.filter_scope = given.filter_scope;
        if (sets(Command::dead_letter_queue_bit)) taken.dead_letter_queue = given.dead_letter_queue;
    }

    // Returns the account as the names of queues have it: without the region, unless that is another than the cluster's.
    std::string stored_account(const std::string& given) const {
        if (given.empty()) return command_.name.account;
        const std::string& own = context_.options.region;
        return own.empty() || given.starts_with(own + ':') ? std::string(metadata::without_region(given)) : given;
    }

    void add_origin() {
        const metadata::Subscription& given = asked().subscription;
        const std::string& own = context_.options.region;
        command_.subscription.region = metadata::topic_region(command_.name, own.empty() ? given.region : own);
        command_.subscription.endpoint = given.endpoint;
        command_.subscription.service_url = given.service_url;
    }

    // The catalogue also consults the policies of these queues.
    void add_permissions() {
        if (!granted().record) return;
        QUERN_ASSERT(granted().lister != nullptr);
        const metadata::UserRecord& user = *granted().lister;
        const auto may_send = [&user](const metadata::QueueName& queue) {
            return !queue.name.empty() && queue.is_of(user.account) &&
                   metadata::allowed(user, metadata::Action::send, queue.name);
        };
        metadata::Subscription& subscription = command_.subscription;
        subscription.subscriber = user.account + '/' + user.name;
        subscription.may_send = may_send(subscription.queue);
        subscription.may_send_dead_letters = may_send({command_.name.account, subscription.dead_letter_queue});
    }

    // Fills in the filter or the scope if the request gives only the other one, and returns true in that case. The
    // catalogue refuses the command as stale if it has another value by then.
    bool take_stored_filter() {
        if (!granted().record || (sets(Command::filter_bit) && sets(Command::filter_scope_bit))) return false;
        for (const metadata::Subscription& stored : granted().record->policies->subscriptions) {
            if (!metadata::is_subject_of(command_, stored) || stored.closed_at || !may_manage(stored)) continue;
            if (!sets(Command::filter_bit)) command_.subscription.filter = stored.filter;
            if (!sets(Command::filter_scope_bit)) command_.subscription.filter_scope = stored.filter_scope;
        }
        return true;
    }

    Result<void> parse_filter() {
        metadata::Subscription& subscription = command_.subscription;
        Result<topic::Filter> filter = topic::Filter::parse(subscription.filter, subscription.filter_scope);
        if (!filter) return fail(std::move(filter.error()));
        if (filter->matches_everything() && sets(Command::filter_bit)) subscription.filter.clear();
        return {};
    }

    bool may_manage(const metadata::Subscription& subscription) const {
        return command_.name.is_of(granted().account) || subscription.queue.is_of(granted().account);
    }

    void changed(const metadata::Reply& reply) override {
        const metadata::QueueRecord* record = take_record(reply);
        if (record == nullptr) return;
        if (!PLANTED(subscribe_answered_early)) return put_in_force(*record, reply);
        record_ = *record;
        finish_confirmed();
    }

    void finish_confirmed() override {
        metadata::QueueRecord shown = metadata::with_subject_only(record_, &command_);
        for (const metadata::Subscription& subject : shown.policies->subscriptions) {
            if (subject.closed_at) context_.couriers.deliver(record_.id, subject.id);
        }
        const bool reads_topic = record_.name.is_of(granted().account) && granted().lister != nullptr &&
                                 metadata::allowed_on(*granted().lister, metadata::Action::get_attributes, record_);
        if (reads_topic) return finish_with(record_);
        shown.tags.clear();
        metadata::QueuePolicies only_subject;
        only_subject.subscriptions = shown.policies->subscriptions;
        shown.policies = std::move(only_subject);
        finish_with(shown);
    }

    Command command_;
    bool has_read_again_ = false;
};

}  // namespace

std::unique_ptr<ActiveRequest> make_subscription_request(const Context& context, AnswerSink& sink, Identity& identity,
                                                         Arrived arrived) {
    return std::make_unique<SubscriptionRequest>(context, sink, identity, std::move(arrived));
}

}  // namespace quern::balancer
