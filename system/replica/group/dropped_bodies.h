// Remembers which bodies were dropped while some operations are under way, so that these do not store them again. A
// body is forgotten when all operations that began before its drop have ended.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>

#include "system/base/assert.h"
#include "system/base/body_ref.h"
#include "system/base/open_work.h"

namespace quern::replica {

class DroppedBodies {
public:
    // Notes that an operation begins. Returns its number, for end().
    uint64_t begin() {
        operations_.push_back(forgotten_ + dropped_.size());
        return ended_ + operations_.size() - 1;
    }
    void end(uint64_t operation) {
        QUERN_ASSERT(operation - ended_ < operations_.size());
        QUERN_ASSERT(operations_[operation - ended_] != over);
        operations_[operation - ended_] = over;
        while (!operations_.empty() && operations_.front() == over) {
            operations_.pop_front();
            ++ended_;
        }
        const uint64_t keep_from = operations_.empty() ? forgotten_ + dropped_.size() : operations_.front();
        while (forgotten_ < keep_from) {
            dropped_.pop_front();
            ++forgotten_;
        }
    }
    void add(const BodyRef& body) {
        if (!operations_.empty()) dropped_.push_back(body);
    }
    bool contains(const BodyRef& body) const {
        return std::find(dropped_.begin(), dropped_.end(), body) != dropped_.end();
    }
    size_t size() const { return dropped_.size(); }

    void list_work(OpenWork& work) const {
        work.add("notes of bodies that were dropped during a read", operations_.size() + dropped_.size());
    }

private:
    static constexpr uint64_t over = UINT64_MAX;
    std::deque<uint64_t> operations_;  // how many bodies had been dropped in all when each began
    uint64_t ended_ = 0;               // how many operations were removed from the front of `operations_`
    std::deque<BodyRef> dropped_;
    uint64_t forgotten_ = 0;  // how many bodies were removed from the front of `dropped_`
};

}  // namespace quern::replica
