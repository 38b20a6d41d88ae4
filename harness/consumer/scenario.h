// Everything that one run of a consumer test needs, and its file (docs/formats/scenario.md).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "harness/consumer/rule.h"
#include "system/base/time.h"

namespace quern::harness::consumer {

constexpr size_t scenario_bytes_max = size_t{64} << 20U;
constexpr uint32_t scenario_workers_max = 64;
constexpr size_t scenario_messages_max = 10'000;
constexpr size_t scenario_dependencies_max = 8;
constexpr size_t scenario_rules_max = 1000;

struct InputMessage {
    MessageName name{};
    std::string body{};      // any bytes
    std::string group{};     // the message group; empty: the default
    bool published = false;  // its name is that of a topic

    bool operator==(const InputMessage&) const = default;
};

enum class Delivery : uint8_t { serial, concurrent };

struct Scenario {
    std::string name{};  // such as "crash-before-delete" or "seed-17"
    std::string test{};  // the name of a C++ test, which has no commands

    std::vector<std::string> worker{};  // program and arguments
    std::string setup{};                // shell commands; empty: none
    std::string produce{};
    std::string check{};
    std::string state{};                      // prints what must be the same as after a run without faults
    std::vector<std::string> dependencies{};  // variables whose servers the workers reach through a relay

    std::string queues{};                  // the text of a file for `quern queue apply`
    std::vector<InputMessage> messages{};  // sent in this order
    uint32_t workers = 0;                  // 0: the C++ test decides
    Duration work_limit = Duration::seconds(2);
    Delivery delivery = Delivery::serial;
    uint64_t seed = 1;  // for the cluster, batch sizes and the order of threads
    std::vector<Rule> rules{};
    bool duplicates = false;  // the workers must cope with an input that is sent twice
    // How many of so many reruns failed, if a failure depends on timing.
    uint32_t reproduced = 0;
    uint32_t reruns = 0;

    bool operator==(const Scenario&) const = default;
};

// An error's detail is a whole message.
Result<void> add_dependency(Scenario& scenario, const std::string& variable);

// True if the outcome may depend on how the workers are scheduled.
bool depends_on_timing(const Scenario& scenario);

std::string scenario_text(const Scenario& scenario);

// Accepts a byte order mark and CRLF. An error's detail is a whole message that begins with `file` and the line.
Result<Scenario> parse_scenario(std::string_view bytes, const std::string& file);
Result<Scenario> read_scenario(const std::string& path);

}  // namespace quern::harness::consumer
