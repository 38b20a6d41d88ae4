// The filter policies of SNS, which say what a subscription gets (docs/concepts/topics.md).
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "system/metadata/types.h"
#include "system/wire/message_attributes.h"

namespace quern::topic {

// Bounds the work of all filters on one request. A step takes about as long as comparing two short strings.
constexpr int64_t filter_steps_max = 5'000'000;

// A message as filters see it. Its body is parsed at most once, and only if a filter needs that.
class FilterInput {
public:
    // Both arguments outlive this object.
    FilterInput(std::string_view body, const wire::AttributeList& attributes, int64_t steps = filter_steps_max);
    ~FilterInput();

    // If this is negative, filters have given up on the message, and their results mean nothing.
    int64_t steps_left() const;

private:
    friend class Filter;
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

class Filter {
public:
    // An empty text and `{}` match every message. invalid_argument, with the detail in the words of SNS.
    static Result<Filter> parse(std::string_view text, metadata::FilterScope scope);

    bool matches_everything() const { return impl_ == nullptr; }
    bool matches(const FilterInput& message) const;

    struct Verdict {
        bool matches = false;
        std::vector<std::string> reasons{};  // for people: one sentence for each key that decided it
    };
    Verdict explain(const FilterInput& message) const;

private:
    struct Impl;
    std::shared_ptr<const Impl> impl_;
};

}  // namespace quern::topic
