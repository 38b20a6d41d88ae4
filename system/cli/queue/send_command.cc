// quern send QUEUE [BODY], and quern publish TOPIC [BODY]
#include <fmt/format.h>

#include "system/cli/command.h"
#include "system/cli/output.h"
#include "system/cli/pairs.h"
#include "system/cli/queue/line_sender.h"
#include "system/cli/session.h"
#include "system/json/answers.h"
#include "system/metadata/validate.h"
#include "system/queue/receipt.h"
#include "system/wire/publication.h"

namespace quern::cli {

namespace {

struct SendOptions {
    std::string queue;  // or topic
    std::string body;
    std::string lines;
    bool raw = false;
    int64_t delay_ms = -1;
    std::string group;
    std::string deduplication_id;
    unsigned priority = 0;
    std::string sender;
    std::vector<std::string> attributes;
    std::vector<std::string> number_attributes;
    std::string subject;

    bool publishes() const { return client::names_topic(queue); }
    queue::Label label() const { return {group, deduplication_id, static_cast<uint8_t>(priority), sender}; }
};

// Returns what a message has between its body and its label.
Result<std::string> encoded_attributes(const SendOptions& options) {
    wire::AttributeList all;
    for (const auto& [pairs, type] :
         {std::pair(&options.attributes, "String"), {&options.number_attributes, "Number"}}) {
        for (const std::string& pair : *pairs) {
            auto [name, value] = split_at_equals(pair);  // a value is part of the message, so its commas stay
            all.push_back({std::move(name), type, std::move(value)});
        }
    }
    if (options.publishes()) return wire::encode_publication({options.subject, {std::move(all), {}}});
    Result<std::string> bytes = wire::encode_user_attributes(std::move(all));
    if (!bytes) bytes.error().detail.insert(0, "--attribute NAME=TEXT: ");
    return bytes;
}

Result<int> send_one(const GlobalOptions& global, const SendOptions& options, bool body_given) {
    std::string body = options.body;
    if (!body_given) {
        Result<std::string> input = read_standard_input();
        if (!input) return fail(std::move(input.error()));
        body = std::move(*input);
    }
    Result<std::unique_ptr<Session>> session = Session::open(global);
    if (!session) return fail(std::move(session.error()));
    wire::SendRequest send;
    const auto body_bytes = static_cast<uint32_t>(body.size());
    const Result<std::string> attributes = encoded_attributes(options);
    if (!attributes) return fail(attributes.error());
    body += *attributes;
    const uint32_t label_bytes = queue::append_label(options.label(), body);
    send.entries.push_back({as_bytes(body), body_bytes, options.delay_ms, label_bytes});
    Result<wire::Response> response = (*session)->ask(on_queue(options.queue, std::move(send)));
    if (!response) return fail(std::move(response.error()));
    const auto* answer = std::get_if<wire::SendResponse>(&response->body);
    if (answer == nullptr || answer->results.size() != 1) {
        return fail(ErrorCode::protocol_error, "the cluster's response is for a different operation");
    }
    const queue::SendResult& result = answer->results.front();
    if (result.error != ErrorCode::ok)
        return fail(refusal_of(options.queue, result, options.label(), answer->slowest_queue));
    const std::string id = queue::message_id_to_text({response->queue, result.seq});
    fmt::print(fmt::runtime(global.json ? "{{\"id\":\"{}\"}}\n" : "{}\n"), id);
    return 0;
}

json::Json json_of_ranges(const LineRanges& lines) {
    json::Json all = json::Json::array();
    for (const auto& [first, last] : lines.ranges()) all.push_back(json::Json::array({first, last}));
    return all;
}

void print_line_failure(const Error& error, const LineReport& report, bool json) {
    if (!json) return print_error(error, false);
    json::Json object = json::of_error(error);
    json::Json& lines = object["error"]["lines"];
    lines["stored"] = json_of_ranges(report.stored);
    lines["not_stored"] = json_of_ranges(report.not_stored);
    lines["unknown"] = json_of_ranges(report.unknown);
    lines["unsent_from"] = report.unsent_from == 0 ? json::Json() : json::Json(report.unsent_from);
    if (!print_line(json::text_of(object))) print_error(error, false);
}

// Fails as a send would if the queue does not exist. A user who may only send cannot look a queue up, and so sends a
// message that every queue refuses for its delay.
Result<void> check_queue_exists(Session& session, const std::string& queue) {
    const Result<wire::Response> status = session.ask(on_queue(queue, wire::queue_record_request));
    if (status) return {};
    if (status.error().code != ErrorCode::access_denied) return fail(status.error());
    if (client::names_topic(queue)) return {};  // there is no message that every topic refuses
    wire::SendRequest probe;
    probe.entries.push_back({as_bytes(queue), static_cast<uint32_t>(queue.size()), INT64_MAX, 0});
    const Result<wire::Response> sent = session.ask(on_queue(queue, std::move(probe)));
    const ErrorCode code = sent ? ErrorCode::ok : sent.error().code;
    if (code != ErrorCode::queue_does_not_exist && code != ErrorCode::access_denied) return {};
    return fail(sent.error());
}

Result<int> send_lines(const GlobalOptions& global, const SendOptions& options) {
    const Result<std::string> attributes = encoded_attributes(options);
    if (!attributes) return fail(attributes.error());
    Result<LineFile> lines =
        LineFile::open(options.lines, limits::message_bytes_max, options.raw ? LineMode::raw : LineMode::text);
    if (!lines) return fail(std::move(lines.error()));
    Result<std::unique_ptr<Session>> session = Session::open(global);
    if (!session) return fail(std::move(session.error()));
    (*session)->catch_interrupts();
    LineSender sender(**session, options.queue, std::move(*lines), options.delay_ms, options.label(), *attributes);
    const LineReport report = sender.run(!global.json);
    if (const std::optional<Error> error = report.error((*session)->interrupted())) {
        print_line_failure(*error, report, global.json);
        return 1;
    }
    if (report.stored.count() == 0) {
        if (Result<void> exists = check_queue_exists(**session, options.queue); !exists) {
            print_line_failure(std::move(exists.error()).with_outcome(Outcome::not_applied), report, global.json);
            return 1;
        }
    }
    const uint64_t duplicates = report.duplicates;
    if (global.json) {
        fmt::print("{{\"sent\":{}{}}}\n", report.new_messages(),
                   duplicates == 0 ? "" : fmt::format(",\"duplicates\":{}", duplicates));
    } else {
        fmt::print("{} {} messages to {}{}\n", options.publishes() ? "published" : "sent",
                   grouped(report.new_messages()), client::shown_name(options.queue),
                   duplicates == 0 ? "" : "; not stored again: " + counted_text(duplicates, "duplicate"));
    }
    if (report.blank > 0) {
        fmt::print(stderr, "quern: skipped {}; --raw sends every line\n", counted_text(report.blank, "blank line"));
    }
    if (!sender.knows_all_duplicates() && report.new_messages() > 0) {
        fmt::print(stderr,
                   "quern: the count includes any duplicates of messages that were sent before this command; telling "
                   "them apart needs the get_attributes permission\n");
    }
    return 0;
}

// Adds what both commands have, and their action. Returns the option --lines.
CLI::Option* add_message_options(CLI::App* command, const std::string& kind,
                                 const std::shared_ptr<SendOptions>& options, Commands& commands) {
    command->add_option(kind, options->queue, "the " + kind)->required();
    CLI::Option* body = command->add_option("body", options->body, "the message body; read from stdin if omitted");
    CLI::Option* lines = command
                             ->add_option("--lines", options->lines,
                                          "send each line as a message; - is stdin. A FIFO " + kind +
                                              " must have --content-deduplication on")
                             ->type_name("FILE")
                             ->excludes(body);
    command->add_flag("--raw", options->raw, "with --lines: keep CR, a byte order mark and blank lines")->needs(lines);
    const auto is_id = [](const std::string& id) {
        return std::string(queue::is_label_id(id) ? "" : "1 to 128 letters, digits and punctuation marks");
    };
    command
        ->add_option("--group", options->group,
                     "FIFO: the message group, within which order is kept; otherwise: the tenant")
        ->check(is_id);
    command
        ->add_option("--deduplication-id", options->deduplication_id,
                     "FIFO: messages with the same id within five minutes are stored once")
        ->check(is_id)
        ->excludes(lines);
    command
        ->add_option("--sender", options->sender,
                     "your account, when sending to another account's " + kind + " (ACCOUNT:NAME)")
        ->check([](const std::string& account) {
            return std::string(metadata::validate_account(account) ? "" : "12 digits");
        });
    commands.run(command, [options, body, lines](const GlobalOptions& global) -> Result<int> {
        if (lines->count() > 0) return send_lines(global, *options);
        return send_one(global, *options, body->count() > 0);
    });
    return lines;
}

CLI::Option* add_pairs_option(CLI::App* command, const std::string& name, std::vector<std::string>& pairs,
                              const std::string& description) {
    return command->add_option(name, pairs, description + "; may be repeated")
        ->allow_extra_args(false)
        ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
}

}  // namespace

void add_send_command(CLI::App& app, Commands& commands) {
    auto options = std::make_shared<SendOptions>();
    CLI::App* command = commands.add(app, "send", "Send messages; exit status 0 means that they are stored durably",
                                     "  quern send jobs 'resize cat.jpg'\n"
                                     "  quern send jobs < picture.png        one message from stdin\n"
                                     "  quern send jobs --lines todo.txt     a message for each line\n"
                                     "  ls | quern send jobs --lines -\n"
                                     "  quern send orders.fifo paid --group order-7 --deduplication-id payment-12\n");
    CLI::Option* lines = add_message_options(command, "queue", options, commands);
    add_duration(command, "--delay", options->delay_ms, "delay before the message can be received");
    command->add_option("--priority", options->priority, "higher priorities are delivered first; default 0")
        ->check(CLI::Range(0u, limits::priority_levels_max - 1u));
    add_pairs_option(command, "--attribute", options->attributes, "NAME=TEXT, an SQS message attribute")
        ->excludes(lines);
}

void add_publish_command(CLI::App& app, Commands& commands) {
    auto options = std::make_shared<SendOptions>();
    CLI::App* command = commands.add(
        app, "publish", "Publish messages to a topic; exit status 0 means that each matching queue gets them",
        "  quern publish orders 'order 7' --attribute event=paid --number-attribute total=129.50\n"
        "  quern publish orders < order.json       one message from stdin\n"
        "  quern publish orders --lines today.txt  a message for each line\n"
        "  quern publish orders.fifo paid --group order-7 --deduplication-id payment-12\n");
    add_message_options(command, "topic", options, commands);
    command->add_option("--subject", options->subject, "the Subject in SNS envelopes; raw subscriptions do not get it");
    add_pairs_option(command, "--attribute", options->attributes, "NAME=TEXT, a message attribute of the type String");
    add_pairs_option(command, "--number-attribute", options->number_attributes, "NAME=NUMBER, for numeric filters");
}

}  // namespace quern::cli
