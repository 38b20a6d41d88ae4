// AddPermission and RemovePermission. What a permission allows follows from its label, so any client can check a policy.
#include <fmt/format.h>

#include "harness/workload/sqs/api_call.h"

namespace quern::harness::aws {

namespace {

struct Permission {
    std::vector<std::string> accounts;  // in which the simulator has no users
    std::vector<std::string> actions;
};

Permission permission_of(std::string_view label) {
    // The last character decides, so that labels that are numbered get all three shapes.
    const auto shape = static_cast<uint8_t>(label.empty() ? 0 : label.back()) % 3;
    if (shape == 0) return {{"111122223333"}, {"SendMessage"}};
    if (shape == 1) return {{"444455556666"}, {"*"}};
    return {{"111122223333", "777788889999"},
            {"SendMessage", "ReceiveMessage", "DeleteMessage", "ChangeMessageVisibility", "GetQueueAttributes",
             "GetQueueUrl", "PurgeQueue"}};
}

// Checks a member that is one text or a list of them.
void expect_texts(const Reader& parent, std::string_view name, const std::vector<std::string>& expected,
                  std::string_view before, std::string_view after) {
    const Reader member = parent.member(name);
    const std::vector<Reader> items = member.is_list() ? parent.list(name, {}) : std::vector{member};
    bool is_same = items.size() == expected.size();
    for (size_t i = 0; is_same && i < items.size(); ++i)
        is_same = items[i].own_text() == fmt::format("{}{}{}", before, expected[i], after);
    parent.expect(is_same, "a statement of the policy differs from the permission that was added");
}

class PermissionCall final : public ApiCall {
public:
    explicit PermissionCall(const CallSource& source) : adds_(source.operation.kind == OpKind::add_permission) {
        request.action = adds_ ? "AddPermission" : "RemovePermission";
        request.queue = source.request.queue_name;
        has_result = false;
        request.parameters.add_text("Label", source.operation.label);
        if (!adds_) return;
        const Permission permission = permission_of(source.operation.label);
        Node& accounts = request.parameters.add(Node::Type::list, "AWSAccountIds");
        for (const std::string& account : permission.accounts) accounts.add_text({}, account);
        Node& actions = request.parameters.add(Node::Type::list, "Actions");
        for (const std::string& action : permission.actions) actions.add_text({}, action);
    }

    bool on_error(const ApiError& error, SqsResult& into) override {
        if (error.code != "InvalidParameterValue" || !error.says(adds_ ? "Already exists" : "can't find label"))
            return ApiCall::on_error(error, into);
        into.response.error().code = adds_ ? ErrorCode::already_exists : ErrorCode::not_found;
        return true;
    }

private:
    const bool adds_;
};

}  // namespace

std::unique_ptr<ApiCall> make_permission_call(const CallSource& source) {
    return std::make_unique<PermissionCall>(source);
}

std::vector<std::string> read_permissions(const Reader& policy, std::string_view queue) {
    // The region is that of the client that added the permission.
    const std::string resource = fmt::format(":{}:{}", account_id, queue);
    policy.expect_text("Version", "2008-10-17");
    policy.expect(policy.text("Id").ends_with(resource + "/SQSDefaultPolicy"), "the policy's Id is wrong");
    std::vector<std::string> labels;
    for (const Reader& statement : policy.list("Statement", {})) {
        const Permission permission = permission_of(labels.emplace_back(statement.text("Sid")));
        statement.expect_text("Effect", "Allow");
        statement.expect(statement.text("Resource").ends_with(resource), "a statement is about another queue");
        expect_texts(statement.member("Principal"), "AWS", permission.accounts, "arn:aws:iam::", ":root");
        expect_texts(statement, "Action", permission.actions, "SQS:", "");
    }
    policy.expect(!labels.empty(), "the policy has no statement");
    return labels;
}

}  // namespace quern::harness::aws
