// AddPermission and RemovePermission. Each reads the queue's policy, and writes it back unless somebody else has changed
// the queue meanwhile.
#include "system/sqs/permission_actions.h"

#include <fmt/format.h>

#include "system/metadata/validate.h"
#include "system/sqs/actions.h"

namespace quern::sqs {

namespace {

constexpr size_t permission_actions_max = 7;
constexpr size_t permission_tries_max = 8;
constexpr wire::QueueStatusRequest record_to_change{.record_only = true, .for_change = true};

void read_queue_grant(const Input& input, Permission& permission) {
    const std::vector<std::string_view> accounts = input.texts({"AWSAccountIds", "AWSAccountId"});
    const std::vector<std::string_view> actions = input.texts({"Actions", "ActionName"});
    if (accounts.empty()) input.complain(missing("AWSAccountIds"));
    if (actions.empty()) input.complain(missing("Actions"));
    if (actions.size() > permission_actions_max) {
        input.complain(
            {FaultKind::over_limit, fmt::format("{} Actions were found, maximum allowed is 7.", actions.size())});
    }
    if (accounts.size() > limits::policy_principals_max) {
        input.complain({FaultKind::over_limit, "A policy has at most 50 principals."});
    }
    for (const std::string_view account : accounts) {
        if (!metadata::validate_account(account))
            input.complain(invalid_value("PrincipalId", account, "Unable to verify."));
        if (input.ok()) permission.accounts.emplace_back(account);
    }
    for (const std::string_view action : actions) {
        if (std::optional<Fault> fault = check_shared_action(action)) input.complain(std::move(*fault));
        if (input.ok()) permission.actions.emplace_back(action);
    }
}

constexpr PermissionDialect queue_permissions{read_queue_grant,
                                              [](const Fault& fault, bool) { return std::optional(fault); }};

class ChangePermission final : public Action {
public:
    ChangePermission(const Scope& scope, const PermissionDialect& dialect, bool adds)
        : Action(scope), dialect_(dialect), adds_(adds) {}

    Step begin(const Input& input) override {
        permission_.label = input.required("Label");
        if (!is_name(permission_.label, 80, "-_")) {
            input.complain(invalid_value("Label", permission_.label,
                                         "A label must be 1 to 80 letters, digits, hyphens and underscores."));
        }
        if (adds_) dialect_.read_grant(input, permission_);
        return ask(queue_, record_to_change);
    }
    Step answered(const wire::Response& response) override {
        const auto* status = std::get_if<wire::QueueStatusResponse>(&response.body);
        if (status == nullptr) return Done{};
        const std::string& before = status->record.policies->document;
        const Checked<std::string> document = adds_ ? with_permission(before, permission_, caller_.arn_of(queue_))
                                                    : without_permission(before, permission_.label);
        // Below this level the catalogue cannot tell whether an earlier attempt took effect, so the policy has to.
        if (!document && caller_.retries && caller_.level < evidence_level && is_done(before)) return Done{};
        if (!document) {
            std::optional<Fault> fault = dialect_.wrong_label(document.error(), adds_);
            return fault ? refuse_unless_applied(std::move(*fault)) : Step(Done{});
        }
        // A policy from a lower level keeps its meaning, so that its conditional statements do not come into force.
        Caller reader = caller_;
        for (const uint32_t earlier : {lossless_level, lossless_level - 1}) {
            if (!says_what_holds(*status->record.policies, reader)) reader.level = std::min(reader.level, earlier);
        }
        if (!says_what_holds(*status->record.policies, reader)) {
            return refuse_unless_applied(
                {FaultKind::invalid_attribute_value,
                 "The text of the queue's policy differs from what is enforced. Do not trust it; write a new one."});
        }
        metadata::QueuePolicies policies;
        if (std::optional<Fault> fault = read_policy(*document, reader, queue_, policies))
            return refuse_unless_applied(std::move(*fault));
        return ask(queue_,
                   wire::SetAttributesRequest{{}, metadata::policy_bit, std::move(policies), status->record.version});
    }
    Step refused(const Error& error) override {
        if (error.code == ErrorCode::queue_changed && refusal_) return *refusal_;
        if (error.code != ErrorCode::queue_changed || ++tries_ == permission_tries_max) return fault_of(error);
        return ask(queue_, record_to_change);
    }

private:
    // No queue has version 1. So this change has no effect, and succeeds only if the catalogue remembers the call.
    Step refuse_unless_applied(Fault refusal) {
        if (!caller_.retries || caller_.level < evidence_level) return refusal;
        refusal_ = std::move(refusal);
        return ask(queue_, wire::SetAttributesRequest{{}, metadata::policy_bit, {}, CatalogueVersion(1)});
    }

    // True if the policy is as this call would have left it.
    bool is_done(const std::string& document) const {
        const Checked<std::string> without = without_permission(document, permission_.label);
        if (!adds_ || !without) return !adds_ && !without;
        const Checked<std::string> with = with_permission(*without, permission_, caller_.arn_of(queue_));
        return with && *with == document;
    }

    // A native client may store any text beside its statements. That text must not come into force with the rights of
    // somebody who changes another part of it.
    bool says_what_holds(const metadata::QueuePolicies& stored, const Caller& reader) const {
        if (!reader.enforces_policies) return true;
        metadata::QueuePolicies said;
        return !read_policy(stored.document, reader, queue_, said) && said.statements == stored.statements;
    }

    const PermissionDialect& dialect_;
    const bool adds_;
    Permission permission_;
    size_t tries_ = 0;
    std::optional<Fault> refusal_;
};

}  // namespace

std::unique_ptr<Action> change_permission(const Scope& scope, const PermissionDialect& dialect, bool adds) {
    return std::make_unique<ChangePermission>(scope, dialect, adds);
}

std::unique_ptr<Action> add_permission(const Scope& scope) { return change_permission(scope, queue_permissions, true); }
std::unique_ptr<Action> remove_permission(const Scope& scope) {
    return change_permission(scope, queue_permissions, false);
}

}  // namespace quern::sqs
