#include "harness/testbed/administrator.h"

#include <algorithm>

#include "harness/checkers/check_reasons.h"
#include "harness/testbed/awaited_call.h"

namespace quern::harness {

namespace {

constexpr Duration done_within = Duration::seconds(30);

wire::Request change_of_grant(const std::string& user, const std::string& prefix, metadata::ActionSet actions,
                              bool revoke) {
    wire::Request request;
    request.operation = wire::GrantRequest{user, {metadata::Effect::allow, actions, prefix}, revoke};
    return request;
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
    wire::Request request;
    request.operation = wire::CreateUserRequest{name, ""};
    const std::optional<wire::Response> response = ask(request);
    const auto* user = response ? std::get_if<wire::CreateUserResponse>(&response->body) : nullptr;
    if (user != nullptr) made = {user->key_id, user->secret};
    return user != nullptr;
}

bool Administrator::delete_user(const std::string& name) {
    wire::Request request;
    request.operation = wire::DeleteUserRequest{name};
    return ask(request, {ErrorCode::user_does_not_exist}).has_value();
}

bool Administrator::create_queue(const std::string& name) {
    wire::Request request;
    request.queue_name = name;
    request.operation = wire::CreateQueueRequest{};
    return ask(request).has_value();
}

bool Administrator::delete_queues(const std::string& prefix) {
    while (true) {
        wire::Request request;
        request.operation = wire::ListQueuesRequest{prefix, "", 100};
        const std::optional<wire::Response> response = ask(request);
        const auto* list = response ? std::get_if<wire::ListQueuesResponse>(&response->body) : nullptr;
        if (list == nullptr) return false;
        if (list->names.empty()) return true;
        for (const std::string& name : list->names) {
            wire::Request deletion;
            deletion.queue_name = name;
            deletion.operation = wire::DeleteQueueRequest{};
            if (!ask(deletion, {ErrorCode::queue_does_not_exist})) return false;
        }
    }
}

bool Administrator::grant(const std::string& user, const std::string& prefix, metadata::ActionSet actions) {
    return ask(change_of_grant(user, prefix, actions, false)).has_value();
}

wire::Request Administrator::revocation(const std::string& user, const std::string& prefix,
                                        metadata::ActionSet actions) {
    return change_of_grant(user, prefix, actions, true);
}

}  // namespace quern::harness
