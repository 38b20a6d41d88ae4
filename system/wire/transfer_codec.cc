// What a queue has exchanged with others, and what is left to do.
#include "system/wire/client_codec_internal.h"
#include "system/wire/redrive_shares.h"

namespace quern::wire {

namespace {

Offset<fb::Redrive> make_redrive(FlatBufferBuilder& builder, const queue::Redrive& one) {
    const auto destination = make_text(builder, one.destination);
    return fb::CreateRedrive(builder, one.id, static_cast<uint8_t>(one.state), destination, one.per_second, one.moved,
                             one.to_move, one.started.ms, static_cast<uint16_t>(one.obstacle));
}

queue::Redrive read_redrive(Reader& reader, const fb::Redrive* from) {
    return {from->id(),
            reader.in_range(from->state(), queue::RedriveState::failed, "a redrive's state is out of range"),
            reader.text(from->destination()),
            from->per_second(),
            from->moved(),
            from->to_move(),
            ClusterTime{from->started_ms()},
            error_code_from(from->obstacle())};
}

fb::BacklogStatus make_backlog(const queue::BacklogStatus& one) {
    return {one.subscription.value, one.messages,       one.first.value,
            one.last.value,         one.oldest_sent.ms, static_cast<uint16_t>(one.obstacle)};
}

queue::BacklogStatus read_backlog(const fb::BacklogStatus* from) {
    if (from == nullptr) return {};
    return {SubscriptionId(from->subscription()),
            from->messages(),
            MessageSeq(from->first()),
            MessageSeq(from->last()),
            ClusterTime{from->oldest_sent_ms()},
            error_code_from(from->obstacle())};
}

}  // namespace

Offset<fb::Transfers> make_transfers(FlatBufferBuilder& builder, const queue::Transfers& transfers) {
    if (transfers == queue::Transfers{}) return {};
    const auto redrives = make_tables<fb::Redrive>(builder, transfers.redrives, make_redrive);
    const auto backlogs = transfers.backlogs.empty()
                              ? 0
                              : builder.CreateVectorOfStructs<fb::BacklogStatus>(
                                    transfers.backlogs.size(), [&](size_t i, fb::BacklogStatus* to) {
                                        *to = make_backlog(transfers.backlogs[i]);
                                    });
    return fb::CreateTransfers(builder, transfers.leaving, transfers.moved, transfers.dead_letters_taken,
                               static_cast<uint16_t>(transfers.obstacle), redrives, transfers.diverted,
                               transfers.discarded, backlogs);
}

queue::Transfers read_transfers(Reader& reader, const fb::Transfers* table) {
    if (table == nullptr) return {};
    std::vector<queue::BacklogStatus> backlogs(reader.count(table->backlogs()));
    for (size_t i = 0; i < backlogs.size(); ++i) backlogs[i] = read_backlog(table->backlogs()->Get(Reader::index(i)));
    return {table->leaving(),
            table->moved(),
            table->dead_letters_taken(),
            error_code_from(table->obstacle()),
            reader.tables<queue::Redrive>(table->redrives(), read_redrive),
            table->diverted(),
            table->discarded(),
            std::move(backlogs)};
}

Offset<fb::TransferWork> make_transfer_work(FlatBufferBuilder& builder, const queue::TransferWork& work) {
    const auto destination = make_text(builder, work.destination);
    const fb::RedriveShare share = make_share(work.share);
    const auto last = work.last_redrive.id != 0 ? make_redrive(builder, work.last_redrive) : 0;
    const fb::BacklogStatus backlog = make_backlog(work.backlog);
    const auto raw = work.raw.empty() ? 0 : make_bytes(builder, work.raw);
    const auto unattended = make_ids(builder, work.unattended);
    return fb::CreateTransferWork(builder, work.batch, work.target.value, work.begun.ms, work.of_redrive,
                                  static_cast<uint8_t>(work.dead_letters), static_cast<uint16_t>(work.obstacle),
                                  work.redrive, work.redrive_due.ms, work.redrive_has_message, destination,
                                  work.source.value, work.starter.value, work.share.partition ? &share : nullptr, last,
                                  work.backlog.subscription ? &backlog : nullptr, raw, work.diverts, unattended);
}

queue::TransferWork read_transfer_work(Reader& reader, const fb::TransferWork* table) {
    reader.require(table != nullptr, "the work of a courier is missing");
    if (!reader.ok()) return {};
    const ByteSpan raw = reader.bytes(table->raw());
    return {table->batch(),
            QueueId(table->target()),
            ClusterTime{table->begun_ms()},
            table->of_redrive(),
            reader.in_range(table->dead_letters(), queue::TransferWork::DeadLetters::to_revive, "the work is unknown"),
            error_code_from(table->obstacle()),
            table->redrive(),
            ClusterTime{table->redrive_due_ms()},
            table->redrive_has_message(),
            reader.text(table->destination()),
            QueueId(table->source()),
            UserId(table->starter()),
            read_share(table->share()),
            table->last_redrive() != nullptr ? read_redrive(reader, table->last_redrive()) : queue::Redrive{},
            read_backlog(table->backlog()),
            {raw.begin(), raw.end()},
            table->diverts(),
            reader.ids<SubscriptionId>(table->unattended())};
}

}  // namespace quern::wire
