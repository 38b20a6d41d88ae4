#include "harness/audit/run_options.h"

namespace quern::harness {

uint64_t RunResult::operation_count() const {
    uint64_t count = 0;
    for (const auto& of_kind : operations) {
        for (const uint64_t n : of_kind) count += n;
    }
    return count;
}

std::vector<OpKind> RunResult::kinds_without_success() const {
    std::vector<OpKind> kinds;
    for (size_t k = 0; k < op_kind_count; ++k) {
        const auto& n = operations[k];
        if (n[0] == 0 && n[1] + n[2] > 0) kinds.push_back(static_cast<OpKind>(k));
    }
    return kinds;
}

}  // namespace quern::harness
