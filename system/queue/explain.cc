// Says why a message, or a whole queue, stands still. It changes nothing, and looks at a few messages only.
#include "system/queue/explain.h"

#include <fmt/format.h>

#include "system/base/number_text.h"
#include "system/queue/messages/queue_state.h"

namespace quern::queue {

namespace {

using Findings = std::vector<Finding>;

std::string time_left(int64_t due_ms, ClusterTime now) {
    const int64_t ms = due_ms - now.ms;
    return ms < 1000 ? "less than a second" : ms < 2000 ? "1 s" : age_text(ms);
}

std::string obstacle_text(ErrorCode obstacle) {
    switch (obstacle) {
        case ErrorCode::queue_does_not_exist: return "does not exist";
        case ErrorCode::queue_full: return "is full";
        case ErrorCode::queue_paused: return "is paused";
        case ErrorCode::access_denied: return "does not allow this queue as a source";
        case ErrorCode::insufficient_storage: return "has no room on its nodes";
        case ErrorCode::corrupt: return "gets nothing because the first message cannot be read";
        default: return fmt::format("accepts nothing ({})", error_name(obstacle));
    }
}

Finding lease_limit_finding(uint64_t leased) {
    return {"lease_limit", fmt::format("{} messages are leased, and the queue allows no more", leased)};
}

// Adds what keeps all receives from getting anything.
void add_stops(const QueueData& data, Findings& findings) {
    if ((data.attributes.paused & receives_paused) != 0) {
        findings.push_back({"receives_paused", "the queue is paused and delivers no messages"});
    }
    if (data.at_lease_limit()) findings.push_back(lease_limit_finding(data.counters.leased));
}

void add_obstacle(const Transfers& transfers, Findings& findings) {
    if (transfers.obstacle == ErrorCode::ok) return;
    findings.push_back({"dead_letters_stuck", "the dead-letter queue " + obstacle_text(transfers.obstacle)});
}

Findings explain_waiting(const QueueData& data, MessageSeq seq, Stage stage, ClusterTime now) {
    const MessageRecord& record = *data.table.find(seq);
    if (stage == Stage::delayed) {
        const char* end =
            data.past_retention(record, ClusterTime{record.due_ms}) ? ", and it will expire before that" : "";
        return {{"delayed", "its delay ends in " + time_left(record.due_ms, now) + end}};
    }
    if (stage == Stage::redriven) return {{"leaving", "a redrive is taking it to another queue"}};
    if (stage == Stage::leased) {
        return {{"leased", fmt::format("a consumer has it ({} so far); its lease ends in {}",
                                       counted_text(record.epoch, "receive"), time_left(record.due_ms, now))}};
    }
    Findings findings{
        {"dead_letter",
         fmt::format("it was received {} times and is waiting to move to the dead-letter queue", record.epoch)}};
    add_obstacle(data.extras->transfers(), findings);
    return findings;
}

Findings explain_message(const QueueData& data, MessageSeq seq, ClusterTime now) {
    if (seq >= data.next_seq()) return {{"never_sent", "the queue has never had this message"}};
    const MessageRecord* record = data.table.find(seq);
    if (record == nullptr || data.has_expired(*record, now)) {
        return {{"gone", "it was deleted, purged, dropped or moved to another queue, or it has expired"}};
    }
    if (record->due_ms > now.ms) return explain_waiting(data, seq, stage_of(data.table, seq), now);
    Findings findings;
    add_stops(data, findings);
    const MessageSeq head = data.attributes.fifo ? data.extras->lanes.first_of(data.mark_of(seq).lane) : seq;
    if (head != seq && head != no_message) {
        const bool waits = data.table.find(head)->due_ms > now.ms;
        const std::string why =
            waits ? explain_waiting(data, head, stage_of(data.table, head), now)[0].text : "it is ready";
        findings.push_back(
            {"behind_group_head", fmt::format("message {} of its group comes first: {}", head.value, why)});
    }
    if (data.is_used_up(*record)) {
        findings.push_back({"used_up", "it has reached its receive limit, so the next receive makes it a dead letter"});
    }
    if (findings.empty()) findings.push_back({"ready", "it is ready and waiting for a consumer"});
    return findings;
}

Finding late_deletes_finding(uint64_t ignored) {
    return {"late_deletes",
            fmt::format("late deletes ignored so far: {}; if this grows, consumers take longer than the "
                        "visibility timeout, so raise it or set --late-deletes accept",
                        ignored)};
}

constexpr std::string_view ready_text = "messages waiting for a consumer";

void add_count(const char* reason, uint64_t messages, std::string_view text, Findings& findings) {
    if (messages > 0) findings.push_back({reason, fmt::format("{}: {}", text, messages)});
}

// Adds all but the ready messages, which a FIFO queue counts by their groups.
void add_other_counts(const Counters& counters, const Transfers& transfers, Findings& findings) {
    if (counters.live() == 0) findings.push_back({"empty", "the queue has no messages"});
    add_count("leased", counters.leased, "messages leased by consumers", findings);
    add_count("delayed", counters.delayed - transfers.leaving, "messages that are delayed", findings);
    add_count("leaving", transfers.leaving, "messages waiting to move to another queue", findings);
    add_obstacle(transfers, findings);
}

Findings explain_queue(const QueueData& data) {
    const Counters& counters = data.counters;
    const Attributes& attributes = data.attributes;
    const Transfers transfers = data.extras ? data.extras->transfers() : Transfers{};
    Findings findings;
    if ((attributes.paused & sends_paused) != 0) {
        findings.push_back({"sends_paused", "the queue is paused, and refuses sends"});
    }
    const bool at_size = (attributes.queue_messages_max != 0 && counters.live() >= attributes.queue_messages_max) ||
                         (attributes.queue_bytes_max != 0 && counters.live_bytes >= attributes.queue_bytes_max);
    if (at_size) findings.push_back({"full", "the queue has reached its size limit"});
    add_stops(data, findings);
    if (!attributes.fifo) {
        add_count("ready", counters.ready, ready_text, findings);
    } else if (data.has_lanes() && data.extras->lanes.open_count() > 0) {
        add_count("ready", data.extras->lanes.open_count(), "message groups waiting for a consumer", findings);
    } else {
        add_count("behind_group_head", counters.ready, "messages waiting for an earlier one in their group", findings);
    }
    add_other_counts(counters, transfers, findings);
    const Redrive* redrive = data.extras ? data.extras->active_redrive() : nullptr;
    if (redrive != nullptr && redrive->obstacle != ErrorCode::ok) {
        findings.push_back({"redrive_stuck", "the redrive's destination " + obstacle_text(redrive->obstacle)});
    }
    if (counters.late_deletes_ignored > 0) findings.push_back(late_deletes_finding(counters.late_deletes_ignored));
    return findings;
}

}  // namespace

Findings explain_partitions(const PartitionFindings& all) {
    Findings findings;
    const auto keep = [&](std::string_view reason) {
        const auto found = std::ranges::find(all.findings, reason, &Finding::reason);
        if (found != all.findings.end()) findings.push_back(*found);
    };
    keep("sends_paused");
    keep("receives_paused");
    const Counters& counters = all.counters;
    if (counters.leased >= all.leased_messages_max) {
        findings.push_back(lease_limit_finding(counters.leased));
    } else if (std::ranges::count(all.findings, "lease_limit", &Finding::reason) > 0) {
        findings.push_back(
            {"lease_limit", fmt::format("a partition has used up its share of the {} leases that the queue allows",
                                        all.leased_messages_max)});
    }
    add_count("ready", counters.ready, ready_text, findings);
    if (counters.live() > 0 || all.leaderless.empty()) add_other_counts(counters, all.transfers, findings);
    keep("redrive_stuck");
    if (counters.late_deletes_ignored > 0) findings.push_back(late_deletes_finding(counters.late_deletes_ignored));
    keep("nobody_asks");
    for (const QueueId id : all.leaderless) {
        findings.push_back(
            {"partition_unavailable",
             fmt::format("partition {} has no leader, so its messages are neither delivered nor counted; "
                         "see `quern cluster status`",
                         id.value)});
    }
    return findings;
}

std::vector<Finding> explain(const QueueData& data, MessageSeq seq, ClusterTime now) {
    return seq ? explain_message(data, seq, now) : explain_queue(data);
}

}  // namespace quern::queue
