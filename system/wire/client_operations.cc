#include <array>

#include "system/base/planted/planted_bug.h"
#include "system/wire/client_messages.h"

namespace quern::wire {

namespace {

using metadata::Action;

struct OperationInfo {
    std::string_view name;
    Action action;
    bool mutates;
};

// In the order of Operation's alternatives.
constexpr std::array<OperationInfo, std::variant_size_v<Operation>> table{{
    {"send", Action::send, true},
    {"receive", Action::receive, true},
    {"delete", Action::delete_message, true},
    {"change_visibility", Action::change_visibility, true},
    {"purge", Action::purge, true},
    {"peek", Action::peek, false},
    {"queue_status", Action::get_attributes, false},
    {"create_queue", Action::create_queue, true},
    {"delete_queue", Action::delete_queue, true},
    {"set_attributes", Action::set_attributes, true},
    {"list_queues", Action::list_queues, false},
    {"create_user", Action::administer, true},
    {"delete_user", Action::administer, true},
    {"list_users", Action::administer, false},
    {"grant", Action::administer, true},
    {"cluster_status", Action::observe, false},
    {"transfer_leader", Action::administer, false},
    {"add_key", Action::administer, true},
    {"remove_key", Action::administer, true},
    {"set_share", Action::administer, true},
    {"set_owner", Action::administer, true},
    {"set_node_state", Action::administer, true},
    {"set_cluster", Action::administer, true},
    {"move_queue", Action::administer, true},
    {"tag_queue", Action::set_attributes, true},
    {"explain", Action::get_attributes, false},
    {"start_redrive", Action::receive, true},
    {"cancel_redrive", Action::receive, true},
    {"upkeep", Action::administer, true},
    {"restore_user", Action::administer, true},
    {"restore_queue", Action::administer, true},
    {"restore_messages", Action::administer, true},
    {"cut", Action::administer, false},
}};
static_assert(std::is_same_v<std::variant_alternative_t<0, Operation>, SendRequest>);
static_assert(std::is_same_v<std::variant_alternative_t<9, Operation>, SetAttributesRequest>);
static_assert(std::is_same_v<std::variant_alternative_t<20, Operation>, SetOwnerRequest>);

}  // namespace

std::string_view operation_name(const Operation& operation) { return table[operation.index()].name; }
metadata::Action required_action(const Operation& operation) {
    if (PLANTED(anybody_may_grant) && std::holds_alternative<GrantRequest>(operation)) return Action::list_queues;
    return table[operation.index()].action;
}
bool goes_to_parts(const Operation& operation) {
    static_assert(std::variant_size_v<Operation> == 33, "does the new operation go to the parts of a queue?");
    return operation.index() <= Operation(QueueStatusRequest{}).index();
}
bool has_labels(const SendRequest& send) {
    return std::ranges::any_of(send.entries, [](const queue::SendEntry& entry) { return entry.label_bytes != 0; });
}
bool needs_ordered_level(const Operation& operation) {
    if (const auto* send = std::get_if<SendRequest>(&operation)) return has_labels(*send);
    return std::holds_alternative<StartRedriveRequest>(operation) ||
           std::holds_alternative<CancelRedriveRequest>(operation);
}
bool mutates(const Operation& operation) {
    const auto* receive = std::get_if<ReceiveRequest>(&operation);
    return table[operation.index()].mutates && (receive == nullptr || !receive->question);
}

}  // namespace quern::wire
