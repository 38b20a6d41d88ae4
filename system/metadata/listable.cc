#include "system/metadata/listable.h"

#include <algorithm>

#include "system/metadata/authorise.h"

namespace quern::metadata {

namespace {

constexpr char above_all_of_names = '\x7f';

// Returns the first string behind all that begin with `prefix`, which is not empty.
std::string behind(std::string prefix) {
    ++prefix.back();
    return prefix;
}

// Returns a string before `first`, such that no name lies between the two.
std::string just_before(std::string first) {
    if (first.back() == '\0') {
        first.pop_back();
    } else {
        --first.back();
        first.push_back(above_all_of_names);
    }
    return first;
}

std::string_view first_name(const Grant& grant) { return only_queue(grant).value_or(grant.queue_prefix); }

bool grants(const Grant& grant, Effect effect, Action also = Action::list_queues) {
    return grant.effect == effect && (grant.actions & (action_bit(Action::list_queues) | action_bit(also))) != 0;
}

}  // namespace

bool is_listable(const UserRecord& user, const std::string& name, Action also) {
    const auto hides = [&name](const Grant& grant) { return grants(grant, Effect::deny) && covers(grant, name); };
    return allowed(user, Action::list_queues, name) ||
           (allowed(user, also, name) && std::ranges::none_of(user.grants, hides));
}

std::optional<std::string> next_listable(const UserRecord& user, const std::string& after, Action also) {
    std::string first = after + '\0';
    // Each turn but the last passes a grant for good.
    for (size_t turn = 0; turn <= 2 * user.grants.size(); ++turn) {
        const Grant* denial = nullptr;
        const Grant* next = nullptr;
        bool allowed_here = false;
        for (const Grant& grant : user.grants) {
            if (grants(grant, Effect::deny) && covers(grant, first)) denial = &grant;
            if (!grants(grant, Effect::allow, also)) continue;
            allowed_here = allowed_here || covers(grant, first);
            if (first_name(grant) > first && (next == nullptr || first_name(grant) < first_name(*next))) next = &grant;
        }
        if (denial != nullptr) {
            if (denial->queue_prefix.empty()) return std::nullopt;
            first = only_queue(*denial) ? first + '\0' : behind(denial->queue_prefix);
        } else if (allowed_here) {
            return just_before(std::move(first));
        } else if (next != nullptr) {
            first = first_name(*next);
        } else {
            return std::nullopt;
        }
    }
    return std::nullopt;
}

}  // namespace quern::metadata
