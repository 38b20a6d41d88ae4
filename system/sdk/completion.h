// Gives the result of a call to its caller, exactly once. If a completion is destroyed before that, its client has
// ended: it then returns the error "cancelled", which says whether the call may have taken effect.
#pragma once

#include <functional>
#include <utility>

#include "system/sdk/client.h"

namespace quern::sdk {

template <typename T>
class Completion {
public:
    explicit Completion(std::function<void(api::Result<T>)> callback) : callback_(std::move(callback)) {}
    ~Completion() {
        if (!callback_) return;  // the usual case, which must not pay for the text of an error
        const auto outcome = begun_ ? api::Outcome::unknown : api::Outcome::not_applied;
        (*this)(api::Error{"cancelled", "cancelled: this client has shut down", outcome});
    }
    Completion(Completion&& other) noexcept
        : callback_(std::exchange(other.callback_, nullptr)), begun_(other.begun_) {}
    Completion& operator=(Completion&&) = delete;

    // Notes that the cluster may be asked from now on.
    void begin() { begun_ = true; }
    void operator()(api::Result<T> result) {
        if (const auto callback = std::exchange(callback_, nullptr)) callback(std::move(result));
    }

private:
    std::function<void(api::Result<T>)> callback_;
    bool begun_ = false;
};

}  // namespace quern::sdk
