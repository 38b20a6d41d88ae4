#include "system/sqs/action.h"

#include <fmt/format.h>

#include "system/base/telemetry/log.h"
#include "system/metadata/authorise.h"
#include "system/metadata/validate.h"
#include "system/sqs/actions.h"
#include "system/sqs/message_id.h"
#include "system/sqs/queue_url.h"

namespace quern::sqs {

namespace {

class GetCallerIdentity final : public Action {
public:
    using Action::Action;
    Step begin(const Input&) override {
        output_.text("Arn", fmt::format("arn:aws:iam::{}:user/{}", caller_.account, caller_.name));
        output_.text("UserId", fmt::format("AIDA{:017}", caller_.user.value));
        output_.text("Account", caller_.account);
        return Done{};
    }
};

std::unique_ptr<Action> get_caller_identity(const Scope& scope) { return std::make_unique<GetCallerIdentity>(scope); }

using Target = ActionInfo::Target;
constexpr ActionInfo all_actions[] = {
    {"SendMessage", Target::shared_queue, true, send_message},
    {"ReceiveMessage", Target::shared_queue, true, receive_message},
    {"DeleteMessage", Target::shared_queue, false, delete_message},
    {"ChangeMessageVisibility", Target::shared_queue, false, change_message_visibility},
    {"SendMessageBatch", Target::shared_queue, true, send_message_batch},
    {"DeleteMessageBatch", Target::shared_queue, true, delete_message_batch},
    {"ChangeMessageVisibilityBatch", Target::shared_queue, true, change_message_visibility_batch},
    {"CreateQueue", Target::account, true, create_queue},
    {"GetQueueUrl", Target::account, true, get_queue_url},
    {"ListQueues", Target::account, true, list_queues},
    {"DeleteQueue", Target::queue, false, delete_queue},
    {"PurgeQueue", Target::shared_queue, false, purge_queue},
    {"GetQueueAttributes", Target::shared_queue, true, get_queue_attributes},
    {"SetQueueAttributes", Target::queue, false, set_queue_attributes},
    {"TagQueue", Target::queue, false, tag_queue},
    {"UntagQueue", Target::queue, false, untag_queue},
    {"ListQueueTags", Target::queue, true, list_queue_tags},
    {"GetCallerIdentity", Target::identity, true, get_caller_identity},
    {"AddPermission", Target::queue, false, add_permission},
    {"RemovePermission", Target::queue, false, remove_permission},
    {"ListDeadLetterSourceQueues", Target::queue, true, list_dead_letter_source_queues},
    {"StartMessageMoveTask", Target::account, true, start_message_move_task},
    {"CancelMessageMoveTask", Target::account, true, cancel_message_move_task},
    {"ListMessageMoveTasks", Target::account, true, list_message_move_tasks},
};

}  // namespace

const ActionInfo* find_action(std::string_view name) {
    const ActionInfo* found = std::ranges::find(all_actions, name, &ActionInfo::name);
    return found == std::end(all_actions) ? nullptr : found;
}

std::string Caller::url_of(std::string_view queue) const {
    const metadata::QueueName full = metadata::resolve_queue_name(queue, account);
    const bool names_region = is_abroad() || (region_in_urls && !own_region.empty());
    return origin + path_of({names_region ? region : "", full.account, full.name});
}

std::string Caller::arn_of(std::string_view queue) const {
    const metadata::QueueName full = metadata::resolve_queue_name(queue, account);
    if (metadata::is_topic_name(full.name)) return metadata::topic_arn(full, region);
    return fmt::format("arn:aws:sqs:{}:{}:{}", region, full.account, full.name);
}

// "arn:PARTITION:sqs:REGION:ACCOUNT:NAME". The partition may be any.
std::optional<std::string> Caller::queue_of(std::string_view arn) const {
    std::array<std::string_view, 5> fields;
    for (std::string_view& field : fields) {
        const size_t colon = arn.find(':');
        if (colon == std::string_view::npos) return std::nullopt;
        field = arn.substr(0, colon);
        arn.remove_prefix(colon + 1);
    }
    const bool sound = fields[0] == "arn" && fields[2] == "sqs" && (fields[3] == region || own_region.empty()) &&
                       metadata::validate_account(fields[4]) && is_queue_name(arn);
    return sound ? std::optional(queue_in(fields[4], arn)) : std::nullopt;
}

std::string Caller::queue_in(std::string_view its_account, std::string_view queue) const {
    its_account = metadata::without_region(its_account);
    return its_account == account ? std::string(queue) : fmt::format("{}:{}", its_account, queue);
}

void Caller::add_region(wire::Request& request) const {
    if (!is_abroad()) return;
    if (auto* list = std::get_if<wire::ListQueuesRequest>(&request.operation)) {
        list->account = region + ':' + account;
    } else {
        request.queue_name = region + ':' + metadata::resolve_queue_name(request.queue_name, account).in_full();
    }
}

std::string Caller::id_of(queue::MessageId message) const {
    const Uuid uuid = uuid_of(message, cluster);
    return uuid_text(uuid.high, uuid.low);
}

wire::Request Action::ask(std::string_view queue, wire::Operation operation) {
    wire::Request request;
    request.queue_name = queue;
    request.operation = std::move(operation);
    return request;
}

Fault Action::misunderstood() {
    return fault_of(
        Error(ErrorCode::protocol_error, "the response is of an unexpected type").with_outcome(Outcome::unknown));
}

Fault invalid_action(std::string_view name) {
    return {FaultKind::invalid_action, fmt::format("The action {} is not valid for this endpoint.", printable(name))};
}

bool is_queue_name(std::string_view name) { return metadata::validate_queue_name(name).has_value(); }

std::string sequence_number(MessageSeq seq) { return fmt::format("1{:019}", seq.value); }

Fault no_such_queue() { return fault_of(Error(ErrorCode::queue_does_not_exist)); }

}  // namespace quern::sqs
