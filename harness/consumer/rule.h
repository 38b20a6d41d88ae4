// A fault that is keyed to an event of a message, never to a time, a request count or a worker. Its text form is
// described in docs/formats/scenario.md:
//
//     on delete orders/4 delivery=1 before: kill
//     on receive orders before: error attempts=all
//     on send invoices/1 before: error scope=entry
//     on publish events/1 after: drop attempts=all
//     on point charged orders/2 delivery=1: expire
//     on call DATABASE_URL orders/2 command=COMMIT nth=1 after: drop
//     on receive orders/1 after: fault kill a=@leader group=1 for=2s
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "system/base/result.h"
#include "system/base/time.h"

namespace quern::harness::consumer {

// `orders/4`. Input messages have the names that their scenario gives them. Messages that programs send are numbered
// per queue, starting after the queue's highest input number; a retried send keeps its number. What a topic
// delivers to a queue is numbered there when it is first received.
struct MessageName {
    std::string queue{};  // or a topic, which shares its numbers with a queue of the same name
    uint32_t number = 0;  // 0: any message of the queue, or of any queue if that is empty too

    std::string to_string() const;
    auto operator<=>(const MessageName&) const = default;  // NOLINT: clang-tidy 14 sees a null pointer here
};

// `remove` is spelled "delete" in rules, and `dependency` is "call".
enum class EventKind : uint8_t { receive, remove, send, change_visibility, point, dependency, publish };

constexpr bool is_sending(EventKind kind) { return kind == EventKind::send || kind == EventKind::publish; }

// `before` holds the request. `after` lets it commit and holds the response. A point has only `before`.
enum class Phase : uint8_t { before, after };

enum class ActionKind : uint8_t {
    kill,       // kill the caller, then restart it; a held request is discarded
    term,       // ask the caller to shut down and let the call go on; restart it when it has exited
    expire,     // hold the call until the lease has expired and the other workers have finished the available messages
    overlap,    // hold the call until the message is redelivered (and reaches the same point), then release both
    drop,       // close the connection
    error,      // respond with an error
    fault,      // start a fault of the cluster, and let the call go on
    hang,       // never respond; the caller must give up
    duplicate,  // send the input message again under a new ID, and let the call go on
};

enum class ErrorKind : uint8_t { unavailable, throttled };

struct Action {
    ActionKind kind = ActionKind::kill;
    bool all_attempts = false;                 // drop, error: the SDK's retries of the call are hit too
    ErrorKind error = ErrorKind::unavailable;  // error
    bool entry_only = false;                   // error: only the matching entry of a batch fails; the others commit
    std::string fault{};                       // fault: "kill a=@leader group=1 for=2s", see cluster_fault.h
    Duration delay{};                          // kill, term: let the receive return, and send the signal so much later

    std::string to_string() const;
    bool operator==(const Action&) const = default;
};

struct Rule {
    EventKind event = EventKind::receive;
    std::string point{};  // the name of a point, or the variable of a dependency
    MessageName message{};
    uint32_t delivery = 0;  // counts from 1; 0: any
    Phase phase = Phase::before;
    Action action{};
    // For a call to a dependency: its command, and its number among the delivery's calls with that command.
    std::string command{};  // empty: any
    uint32_t nth = 0;       // 0: any

    std::string to_string() const;
    bool operator==(const Rule&) const = default;
};

std::string_view event_name(EventKind kind);
std::string_view action_name(ActionKind kind);

// Names of points are 1 to 80 letters, digits, '-', '_' and '.'.
bool is_point_name(std::string_view name);

// Names of environment variables are 1 to 80 letters, digits and '_'.
bool is_variable_name(std::string_view name);

// Errors are invalid_argument, and their detail is a whole message.
Result<MessageName> parse_message_name(std::string_view word, bool of_topic = false);
Result<Rule> parse_rule(std::string_view line);
// Reads one rule per line, and skips blank lines and comments. An error names the line.
Result<std::vector<Rule>> parse_rules(std::string_view text);

}  // namespace quern::harness::consumer
