// Remembers the addresses where somebody proved who he is, so that he is known when he comes again. Their number is
// bounded: the address that was used longest ago is forgotten first. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace quern::os {

class KnownAddresses {
public:
    // More than there may be connections at a time.
    static constexpr size_t addresses_max = 16'384;

    void add(const std::string& address) {
        uint64_t& number = numbers_[address];
        by_age_.erase(number);
        number = ++last_number_;
        by_age_.emplace(number, address);
        if (by_age_.size() <= addresses_max) return;
        numbers_.erase(by_age_.begin()->second);
        by_age_.erase(by_age_.begin());
    }
    bool contains(const std::string& address) const { return numbers_.contains(address); }

private:
    std::map<std::string, uint64_t> numbers_;  // they rise
    std::map<uint64_t, std::string> by_age_;
    uint64_t last_number_ = 0;
};

}  // namespace quern::os
