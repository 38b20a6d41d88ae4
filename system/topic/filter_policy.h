// A filter policy in the form in which it is matched, and the rules of SNS for its text.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "system/metadata/types.h"
#include "system/topic/value_set.h"

namespace quern::topic {

// What a policy lists for one key. Any of it may hold.
struct KeyRule {
    std::string path{};  // nested keys are joined by dots
    ValueSet accepted{};
    std::vector<ValueSet> anything_but{};
    bool if_present = false;
    bool if_absent = false;
};

// All of it must hold.
struct Clause {
    std::vector<KeyRule> keys{};
    std::vector<std::vector<Clause>> choices{};  // one for each `$or`

    bool empty() const { return keys.empty() && choices.empty(); }
};

// See Filter::parse(). Clauses nest at most 150 deep.
Result<Clause> parse_filter_policy(std::string_view text, metadata::FilterScope scope);

}  // namespace quern::topic
