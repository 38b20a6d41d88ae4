#include "system/cli/queue/receiver.h"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <optional>

#include "system/cli/output.h"
#include "system/cli/queue/queue_output.h"
#include "system/client/leases.h"
#include "system/client/subscription.h"
#include "system/os/process/last_line.h"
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

}  // namespace

// Ctrl-C reaches both programs, and the command's end may be noticed first.
bool Receiver::was_interrupted(const Result<os::ChildExit>& exit) const {
    return session_.interrupted() || (exit && exit->signal == SIGINT);
}

Result<void> Receiver::run() {
    if (options_.prefetch > 0) return work_on_subscription();
    while (!session_.interrupted() && !command_unusable_) {
        const uint64_t missing = options_.messages_max - std::min<uint64_t>(received_, options_.messages_max);
        if (!options_.follow && missing == 0) return {};
        // A command takes time. So messages for commands are received one by one, and no lease runs while its message
        // waits.
        const uint32_t batch = options_.command.empty() ? batch_max : 1;
        const uint32_t count = options_.follow ? batch : static_cast<uint32_t>(std::min<uint64_t>(missing, batch));
        Result<size_t> got = receive_some(count);
        if (!got && got.error().code == ErrorCode::cancelled && session_.interrupted()) return {};
        // If some messages came before this error, they are the answer.
        if (!got && got.error().code == ErrorCode::over_limit && received_ > 0 && !options_.follow) return {};
        if (!got) return fail(std::move(got.error()));
        if ((*got == 0 && !options_.follow) || !options_.attempt_id.empty()) return {};
    }
    return {};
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
            if (Result<void> removed = remove({message.receipt}); !removed) result = std::move(removed);
            if (!held) ++commands_failed_;
        } else {
            handle_failure(exit, queue::message_id_to_text(id), held ? std::optional(message.receipt) : std::nullopt);
        }
        if (!result) close();
        subscription.release(id, message.receipt, exit && exit->ok());
    }
    close();
    if (next) give_back(next->receipt);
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
    Result<wire::Response> response = session_.ask(on_queue(options_.queue, receive));
    if (!response) return fail(std::move(response.error()));
    const auto* messages = std::get_if<wire::ReceiveResponse>(&response->body);
    if (messages == nullptr) {
        return fail(ErrorCode::protocol_error, "the cluster's response is for a different operation");
    }
    received_ += messages->messages.size();
    Result<void> handled;
    if (options_.command.empty()) {
        handled = print(*messages, response->queue);
    } else if (!messages->messages.empty()) {
        handled = work_on(messages->messages.front(), response->queue);
    }
    if (!handled) return fail(std::move(handled.error()));
    return messages->messages.size();
}

Result<void> Receiver::print(const wire::ReceiveResponse& messages, QueueId queue) {
    std::vector<wire::ReceiptBytes> handled;
    for (const wire::ReceivedMessage& message : messages.messages) {
        print_message(message, queue, !options_.remove, json_);
        if (options_.remove) handled.push_back(message.receipt);
    }
    // Messages are deleted only after they were written.
    if (std::fflush(stdout) != 0) return fail(ErrorCode::io_failed, "cannot write to standard output");
    return handled.empty() ? Result<void>() : remove(std::move(handled));
}

// Runs the command for one message. The lease is extended while it runs, and until the message is deleted.
Result<void> Receiver::work_on(const wire::ReceivedMessage& message, QueueId queue) {
    const std::string id = queue::message_id_to_text({queue, message.seq});
    bool lost = false;
    client::Leases leases(session_.client(), options_.queue, true, [&](queue::MessageId, ErrorCode why) {
        lost = true;
        fmt::print(stderr,
                   "quern: the lease of message {} was lost before its command finished{}: the message may be received "
                   "again\n",
                   id, why == ErrorCode::ok ? "" : fmt::format(" ({})", error_name(why)));
    });
    leases.hold({message});
    const Result<os::ChildExit> exit = run_command(message, id);
    if (!exit || !exit->ok()) {
        handle_failure(exit, id, leases.release(client::id_of(message)));
        return {};
    }
    // The command's work counts as long as nobody else received the message.
    Result<void> removed = remove({message.receipt});
    if (lost) ++commands_failed_;
    return removed;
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
    ++commands_failed_;
    command_unusable_ = is_unusable(exit);
    const bool back = (command_unusable_ || was_interrupted(exit)) && leased && give_back(*leased);
    if (command_unusable_) {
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

// Ends the lease, so that the message can be received again. Returns whether that was done: it takes the permission
// change_visibility.
bool Receiver::give_back(const wire::ReceiptBytes& receipt) {
    const Result<wire::Response> response =
        session_.finish(on_queue(options_.queue, wire::ChangeVisibilityRequest{{{receipt, 0}}}));
    if (!response) return false;
    const auto* changed = std::get_if<wire::ChangeVisibilityResponse>(&response->body);
    return changed != nullptr && changed->results == std::vector<ErrorCode>{ErrorCode::ok};
}

Result<void> Receiver::remove(std::vector<wire::ReceiptBytes> receipts) {
    Result<wire::Response> response =
        session_.finish(on_queue(options_.queue, wire::DeleteRequest{std::move(receipts)}));
    if (!response) return fail(std::move(response.error()));
    const auto* removed = std::get_if<wire::DeleteResponse>(&response->body);
    if (removed == nullptr) {
        return fail(ErrorCode::protocol_error, "the cluster's response is for a different operation");
    }
    for (const ErrorCode code : removed->results) {
        if (code == ErrorCode::receipt_stale) {
            fmt::print(stderr, "quern: a message's lease expired before it was deleted, so it will be redelivered\n");
        } else if (code != ErrorCode::ok) {
            return fail(code, "a message was received but not deleted");
        }
    }
    return {};
}

}  // namespace quern::cli
