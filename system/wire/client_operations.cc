#include "system/wire/client_operations.h"

#include <algorithm>
#include <array>

#include "system/base/planted/planted_bug.h"

namespace quern::wire {

namespace {

using metadata::Action;

namespace operation_table {

using namespace trait;

struct Row {
    size_t index;  // of the request type in Operation
    OperationInfo info;
};

template <typename T, typename... Types>
constexpr size_t index_in(const std::variant<Types...>*) {
    constexpr std::array matches{std::is_same_v<T, Types>...};
    return static_cast<size_t>(std::ranges::find(matches, true) - matches.begin());
}

constexpr const Operation* operations = nullptr;  // only its type is used

template <typename T>
constexpr Row row(std::string_view name, Action action, Handler handler, uint8_t traits) {
    return {index_in<T>(operations), {name, action, handler, traits}};
}

// One row for each alternative of Operation, in any order.
constexpr Row rows[] = {
    row<SendRequest>("send", Action::send, Handler::data,
                     mutating | partitioned | per_message | bodies_in | unthrottled),
    row<ReceiveRequest>("receive", Action::receive, Handler::data,
                        mutating | partitioned | per_message | bodies_out | unthrottled),
    row<DeleteRequest>("delete", Action::delete_message, Handler::data,
                       mutating | partitioned | per_message | unthrottled),
    row<ChangeVisibilityRequest>("change_visibility", Action::change_visibility, Handler::data,
                                 mutating | partitioned | per_message | unthrottled),
    row<PurgeRequest>("purge", Action::purge, Handler::data, mutating | partitioned | unthrottled),
    row<PeekRequest>("peek", Action::peek, Handler::data, partitioned | bodies_out | unthrottled),
    row<QueueStatusRequest>("queue_status", Action::get_attributes, Handler::data, partitioned | unthrottled),
    row<CreateQueueRequest>("create_queue", Action::create_queue, Handler::queue, mutating),
    row<DeleteQueueRequest>("delete_queue", Action::delete_queue, Handler::queue, mutating),
    row<SetAttributesRequest>("set_attributes", Action::set_attributes, Handler::queue, mutating),
    row<ListQueuesRequest>("list_queues", Action::list_queues, Handler::queue, none),
    row<CreateUserRequest>("create_user", Action::administer, Handler::user, mutating),
    row<DeleteUserRequest>("delete_user", Action::administer, Handler::user, mutating),
    row<ListUsersRequest>("list_users", Action::administer, Handler::user, none),
    row<GrantRequest>("grant", Action::administer, Handler::user, mutating),
    row<ClusterStatusRequest>("cluster_status", Action::observe, Handler::cluster, none),
    row<TransferLeaderRequest>("transfer_leader", Action::administer, Handler::cluster, none),
    row<AddKeyRequest>("add_key", Action::administer, Handler::user, mutating),
    row<RemoveKeyRequest>("remove_key", Action::administer, Handler::user, mutating),
    row<SetShareRequest>("set_share", Action::administer, Handler::user, mutating),
    row<SetOwnerRequest>("set_owner", Action::administer, Handler::queue, mutating),
    row<SetNodeStateRequest>("set_node_state", Action::administer, Handler::cluster, mutating),
    row<SetClusterRequest>("set_cluster", Action::administer, Handler::cluster, mutating),
    row<MoveQueueRequest>("move_queue", Action::administer, Handler::move, mutating),
    row<TagQueueRequest>("tag_queue", Action::set_attributes, Handler::queue, mutating),
    row<ExplainRequest>("explain", Action::get_attributes, Handler::data, none),
    row<StartRedriveRequest>("start_redrive", Action::receive, Handler::data, mutating),
    row<CancelRedriveRequest>("cancel_redrive", Action::receive, Handler::data, mutating),
    row<UpkeepRequest>("upkeep", Action::administer, Handler::upkeep, mutating),
    row<RestoreUserRequest>("restore_user", Action::administer, Handler::upkeep, mutating),
    row<RestoreQueueRequest>("restore_queue", Action::administer, Handler::queue, mutating),
    row<RestoreMessagesRequest>("restore_messages", Action::administer, Handler::data, mutating | unthrottled),
    row<CutRequest>("cut", Action::administer, Handler::upkeep, none),
    row<ChangeSubscriptionRequest>("change_subscription", Action::receive, Handler::queue, mutating),
    row<DiscardBacklogRequest>("discard_backlog", Action::purge, Handler::data, mutating | unthrottled),
};

template <typename T>
constexpr OperationInfo info_of() {
    constexpr const Row* found = std::ranges::find(rows, index_in<T>(operations), &Row::index);
    static_assert(found != std::end(rows), "this operation needs a row");
    return found->info;
}

template <typename... Types>
constexpr std::array<OperationInfo, sizeof...(Types)> in_variant_order(const std::variant<Types...>*) {
    static_assert(std::size(rows) <= sizeof...(Types), "a row is a duplicate, or its type is not in Operation");
    return {info_of<Types>()...};
}

constexpr auto by_index = in_variant_order(operations);

}  // namespace operation_table

}  // namespace

const OperationInfo& operation_info(const Operation& operation) { return operation_table::by_index[operation.index()]; }
std::string_view operation_name(const Operation& operation) { return operation_info(operation).name; }
metadata::Action required_action(const Operation& operation) {
    if (PLANTED(anybody_may_grant) && std::holds_alternative<GrantRequest>(operation)) return Action::list_queues;
    const auto* list = std::get_if<ListQueuesRequest>(&operation);
    if (list != nullptr && list->with_readable && !list->dead_letter_queue.empty()) return Action::get_attributes;
    const auto* status = std::get_if<QueueStatusRequest>(&operation);
    return status != nullptr && status->for_change ? Action::set_attributes : operation_info(operation).action;
}
bool covers_parts(const Operation& operation) {
    if (const auto* start = std::get_if<StartRedriveRequest>(&operation)) return start->covers_parts;
    const auto* explain = std::get_if<ExplainRequest>(&operation);
    return explain != nullptr && explain->covers_parts;
}
bool goes_to_parts(const Operation& operation) {
    return operation_info(operation).has_any(trait::partitioned) || covers_parts(operation);
}
bool is_record_only(const Operation& operation) {
    const auto* status = std::get_if<QueueStatusRequest>(&operation);
    return status != nullptr && status->record_only;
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
    if (const auto* start = std::get_if<StartRedriveRequest>(&operation)) return !start->surveys;
    const auto* receive = std::get_if<ReceiveRequest>(&operation);
    return operation_info(operation).has_any(trait::mutating) && (receive == nullptr || !receive->question);
}

}  // namespace quern::wire
