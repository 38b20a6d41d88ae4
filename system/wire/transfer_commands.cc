#include "system/wire/transfer_commands.h"

#include "system/wire/redrive_shares.h"

namespace quern::wire {

namespace {

struct RowMaker {
    FlatBufferBuilder& builder;

    Offset<fb::CommandTransfer> operator()(const queue::BeginTransfer& begin) const {
        fb::CommandTransferBuilder row(builder);
        row.add_subscription(begin.subscription.value);
        row.add_through(begin.diverts_through.value);
        row.add_redrive(begin.redrive);
        row.add_source(begin.source.value);
        row.add_target(begin.target.value);
        return row.Finish();
    }
    Offset<fb::CommandTransfer> operator()(const queue::AdmitTransfer& admit) const {
        const auto name = make_text(builder, admit.source_name);
        const auto numbers = make_ids(builder, admit.numbers);
        fb::CommandTransferBuilder row(builder);
        row.add_source(admit.source.value);
        row.add_batch(admit.batch);
        row.add_begun_ms(admit.begun.ms);
        row.add_name(name);
        row.add_numbers(numbers);
        row.add_like_sends(admit.like_sends);
        return row.Finish();
    }
    Offset<fb::CommandTransfer> operator()(const queue::EndTransfer& end) const {
        fb::CommandTransferBuilder row(builder);
        row.add_subscription(end.subscription.value);
        row.add_batch(end.batch);
        row.add_through(end.through.value);
        row.add_redrive(end.redrive);
        row.add_obstacle(static_cast<uint16_t>(end.obstacle));
        row.add_fails(end.fails);
        return row.Finish();
    }
    Offset<fb::CommandTransfer> operator()(const queue::DiscardBacklog& discard) const {
        fb::CommandTransferBuilder row(builder);
        row.add_subscription(discard.subscription.value);
        row.add_through(discard.through.value);
        return row.Finish();
    }
    Offset<fb::CommandTransfer> operator()(const queue::StartRedrive& start) const {
        const auto name = make_text(builder, start.destination);
        const auto source = make_text_if_any(builder, start.choice.source);
        const auto error = start.choice.error ? builder.CreateString(*start.choice.error) : 0;
        const auto shares = make_shares(builder, start.shares);
        fb::CommandTransferBuilder row(builder);
        row.add_name(name);
        row.add_per_second(start.per_second);
        row.add_chosen_source(source);
        row.add_chosen_error(error);
        row.add_shares(shares);
        return row.Finish();
    }
    Offset<fb::CommandTransfer> operator()(const queue::TakeShare& take) const {
        const auto name = make_text(builder, take.destination);
        fb::CommandTransferBuilder row(builder);
        row.add_redrive(take.redrive);
        row.add_through(take.end.value);
        row.add_starter(take.starter.value);
        row.add_name(name);
        row.add_per_second(take.per_second);
        row.add_fails(take.cancels);
        return row.Finish();
    }
    Offset<fb::CommandTransfer> operator()(const queue::NoteShare& note) const {
        fb::CommandTransferBuilder row(builder);
        row.add_redrive(note.redrive);
        row.add_source(note.partition.value);
        row.add_moved(note.moved);
        row.add_obstacle(static_cast<uint16_t>(note.obstacle));
        row.add_step(static_cast<uint8_t>(note.state));
        return row.Finish();
    }
    Offset<fb::CommandTransfer> operator()(const queue::CancelRedrive& cancel) const {
        return fb::CreateCommandTransfer(builder, 0, 0, 0, cancel.id);
    }
    Offset<fb::CommandTransfer> operator()(const queue::HoldCut& hold) const {
        fb::CommandTransferBuilder row(builder);
        row.add_begun_ms(hold.at.ms);
        row.add_step(static_cast<uint8_t>(hold.step));
        return row.Finish();
    }
    Offset<fb::CommandTransfer> operator()(const queue::RestartRetention& restart) const {
        fb::CommandTransferBuilder row(builder);
        row.add_begun_ms(restart.from.ms);
        return row.Finish();
    }
    Offset<fb::CommandTransfer> operator()(const auto&) const { QUERN_UNREACHABLE(); }
};

}  // namespace

TransferColumn make_transfer_column(FlatBufferBuilder& builder, const std::vector<queue::Command>& commands) {
    std::vector<Offset<fb::CommandTransfer>> rows;
    for (const queue::Command& command : commands) {
        if (is_transfer(command)) rows.push_back(std::visit(RowMaker{builder}, command.operation));
    }
    return builder.CreateVector(rows);
}

void read_transfer_row(Reader& reader, fb::CommandKind kind, const fb::CommandTransfer& row, queue::Command& command) {
    auto& operation = command.operation;
    if (kind == fb::CommandKind::begin_transfer) {
        operation = queue::BeginTransfer{QueueId(row.target()), row.redrive(), QueueId(row.source()),
                                         SubscriptionId(row.subscription()), MessageSeq(row.through())};
    } else if (kind == fb::CommandKind::admit_transfer) {
        operation = queue::AdmitTransfer{QueueId(row.source()),
                                         row.batch(),
                                         ClusterTime{row.begun_ms()},
                                         reader.text(row.name()),
                                         reader.ids<MessageSeq>(row.numbers()),
                                         {},
                                         row.like_sends()};
    } else if (kind == fb::CommandKind::end_transfer) {
        operation = queue::EndTransfer{
            row.batch(), MessageSeq(row.through()),         error_code_from(row.obstacle()), row.redrive(),
            row.fails(), SubscriptionId(row.subscription())};
    } else if (kind == fb::CommandKind::discard_backlog) {
        operation = queue::DiscardBacklog{SubscriptionId(row.subscription()), MessageSeq(row.through())};
    } else if (kind == fb::CommandKind::start_redrive) {
        queue::Choice choice{reader.text(row.chosen_source())};
        if (row.chosen_error() != nullptr) choice.error = reader.text(row.chosen_error());
        operation = queue::StartRedrive{reader.text(row.name()), row.per_second(), std::move(choice),
                                        read_shares(reader, row.shares())};
    } else if (kind == fb::CommandKind::take_share) {
        operation = queue::TakeShare{row.redrive(),         reader.text(row.name()),
                                     row.per_second(),      MessageSeq(row.through()),
                                     UserId(row.starter()), row.fails()};
    } else if (kind == fb::CommandKind::note_share) {
        operation = queue::NoteShare{
            row.redrive(), QueueId(row.source()),
            reader.in_range(row.step(), queue::RedriveState::failed, "a redrive's state is out of range"), row.moved(),
            error_code_from(row.obstacle())};
    } else if (kind == fb::CommandKind::hold_cut) {
        operation = queue::HoldCut{
            {row.begun_ms()}, reader.in_range(row.step(), queue::HoldCut::Step::end, "a step of a cut is unknown")};
    } else if (kind == fb::CommandKind::restart_retention) {
        operation = queue::RestartRetention{{row.begun_ms()}};
    } else {
        operation = queue::CancelRedrive{row.redrive()};
    }
}

}  // namespace quern::wire
