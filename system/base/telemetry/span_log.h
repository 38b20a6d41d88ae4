// Where a node writes the spans of traces (docs/operating/monitoring.md, "Tracing").
#pragma once

#include <string>

namespace quern {

class SpanLog {
public:
    virtual ~SpanLog() = default;
    virtual bool is_on() const = 0;
    // Takes a JSON object without a line break. It never waits; a line for which there is no room is lost.
    virtual void write(std::string line) = 0;
};

}  // namespace quern
