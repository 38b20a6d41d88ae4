#include "system/balancer/telemetry/audit_line.h"

#include "system/base/telemetry/log.h"
#include "system/metadata/late_deletes.h"
#include "system/metadata/validate.h"
#include "system/wire/client_operations.h"

namespace quern::balancer {

namespace {

// Returns the text as a JSON string. Of the characters that printable() leaves, only two have a meaning in JSON.
std::string quoted(std::string_view text) {
    std::string json = "\"";
    for (const char c : printable(text)) {
        if (c == '"' || c == '\\') json += '\\';
        json += c;
    }
    return json + '"';
}

void add_attributes(const QueueAttributes& attributes, uint32_t mask, JsonFields& fields) {
    for (const metadata::AttributeInfo& info : metadata::attribute_table()) {
        if ((mask & info.bit) == 0) continue;
        const int64_t value = metadata::attribute_value(attributes, info);
        // A client may have sent any number; only these two have a name.
        if (info.name == "overflow" && (value == 0 || value == 1)) {
            fields.text(info.name, value == 0 ? "reject" : "drop_oldest");
        } else {
            fields.number(info.name, value);
        }
    }
}

// Returns "allow send purge to 2". The number says how many of the principals, in their order, belong to the statement.
// Conditions follow without their values, which may be long: " if Bool aws:SecureTransport and Null aws:SourceArn".
std::string text_of(const metadata::Statement& statement) {
    std::string text = statement.effect == metadata::Effect::allow ? "allow" : "deny";
    for (uint8_t number = 0; number < static_cast<uint8_t>(metadata::Action::count); ++number) {
        const auto action = static_cast<metadata::Action>(number);
        if ((statement.actions & metadata::action_bit(action)) != 0)
            text.append(" ").append(metadata::action_name(action));
    }
    text += " to " + std::to_string(statement.principals.size());
    const char* joint = " if ";
    for (const metadata::Condition& condition : statement.conditions) {
        text.append(std::exchange(joint, " and ")).append(condition.test).append(" ").append(condition.key);
    }
    return text;
}

void add_policies(const metadata::QueuePolicies& policies, uint32_t mask, JsonFields& fields) {
    if ((mask & metadata::dead_letter_queue_bit) != 0) fields.text("dead_letter_queue", policies.dead_letter_queue);
    if ((mask & metadata::sources_bit) != 0) fields.number("sources", static_cast<int64_t>(policies.sources));
    if ((mask & metadata::late_deletes_bit) != 0) {
        fields.text("late_deletes", metadata::late_deletes_words[static_cast<size_t>(policies.late_deletes)]);
    }
    if ((mask & metadata::min_partitions_bit) != 0) fields.number("min_partitions", int64_t{policies.min_partitions});
    if ((mask & metadata::topic_settings_bit) != 0 && !policies.topic_settings.empty()) {
        fields.number("topic_settings", std::ssize(policies.topic_settings));
    }
    if ((mask & metadata::policy_bit) == 0) return;
    std::vector<std::string_view> principals;
    std::vector<std::string> statements;
    for (const metadata::Statement& statement : policies.statements) {
        if (statements.size() < limits::policy_statements_max) statements.push_back(text_of(statement));
        for (const std::string& principal : statement.principals) {
            if (principals.size() < limits::policy_principals_max) principals.push_back(principal);
        }
    }
    fields.texts("policy_principals", principals);
    fields.texts("policy_statements", std::vector<std::string_view>(statements.begin(), statements.end()));
}

// The filter may be long, and may show what messages contain, so only its size is written.
void add_subscription_change(const metadata::ChangeSubscription& change, JsonFields& fields) {
    using Command = metadata::ChangeSubscription;
    constexpr std::array<std::string_view, 4> steps = {"subscribe", "set", "unsubscribe", "remove"};
    const auto step = static_cast<size_t>(change.step);
    fields.text("step", step < steps.size() ? steps[step] : "unknown");
    const metadata::Subscription& given = change.subscription;
    const bool subscribes = change.step == Command::Step::subscribe;
    if (subscribes || !given.serial) {
        fields.text("queue", given.queue.account.empty() ? given.queue.name : given.queue.in_full());
    } else {
        fields.number("subscription", static_cast<int64_t>(given.serial.value));
    }
    const uint32_t mask = subscribes ? UINT32_MAX : change.mask;
    if ((mask & Command::raw_bit) != 0) fields.flag("raw", given.raw);
    if ((mask & Command::filter_bit) != 0) fields.number("filter_bytes", std::ssize(given.filter));
    if ((mask & Command::filter_scope_bit) != 0) {
        fields.text("filter_scope", given.filter_scope == metadata::FilterScope::body ? "body" : "attributes");
    }
    if ((mask & Command::dead_letter_queue_bit) != 0) fields.text("dead_letter_queue", given.dead_letter_queue);
}

struct Object {
    JsonFields& fields;
    void operator()(const wire::CreateUserRequest& r) const { fields.text("user", r.name); }
    void operator()(const wire::DeleteUserRequest& r) const { fields.text("user", r.name); }
    void operator()(const wire::GrantRequest& r) const { fields.text("user", r.user); }
    void operator()(const wire::AddKeyRequest& r) const { fields.text("user", r.user); }
    void operator()(const wire::RemoveKeyRequest& r) const { fields.text("user", r.user); }
    void operator()(const wire::SetShareRequest& r) const { fields.text("user", r.user); }
    void operator()(const wire::RestoreUserRequest& r) const { fields.text("user", r.restore->user.name); }
    void operator()(const wire::TransferLeaderRequest& r) const { fields.number("group", r.group.value); }
    void operator()(const wire::CutRequest& r) const {
        fields.number("group", r.group.value).flag("read", r.step == wire::CutRequest::Step::read);
    }
    void operator()(const wire::SetNodeStateRequest& r) const { fields.number("node", r.change.node.value); }
    void operator()(const wire::SetClusterRequest& r) const {
        fields.text("setting", metadata::setting_names[static_cast<size_t>(r.change.setting)]);
    }
    void operator()(const auto&) const {}
};

struct Change {
    JsonFields& fields;
    // All attributes of a plain queue are written, since those that the client leaves out are set as well.
    void operator()(const wire::CreateQueueRequest& r) const {
        const uint32_t left_out = r.attributes.has_rules() ? 0 : metadata::ordered_mask();
        add_attributes(r.attributes, metadata::attribute_mask_all() & ~left_out, fields);
        const uint32_t unset =
            (r.policies->late_deletes == metadata::LateDeletes::as_cluster ? metadata::late_deletes_bit : 0) |
            (r.policies->min_partitions == 1 ? metadata::min_partitions_bit : 0);
        if (r.policies)
            add_policies(*r.policies, (metadata::policies_mask | metadata::topic_settings_bit) & ~unset, fields);
    }
    void operator()(const wire::SetAttributesRequest& r) const {
        add_attributes(r.attributes, r.mask, fields);
        add_policies(*r.policies, r.mask, fields);
    }
    void operator()(const wire::ChangeSubscriptionRequest& r) const { add_subscription_change(*r.change, fields); }
    void operator()(const wire::StartRedriveRequest& r) const {
        fields.text("destination", r.redrive.destination).number("per_second", r.redrive.per_second);
        if (!r.redrive.choice.source.empty()) fields.text("source", r.redrive.choice.source);
        if (r.redrive.choice.error) fields.text("error", *r.redrive.choice.error);
    }
    void operator()(const wire::CreateUserRequest& r) const {
        if (!r.account.empty()) fields.text("account", r.account);
    }
    void operator()(const wire::RemoveKeyRequest& r) const { fields.text("key", r.key_id); }
    void operator()(const wire::SetShareRequest& r) const { fields.number("share", r.share); }
    void operator()(const wire::SetOwnerRequest& r) const { fields.text("owner", r.user); }
    void operator()(const wire::GrantRequest& r) const {
        std::vector<std::string_view> actions;
        for (unsigned i = 0; i < static_cast<unsigned>(metadata::Action::count); ++i) {
            const auto action = static_cast<metadata::Action>(i);
            if ((r.grant.actions & metadata::action_bit(action)) != 0) {
                actions.push_back(metadata::action_name(action));
            }
        }
        fields.flag("revoke", r.revoke)
            .text("effect", r.grant.effect == metadata::Effect::deny ? "deny" : "allow")
            .texts("actions", actions)
            .text("prefix", r.grant.queue_prefix);
    }
    void operator()(const wire::TransferLeaderRequest& r) const { fields.number("to_node", r.target.value); }
    void operator()(const wire::SetNodeStateRequest& r) const {
        fields.text("state", metadata::state_name(r.change.state)).flag("gone", r.change.gone);
    }
    void operator()(const wire::SetClusterRequest& r) const { fields.number("value", r.change.value); }
    void operator()(const wire::UpkeepRequest& r) const {
        fields.text("step", metadata::upkeep_step_names[static_cast<size_t>(r.change.step)]);
        if (!r.change.nodes.empty()) fields.number("node", r.change.nodes.front().value);
    }
    void operator()(const wire::MoveQueueRequest& r) const { fields.number("group", r.to.value); }
    void operator()(const wire::TagQueueRequest& r) const {
        fields.number("tags_set", static_cast<int64_t>(r.set.size()));
        fields.number("tags_removed", static_cast<int64_t>(r.remove.size()));
    }
    void operator()(const auto&) const {}
};

}  // namespace

JsonFields& JsonFields::add(std::string_view name, std::string_view json) {
    if (!fields_.empty()) fields_ += ',';
    fields_.append("\"").append(name).append("\":").append(json);
    return *this;
}

JsonFields& JsonFields::text(std::string_view name, std::string_view value) { return add(name, quoted(value)); }

JsonFields& JsonFields::texts(std::string_view name, const std::vector<std::string_view>& values) {
    std::string json;
    for (const std::string_view value : values) json += (json.empty() ? "" : ",") + quoted(value);
    return add(name, "[" + json + "]");
}

JsonFields& JsonFields::number(std::string_view name, int64_t value) { return add(name, std::to_string(value)); }

JsonFields& JsonFields::flag(std::string_view name, bool value) { return add(name, value ? "true" : "false"); }

JsonFields& JsonFields::object(std::string_view name, const JsonFields& value) {
    return add(name, "{" + value.text() + "}");
}

bool is_change(const wire::Operation& operation) {
    // Whoever reads a cut gets all messages and users.
    const auto* cut = std::get_if<wire::CutRequest>(&operation);
    if (cut != nullptr) return cut->step == wire::CutRequest::Step::begin || cut->step == wire::CutRequest::Step::read;
    const bool on_messages = wire::operation_info(operation).has_any(wire::trait::per_message);
    return (wire::mutates(operation) && !on_messages) || std::holds_alternative<wire::TransferLeaderRequest>(operation);
}

void add_object(const wire::Operation& operation, JsonFields& fields) { std::visit(Object{fields}, operation); }
void add_change(const wire::Operation& operation, JsonFields& fields) { std::visit(Change{fields}, operation); }

}  // namespace quern::balancer
