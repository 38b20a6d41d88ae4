// Fuzzes the attribute `traceparent`. Its ids go into JSON as they are, so they must be digits.
#include <cstdlib>

#include "system/balancer/telemetry/tracer.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    const auto link = quern::balancer::parse_traceparent(quern::as_text({data, size}));
    const std::string ids = link ? link->trace + link->span : std::string(48, '1');
    if (ids.size() != 48 || ids.find_first_not_of("0123456789abcdef") != ids.npos) std::abort();
    return 0;
}
