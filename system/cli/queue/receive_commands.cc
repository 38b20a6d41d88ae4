// quern receive, peek, delete, visibility
#include <fmt/format.h>

#include "system/cli/command.h"
#include "system/cli/output.h"
#include "system/cli/queue/attribute_errors.h"
#include "system/cli/queue/counted_delete.h"
#include "system/cli/queue/queue_output.h"
#include "system/cli/queue/receiver.h"
#include "system/queue/receipt.h"

namespace quern::cli {

namespace {

void add_receive(CLI::App& app, Commands& commands) {
    auto options = std::make_shared<ReceiveOptions>();
    CLI::App* command = commands.add(app, "receive", "Receive messages, and optionally delete them once handled",
                                     "  quern receive jobs                          prints receipt and body\n"
                                     "  quern receive jobs --max 10 --wait 20s --delete\n"
                                     "  quern receive jobs --follow --exec './work'  body on stdin; exit 0 deletes it\n"
                                     "  quern receive jobs --follow --delete --json | jq .body\n");
    command->add_option("queue", options->queue, "the queue")->required();
    command->add_option("--max", options->messages_max, "messages to receive, 1 to 100000; none is taken twice")
        ->check(CLI::Range(1u, 100'000u))
        ->capture_default_str();
    add_duration(command, "--wait", options->wait_ms,
                 "how long to wait for the first message; default: the queue's setting (20s with --follow)");
    add_duration(command, "--visibility", options->visibility_ms, "lease length; default: the queue's setting")
        ->type_name(attribute_range("visibility_ms"));
    CLI::Option* remove = command->add_flag("--delete", options->remove, "delete each message after printing it");
    CLI::Option* exec = command
                            ->add_option("--exec", options->command,
                                         "run CMD with each message on stdin, extending the lease while it runs (needs "
                                         "the change_visibility permission)")
                            ->type_name("CMD")
                            ->excludes(remove);
    CLI::Option* follow = command->add_flag("--follow", options->follow, "keep running until Ctrl-C");
    command
        ->add_option("--prefetch", options->prefetch,
                     "prefetch up to this many messages, 0 to 1000; each counts as received, even if it is returned")
        ->check(CLI::Range(0u, 1000u))
        ->needs(follow)
        ->needs(exec)
        ->excludes("--wait");
    command
        ->add_option("--attempt-id", options->attempt_id,
                     "FIFO: repeating the id returns the same messages while they are leased")
        ->excludes(follow);
    commands.run(command, [options](const GlobalOptions& global) -> Result<int> {
        Result<std::unique_ptr<Session>> session = Session::open(global);
        if (!session) return fail(std::move(session.error()));
        (*session)->catch_interrupts();
        Receiver receiver(**session, *options, global.json);
        Result<void> done = receiver.run();
        if (!done) return fail(std::move(done.error()));
        if (receiver.received() == 0 && !global.json && !options->follow) {
            fmt::print(stderr, "quern: no message is available in {0}; `quern queue explain {0}` says why\n",
                       options->queue);
        }
        return receiver.unfinished() == 0 ? 0 : 1;
    });
}

// A request by id goes to that queue, whatever name it has.
Result<void> check_part(Session& session, const wire::Request& request) {
    if (!request.queue) return {};
    auto status = session.ask_for<wire::QueueStatusResponse>(on_queue(request.queue_name, wire::queue_record_request));
    if (!status) return fail(std::move(status.error()));
    if (status->record.has_part(request.queue)) return {};
    const std::string text = fmt::format("queue {0} has no partition {1}; `quern queue show {0}` lists its partitions",
                                         request.queue_name, request.queue.value);
    return fail(Error(ErrorCode::invalid_argument, text).with_advice());
}

// Returns the number of messages shown. One response holds only a few large ones, so this may take several requests.
Result<size_t> print_peeked(Session& session, wire::Request request, bool json) {
    auto& page = std::get<wire::PeekRequest>(request.operation);
    const MessageSeq from = page.from;  // applies to each partition
    size_t shown = 0;
    while (page.messages_max > 0) {
        const Result<wire::Response> response = session.ask(request);
        if (!response) return fail(response.error());
        const auto* peek = std::get_if<wire::PeekResponse>(&response->body);
        if (peek == nullptr) return fail(ErrorCode::protocol_error, "the response contains no messages");
        if (peek->messages.empty()) break;
        const bool is_new_partition = std::exchange(page.from_partition, response->queue) != response->queue;
        if (is_new_partition && peek->messages.front().message.seq < from) {
            page.from = from;
            continue;
        }
        for (const auto& one : peek->messages)
            fmt::print("{}", message_text(one.message, response->queue, false, json));
        shown += peek->messages.size();
        page.from = peek->messages.back().message.seq.next();
        page.messages_max -= static_cast<uint32_t>(std::min<size_t>(page.messages_max, peek->messages.size()));
    }
    return shown;
}

void add_peek(CLI::App& app, Commands& commands) {
    struct Options {
        std::string queue;
        uint64_t from = 0;
        uint64_t part = 0;
        uint32_t messages_max = 10;
    };
    auto options = std::make_shared<Options>();
    CLI::App* command = commands.add(app, "peek", "Look at messages without receiving them",
                                     "  quern peek jobs\n  quern peek jobs --max 100 --json\n");
    command->add_option("queue", options->queue, "the queue")->required();
    command->add_option("--max", options->messages_max, "messages to show, 1 to 1000")
        ->check(CLI::Range(1u, 1000u))
        ->capture_default_str();
    command->add_option("--from", options->from, "start at this message number");
    command->add_option("--part", options->part, "a partition id from `quern queue show`; default: one after the other")
        ->check(CLI::Range(uint64_t{1}, UINT64_MAX));
    commands.run(command, [options](const GlobalOptions& global) -> Result<int> {
        Result<std::unique_ptr<Session>> session = Session::open(global);
        if (!session) return fail(std::move(session.error()));
        wire::Request request =
            on_queue(options->queue, wire::PeekRequest{MessageSeq(options->from), options->messages_max});
        request.queue = QueueId(options->part);
        if (Result<void> own = check_part(**session, request); !own) return fail(std::move(own.error()));
        const Result<size_t> shown = print_peeked(**session, std::move(request), global.json);
        if (!shown) return fail(shown.error());
        if (*shown == 0 && !global.json) {
            fmt::print(stderr, "quern: {} has no messages{}\n", options->queue,
                       options->from == 0 ? "" : fmt::format(" from number {} on", options->from));
        }
        return 0;
    });
}

Result<wire::ReceiptBytes> parse_receipt(const std::string& text) {
    Result<wire::ReceiptBytes> receipt = queue::receipt_from_text(std::string(trim_blanks(text)));
    if (receipt) return receipt;
    return fail(ErrorCode::receipt_invalid, "'" + printable(text, 80) + "' is not a receipt");
}

void add_delete(CLI::App& app, Commands& commands) {
    struct Options {
        std::string queue;
        std::vector<std::string> receipts;
    };
    auto options = std::make_shared<Options>();
    CLI::App* command =
        commands.add(app, "delete", "Delete received messages by their receipts", "  quern delete jobs RECEIPT\n");
    command->add_option("queue", options->queue, "the queue")->required();
    takes_list(command->add_option("receipt", options->receipts, "as `quern receive` printed it"))->required();
    commands.run(command, [options](const GlobalOptions& global) -> Result<int> {
        std::vector<wire::ReceiptBytes> receipts;
        for (const std::string& text : options->receipts) {
            Result<wire::ReceiptBytes> receipt = parse_receipt(text);
            if (!receipt) return fail(std::move(receipt.error()));
            receipts.push_back(*receipt);
        }
        Result<std::unique_ptr<Session>> session = Session::open(global);
        if (!session) return fail(std::move(session.error()));
        const Result<Deleted> done = delete_and_count(**session, options->queue, receipts);
        if (!done) return fail(done.error());
        if (global.json) {
            fmt::print("{{\"deleted\":{}{}}}\n", done->messages,
                       done->already_gone == 0 ? "" : fmt::format(",\"already_gone\":{}", done->already_gone));
        }
        return 0;
    });
}

void add_visibility(CLI::App& app, Commands& commands) {
    struct Options {
        std::string queue;
        std::string receipt;
        int64_t visibility_ms = 0;
        std::string error;
    };
    auto options = std::make_shared<Options>();
    CLI::App* command = commands.add(app, "visibility", "Extend or shorten a lease, counted from now",
                                     "  quern visibility jobs RECEIPT 5m     five more minutes\n"
                                     "  quern visibility jobs RECEIPT 0      return it to the queue now\n");
    command->add_option("queue", options->queue, "the queue")->required();
    command->add_option("receipt", options->receipt, "as `quern receive` printed it")->required();
    add_duration(command, "duration", options->visibility_ms, "how much longer the lease lasts")
        ->type_name(attribute_range("visibility_ms"))
        ->required();
    command->add_option("--error", options->error,
                        "why the message could not be handled; kept if it becomes a dead letter");
    commands.run(command, [options](const GlobalOptions& global) -> Result<int> {
        Result<wire::ReceiptBytes> receipt = parse_receipt(options->receipt);
        if (!receipt) return fail(std::move(receipt.error()));
        Result<std::unique_ptr<Session>> session = Session::open(global);
        if (!session) return fail(std::move(session.error()));
        auto changed = (*session)->ask_for<wire::ChangeVisibilityResponse>(on_queue(
            options->queue, wire::ChangeVisibilityRequest{{{*receipt, options->visibility_ms, options->error}}}));
        if (!changed) return fail(std::move(changed.error()));
        if (changed->results.size() == 1 && changed->results[0] != ErrorCode::ok) {
            return fail(changed->results[0],
                        changed->results[0] == ErrorCode::invalid_argument
                            ? "the lease was not changed: it must expire within 12 hours of the receive"
                            : "the lease was not changed");
        }
        if (global.json) fmt::print("{{\"changed\":1}}\n");
        return 0;
    });
}

}  // namespace

void add_receive_commands(CLI::App& app, Commands& commands) {
    add_receive(app, commands);
    add_peek(app, commands);
    add_delete(app, commands);
    add_visibility(app, commands);
}

}  // namespace quern::cli
