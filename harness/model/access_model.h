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

// The actions on an existing queue, with the product's numbers.
enum class Action : uint8_t {
    send,
    receive,
    remove,
    change_visibility,
    purge,
    get_attributes,
    set_attributes,
    delete_queue = 8,
    peek = 10
};
inline constexpr std::array all_actions = {
    Action::send,  Action::receive,        Action::remove,         Action::change_visibility,
    Action::purge, Action::get_attributes, Action::set_attributes, Action::delete_queue,
    Action::peek};
// Returns the actions of SQS that decide about this one, the main one first.
const Texts& names_of(Action action);

struct Queue {
    std::string account;
    std::string name;
    std::string owner;
    std::string region{};  // empty: the cluster has none
};
struct Caller {
    std::string account{};
    std::string name{};
    std::string id{};
    bool is_administrator = false;
    bool has_tls = true;
    std::string address{};  // empty: not known
    int64_t time = 0;       // in seconds since 1970; 0: some time in this century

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

    bool has_unknown_member = false;

    bool has_empty_list() const;
    // True for the usual Deny of requests without TLS, which is accepted whatever its other elements are.
    bool denies_plain_text() const;
    bool can_be_evaluated(const Queue& queue) const;
};
using Policy = std::vector<Statement>;

// False if the policy must be rejected. One with an empty list may be rejected, too.
bool is_enforceable(const Policy& policy, const Queue& queue);

// Returns the condition keys that a request has. Those of the time are left out if the caller does not know it.
std::map<std::string, std::string> keys_of(const Caller& caller, const Queue& queue);

// A request needs both.
bool grants_allow(const std::vector<Grant>& grants, const Caller& caller, Action action, const Queue& queue);
bool policy_allows(const Policy& policy, const Caller& caller, Action action, const Queue& queue);

// access_generator.cc: the values fit some of the callers, and narrowly miss others.
Policy draw_policy(const std::vector<Caller>& callers, const Queue& queue, Prng& random);
// Returns one of the policy's spellings in JSON.
std::string document_of(const Policy& policy, Prng& random);

}  // namespace quern::harness::iam
