#include "harness/audit/turn_steps.h"

namespace quern::harness {

uint64_t turn_steps = 0;

}  // namespace quern::harness

// Weak, since fuzzers bring their own.
extern "C" __attribute__((weak)) void __sanitizer_cov_trace_pc() {
    ++quern::harness::turn_steps;
}  // NOLINT: the compiler's name
