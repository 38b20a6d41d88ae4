#include "system/console/search.h"

#include <cstring>

#include "system/json/answers.h"

namespace quern::console {

namespace {

constexpr size_t searched_messages_max = 10'000;
constexpr size_t searched_bytes_max = 16u << 20;
constexpr size_t shown_bytes_max = 1u << 20;  // the message that goes beyond it is the last one
constexpr Duration search_time = Duration::seconds(1);
constexpr std::string_view state_names[] = {"ready", "delayed", "leased"};

struct Progress {
    Command command;
    Answer answer;
    Instant begun;
    json::Json found = json::Json::array();
    size_t messages = 0;
    size_t bytes = 0;
    size_t shown_bytes = 0;

    bool has_enough() const { return found.size() >= command.search.found_max || shown_bytes >= shown_bytes_max; }
};

bool matches(const wire::PeekResponse::Message& peeked, const Search& search) {
    const std::string_view body = peeked.message.body();
    // memmem takes linear time, whatever the body and the text are.
    return (!search.state || peeked.state == static_cast<uint8_t>(*search.state)) &&
           (search.text.empty() ||
            (!body.empty() && ::memmem(body.data(), body.size(), search.text.data(), search.text.size()) != nullptr));
}

void show(const wire::PeekResponse::Message& peeked, QueueId queue, Progress& progress) {
    wire::ReceivedMessage message = peeked.message;
    const std::string_view body = peeked.message.body();
    const size_t bytes_max = progress.command.search.body_bytes_max;
    if (bytes_max != SIZE_MAX) {  // a list needs the beginning of the body, and the label
        size_t kept = std::min(body.size(), bytes_max);
        while (kept < body.size() && kept > 0 && (body[kept] & 0xc0) == 0x80) --kept;
        const std::string_view label = message.content.text().substr(message.content.size() - message.label_bytes);
        message.content = Buffer::copy_of(std::string(body.substr(0, kept)).append(label));
        message.body_bytes = static_cast<uint32_t>(kept);
    }
    json::Json one = json::of_message(message, queue, false);
    one.update({{"number", message.seq.value},
                {"part", queue.value},
                {"state", state_names[peeked.state % std::size(state_names)]},
                {"bytes", body.size()}});
    progress.found.push_back(std::move(one));
    progress.shown_bytes += message.content.size();
}

void read_page(Session& session, std::unique_ptr<Progress> progress) {
    const wire::Request request = progress->command.request;
    session.ask(request, [&session, progress = std::move(progress)](Result<wire::Response> response) mutable {
        if (!response) return progress->answer.refuse(response.error());
        const auto* page = std::get_if<wire::PeekResponse>(&response->body);
        auto& next = std::get<wire::PeekRequest>(progress->command.request.operation);
        const bool ended = page == nullptr || page->messages.empty();
        for (size_t i = 0; !ended && i < page->messages.size() && !progress->has_enough(); ++i) {
            const wire::PeekResponse::Message& peeked = page->messages[i];
            if (matches(peeked, progress->command.search)) show(peeked, response->queue, *progress);
            ++progress->messages;
            progress->bytes += peeked.message.content.size();
            next.from = peeked.message.seq.next();
            next.from_partition = response->queue;
        }
        const bool is_spent = progress->messages >= searched_messages_max || progress->bytes >= searched_bytes_max ||
                              session.now() - progress->begun >= search_time;
        if (!ended && !is_spent && !progress->has_enough()) return read_page(session, std::move(progress));
        progress->answer.give_json(json::text_of({{"messages", std::move(progress->found)},
                                                  {"read", progress->messages},
                                                  {"next", ended ? json::Json() : json::Json(next.from.value)},
                                                  {"next_part", next.from_partition.value}}));
    });
}

}  // namespace

void search_messages(Session& session, Command command, Answer answer) {
    read_page(session, std::make_unique<Progress>(Progress{std::move(command), std::move(answer), session.now()}));
}

}  // namespace quern::console
