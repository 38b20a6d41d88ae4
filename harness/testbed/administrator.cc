#include "harness/testbed/administrator.h"

#include <algorithm>

#include "harness/checkers/check_reasons.h"
#include "harness/testbed/awaited_call.h"

namespace quern::harness {

namespace {

constexpr Duration done_within = Duration::seconds(30);

wire::Request change_of_grant(const std::string& user, const std::string& prefix, metadata::ActionSet actions,
                              bool revoke) {
    return request_by_name("", wire::GrantRequest{user, {metadata::Effect::allow, actions, prefix}, revoke});
}

}  // namespace

std::optional<wire::Response> Administrator::ask(const wire::Request& request, std::initializer_list<ErrorCode> done) {
    const sim::SimTime start = bed_.now();
    sim::SimTime end = start + done_within;
    while (bed_.now() < end && bed_.clock().time_left()) {
        AwaitedCall call(crew_.first().library(), request, {done_within});
        bed_.clock().run_until([&call] { return call.answer().has_value(); }, end - bed_.now());
        const ErrorCode code = call.answer() ? call.answer()->error.code : ErrorCode::timed_out;
        if (code == ErrorCode::ok || std::find(done.begin(), done.end(), code) != done.end()) {
            return std::move(call.answer());
        }
        supervisor_.run_until([] { return false; }, Duration::milliseconds(100));
        if (bed_.now() < end || !comes_of_faults(code) || supervisor_.core().empty()) continue;
        bed_.late("L15", "a call of the administrator fails: " + std::string(error_name(code)));
        end = start + liveness_bound;
    }
    return std::nullopt;
}

bool Administrator::create_user(const std::string& name, hostile::Credentials& made) {
    const std::optional<wire::Response> response = ask(request_by_name("", wire::CreateUserRequest{name, ""}));
    const auto* user = response ? std::get_if<wire::CreateUserResponse>(&response->body) : nullptr;
    if (user != nullptr) made = {user->key_id, user->secret};
    return user != nullptr;
}

bool Administrator::delete_user(const std::string& name) {
    return ask(request_by_name("", wire::DeleteUserRequest{name}), {ErrorCode::user_does_not_exist}).has_value();
}

bool Administrator::create_queue(const std::string& name) {
    return ask(request_by_name(name, wire::CreateQueueRequest{})).has_value();
}

bool Administrator::delete_queues(const std::string& prefix) {
    for (const sim::SimTime end = bed_.now() + liveness_bound; bed_.now() < end;) {
        const auto response = ask(request_by_name("", wire::ListQueuesRequest{prefix, "", 100}));
        const auto* list = response ? std::get_if<wire::ListQueuesResponse>(&response->body) : nullptr;
        if (list == nullptr) return false;
        if (list->names.empty()) return true;
        for (const std::string& name : list->names) {
            if (!ask(request_by_name(name, wire::DeleteQueueRequest{}), {ErrorCode::queue_does_not_exist}))
                return false;
        }
    }
    return false;
}

bool Administrator::grant(const std::string& user, const std::string& prefix, metadata::ActionSet actions) {
    return ask(change_of_grant(user, prefix, actions, false)).has_value();
}

wire::Request Administrator::revocation(const std::string& user, const std::string& prefix,
                                        metadata::ActionSet actions) {
    return change_of_grant(user, prefix, actions, true);
}

}  // namespace quern::harness
