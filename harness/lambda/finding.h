// What the event source has noticed about a function. It travels to the test as a line of the timeline.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace quern::harness::lambda {

struct Finding {
    enum class Kind : uint8_t {
        failure,  // messages stay in the queue, which a correct function may intend
        warning,  // probably a bug
        mistake,  // certainly a bug
    };

    Kind kind = Kind::failure;
    std::string what{};
    std::string consequence{};  // the same for all findings of one cause; without "; "; empty for a failure

    // Continues "worker 1 ".
    std::string to_string() const;
    bool operator==(const Finding&) const = default;
};

// Returns nothing for any other line of a timeline.
std::optional<Finding> parse_finding(std::string_view line);

}  // namespace quern::harness::lambda
