#include "tests/models/search/finding.h"

#include <fmt/core.h>

namespace quern::models {

void print_harm(const Finding& finding) {
    fmt::print("BROKEN: {}\n", finding.harm);
    size_t number = 0;
    for (const std::string& step : finding.trace) fmt::print("{:3}  {}\n", ++number, step);
    fmt::print("found after {} states\n", finding.state_count);
}

}  // namespace quern::models
