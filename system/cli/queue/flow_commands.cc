// quern queue pause|resume|explain|sources
#include <fmt/format.h>

#include "system/base/typed_words.h"
#include "system/cli/command.h"
#include "system/cli/queue/queue_commands.h"
#include "system/cli/queue/queue_output.h"
#include "system/cli/queue/queue_reference.h"
#include "system/cli/session.h"
#include "system/metadata/validate.h"
#include "system/sqs/message_id.h"

namespace quern::cli {

namespace {

// Changes the named directions alone, and returns those that are paused.
Result<uint8_t> set_pause(Session& session, const PauseOptions& options, bool pauses) {
    auto status = session.ask_for<wire::QueueStatusResponse>(on_queue(options.queue, wire::queue_record_request));
    if (!status) return fail(std::move(status.error()));
    const int named = (options.receives && !options.sends ? 0 : sends_paused) |
                      (options.sends && !options.receives ? 0 : receives_paused);
    const uint8_t before = status->record.attributes.paused;
    wire::SetAttributesRequest set{{}, metadata::attribute_bit("paused"), {}, status->record.version};
    set.attributes.paused = static_cast<uint8_t>(pauses ? before | named : before & ~named);
    Result<wire::Response> response = session.ask(on_queue(options.queue, set));
    if (!response) return fail(std::move(response.error()));
    return set.attributes.paused;
}

Result<int> pause_queue(const GlobalOptions& global, const PauseOptions& options, bool pauses) {
    Result<uint8_t> changed = change_pause(global, options, pauses);
    if (!changed) return fail(std::move(changed.error()));
    const uint8_t paused = *changed;
    print_done(pauses ? "paused" : "resumed", options.queue,
               fmt::format("queue {} {} sends, and hands out {}", options.queue,
                           (paused & sends_paused) != 0 ? "refuses" : "takes",
                           (paused & receives_paused) != 0 ? "nothing" : "messages"),
               global.json);
    return 0;
}

void add_pause(CLI::App& group, Commands& commands, bool pauses) {
    auto options = std::make_shared<PauseOptions>();
    CLI::App* command =
        pauses ? commands.add(group, "pause", "Pause sends, receives or both; existing leases keep running",
                              "  quern queue pause jobs\n  quern queue pause jobs --receives\n")
               : commands.add(group, "resume", "Resume a paused queue", "  quern queue resume jobs\n");
    command->add_option("name", options->queue, "the queue")->required();
    command->add_flag("--sends", options->sends, "only sends");
    command->add_flag("--receives", options->receives, "only receives");
    commands.run(command,
                 [options, pauses](const GlobalOptions& global) { return pause_queue(global, *options, pauses); });
}

struct ExplainOptions {
    std::string queue;
    std::string message;
};

Result<int> explain(const GlobalOptions& global, const ExplainOptions& options) {
    Result<std::unique_ptr<Session>> session = Session::open(global);
    if (!session) return fail(std::move(session.error()));
    wire::Request request = on_queue(options.queue, wire::ExplainRequest{});
    if (!options.message.empty()) {
        auto status =
            (*session)->ask_for<wire::QueueStatusResponse>(on_queue(options.queue, wire::queue_record_request));
        if (!status) return fail(std::move(status.error()));
        const Result<queue::MessageId> id = message_named(options.message, (*session)->client().cluster());
        if (!id) return fail(id.error());
        // A request by id goes to that queue, whatever name it has.
        if (!status->record.has_part(id->queue)) {
            return fail(ErrorCode::invalid_argument,
                        "that id belongs to another queue, or to an earlier queue with this name; in SQS a dead letter "
                        "keeps the id that it had in its source queue");
        }
        request.queue = id->queue;
        request.operation = wire::ExplainRequest{id->seq};
    }
    auto answer = (*session)->ask_for<wire::ExplainResponse>(std::move(request));
    if (!answer) return fail(std::move(answer.error()));
    print_findings(answer->findings, global.json);
    return 0;
}

Result<int> list_sources(const GlobalOptions& global, const std::string& queue) {
    Result<std::unique_ptr<Session>> session = Session::open(global);
    if (!session) return fail(std::move(session.error()));
    if (auto exists = (*session)->ask(on_queue(queue, wire::queue_record_request)); !exists)
        return fail(std::move(exists.error()));
    std::vector<std::string> names;
    wire::ListQueuesRequest list;
    const metadata::QueueName name = metadata::resolve_queue_name(queue, {});
    list.account = name.account;
    list.dead_letter_queue = name.name;
    for (bool more = true; more;) {
        auto page = (*session)->ask_for<wire::ListQueuesResponse>(on_queue("", list));
        if (!page) return fail(std::move(page.error()));
        for (const std::string& source : page->names) names.push_back(qualifier_of(queue) + source);
        more = page->more && !page->names.empty();
        if (more) list.after = page->names.back();
    }
    print_names("queues", names, global.json);
    return 0;
}

}  // namespace

Result<uint8_t> change_pause(const GlobalOptions& global, const PauseOptions& options, bool pauses) {
    Result<std::unique_ptr<Session>> session = Session::open(global);
    if (!session) return fail(std::move(session.error()));
    const Clock& clock = (*session)->env().clock;
    const Instant deadline = clock.now() + (*session)->timeout();
    Result<uint8_t> changed = set_pause(**session, options, pauses);
    while (!changed && changed.error().code == ErrorCode::queue_changed && clock.now() < deadline)
        changed = set_pause(**session, options, pauses);
    return changed;
}

Result<queue::MessageId> message_named(std::string text, ClusterId cluster) {
    text = to_lower_ascii(trim_blanks(text));
    const bool of_sqs = text.size() == 36 && std::erase(text, '-') == 4;
    const Result<queue::MessageId> id = queue::message_id_from_text(of_sqs ? text.insert(16, "-") : text);
    if (!id) return fail(ErrorCode::invalid_argument, "that is not a Quern or SQS message id");
    return of_sqs ? sqs::message_of({id->queue.value, id->seq.value}, cluster) : *id;
}

void add_explain_command(CLI::App& parent, Commands& commands) {
    auto options = std::make_shared<ExplainOptions>();
    CLI::App* command =
        commands.add(parent, "explain", "Explain why a queue, or one of its messages, is not making progress",
                     "  quern explain jobs\n  quern explain jobs MESSAGE-ID\n");
    command->add_option("name", options->queue, "the queue")->required();
    command->add_option("message", options->message, "an id as `quern send` prints it, or an SQS MessageId");
    commands.run(command, [options](const GlobalOptions& global) { return explain(global, *options); });
}

void add_flow_commands(CLI::App& group, Commands& commands) {
    for (const bool pauses : {true, false}) add_pause(group, commands, pauses);

    add_explain_command(group, commands);
    auto name = std::make_shared<std::string>();
    CLI::App* command = commands.add(group, "sources", "List the queues that use this dead-letter queue",
                                     "  quern queue sources failed\n");
    command->add_option("name", *name, "the dead-letter queue")->required();
    commands.run(command, [name](const GlobalOptions& global) { return list_sources(global, *name); });
}

}  // namespace quern::cli
