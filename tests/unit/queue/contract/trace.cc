#include "tests/unit/queue/contract/trace.h"

#include <fmt/format.h>

#include "system/queue/label.h"
#include "tests/unit/queue/model.h"

namespace quern::queue::contract {

namespace {

std::string entries_text(const std::vector<SendEntry>& entries) {
    std::string text;
    for (const SendEntry& entry : entries) {
        const Label label = decode_label(entry.content, entry.label_bytes).value();
        text += fmt::format(" [{:.12} bytes={} group={} id={} priority={} delay={}]",
                            as_text(entry.content.first(entry.content.size() - entry.label_bytes)),
                            entry.content.size(), label.group, label.deduplication, label.priority, entry.delay_ms);
    }
    return text;
}

std::string attributes_text(const Attributes& now) {
    const Attributes usual;
    std::string text;
    const auto add = [&](const char* name, auto member) {
        if (now.*member != usual.*member) text += fmt::format(" {}={}", name, static_cast<int64_t>(now.*member));
    };
    add("max-message-bytes", &Attributes::message_bytes_max);
    add("max-messages", &Attributes::queue_messages_max);
    add("max-bytes", &Attributes::queue_bytes_max);
    add("drop-oldest", &Attributes::overflow);
    add("content-deduplication", &Attributes::content_deduplication);
    add("group-deduplication", &Attributes::group_deduplication);
    add("priorities", &Attributes::priority_levels);
    add("paused", &Attributes::paused);
    add("max-receives", &Attributes::receives_max);
    add("visibility", &Attributes::visibility_ms);
    add("delay", &Attributes::delay_ms);
    add("retention", &Attributes::retention_ms);
    add("max-leased", &Attributes::leased_messages_max);
    return text;
}

struct OperationText {
    using Text = std::string;
    Text operator()(const Send& send) const {
        return (send.may_expire_unseen ? "SQS send" : "send") + entries_text(send.entries);
    }
    Text operator()(const Receive& receive) const {
        return fmt::format("receive max={} visibility={} attempt={}", receive.messages_max, receive.visibility_ms,
                           receive.attempt.low);
    }
    Text operator()(const Delete& remove) const {
        Text text = remove.accepts_late ? "delete, also late" : "delete";
        for (const Receipt& each : remove.receipts) text += fmt::format(" {}/{}", each.seq.value, each.epoch.value);
        return text;
    }
    Text operator()(const ChangeVisibility& change) const {
        Text text = change.renews_expired ? "change or renew" : "change";
        for (const auto& [receipt, visibility_ms, error] : change.changes) {
            text += fmt::format(" [{}/{} visibility={} error={}]", receipt.seq.value, receipt.epoch.value,
                                visibility_ms, error);
        }
        return text;
    }
    Text operator()(const EnsureQueue& ensure) const { return "ensure" + attributes_text(ensure.attributes); }
    Text operator()(const BeginTransfer& begin) const {
        return fmt::format("begin target=#{} redrive={}", begin.target.value, begin.redrive);
    }
    Text operator()(const AdmitTransfer& admit) const {
        return fmt::format("admit batch {} of #{}{}", admit.batch, admit.source.value, entries_text(admit.entries));
    }
    Text operator()(const EndTransfer& end) const {
        return fmt::format("end batch {} through={} obstacle={} fails={}", end.batch, end.through.value,
                           error_name(end.obstacle), end.fails);
    }
    Text operator()(const StartRedrive& start) const {
        return fmt::format("redrive to={} rate={} from={} error={}", start.destination, start.per_second,
                           start.choice.source, start.choice.error.value_or("(any)"));
    }
    Text operator()(const CancelRedrive& cancel) const { return fmt::format("cancel redrive {}", cancel.id); }
    Text operator()(const TakeShare& take) const { return fmt::format("take share of redrive {}", take.redrive); }
    Text operator()(const NoteShare& note) const { return fmt::format("note share of redrive {}", note.redrive); }
    Text operator()(const DiscardBacklog&) const { return "discard backlog"; }
    Text operator()(const Purge&) const { return "purge"; }
    Text operator()(const DropQueue&) const { return "drop"; }
    Text operator()(const Tick&) const { return "tick"; }
    Text operator()(const SealQueue&) const { return "seal"; }
    Text operator()(const AdoptQueue&) const { return "adopt"; }
    Text operator()(const DropCopy&) const { return "drop copy"; }
    Text operator()(const HoldCut&) const { return "hold cut"; }
    Text operator()(const RestartRetention&) const { return "restart retention"; }
    Text operator()(const RestoreMessages&) const { return "restore"; }
};

}  // namespace

std::string trace_time(ClusterTime time) { return fmt::format("{:>8}", time.ms - trace_start.ms); }

std::string trace_reply(const Reply& reply) {
    std::string text = test::describe(reply);
    const auto add = [&](const char* name, const std::vector<MessageSeq>& messages) {
        for (const MessageSeq seq : messages) text += fmt::format(" {}={}", name, seq.value);
    };
    if (const auto* received = std::get_if<ReceiveReply>(&reply.result)) add("passed", received->passed);
    if (const auto* begun = std::get_if<BeginReply>(&reply.result)) {
        add("taken", begun->taken);
        add("revived", begun->revived);
    }
    if (const auto* admitted = std::get_if<AdmitReply>(&reply.result)) add("through", {admitted->through});
    if (const auto* redrive = std::get_if<RedriveReply>(&reply.result)) text += fmt::format(" id={}", redrive->id);
    return text;
}

std::string trace_command(const Command& command, const Reply& reply) {
    return fmt::format(
        "#{} {}{} => {}", command.queue.value, std::visit(OperationText{}, command.operation),
        command.token.session ? fmt::format(" token={}/{}", command.token.session.value, command.token.seq) : "",
        trace_reply(reply));
}

}  // namespace quern::queue::contract
