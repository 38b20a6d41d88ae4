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

// Returns the first name of that kind that the grant covers; an empty text if the grant is for the other kind.
std::string first_name(const Grant& grant, bool topics) {
    const std::optional<std::string_view> one = only_queue(grant);
    if (one) return std::string(is_topic_name(*one) == topics ? *one : "");
    return topics ? topic_mark + grant.queue_prefix : grant.queue_prefix;
}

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
    const bool topics = is_topic_name(after);
    std::string first = after + '\0';
    // Each turn but the last passes a grant for good.
    for (size_t turn = 0; turn <= 2 * user.grants.size(); ++turn) {
        const Grant* denial = nullptr;
        std::string next;
        bool allowed_here = false;
        for (const Grant& grant : user.grants) {
            if (grants(grant, Effect::deny) && covers(grant, first)) denial = &grant;
            if (!grants(grant, Effect::allow, also)) continue;
            allowed_here = allowed_here || covers(grant, first);
            std::string its = first_name(grant, topics);
            if (its > first && (next.empty() || its < next)) next = std::move(its);
        }
        if (denial != nullptr) {
            if (denial->queue_prefix.empty()) return std::nullopt;
            first = only_queue(*denial) ? first + '\0' : behind(first_name(*denial, topics));
        } else if (allowed_here) {
            return just_before(std::move(first));
        } else if (!next.empty()) {
            first = std::move(next);
        } else {
            return std::nullopt;
        }
    }
    return std::nullopt;
}

}  // namespace quern::metadata
