// A std::variant whose constructors, assignments and destructor are compiled once.
//
// For a variant of dozens of structs these functions take seconds to compile, in every file that touches one. Here they
// are only declared; one source file of the owning module instantiates them (large_variant_members.h). std::get,
// std::get_if, std::holds_alternative and std::visit work as usual.
#pragma once

#include <cstddef>
#include <type_traits>
#include <utility>
#include <variant>

namespace quern {

template <typename Variant>
class OutOfLineVariant;

template <typename... Alternatives>
class OutOfLineVariant<std::variant<Alternatives...>> : public std::variant<Alternatives...> {
    // sizeof...(Alternatives) if T is none of them.
    template <typename T>
    static constexpr size_t index_of = [] {
        size_t index = 0;
        (void)((std::is_same_v<std::remove_cvref_t<T>, Alternatives> || (++index, false)) || ...);
        return index;
    }();
    template <typename T>
    using IfAlternative = std::enable_if_t<index_of<T> != sizeof...(Alternatives)>;

public:
    using Variant = std::variant<Alternatives...>;

    OutOfLineVariant();
    OutOfLineVariant(const OutOfLineVariant& other);
    OutOfLineVariant(OutOfLineVariant&& other) noexcept;
    OutOfLineVariant& operator=(const OutOfLineVariant& other);
    OutOfLineVariant& operator=(OutOfLineVariant&& other) noexcept;
    ~OutOfLineVariant();

    template <typename T, typename = IfAlternative<T>>
    OutOfLineVariant(T&& value) : OutOfLineVariant() {
        *this = std::forward<T>(value);
    }
    template <typename T, typename = IfAlternative<T>>
    OutOfLineVariant& operator=(T&& value) {
        if constexpr (std::is_same_v<T, std::remove_cvref_t<T>>) {
            take(index_of<T>, &value);
        } else {
            std::remove_cvref_t<T> copy = value;
            take(index_of<T>, &copy);
        }
        return *this;
    }

private:
    // Moves from `value`, which points to an object of the alternative with this index, and not into this variant.
    void take(size_t index, void* value);
};

template <typename... Alternatives>
using LargeVariant = OutOfLineVariant<std::variant<Alternatives...>>;

}  // namespace quern

template <typename Variant>
struct std::variant_size<quern::OutOfLineVariant<Variant>> : std::variant_size<Variant> {};
template <size_t index, typename Variant>
struct std::variant_alternative<index, quern::OutOfLineVariant<Variant>> : std::variant_alternative<index, Variant> {};
