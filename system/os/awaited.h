// A value that one thread waits for and another one brings. Both hold it by a shared_ptr, so that either may leave
// first.
#pragma once

#include <condition_variable>
#include <mutex>
#include <optional>
#include <utility>

namespace quern::os {

template <typename T>
class Awaited {
public:
    // Hands the value over. To be called once.
    void bring(T value) {
        {
            const std::lock_guard lock(mutex_);
            value_.emplace(std::move(value));
        }
        brought_.notify_one();  // without the lock, which the woken thread needs at once
    }
    // Waits for the value and returns it. To be called by one thread, once.
    T wait() {
        std::unique_lock lock(mutex_);
        brought_.wait(lock, [this] { return value_.has_value(); });
        return std::move(*value_);
    }

private:
    std::mutex mutex_;
    std::condition_variable brought_;
    std::optional<T> value_;  // guarded by mutex_
};

}  // namespace quern::os
