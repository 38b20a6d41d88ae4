// BodyStore::carry_over: live bodies go from the WAL into the group's segments, payload by payload.
#include <algorithm>

#include "system/base/tuning.h"
#include "system/storage/bodies/body_store.h"

namespace quern::storage {

namespace {
// Indexing a body takes about as long as copying so many bytes, and a step of tiny bodies must not hold up the loop.
constexpr uint64_t carried_body_cost_bytes = 1024;
}  // namespace

class BodyStore::CarryOver : public std::enable_shared_from_this<CarryOver> {
public:
    CarryOver(BodyStore& store, GroupId group, std::vector<BodyRef> live, Callback<void(Result<void>)> done)
        : store_(store), group_(group), bodies_(store.of(group)), live_(std::move(live)), done_(std::move(done)) {
        std::sort(live_.begin(), live_.end());
    }

    void step() {
        // An entry may be larger than a step: then its first body makes one.
        while (next_ < live_.size() && (items_.empty() || bytes_ < store_.env_.tuning.carry_step_bytes)) {
            const BodyRef& body = live_[next_];
            if (body.size_bytes == 0 || bodies_.is_written(body)) {
                ++next_;
                continue;
            }
            // Another write of it is under way, but may fail.
            if (const Buffer* bytes = bodies_.unwritten(body)) {
                items_.push_back({body, *bytes});
                bytes_ += bytes->size() + carried_body_cost_bytes;
                ++next_;
                continue;
            }
            if (payload_index_ == body.index) {
                take_body(body);
                ++next_;
                continue;
            }
            if (const Buffer* held = store_.log_.payload_in_memory(group_, body.index)) {
                take_payload(body.index, *held);
                continue;
            }
            store_.log_.payload(group_, body.index, [self = shared_from_this()](Result<Buffer> payload) {
                self->on_payload(std::move(payload));
            });
            return;
        }
        if (items_.empty()) {
            QUERN_ASSERT(next_ == live_.size());  // the log behind them is about to go
            return finish();
        }
        QUERN_ASSERT(bytes_between_ends() < store_.env_.tuning.carry_step_bytes);
        bytes_ = 0;
        bodies_.append(std::exchange(items_, {}),
                       [self = shared_from_this()](const Result<void>& done) { self->on_appended(done); });
    }

private:
    // A step may begin and end in the middle of an entry of any size.
    uint64_t bytes_between_ends() const {
        uint64_t bytes = 0;
        for (const GroupBodies::Item& item : items_) {
            const LogIndex index = item.body.index;
            if (index != items_.front().body.index && index != items_.back().body.index) bytes += item.body.size_bytes;
        }
        return bytes;
    }
    void on_payload(Result<Buffer> payload) {
        const LogIndex index = live_[next_].index;
        take_payload(index, payload ? std::move(*payload) : Buffer());
        if (!payload) note(index, payload.error().code);
        step();
    }
    void take_payload(LogIndex index, Buffer payload) {
        payload_ = std::move(payload);
        payload_index_ = index;
        bytes_ += payload_.size();
    }
    void take_body(const BodyRef& body) {
        if (body.offset_bytes > payload_.size() || body.size_bytes > payload_.size() - body.offset_bytes) {
            note(body.index, ErrorCode::corrupt);
            return;
        }
        items_.push_back({body, payload_.slice(body.offset_bytes, body.size_bytes)});
        bytes_ += carried_body_cost_bytes;
    }
    void note(LogIndex index, ErrorCode code) {
        if (!error_) return;
        error_ = fail(code, "a live body of entry " + std::to_string(index.value) + " could not be carried over");
    }
    void on_appended(const Result<void>& done) {
        if (!done) {
            error_ = done;
            return finish();
        }
        step();
    }
    void finish() {
        bodies_.sync([self = shared_from_this()](Result<void> synced) {
            Callback<void(Result<void>)> done = std::move(self->done_);
            done(self->error_ ? std::move(synced) : self->error_);
        });
    }

    BodyStore& store_;
    GroupId group_;
    GroupBodies& bodies_;
    std::vector<BodyRef> live_;
    size_t next_ = 0;
    LogIndex payload_index_;  // of payload_; 0: none
    Buffer payload_;
    std::vector<GroupBodies::Item> items_;
    uint64_t bytes_ = 0;  // of the entries that items_ lie in, and the cost of each item
    Result<void> error_;
    Callback<void(Result<void>)> done_;
};

void BodyStore::carry_over(GroupId group, std::vector<BodyRef> live, Callback<void(Result<void>)> done) {
    std::make_shared<CarryOver>(*this, group, std::move(live), std::move(done))->step();
}

}  // namespace quern::storage
