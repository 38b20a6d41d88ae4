#include "system/balancer/requests/upkeep_requests.h"

#include <fmt/format.h>

#include "system/balancer/requests/catalogue_request.h"
#include "system/metadata/secret_box.h"
#include "system/metadata/validate.h"

namespace quern::balancer {

namespace {

class UpkeepChange final : public CatalogueChange {
public:
    using CatalogueChange::CatalogueChange;
    void start() override { authorise(Target::none); }

private:
    void permitted() override {
        const wire::Operation& operation = arrived_.request.operation;
        if (const auto* upkeep = std::get_if<wire::UpkeepRequest>(&operation)) return change(upkeep->change);

        metadata::RestoreUser restore = *std::get<wire::RestoreUserRequest>(operation).restore;
        if (restore.user.keys.size() > limits::access_keys_per_user_max)
            return finish(Error(ErrorCode::invalid_argument, "a user can have at most two access keys"));
        for (metadata::AccessKey& key : restore.user.keys) {
            Result<Buffer> sealed =
                metadata::seal_secret(context_.options.keys->current().key_encryption,
                                      metadata::generate_nonce([this] { return context_.env.entropy.next(); }), key.id,
                                      key.secret_sealed.text());
            if (!sealed) return finish(std::move(sealed.error()));
            key.secret_sealed = std::move(*sealed);
        }
        change(std::move(restore));
    }
    void changed(const metadata::Reply&) override { finish(response_now()); }
};

// Brings a step of a cut to the leader of its group. Each may be repeated.
class CutStep final : public CatalogueRequest {
public:
    using CatalogueRequest::CatalogueRequest;
    void start() override { authorise(Target::none); }

private:
    void permitted() override {
        const auto& asked = std::get<wire::CutRequest>(arrived_.request.operation);
        if (context_.catalogue.level() < upkeep_level) return finish(metadata::level_too_low(upkeep_level));
        if (!context_.catalogue.cache().groups().contains(asked.group))
            return finish(
                Error(ErrorCode::not_found, fmt::format("this balancer knows no group {}", asked.group.value)));
        wire::Forward forward{{}, arrived_.body};
        forward.header.kind = wire::ForwardHeader::Kind::cut;
        forward.header.group = asked.group;
        forward.header.principal = granted().user;
        forward.header.request_head_bytes = arrived_.head_bytes;
        if (asked.group == metadata_group && !arrived_.request.is_topic)
            forward.header.level = identity_.release.is_current() ? lossless_level : upkeep_level;
        if (asked.step == wire::CutRequest::Step::read)
            forward.header.answer = wire::ForwardHeader::Answer::peeked_messages;
        GroupCall::Options options;
        options.group = asked.group;
        options.deadline = arrived_.deadline;
        options.payer = identity_.tenant.user;
        call_.forward(options, std::move(forward), [this](Result<GroupReply> reply) {
            if (!reply) return finish(std::move(reply.error()));
            finish(reply->answer.summary.error.code, std::move(reply->answer.message));
        });
    }
};

}  // namespace

std::unique_ptr<ActiveRequest> make_upkeep_request(const Context& context, AnswerSink& sink, Identity& identity,
                                                   Arrived arrived) {
    if (std::holds_alternative<wire::CutRequest>(arrived.request.operation))
        return std::make_unique<CutStep>(context, sink, identity, std::move(arrived));
    return std::make_unique<UpkeepChange>(context, sink, identity, std::move(arrived));
}

}  // namespace quern::balancer
