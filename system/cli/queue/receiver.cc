#include "system/cli/queue/receiver.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <optional>

#include "system/cli/output.h"
#include "system/cli/queue/queue_output.h"
#include "system/client/subscription.h"
#include "system/os/process/last_line.h"
#include "system/os/process/streams.h"
#include "system/queue/receipt.h"
#include "system/wire/last_error_text.h"

namespace quern::cli {

namespace {

// True if the command cannot be run, whatever the message.
bool is_unusable(const Result<os::ChildExit>& exit) {
    // The shell's exit statuses for a command that is not executable, and for one that it does not find.
    constexpr int not_executable = 126;
    constexpr int not_found = 127;
    return !exit || exit->status == not_executable || exit->status == not_found;
}

// True if a subscription says that a lease was lost, or had ended on the way. A receive that timed out may have leased
// messages, too, and is repeated.
bool is_about_a_lease(const Error& error) {
    return error.code == ErrorCode::receipt_stale || error.code == ErrorCode::timed_out;
}

Error cannot_follow_without_a_lease() {
    return Error(ErrorCode::invalid_argument,
                 "without a lease, --follow would receive the same messages again at once; use a longer --visibility, "
                 "or `quern peek`");
}

}  // namespace

Receiver::Receiver(Session& session, const ReceiveOptions& options, bool json)
    : session_(session),
      options_(options),
      json_(json),
      leases_(session.client(), options.queue, true,
              [this](queue::MessageId id, ErrorCode why) { lease_lost(id, why); }) {}

// Ctrl-C reaches both programs, and the command's end may be noticed first.
bool Receiver::was_interrupted(const Result<os::ChildExit>& exit) const {
    return session_.interrupted() || (exit && exit->signal == SIGINT);
}

Result<void> Receiver::run() {
    if (options_.follow && options_.visibility_ms == 0 && !options_.remove && options_.command.empty())
        return fail(cannot_follow_without_a_lease());
    if (options_.prefetch > 0) return work_on_subscription();
    const auto stop_early = [this](const char* why) -> Result<void> {
        fmt::print(stderr, "quern: stopped after {}: {}\n", counted_text(received_, "message"), why);
        return {};
    };
    while (!cannot_go_on_ && (options_.follow || received_ < options_.messages_max)) {
        if (session_.interrupted()) {
            if (options_.follow) return {};
            return fail(ErrorCode::cancelled, "interrupted after " + counted_text(received_, "message"));
        }
        if (!options_.follow && !leases_outlast_a_receive()) {
            if (!may_have_more_) return {};
            return stop_early("another receive could take the same ones again; use a longer --visibility");
        }
        Result<size_t> got = receive_some(next_count());
        if (!got && got.error().code == ErrorCode::over_limit && received_ > 0 && !options_.follow) {
            return stop_early("the queue allows no more leases");
        }
        if (!got) return fail(std::move(got.error()));
        if (*got == 0 && session_.interrupted()) continue;
        if ((*got == 0 && !options_.follow) || !options_.attempt_id.empty()) return {};
    }
    return {};
}

bool Receiver::leases_outlast_a_receive() {
    const Duration margin = Duration::milliseconds(lease_margin_ms);
    const auto lost = [this] { return leases_.size() < failed_held_; };
    const auto long_enough = [this] { return leases_.shortest_ms() > lease_margin_ms; };
    // An extension may be in flight.
    session_.run_until([&] { return lost() || long_enough(); }, session_.env().clock.now() + margin);
    return !lost() && long_enough() && session_.env().clock.now() + margin < first_return_;
}

uint32_t Receiver::next_count() const {
    // A command takes time. So messages for commands are received one by one, and no lease runs while its message
    // waits.
    if (!options_.command.empty()) return 1;
    if (options_.follow) return batch_max;
    // Messages that stay in the queue are taken in as few receives as possible, since a short lease allows only one.
    const uint64_t most = options_.remove ? batch_max : limits::receive_entries_max;
    return static_cast<uint32_t>(std::min(options_.messages_max - received_, most));
}

Result<void> Receiver::work_on_subscription() {
    const client::SubscriptionOptions options{options_.queue, 1, options_.prefetch, options_.visibility_ms};
    Result<void> result = client::Subscription::check(options);
    if (!result) return result;
    std::optional<wire::ReceivedMessage> next;
    client::Subscription subscription(session_.client(), options, [&](Result<wire::ReceivedMessage> pushed) {
        if (pushed) {
            next = std::move(*pushed);
        } else if (is_about_a_lease(pushed.error())) {
            print_error(pushed.error(), false);
        } else {
            result = fail(std::move(pushed.error()));
        }
    });
    // The subscription ends before a message is given back, or else it would take that message again.
    const auto close = [&] {
        const auto closed = std::make_shared<bool>(subscription.is_closed());
        subscription.close([closed](Result<void>) { *closed = true; });
        session_.run_until([closed] { return *closed; }, session_.env().clock.now() + session_.timeout());
    };
    while (!subscription.is_closed()) {
        session_.run_until([&] { return next || !result || session_.interrupted(); }, Instant::never());
        if (!result || session_.interrupted()) break;
        const wire::ReceivedMessage message = *std::exchange(next, std::nullopt);
        const queue::MessageId id = client::id_of(message);
        if (!subscription.holds(id, message.receipt)) continue;
        ++received_;
        const Result<os::ChildExit> exit = run_command(message, queue::message_id_to_text(id));
        const bool held = subscription.holds(id, message.receipt);
        if (is_unusable(exit) || was_interrupted(exit)) close();
        if (exit && exit->ok()) {
            const Result<size_t> stale = remove({message.receipt});
            if (!stale) result = fail(stale.error());
            if (!held || stale.value_or(0) > 0) ++unfinished_;
        } else {
            handle_failure(exit, queue::message_id_to_text(id), held ? std::optional(message.receipt) : std::nullopt);
        }
        if (!result) close();
        subscription.release(id, message.receipt, exit && exit->ok());
    }
    close();
    if (next) give_back({next->receipt});
    return result;
}

Result<size_t> Receiver::receive_some(uint32_t count_max) {
    wire::ReceiveRequest receive;
    receive.messages_max = count_max;
    receive.visibility_ms = options_.visibility_ms;
    receive.wait_ms = options_.wait_ms;
    receive.attempt = options_.attempt_id;
    if (receive.wait_ms < 0 && options_.follow) receive.wait_ms = follow_wait_ms;
    // Once some messages came, do not wait for more.
    if (received_ > 0 && !options_.follow) receive.wait_ms = 0;
    Result<wire::Response> response =
        session_.ask(on_queue(options_.queue, receive), {.skips_partitions = options_.follow});
    if (!response && response.error().code == ErrorCode::cancelled && session_.interrupted()) return 0;
    if (!response) return fail(std::move(response.error()));
    auto* body = std::get_if<wire::ReceiveResponse>(&response->body);
    if (body == nullptr) return fail(ErrorCode::protocol_error, "the cluster's response is for a different operation");
    std::vector<wire::ReceivedMessage>& messages = body->messages;
    size_t bytes = 0;
    for (const wire::ReceivedMessage& message : messages) bytes += message.content.size();
    may_have_more_ = messages.size() == count_max || bytes + limits::message_bytes_max > limits::receive_bytes_max ||
                     session_.client().known_partitions(options_.queue).size() > 1;
    // A receive that was delayed, as by a change of leader, may have arrived after a lease ended.
    const auto is_repeated = [this](const auto& message) { return !taken_.insert(client::id_of(message)).second; };
    if (!options_.follow && std::erase_if(messages, is_repeated) > 0) first_return_ = session_.env().clock.now();
    if (messages.empty()) return 0;
    received_ += messages.size();
    Result<void> handled =
        options_.command.empty() ? print(messages, *response) : work_on(messages.front(), response->queue);
    if (!handled) return fail(std::move(handled.error()));
    return messages.size();
}

// Messages are deleted only after all of the batch was written. Their leases are extended until then.
Result<void> Receiver::print(const std::vector<wire::ReceivedMessage>& messages, const wire::Response& response) {
    const Instant came = session_.env().clock.now();
    const int64_t lease_ms = messages.front().leased_until.ms - response.time.ms;
    const bool extends = options_.remove && lease_ms > 0;
    if (extends) leases_.hold(messages);
    std::string text;
    std::vector<wire::ReceiptBytes> receipts;
    for (const wire::ReceivedMessage& message : messages) {
        text += message_text(message, response.queue, !options_.remove, json_);
        receipts.push_back(message.receipt);
    }
    Result<void> written = write_output(std::move(text));
    const Result<size_t> stale = written && options_.remove ? remove(receipts) : Result<size_t>(0);
    size_t lost = 0;
    for (const wire::ReceivedMessage& message : messages) {
        if (extends && !leases_.release(client::id_of(message))) ++lost;
    }
    if (!written) {
        output_failed(std::move(written.error()), receipts);
        return {};
    }
    if (!stale) return fail(stale.error());
    // A standard queue also reports success for a message that another consumer has received in the meantime.
    if (lost > *stale) {
        fmt::print(stderr,
                   "quern: {} expired before the delete, so those messages may be redelivered; extending leases "
                   "requires the change_visibility permission\n",
                   counted_text(lost, "lease"));
    }
    unfinished_ += std::max(lost, *stale);
    if (options_.remove && lost == 0 && *stale == 0) return {};
    first_return_ = std::min(first_return_, options_.remove ? came : came + Duration::milliseconds(lease_ms));
    if (!options_.follow || lease_ms > 0) return {};
    return fail(cannot_follow_without_a_lease());  // the queue's own setting is 0
}

Result<void> Receiver::write_output(std::string text) {
    // Shared with the callback, which may run after an interrupted wait.
    const auto written = std::make_shared<std::optional<Result<void>>>();
    os::write_in_background(session_.os(), STDOUT_FILENO, std::move(text),
                            [written](Result<void> result) { *written = std::move(result); });
    session_.run_until([&] { return written->has_value() || session_.interrupted(); }, Instant::never());
    session_.run_until([&] { return written->has_value(); }, session_.env().clock.now() + output_patience);
    return written->value_or(fail(ErrorCode::cancelled, "interrupted while it was blocked"));
}

// Reports on stderr even with --json. Without --delete the reader may have some of the receipts, so the leases stay.
void Receiver::output_failed(Error error, const std::vector<wire::ReceiptBytes>& receipts) {
    cannot_go_on_ = true;
    unfinished_ += receipts.size();
    const bool back = options_.remove && give_back(receipts);
    error.detail = fmt::format("cannot write to standard output: {}; the last batch ({}) was not deleted, and {}",
                               error.detail, counted_text(receipts.size(), "message"),
                               back ? "is back in the queue" : "returns to the queue when its lease expires");
    print_error(std::move(error).with_advice(), false);
}

// Runs the command for one message. The lease is extended while it runs, and until the message is deleted.
Result<void> Receiver::work_on(const wire::ReceivedMessage& message, QueueId queue) {
    const std::string text = queue::message_id_to_text({queue, message.seq});
    const queue::MessageId id = client::id_of(message);
    in_work_ = id;
    leases_.hold({message});
    const Result<os::ChildExit> exit = run_command(message, text);
    if (!exit || !exit->ok()) {
        in_work_.reset();
        const bool held = leases_.holds(id);
        if (options_.follow) {
            leases_.release(id);
        } else {
            ++failed_held_;
        }
        handle_failure(exit, text, held ? std::optional(message.receipt) : std::nullopt);
        return {};
    }
    // The command's work counts as long as nobody else received the message.
    const Result<size_t> stale = remove({message.receipt});
    in_work_.reset();
    const bool held = leases_.release(id).has_value();
    if (!stale) return fail(stale.error());
    if (!held || *stale > 0) ++unfinished_;
    if (*stale > 0) first_return_ = session_.env().clock.now();
    return {};
}

void Receiver::lease_lost(queue::MessageId id, ErrorCode why) const {
    if (id != in_work_) return;
    fmt::print(
        stderr,
        "quern: the lease of message {} was lost before its command finished{}: the message may be received again\n",
        queue::message_id_to_text(id), why == ErrorCode::ok ? "" : fmt::format(" ({})", error_name(why)));
}

Result<os::ChildExit> Receiver::run_command(const wire::ReceivedMessage& message, const std::string& id) {
    ::setenv("QUERN_MESSAGE_ID", id.c_str(), 1);
    ::setenv("QUERN_MESSAGE_GROUP", std::string(message.label().group).c_str(), 1);
    ::setenv("QUERN_RECEIVE_COUNT", std::to_string(message.receive_count).c_str(), 1);
    os::ChildOptions shell;
    shell.program = "/bin/sh";
    shell.arguments = {"-c", options_.command};
    shell.input = message.content.text().substr(0, message.body_bytes);
    // The command ends by itself, and gets Ctrl-C as this program does.
    shell.dies_with_parent = false;
    shell.own_group = false;
    // as_last_error() cuts the line, so it must get the last character as a whole.
    const auto errors = os::LastLine::open(session_.os(), limits::last_error_bytes_max + 3);
    if (!errors) return fail(errors.error());
    shell.errors = (*errors)->descriptor();
    std::optional<os::ChildExit> exit;
    const auto process = os::ChildProcess::start(session_.os(), shell, [&exit](os::ChildExit how) { exit = how; });
    if (!process) return fail(process.error());
    session_.run_until([&exit] { return exit.has_value(); }, Instant::never());
    last_line_ = wire::as_last_error((*errors)->take());
    return *exit;
}

// Says why a message was not handled and when it comes again. If the command cannot be run, or Ctrl-C stopped it, the
// message is given back at once. Otherwise its lease runs on, so that a message that always fails is not received
// again and again without a pause. `leased` is the receipt, or nothing if the lease was lost.
void Receiver::handle_failure(const Result<os::ChildExit>& exit, const std::string& id,
                              const std::optional<wire::ReceiptBytes>& leased) {
    ++unfinished_;
    cannot_go_on_ = is_unusable(exit);
    const bool back = (cannot_go_on_ || was_interrupted(exit)) && leased && give_back({*leased});
    if (back) first_return_ = session_.env().clock.now();
    if (cannot_go_on_) {
        fmt::print(stderr, "quern: cannot run `{}` ({}); the message {}. Correct --exec and start again\n",
                   options_.command, exit ? "not found, or not executable" : exit.error().to_string(),
                   back ? "is back in the queue" : "returns to the queue when its lease expires");
        return;
    }
    const std::string end = fmt::format("the command {}{}", exit->signal != 0 ? "was " : "", exit->to_string());
    if (leased && !was_interrupted(exit)) {
        // It does no harm if this is refused, for lack of the permission or of the cluster's level.
        const std::string error = last_line_.empty() ? end : last_line_;
        (void)session_.finish(
            on_queue(options_.queue, wire::ChangeVisibilityRequest{{{*leased, queue::lease_as_it_is, error}}}));
    }
    fmt::print(stderr, "quern: {} for message {}; it {}\n", end, id,
               back ? "is back in the queue" : "returns to the queue when its lease expires");
}

// Ends the leases, so that the messages can be received again. Returns whether that was done: it takes the permission
// change_visibility.
bool Receiver::give_back(const std::vector<wire::ReceiptBytes>& receipts) {
    wire::ChangeVisibilityRequest change;
    for (const wire::ReceiptBytes& receipt : receipts) change.entries.push_back({receipt, 0});
    const Result<wire::Response> response = session_.finish(on_queue(options_.queue, std::move(change)));
    if (!response) return false;
    const auto* changed = std::get_if<wire::ChangeVisibilityResponse>(&response->body);
    return changed != nullptr && changed->results == std::vector(receipts.size(), ErrorCode::ok);
}

// Returns how many of the messages were not deleted because their leases had expired.
Result<size_t> Receiver::remove(std::vector<wire::ReceiptBytes> receipts) {
    Result<wire::Response> response =
        session_.finish(on_queue(options_.queue, wire::DeleteRequest{std::move(receipts)}));
    if (!response) return fail(std::move(response.error()));
    const auto* removed = std::get_if<wire::DeleteResponse>(&response->body);
    if (removed == nullptr) {
        return fail(ErrorCode::protocol_error, "the cluster's response is for a different operation");
    }
    size_t stale = 0;
    for (const ErrorCode code : removed->results) {
        if (code == ErrorCode::receipt_stale) {
            ++stale;
            fmt::print(stderr, "quern: a message's lease expired before it was deleted, so it will be redelivered\n");
        } else if (code != ErrorCode::ok) {
            return fail(code, "a message was received but not deleted");
        }
    }
    return stale;
}

}  // namespace quern::cli
