// The messages of one queue of a backup are sent to a queue of a running cluster, as after a purge by mistake.
//
// They go as pages that the target admits like the batches of a redrive (queue/snapshot/queue_restore.cc). That needs an
// administrator and lossless_level. Otherwise they go as ordinary sends, to which the rules for senders apply.
#include <fmt/format.h>

#include <span>

#include "system/backup/restore.h"
#include "system/base/partial_failure.h"
#include "system/base/planted/planted_bug.h"
#include "system/metadata/validate.h"

namespace quern::backup {

namespace {

constexpr Duration room_poll_interval = Duration::milliseconds(250);

// A message as the target will store it.
struct Outgoing {
    std::string content;
    uint32_t body_bytes = 0;
    uint32_t label_bytes = 0;
    ClusterTime due{};
    bool is_dead_letter = false;
};
using Outgoings = std::span<const Outgoing>;

// What became of one batch.
struct Taken {
    size_t count = 0;                    // from its front
    ErrorCode obstacle = ErrorCode::ok;  // why the next message was not taken
};

bool refuses_sends(const wire::QueueStatusResponse& queue) {
    return (queue.record.attributes.paused & sends_paused) != 0;
}

class Resend {
public:
    Resend(Calls& calls, const Contents& contents, const metadata::QueueRecord& source, const std::string& target,
           const OnProgress& on_progress, const SendAgainOptions& options)
        : calls_(calls),
          contents_(contents),
          source_(source),
          target_name_(target),
          on_progress_(on_progress),
          options_(options),
          run_(calls.random_number() | queue::stand_in_bit) {}
    Result<SentAgain> run();

private:
    // Of all messages that are to be sent.
    struct Totals {
        queue::Usage usage{};
        size_t largest_bytes = 0;  // without its label
        int64_t longest_delay_ms = 0;
    };
    wire::Request request_for(wire::Operation operation) const;
    Result<void> read_status();
    Result<void> choose_method();
    Outgoing outgoing_of(const queue::SavedMessage& message, uint64_t number) const;
    Result<void> for_each_page(const std::function<Result<void>(Outgoings)>& visit) const;
    void add_to_totals(const Outgoing& message);
    queue::Usage held() const { return {target_.counters.live(), target_.counters.live_bytes}; }
    bool fits_beside(queue::Usage present, queue::Usage more) const;
    std::string why_not_by_sends() const;
    std::string why_not() const;
    Result<size_t> wait_for_room(Outgoings messages);
    Result<wire::Response> write(wire::Request request, size_t messages);
    Result<Taken> admit(Outgoings batch);
    Result<Taken> send(Outgoings batch);
    Result<void> send_page(Outgoings rest);
    Failure stopped_by(Error error) const;

    Calls& calls_;
    const Contents& contents_;
    const metadata::QueueRecord& source_;
    const std::string& target_name_;
    const OnProgress& on_progress_;
    const SendAgainOptions& options_;
    const QueueId run_;  // tells this run from all others

    wire::QueueStatusResponse target_;  // as it was last read
    ClusterTime now_;
    bool admits_ = false;  // the target admits pages
    Totals totals_;
    SentAgain sent_;
    uint64_t batches_ = 0;
    uint64_t in_doubt_ = 0;               // the messages behind those that were sent, which may have been stored too
    ErrorCode obstacle_ = ErrorCode::ok;  // the last one that the run has met
};

wire::Request Resend::request_for(wire::Operation operation) const {
    wire::Request request = request_of(std::move(operation));
    request.queue_name = target_name_;
    return request;
}

Result<void> Resend::read_status() {
    Result<Calls::Answers> answers = calls_.ask_all({request_for(wire::QueueStatusRequest{})});
    if (!answers) return fail(answers.error());
    auto status = body_of<wire::QueueStatusResponse>(std::move(answers->front()));
    if (!status) return fail(status.error());
    if (target_.record.id && status->record.id != target_.record.id)
        return fail(ErrorCode::queue_does_not_exist, "the queue was deleted and created again");
    target_ = std::move(*status);
    now_ = std::max(now_, target_.now);
    return {};
}

// Offers the target an empty page, which stores nothing.
Result<void> Resend::choose_method() {
    const auto answers = calls_.ask_all({request_of(wire::RestoreMessagesRequest{}, target_.record.id)});
    admits_ = answers && std::holds_alternative<wire::TransferResponse>(answers->front().body);
    if (PLANTED(backup_send_overfills)) admits_ = false;
    sent_.origins_kept = admits_ && target_.record.name == source_.name;
    const ErrorCode code = answers ? ErrorCode::ok : answers.error().code;
    // To a user of another account, a queue that refuses a request does not exist.
    const bool is_refused = code == ErrorCode::access_denied || code == ErrorCode::unsupported_operation ||
                            code == ErrorCode::queue_does_not_exist;
    return answers || is_refused ? Result<void>() : fail(answers.error());
}

Outgoing Resend::outgoing_of(const queue::SavedMessage& message, uint64_t number) const {
    queue::Label label = queue::decode_label(message.content, message.label_bytes).value_or(queue::Label{});
    const metadata::QueueRecord& target = target_.record;
    std::string id;
    if (!sent_.origins_kept) label.origin.reset();
    if (admits_) {
        if (label.sender.empty()) label.sender = metadata::without_region(source_.name.account);
        if (target.name.is_of(label.sender)) label.sender = {};
    } else {
        // The first deduplication id may still be remembered, or be that of another message, sent five minutes later.
        if (metadata::is_fifo_name(target.name.name)) id = fmt::format("{:x}-{}", run_.value, number);
        label = {label.group, id,
                 std::min(label.priority, static_cast<uint8_t>(target.attributes.priority_levels - 1))};
    }
    // The old cluster's time may have been ahead, after wrong clocks.
    const int64_t lead_ms = std::max<int64_t>(contents_.manifest().cut.ms - now_.ms, 0);
    Outgoing outgoing{
        .content = std::string(as_text(message.content.first(message.content.size() - message.label_bytes))),
        .body_bytes = message.body_bytes,
        .due = {std::max<int64_t>(message.due.ms - lead_ms, 0)},
        .is_dead_letter = static_cast<bool>(message.source)};
    outgoing.label_bytes = queue::append_label(label, outgoing.content);
    return outgoing;
}

Result<void> Resend::for_each_page(const std::function<Result<void>(Outgoings)>& visit) const {
    uint64_t number = 0;
    return contents_.visit(
        [&](const std::vector<queue::SavedMessage>& messages) {
            std::vector<Outgoing> page;
            for (const queue::SavedMessage& message : messages) {
                if (++number > options_.skip) page.push_back(outgoing_of(message, number));
            }
            if (PLANTED(backup_send_reverses)) std::ranges::reverse(page);
            return visit(page);
        },
        &source_);
}

// A message that is delayed beyond every retention was never going to be delivered. It must not hold up the others.
void Resend::add_to_totals(const Outgoing& message) {
    totals_.usage += {1, message.content.size() - (PLANTED(backup_send_overfills) ? message.label_bytes : 0)};
    totals_.largest_bytes = std::max(totals_.largest_bytes, message.content.size() - message.label_bytes);
    sent_.dead_letters += message.is_dead_letter ? 1 : 0;
    const int64_t delay_ms = message.due.ms - now_.ms;
    if (admits_ && delay_ms >= metadata::retention_ms_max) {
        ++sent_.never_due;
    } else {
        totals_.longest_delay_ms = std::max(totals_.longest_delay_ms, delay_ms);
    }
}

// An empty queue admits one message of any size, but an ordinary send must fit.
bool Resend::fits_beside(queue::Usage present, queue::Usage more) const {
    if (admits_ && present.messages == 0 && more.messages == 1) return true;
    const QueueAttributes& has = target_.record.attributes;
    return (has.queue_messages_max == 0 || present.messages + more.messages <= has.queue_messages_max) &&
           (has.queue_bytes_max == 0 || present.bytes + more.bytes <= has.queue_bytes_max);
}

// Returns why ordinary sends might lose a message; nothing if they would not.
std::string Resend::why_not_by_sends() const {
    const QueueAttributes& has = target_.record.attributes;
    const std::string remedy = fmt::format("or run this as an administrator at feature level {}", lossless_level);
    if (totals_.largest_bytes > has.message_bytes_max) {
        return fmt::format("does not accept messages of {} bytes, the size of the largest one; raise its limit, {}",
                           totals_.largest_bytes, remedy);
    }
    if (has.overflow == Overflow::drop_oldest && (has.queue_messages_max != 0 || has.queue_bytes_max != 0))
        return "would drop messages if other senders filled it meanwhile; set its --overflow to reject, " + remedy;
    return {};
}

// Returns why the target cannot take all messages; nothing if it can.
std::string Resend::why_not() const {
    const QueueAttributes& has = target_.record.attributes;
    const queue::Usage usage = totals_.usage;
    if (metadata::is_fifo_name(target_.record.name.name) != metadata::is_fifo_name(source_.name.name))
        return "is of a different type; both must be FIFO queues, or neither";
    if (usage.messages == 0 && options_.skip > 0) return "would get nothing because --skip leaves out all messages";
    if (usage.messages == 0) {
        return "would get nothing because the queue is empty in this backup; choose another with `quern backup list` "
               "and "
               "--cut";
    }
    if (refuses_sends(target_)) return "is paused for sends; resume it first";
    if (totals_.longest_delay_ms >= has.retention_ms) {
        return fmt::format(
            "has a retention of {} s, so a message that is delayed for another {} s would expire before it "
            "is due; raise its --retention",
            has.retention_ms / 1000, totals_.longest_delay_ms / 1000);
    }
    if (!fits_beside(held(), usage)) {
        return fmt::format("has no room for {} more message{} totalling {} byte{}; raise its size limit{}",
                           usage.messages, usage.messages == 1 ? "" : "s", usage.bytes, usage.bytes == 1 ? "" : "s",
                           fits_beside({}, usage) ? ", or empty it first" : "");
    }
    return admits_ || PLANTED(backup_send_overfills) ? std::string() : why_not_by_sends();
}

// Returns how many of the messages fit, once the first one does. Offering more would fill the log with what is refused.
Result<size_t> Resend::wait_for_room(Outgoings messages) {
    for (;; calls_.wait(room_poll_interval)) {
        if (Result<void> read = read_status(); !read) return fail(read.error());
        queue::Usage usage;
        size_t count = 0;
        while (count < messages.size() && fits_beside(held(), usage += {1, messages[count].content.size()})) ++count;
        if (count > 0 && !refuses_sends(target_)) return count;
    }
}

Result<wire::Response> Resend::write(wire::Request request, size_t messages) {
    Result<Calls::Answers> answers = calls_.uninterruptible().ask_all({std::move(request)});
    if (!answers && answers.error().outcome != Outcome::not_applied) in_doubt_ = messages;
    if (!answers) return fail(answers.error());
    now_ = std::max(now_, answers->front().time);
    return std::move(answers->front());
}

Result<Taken> Resend::admit(Outgoings batch) {
    std::string page;
    MessageSeq seq;
    ++batches_;
    for (const Outgoing& message : batch) {
        seq = seq.next();
        queue::append_saved({.id = {run_, seq},
                             .due = message.due,
                             .target = target_.record.id,
                             .batch = batches_,
                             .body_bytes = message.body_bytes,
                             .label_bytes = message.label_bytes,
                             .content = as_bytes(message.content)},
                            page);
    }
    const auto response = body_of<wire::TransferResponse>(
        write(request_of(wire::RestoreMessagesRequest{Buffer::copy_of(page)}, target_.record.id), batch.size()));
    if (!response) return fail(response.error());
    return Taken{std::min<size_t>(response->admitted.through.value, batch.size()), response->admitted.obstacle};
}

// Each entry of a send is judged by itself, so a small message could fit where the one before it did not, and overtake it.
// Under a limit on bytes, a request therefore ends before a message that is smaller than the last.
Result<Taken> Resend::send(Outgoings batch) {
    wire::SendRequest request;
    for (const Outgoing& message : batch) {
        if (target_.record.attributes.queue_bytes_max != 0 && !request.entries.empty() &&
            message.content.size() < request.entries.back().content.size())
            break;
        request.entries.push_back({as_bytes(message.content), message.body_bytes,
                                   std::max<int64_t>(message.due.ms - now_.ms, 0), message.label_bytes});
    }
    const size_t count = request.entries.size();
    const auto response = body_of<wire::SendResponse>(write(request_for(std::move(request)), count));
    if (!response) return fail(response.error());
    if (response->results.size() != count) return fail(ErrorCode::protocol_error, "the response lacks results");
    const auto is_stored = [](const queue::SendResult& result) { return result.error == ErrorCode::ok; };
    const auto refused = std::ranges::find_if_not(response->results, is_stored);
    if (refused == response->results.end()) return Taken{count};
    const auto taken = static_cast<size_t>(refused - response->results.begin());
    if (std::any_of(refused, response->results.end(), is_stored)) in_doubt_ = count - taken;
    return Taken{taken, refused->error};
}

Result<void> Resend::send_page(Outgoings rest) {
    while (!rest.empty()) {
        if (calls_.interrupted()) return fail(ErrorCode::cancelled, "interrupted");
        const Result<size_t> count = obstacle_ == ErrorCode::ok ? Result<size_t>(rest.size()) : wait_for_room(rest);
        if (!count) return fail(count.error());
        Result<Taken> taken = admits_ ? admit(rest.first(*count)) : send(rest.first(*count));
        if (!taken && taken.error().code == ErrorCode::insufficient_storage && sent_.messages > 0 && in_doubt_ == 0)
            taken = Taken{0, ErrorCode::insufficient_storage};
        if (!taken) return fail(taken.error());
        rest = rest.subspan(taken->count);
        on_progress_(sent_.messages += taken->count);
        const ErrorCode obstacle = taken->obstacle;
        if (obstacle == ErrorCode::ok) continue;
        const bool may_pass = obstacle == ErrorCode::queue_full || obstacle == ErrorCode::queue_paused ||
                              obstacle == ErrorCode::insufficient_storage;
        if (!may_pass || in_doubt_ > 0) return fail(obstacle, "the queue rejected a message");
        if (std::exchange(obstacle_, obstacle) != obstacle) options_.on_wait(obstacle);
        calls_.wait(room_poll_interval);
    }
    return {};
}

Failure Resend::stopped_by(Error error) const {
    if (sent_.messages == 0 && in_doubt_ == 0) {
        error.detail = "nothing was sent: " + error.detail;
        return fail(std::move(error).with_outcome(Outcome::not_applied));
    }
    error.detail = fmt::format(
        "{} of {} messages were sent{}; to send the rest, repeat the command with --cut {} --skip {}; the next step "
        "failed: {}",
        sent_.messages, totals_.usage.messages,
        in_doubt_ == 0 ? "" : fmt::format(", and up to {} more may have been", in_doubt_), contents_.manifest().cut.ms,
        options_.skip + sent_.messages, cause_of(error));
    return fail(std::move(error).with_outcome(Outcome::unknown).with_advice());
}

Result<SentAgain> Resend::run() {
    Result<void> done = read_status();
    if (done) done = choose_method();
    if (done) {
        done = for_each_page([this](Outgoings page) {
            for (const Outgoing& message : page) add_to_totals(message);
            return Result<void>();
        });
    }
    if (done) done = read_status();  // reading the backup may have taken long
    if (!done) return stopped_by(done.error());
    if (const std::string why = why_not(); !why.empty())
        return stopped_by(Error(ErrorCode::invalid_argument, target_.record.name.name + " " + why).with_advice());
    done = for_each_page([this](Outgoings page) { return send_page(page); });
    if (!done) return stopped_by(done.error());
    return sent_;
}

}  // namespace

Result<SentAgain> send_again(Calls& calls, const Contents& contents, const metadata::QueueRecord& queue,
                             const std::string& target, const OnProgress& on_progress,
                             const SendAgainOptions& options) {
    if (queue.is_topic()) {
        return fail(Error(ErrorCode::invalid_argument,
                          fmt::format("nothing was sent: only queues can be sent again, and {} comes back only with "
                                      "`quern backup restore`",
                                      kind_and_name(queue.name)))
                        .with_outcome(Outcome::not_applied)
                        .with_advice());
    }
    return Resend(calls, contents, queue, target, on_progress, options).run();
}

}  // namespace quern::backup
