#include "system/balancer/requests/catalogue_request.h"

#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"
#include "system/metadata/topics.h"
#include "system/metadata/validate.h"

namespace quern::balancer {

namespace {

// True for errors that the catalogue's table of tokens may return before it looks at a command. Such an error does not
// show what became of an earlier copy that was carried out and forgotten since. (invalid_argument may also come from
// the command itself. After a lost answer the outcome is then called unknown, although it is not.)
bool is_of_the_token(ErrorCode code) {
    return code == ErrorCode::deadline_exceeded || code == ErrorCode::overloaded ||
           code == ErrorCode::invalid_argument || code == ErrorCode::session_expired;
}

// Nobody may give away by a policy what he may not do himself. Dead letters leave their queue, and enter another.
std::vector<Permit::Further> needed_for(const metadata::QueuePolicies& policies) {
    using metadata::Action;
    std::vector<Permit::Further> needed;
    metadata::ActionSet given = 0;
    for (const metadata::Statement& statement : policies.statements) {
        if (statement.effect == metadata::Effect::allow) given |= statement.actions & metadata::shared_actions;
    }
    if (!policies.dead_letter_queue.empty()) {
        given |= metadata::action_bit(Action::receive);
        needed.emplace_back(Action::send, policies.dead_letter_queue);
    }
    for (unsigned i = 0; i < static_cast<unsigned>(Action::count); ++i) {
        if ((given & metadata::action_bit(static_cast<Action>(i))) != 0)
            needed.emplace_back(static_cast<Action>(i), "");
    }
    return needed;
}

}  // namespace

CatalogueRequest::CatalogueRequest(const Context& context, AnswerSink& sink, Identity& identity, Arrived arrived)
    : ActiveRequest(context, sink, identity, std::move(arrived)), call_(context), permit_(context, identity) {}

void CatalogueRequest::authorise(Target target) {
    const wire::Request& request = arrived_.request;
    Permit::Ask ask;
    ask.action = wire::required_action(request.operation);
    ask.about_asker = target == Target::asker;
    ask.listing = target == Target::listing;
    ask.is_topic = request.is_topic;
    if (target == Target::name || target == Target::existing_queue) ask.name = request.queue_name;
    if (target == Target::existing_queue) {
        ask.queue_must_exist = ask.want_record = true;
        // A repeated deletion finds no queue of that name, and must still get its first reply.
        ask.queue_may_be_absent = true;
        ask.queue = request.queue;
    }
    if (const auto* create = std::get_if<wire::CreateQueueRequest>(&request.operation))
        ask.further = needed_for(*create->policies);
    if (const auto* set = std::get_if<wire::SetAttributesRequest>(&request.operation))
        ask.further = needed_for(*set->policies);
    ask.deadline = arrived_.deadline;
    std::optional<Result<Granted>> decision =
        permit_.ask(std::move(ask), [this](Result<Granted> granted) { on_permit(std::move(granted)); });
    if (decision) on_permit(std::move(*decision));
}

void CatalogueRequest::on_permit(Result<Granted> granted) {
    if (!granted) return finish(std::move(granted.error()));
    granted_ = std::move(*granted);
    permitted_ = true;
    permitted();
}

Result<void> CatalogueRequest::check_kind(std::string_view name) const {
    const bool is_topic = arrived_.request.is_topic;
    if (metadata::is_topic_name(name) == is_topic) return {};
    return fail(ErrorCode::invalid_name,
                is_topic ? "the request is about a topic, but names a queue" : "a queue's name cannot begin with '~'");
}

metadata::QueueName CatalogueRequest::own_name() const {
    const std::string& given = arrived_.request.queue_name;
    metadata::QueueName name = metadata::resolve_queue_name(given, granted_.account);
    return name.is_of(granted_.account) ? std::move(name) : metadata::QueueName{granted_.account, given};
}

void CatalogueRequest::authorise_again() {
    // A name that comes beside an id was never checked: it may be any queue's.
    context_.catalogue.forget_queue(granted_.record ? granted_.record->name : own_name());
    permit_.ask_again(arrived_.deadline, [this](Result<Granted> granted) { on_permit(std::move(granted)); });
}

void CatalogueRequest::finish_with(const metadata::QueueRecord& record) {
    wire::Response response = response_now();
    response.queue = record.id;
    response.group = record.group;
    response.body = wire::QueueResponse{record};
    finish(response);
}

wire::Response CatalogueRequest::response_now() const {
    wire::Response response;
    response.time = std::max(time_, context_.catalogue.time());
    return response;
}

// --- questions ----------------------------------------------------------------------------------------

void CatalogueQuery::ask_catalogue(wire::Query query, GroupId group) {
    GroupCall::Options options;
    options.group = group;
    options.deadline = arrived_.deadline;
    options.payer = identity_.tenant.user;
    call_.query(options, std::move(query), [this](Result<GroupReply> result) { on_reply(std::move(result)); });
}

void CatalogueQuery::on_reply(Result<GroupReply> result) {
    if (!result) return finish(std::move(result.error()));
    const wire::QueryReply& reply = *result->reply;
    if (reply.error.code != ErrorCode::ok) return finish(reply.error);
    time_ = reply.time;
    on_catalogue_reply(reply);
}

// --- changes ------------------------------------------------------------------------------------------

void CatalogueChange::change(Change operation) {
    metadata::Command command;
    if (!PLANTED(catalogue_change_without_token)) command.token = arrived_.request.token;
    command.principal = granted().user;
    command.authorised_at = granted().authorised_at;
    command.operation = std::move(operation);
    // A node of an earlier release would read such a log entry without its new fields.
    if (context_.catalogue.level() < evidence_level && metadata::needs_topics(command)) {
        return finish(metadata::level_too_low(evidence_level));
    }
    if (context_.catalogue.level() < lossless_level && metadata::level_needed(command) >= lossless_level) {
        return finish(metadata::level_too_low(lossless_level));
    }
    GroupCall::Options options;
    options.group = metadata_group;
    options.deadline = arrived_.deadline;
    options.payer = identity_.tenant.user;
    options.mutates = true;
    options.repeatable = static_cast<bool>(arrived_.request.token.session);
    call_.query(options, wire::Change{std::move(command)},
                [this](Result<GroupReply> result) { on_change_reply(std::move(result)); });
}

void CatalogueChange::on_change_reply(Result<GroupReply> result) {
    if (!result) return change_failed(std::move(result.error()));
    const wire::QueryReply& reply = *result->reply;
    if (reply.error.code != ErrorCode::ok) return change_failed(reply.error);
    time_ = reply.time;
    context_.catalogue.learned_settings(reply);
    const auto* answer = std::get_if<wire::ChangeAnswer>(&reply.answer);
    if (answer == nullptr) {
        return finish(Error(ErrorCode::outcome_unknown, "the metadata group's response is invalid"));
    }
    if (const auto* error = std::get_if<Error>(&answer->reply.result)) {
        if (error->code == ErrorCode::stale_catalogue) return correct(*error);
        if (!is_of_the_token(error->code)) return finish(*error);
        change_comes_again();
        return change_failed(*error);
    }
    changed(answer->reply);
}

void CatalogueChange::change_failed(Error error) {
    // A client takes session_expired on its first attempt for "not done", too.
    const bool says_not_done = error.outcome == Outcome::not_applied || error.code == ErrorCode::session_expired;
    if (!in_doubt_ || !says_not_done) return finish(std::move(error));
    finish(Error(ErrorCode::outcome_unknown,
                 "an earlier attempt got no response and may have been applied; last attempt: " + error.to_string()));
}

// Asks for the permission anew. The command changed nothing, and none of its copies ever will: ids and policy versions
// do not come back.
void CatalogueChange::correct(const Error& cause) {
    if (++corrections_ > context_.env.tuning.change_corrections_max) {
        return change_failed(Error(ErrorCode::unavailable, "the catalogue is changing too fast: " + cause.detail));
    }
    authorise_again();
}

}  // namespace quern::balancer
