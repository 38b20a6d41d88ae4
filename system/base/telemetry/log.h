// The log of a node, one line a call. os writes it through spdlog, the simulator into its trace. Text from outside
// (names, headers, bodies) must pass through printable() first.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace quern {

enum class LogLevel : unsigned char { debug, info, warning, error };

// What a line is about, for programs that read the log. The words of a line may change; these names do not.
struct LogEvent {
    struct Fields {
        std::optional<uint64_t> node{};
        std::optional<uint64_t> group{};
        std::optional<uint64_t> queue{};
    };
    std::string_view room;  // the writer: "wal"
    std::string_view name;  // "disk_full"
    Fields fields{};
};

class Log {
public:
    virtual ~Log() = default;
    virtual bool enabled(LogLevel level) const = 0;
    // Writes one line. `text` is one sentence without a line break.
    virtual void write(LogLevel level, const LogEvent& event, std::string_view text) = 0;
};

// Returns `text` with every byte that is not printable ASCII written as \xHH, cut after `bytes_max`.
std::string printable(std::string_view text, size_t bytes_max = 200);

}  // namespace quern
