// Holds a value that is nearly always its default, and then takes one pointer. Copies are independent.
#pragma once

#include <memory>

namespace quern {

template <typename T>
class Seldom {
public:
    Seldom() = default;
    Seldom(T value) : value_(value == T{} ? nullptr : std::make_unique<T>(std::move(value))) {}  // NOLINT: is one
    Seldom(const Seldom& other) : value_(other ? std::make_unique<T>(*other) : nullptr) {}
    Seldom(Seldom&&) noexcept = default;
    Seldom& operator=(Seldom other) noexcept {
        value_ = std::move(other.value_);
        return *this;
    }

    // True unless it is the default.
    explicit operator bool() const { return value_ != nullptr; }
    const T& operator*() const {
        static const T usual{};
        return value_ ? *value_ : usual;
    }
    const T* operator->() const { return &**this; }
    bool operator==(const Seldom& other) const { return **this == *other; }

private:
    std::unique_ptr<T> value_;
};

}  // namespace quern
