// Who may do what to a queue, as docs/clients/policies.md and docs/operating/users.md say. It shares no code with the
// product's evaluator or its parser of policies.
#pragma once

#include <array>
#include <map>
#include <string>
#include <vector>

#include "system/base/prng.h"

namespace quern::harness::iam {

using Texts = std::vector<std::string>;

enum class Action : uint8_t { send, receive, remove, change_visibility, purge, get_attributes, set_attributes };
inline constexpr std::array action_names = {
    "SendMessage", "ReceiveMessage",     "DeleteMessage",     "ChangeMessageVisibility",
    "PurgeQueue",  "GetQueueAttributes", "SetQueueAttributes"};

struct Queue {
    std::string account;
    std::string name;
    std::string owner;
};
struct Caller {
    std::string account{};
    std::string name{};
    std::string id{};
    bool is_administrator = false;
    bool has_tls = true;
    std::string address{};  // empty: not known

    std::string arn() const { return "arn:aws:iam::" + account + ":user/" + name; }
};

struct Grant {
    std::string user;
    bool denies = false;
    std::string prefix{};
    uint32_t actions = 0;  // a bit for each Action
};

struct Condition {
    std::string set{};     // "ForAnyValue:", "ForAllValues:" or empty
    std::string family{};  // such as "String"
    bool negated = false;
    std::string test{};  // such as "Like"
    bool if_exists = false;
    std::string key{};
    Texts values{};
};
struct Statement {
    bool denies = false;
    Texts principals{};
    bool excepts_actions = false;
    Texts actions{};
    bool excepts_resources = false;
    Texts resources{};  // empty: the element is left out
    std::vector<Condition> conditions{};

    bool has_empty_list() const;
    bool can_be_evaluated() const;
};
using Policy = std::vector<Statement>;

// Returns the condition keys that a request has, apart from those of the time.
std::map<std::string, std::string> keys_of(const Caller& caller, const Queue& queue);

// A request needs both.
bool grants_allow(const std::vector<Grant>& grants, const Caller& caller, Action action, const Queue& queue);
bool policy_allows(const Policy& policy, const Caller& caller, Action action, const Queue& queue);

// access_generator.cc: the values fit some of the callers, and narrowly miss others.
Policy draw_policy(const std::vector<Caller>& callers, const Queue& queue, Prng& random);
// Returns one of the policy's spellings in JSON.
std::string document_of(const Policy& policy, Prng& random);

}  // namespace quern::harness::iam
