// What the page can ask for with POST /api/NAME. Each command is one native request, and its answer is what `quern --json`
// prints for it. Pure.
#pragma once

#include <functional>

#include "system/wire/client_messages.h"

namespace quern::console {

// Which messages of a queue the page wants to see.
struct Search {
    std::optional<queue::MessageState> state{};
    std::string text{};  // that the body holds
    size_t found_max = 0;
    size_t body_bytes_max = 0;  // longer bodies are cut
};

struct Command {
    wire::Request request;
    Buffer body;  // of a send, to which the request refers
    // Returns the answer as JSON. It is null for a peek, which has a search.
    std::function<std::string(const wire::Response&)> write;
    Search search;
};

// Reads a command with its arguments, a JSON object. Fails with not_found or invalid_argument.
Result<Command> parse_command(std::string_view name, std::string_view arguments);

struct SignIn {
    std::string key_id;
    std::string secret;
    std::string link;
};
Result<SignIn> parse_sign_in(std::string_view arguments);

}  // namespace quern::console
