// The ledger's rules for messages that change queues: dead letters, redrives and backups.
#include <algorithm>

#include "tests/unit/queue/contract/ledger.h"

namespace quern::queue::contract {

namespace {

bool is_chosen(const Account& account, MessageSeq seq) {
    const Choice& choice = account.redrive.request.choice;
    const std::optional<Origin>& origin = account.live.at(seq).label.origin;
    if (seq > account.redrive.last) return false;
    if (!choice) return true;
    return origin && (choice.source.empty() || choice.source == origin->queue) &&
           (!choice.error || *choice.error == origin->error);
}

// `target` is the name of the batch's target; empty if that queue has been deleted.
void check_redriven(const Account& account, MessageSeq seq, const std::string& target) {
    const Copy& copy = account.live.at(seq);
    account.require(account.is_ready(copy), Rule::exclusive_leases, seq, "a redrive took a message that is not ready");
    account.require(!account.redrive.over && is_chosen(account, seq), Rule::true_responses, seq,
                    "it is not one of the redrive's messages");
    std::string_view destination = account.redrive.request.destination;
    if (destination.empty() && copy.label.origin) destination = copy.label.origin->queue;
    account.require(target.empty() || target == destination, Rule::no_loss, seq, "it goes to the wrong queue");
    for (const auto& [earlier, other] : account.live) {
        if (!account.attributes.fifo || earlier >= seq) break;
        account.require(other.label.group != copy.label.group || other.is_leaving(), Rule::fifo_order, seq,
                        "a redrive took it before an earlier message of its group");
    }
}

void check_rate(const Account& account, size_t taken) {
    const Account::Redriving& redrive = account.redrive;
    const uint64_t allowed = redrive.request.per_second * (account.time.ms - redrive.started.ms + 100) / 1000 + 1;
    account.require(redrive.request.per_second == 0 || redrive.moved + taken <= allowed, Rule::limits, {},
                    "the redrive is ahead of its rate");
}

}  // namespace

void Ledger::redrive_started(QueueId queue, const StartRedrive& command, const RedriveReply& reply) {
    Account& account = accounts_.at(queue);
    account.require(account.redrive.id == 0 || account.redrive.over, Rule::limits, {}, "two redrives run at once");
    account.redrive = {reply.id, command, account.time, MessageSeq(account.totals.sent)};
}

void Ledger::redrive_finds_no_destination(QueueId queue) const {
    const Account& account = accounts_.at(queue);
    for (const auto& [seq, copy] : account.live) {
        if (is_chosen(account, seq) && account.is_ready(copy) && !copy.label.origin) return;
    }
    account.require(false, Rule::nothing_stranded, {}, "the redrive fails although all its messages are dead letters");
}

void Ledger::check_redrive(Account& account, const Transfers& transfers) {
    if (account.redrive.id == 0) return;
    account.require(!transfers.redrives.empty() && transfers.redrives.back().id == account.redrive.id,
                    Rule::true_responses, {}, "its last redrive is forgotten");
    const Redrive& shown = transfers.redrives.back();
    account.require(shown.moved == account.redrive.moved && shown.moved <= shown.to_move, Rule::true_counts, {},
                    "the redrive's counts are wrong");
    if (shown.is_active() || std::exchange(account.redrive.over, true)) return;
    if (shown.state == RedriveState::cancelled) touch(account, Feature::cancelled_redrive);
    if (shown.state != RedriveState::completed || !account.swept) return;
    for (const auto& [seq, copy] : account.live) {
        account.require(!is_chosen(account, seq) || !account.is_available(seq), Rule::nothing_stranded, seq,
                        "the redrive is complete without it");
    }
}

void Ledger::began(QueueId queue, const BeginReply& reply, const TransferWork& work,
                   const std::vector<std::string>& errors) {
    Account& account = accounts_.at(queue);
    for (const MessageSeq seq : reply.revived) {
        Copy* copy = account.find(seq);
        account.require(copy != nullptr && copy->dead && !copy->in_batch, Rule::no_duplicates, seq,
                        "it was revived, but is no waiting dead letter");
        copy->dead = false;
        touch(*copy, Feature::revival);
    }
    if (reply.taken.empty()) return;
    const auto [batch, is_new] = batches_.insert({{queue, work.batch}, {work.target, work.of_redrive}});
    account.require(is_new, Rule::no_duplicates, {}, "a batch number is used twice");
    if (work.of_redrive) check_rate(account, reply.taken.size());
    for (size_t i = 0; i < reply.taken.size(); ++i) {
        const MessageSeq seq = reply.taken[i];
        Copy* copy = account.find(seq);
        account.require(copy != nullptr && !copy->in_batch, Rule::no_duplicates, seq, "a batch cannot take it");
        if (work.of_redrive) {
            check_redriven(account, seq, accounts_.contains(work.target) ? accounts_.at(work.target).name : "");
            touch(*copy, Feature::redrive);
        } else {
            const bool too_old_to_revive = account.is_overdue(*copy) && account.attributes.receives_max != 0;
            account.require(copy->dead && (account.is_used_up(*copy) || too_old_to_revive), Rule::true_responses, seq,
                            "it is no dead letter");
            account.require(copy->last_error == (errors.empty() ? "" : errors.at(i)), Rule::true_responses, seq,
                            "it leaves without its last error");
        }
        copy->in_batch = true;
        copy->batch_begun = account.time;
        batch->second.messages[seq] = copy->message;
    }
}

// A queue takes a message that is carried to it unless it is paused or full, whatever its other settings. Returns
// `is_taken`.
bool Ledger::carry(Account& account, size_t message, const SendEntry& entry, bool is_taken) {
    const bool paused = (account.attributes.paused & sends_paused) != 0;
    if (!is_taken) {
        Usage needed = account.usage();
        needed += {1, entry.content.size()};
        const bool full = (!account.live.empty() && !account.fits(needed)) || !account.swept;
        account.require(paused || full, Rule::nothing_stranded, {}, "it refuses a message that it has room for");
        features_[message] |= bit_of(paused ? Feature::pause : Feature::full_queue);
        return false;
    }
    account.require(!paused, Rule::limits, {}, "it admits a message while it is paused");
    Copy& copy = append(account, message, entry, entry.delay_ms);
    copy.oversized = !account.fits({1, entry.content.size()});
    if (copy.oversized || entry.body_bytes > account.attributes.message_bytes_max) touch(copy, Feature::oversized);
    account.intake = Account::Intake::carried;
    return true;
}

// Only the first response to a batch brings messages. If a repetition does, observe() finds them.
void Ledger::admitted(QueueId queue, const AdmitTransfer& command, const AdmitReply& reply) {
    Account& account = accounts_.at(queue);
    Batch& batch = batches_.at({command.source, command.batch});
    if (std::exchange(batch.judged, true)) return;
    for (size_t i = 0; i < command.entries.size(); ++i) {
        const MessageSeq number = command.numbers[i];
        if (!carry(account, batch.messages.at(number), command.entries[i], number <= reply.through)) return;
        if (!accounts_.contains(command.source)) continue;
        if (Copy* original = accounts_.at(command.source).find(number)) original->taken_by = queue;
    }
}

void Ledger::ended(QueueId queue, const EndTransfer& command) {
    Account& account = accounts_.at(queue);
    if (command.batch == 0) return;
    Batch& batch = batches_.at({queue, command.batch});
    if (std::exchange(batch.ended, true)) return;
    for (const auto& [seq, message] : batch.messages) {
        Copy* copy = account.find(seq);
        if (copy == nullptr) continue;
        if (seq > command.through) {
            account.require(!has_arrived(*copy) || account.is_batch_too_old(*copy), Rule::no_duplicates, seq,
                            "it stays although the target has it");
            copy->in_batch = false;
            copy->taken_by = {};
            continue;
        }
        account.require(copy->taken_by == batch.target, Rule::no_loss, seq, "it leaves although the target lacks it");
        leave(account, seq, batch.of_redrive ? Departure::redriven : Departure::dead_lettered);
        ++account.moved;
        if (batch.of_redrive) ++account.redrive.moved;
    }
}

void Ledger::backed_up(QueueId queue, ClusterTime at, const std::vector<SavedMessage>& messages) {
    Account account = accounts_.at(queue);
    account.time = at;
    for (const SavedMessage& saved : messages) {
        const Copy* copy = account.find(saved.id.seq);
        account.require(copy != nullptr && (!has_arrived(*copy) || account.is_batch_too_old(*copy)),
                        Rule::no_duplicates, saved.id.seq, "the backup has a message that has left");
        // A lease that has ended by the backup point may not have been swept yet.
        const uint32_t at_most = copy->receives - (account.is_leased(*copy) ? 1 : 0);
        const uint32_t at_least =
            copy->receives - (copy->leased_until > account.observed || (!account.swept && copy->epoch) ? 1 : 0);
        account.require(as_text(saved.content) == copy->content && saved.sent == copy->sent &&
                            std::max(saved.due, at) == std::max(copy->due, at) && saved.receive_count >= at_least &&
                            saved.receive_count <= at_most,
                        Rule::backups_are_complete, saved.id.seq, "the backup has changed it");
        saved_from_[saved.id] = copy->message;
        account.live.erase(saved.id.seq);
    }
    for (const auto& [seq, copy] : account.live) {
        account.require(has_arrived(copy) || account.must_expire(copy), Rule::backups_are_complete, seq,
                        "it is missing from the backup");
    }
}

void Ledger::restored(QueueId queue, QueueId old, const std::vector<SavedMessage>& messages) {
    Account& account = accounts_.at(queue);
    for (const SavedMessage& saved : messages) {
        const Copy& original = accounts_.at(old).live.at(saved.id.seq);
        Copy& copy = append(account, original.message, {as_bytes(original.content), 0, 0, saved.label_bytes}, 0);
        copy.sent = saved.sent;
        copy.due = original.due;
        copy.receives = saved.receive_count;
        copy.dead = original.is_leaving() && account.is_used_up(copy);
        touch(copy, Feature::restore);
    }
}

void Ledger::sent_again(QueueId queue, const std::vector<SavedMessage>& messages, const AdmitReply& reply) {
    Account& account = accounts_.at(queue);
    for (const SavedMessage& saved : messages) {
        const size_t message = saved_from_.at(saved.id);
        const SendEntry entry{saved.content, saved.body_bytes, std::max<int64_t>(saved.due.ms - account.time.ms, 0),
                              saved.label_bytes};
        if (!carry(account, message, entry, saved.id.seq <= reply.through)) return;
        features_[message] |= bit_of(Feature::backup_send);
    }
}

}  // namespace quern::queue::contract
