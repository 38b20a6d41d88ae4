#include "system/cli/user_output.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "system/cli/output.h"
#include "system/json/answers.h"
#include "system/metadata/authorise.h"

namespace quern::cli {

namespace {

using json::action_names;
using json::effect_name;
using json::Json;

// Returns "receive delete_message on jobs*".
std::string actions_text(const metadata::Grant& grant) {
    std::string text;
    if (grant.actions == metadata::all_actions) {
        text = "all and administer ";
    } else if (grant.actions == metadata::queue_actions) {
        text = "all ";
    } else {
        for (const std::string& name : action_names(grant.actions)) text += name + " ";
    }
    if (const auto one = metadata::only_queue(grant))
        return text + (metadata::is_topic_name(*one) ? "on topic " : "on ") +
               std::string(metadata::without_topic_mark(*one));
    return text + (grant.queue_prefix.empty() ? "on all queues and topics" : "on " + grant.queue_prefix + "*");
}

std::string grant_text(const metadata::Grant& grant) {
    return std::string(effect_name(grant.effect)) + " " + actions_text(grant);
}

}  // namespace

std::string all_action_names() {
    std::string text;
    for (const std::string& name : action_names(metadata::known_actions)) text += (text.empty() ? "" : " ") + name;
    return text;
}

std::string grants_text(const std::vector<metadata::Grant>& grants) {
    std::string text;
    for (const metadata::Grant& grant : grants) {
        text += text.empty() ? "" : "; ";
        text += grant.effect == metadata::Effect::deny ? "denied " : "";
        text += actions_text(grant);
    }
    return text.empty() ? "nothing" : text;
}

std::string granted_text(const std::string& name, const metadata::Grant& grant) {
    if (grant.effect == metadata::Effect::deny) return name + " is now denied " + actions_text(grant);
    metadata::Grant on_queues = grant;
    on_queues.actions &= metadata::queue_actions;
    std::string may;
    if (on_queues.actions == metadata::queue_actions) may = "do ";
    if (on_queues.actions != 0) may += actions_text(on_queues);
    if (on_queues.actions != grant.actions) {
        may += may.empty() ? "" : ", and ";
        may += (grant.actions & metadata::action_bit(metadata::Action::administer)) != 0
                   ? "administer the whole cluster: all users, keys and queues"
                   : "observe the cluster, and the names and counts of all queues";
    }
    return name + " may now " + may;
}

void print_revoked(const std::string& name, const std::vector<metadata::Grant>& left, bool changed, bool json) {
    if (json) {
        fmt::print("{}\n", Json{{"revoked", name}, {"grants", json::of_grants(left)}, {"changed", changed}}.dump());
        return;
    }
    if (!changed) return fmt::print("nothing revoked: {} has no such grant; it has: {}\n", name, grants_text(left));
    fmt::print("revoked; {} still has: {}\n", name, grants_text(left));
}

void print_deleted(const std::string& name, const Result<std::vector<std::string>>& left, bool json) {
    if (json) return (void)fmt::print("{}\n", Json{{"deleted", name}, {"queues", left ? Json(*left) : Json()}}.dump());
    fmt::print("user {} is deleted\n", name);
    if (!left) return (void)fmt::print("Its queues could not be listed: {}\n", left.error().to_string());
    const std::vector<std::string>& queues = *left;
    if (queues.empty()) return;
    constexpr size_t shown_max = 10;
    const size_t shown = std::min(queues.size(), shown_max);
    fmt::print("{} of its queues remain{}: {}{}\n", queues.size(), queues.size() == 1 ? "s" : "",
               fmt::join(queues.begin(), queues.begin() + static_cast<ptrdiff_t>(shown), " "),
               shown < queues.size() ? " ..." : "");
    fmt::print(stderr,
               "`quern queue owner QUEUE USER` reassigns a queue; `quern queue list --ownerless` lists them.\n");
}

void print_new_key(const std::string& name, const wire::CreateUserResponse& created, bool json) {
    if (json) {
        fmt::print("{}\n", json::text_of(json::of_new_key(name, created)));
        return;
    }
    fmt::print("key     {}\nsecret  {}\n", created.key_id, created.secret);
    fmt::print(stderr, "The secret is shown only once. Save it in a file for --secret-file.\n");
}

void print_new_user(const std::string& name, const wire::CreateUserResponse& created, bool json) {
    print_new_key(name, created, json);
    if (json) return;
    fmt::print(stderr, "The user has no permissions until you run `quern user grant {} ...`.\n", name);
}

void print_users(const wire::ListUsersResponse& list, bool json) {
    if (json) return (void)fmt::print("{}\n", json::text_of(json::of_users(list)));
    std::vector<std::vector<std::string>> rows = {{"user", "account", "share", "keys", "permissions"}};
    for (const auto& user : list.users) {
        std::string keys;
        for (const std::string& key : user.key_ids) keys += (keys.empty() ? "" : " ") + key;
        rows.push_back({user.name, user.account, fmt::format("{} %", user.share), keys,
                        user.grants.empty() ? "none" : grant_text(user.grants.front())});
        for (size_t i = 1; i < user.grants.size(); ++i) rows.push_back({"", "", "", "", grant_text(user.grants[i])});
    }
    print_table(rows);
}

}  // namespace quern::cli
