#include "harness/invariants/listing_rules.h"

#include <algorithm>

namespace quern::harness {

std::string ListingRules::judge(const ListedPage& page) const {
    if (page.until < page.from) return "it shows an older catalogue than there was when it was asked for";
    if (page.names.size() > page.count_max) return "it is longer than was asked for";
    std::map<std::string, size_t> versions_with;  // for the names in the range that was asked for
    size_t versions = 0;
    for (auto at = std::prev(names_.upper_bound(page.from)); at != names_.upper_bound(page.until); ++at, ++versions) {
        for (const std::string& name : at->second) {
            if (name > page.after && name.starts_with(page.prefix)) ++versions_with[name];
        }
    }
    std::string last = page.after;
    for (const std::string& name : page.names) {
        if (name <= last) return name + " is out of order";
        if (versions_with.erase(name) == 0) return name + " does not belong there";
        last = name;
    }
    for (const auto& [name, count] : versions_with) {
        if (count == versions && (name < last || !page.more)) return name + " is missing";
    }
    if (page.more && page.names.empty()) return "it announces more, but has no name behind which to go on";
    if (page.more && versions_with.upper_bound(last) == versions_with.end())
        return "it announces more, and there is none";
    return {};
}

}  // namespace quern::harness
