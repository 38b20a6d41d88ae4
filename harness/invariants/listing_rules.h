// Q22: a page of a listing equals the catalogue. It shows, in order, each name of its range that was there all the
// while, and no name that never was. Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "system/base/ids.h"

namespace quern::harness {

struct ListedPage {
    // What was asked.
    std::string prefix;
    std::string after;
    size_t count_max = 1;
    CatalogueVersion from;  // the newest version at that moment
    // What was answered.
    std::vector<std::string> names;
    bool more = false;
    CatalogueVersion until;
};

class ListingRules {
public:
    // Notes which names exist from this version on.
    void exist(CatalogueVersion version, std::set<std::string> names) { names_[version] = std::move(names); }
    CatalogueVersion newest() const { return names_.rbegin()->first; }
    // Returns what is wrong with the page; empty if nothing is.
    std::string judge(const ListedPage& page) const;

private:
    std::map<CatalogueVersion, std::set<std::string>> names_{{CatalogueVersion{}, {}}};
};

}  // namespace quern::harness
