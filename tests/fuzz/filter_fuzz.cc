// Fuzzes filter policies. The first line is the policy, and the rest is both a body and the value of attributes. Matching
// and explaining agree, and what people are shown is text.
#include <algorithm>
#include <cstdlib>

#include "system/base/buffer.h"
#include "system/topic/delivery.h"
#include "system/topic/filter.h"
#include "system/wire/characters.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    using namespace quern;
    const std::string_view input = as_text({data, size});
    const std::string_view policy = input.substr(0, input.find('\n'));
    const std::string rest(input.substr(std::min(policy.size() + 1, size)));
    if (topic::serial_of(input) && size != 36) std::abort();
    wire::AttributeList attributes{
        {"list", "String.Array", rest}, {"number", "Number", rest}, {"text", "String", rest}};
    std::erase_if(attributes, [](const wire::MessageAttribute& one) { return !wire::flaw_of(one, false).empty(); });
    const topic::FilterInput message(rest, attributes);
    for (const metadata::FilterScope scope : {metadata::FilterScope::attributes, metadata::FilterScope::body}) {
        const Result<topic::Filter> filter = topic::Filter::parse(policy, scope);
        if (!filter) {
            if (!wire::is_text(filter.error().detail)) std::abort();
            continue;
        }
        const bool matches = filter->matches(message);
        const topic::Filter::Verdict verdict = filter->explain(message);
        if (verdict.matches != matches && message.steps_left() >= 0) std::abort();
        if (verdict.reasons.empty() || !std::ranges::all_of(verdict.reasons, wire::is_text)) std::abort();
    }
    return 0;
}
