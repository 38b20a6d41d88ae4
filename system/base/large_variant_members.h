// The member functions of LargeVariant. Include this in one source file for each such type, followed by
//
//     template class OutOfLineVariant<wire::Operation::Variant>;
#pragma once

#include "system/base/large_variant.h"

namespace quern {

template <typename... Ts>
OutOfLineVariant<std::variant<Ts...>>::OutOfLineVariant() = default;

template <typename... Ts>
OutOfLineVariant<std::variant<Ts...>>::OutOfLineVariant(const OutOfLineVariant& other) = default;

template <typename... Ts>
OutOfLineVariant<std::variant<Ts...>>::OutOfLineVariant(OutOfLineVariant&& other) noexcept = default;

template <typename... Ts>
OutOfLineVariant<std::variant<Ts...>>& OutOfLineVariant<std::variant<Ts...>>::operator=(const OutOfLineVariant& other) {
    if (this != &other) *this = OutOfLineVariant(other);
    return *this;
}

template <typename... Ts>
OutOfLineVariant<std::variant<Ts...>>& OutOfLineVariant<std::variant<Ts...>>::operator=(
    OutOfLineVariant&& other) noexcept = default;

template <typename... Ts>
OutOfLineVariant<std::variant<Ts...>>::~OutOfLineVariant() = default;

template <typename... Ts>
void OutOfLineVariant<std::variant<Ts...>>::take(size_t index, void* value) {
    static constexpr void (*movers[])(Variant&, void*) = {
        [](Variant& to, void* from) { to.template emplace<Ts>(std::move(*static_cast<Ts*>(from))); }...};
    movers[index](*this, value);
}

}  // namespace quern
