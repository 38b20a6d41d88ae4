// Drill 14 judges a balancer that has just lost the catalogue, and still trusts its cache (Q24). Other runs give every
// change of permissions some seconds, and seldom ask in the right moment.
#include <fmt/format.h>

#include "harness/drills/group_drills.h"
#include "harness/scenarios/conversation.h"
#include "harness/testbed/awaited_call.h"
#include "harness/testbed/client_numbers.h"

namespace quern::harness {

namespace {

// The first balancer is cut off. Changes go through the second one.
constexpr size_t stale = 0;
constexpr size_t current = 1;
constexpr metadata::ActionSet peek_action = metadata::action_bit(metadata::Action::peek);

class StaleCache {
public:
    StaleCache(const GroupDrill& drill, Administrator& administrator, WorkClient& client)
        : drill_(drill), administrator_(administrator), client_(client.library()) {}

    // Makes a user who is logged in at the balancer, and may peek if `allowed`.
    bool new_guest(bool allowed) {
        user_ = fmt::format("guest{}", ++guests_);
        if (!administrator_.create_user(user_, key_) || (allowed && !administrator_.grant(user_, "", peek_action)))
            return false;
        guest_.emplace(drill_.bed, drill_.bed.host().client_env(client_numbers::guest),
                       drill_.bed.cluster().client_endpoints()[stale], key_);
        return peek_at(calm_queue()) == (allowed ? ErrorCode::ok : ErrorCode::access_denied);
    }
    bool all_judged() const { return all_judged_; }
    const std::string& user() const { return user_; }
    const std::string& key_id() const { return key_.key_id; }
    std::string calm_queue() const { return queue_name(drill_.ground.calm()); }

    // Makes a change that the balancer cannot see. A peek through it must not be answered as before that change.
    void change(wire::Operation operation, const std::string& queue, ErrorCode as_before) {
        sim::SimFaultPoints& cuts = drill_.bed.cluster().balancer_machines()[stale]->fault_points();
        const std::string what(wire::operation_name(operation));
        bool judged = peek_at(queue) == as_before;  // this also fills the cache
        cuts.set_cut_groups({metadata_group});
        drill_.supervisor.wait(Duration::milliseconds(600));  // a question that was under way is answered
        judged = make(std::move(operation), queue) && leader_knows() && judged;
        all_judged_ = all_judged_ && judged;
        if (judged) {
            const ErrorCode answer = peek_at(queue);
            const std::string text =
                fmt::format("after {}, a balancer without the catalogue answers {}", what, error_name(answer));
            drill_.bed.tell("drill", text);
            if (answer == as_before && drill_.bed.clock().time_left()) drill_.bed.found("Q24", text);
        }
        cuts.set_cut_groups({});
        drill_.supervisor.wait(Duration::seconds(1));
    }

private:
    bool make(wire::Operation change, const std::string& queue) {
        wire::Request request;
        request.queue_name = queue;
        request.operation = std::move(change);
        AwaitedCall call(client_, std::move(request), {Duration::milliseconds(600), current});
        drill_.bed.clock().run_until([&] { return call.answer().has_value(); }, Duration::seconds(1));
        return call.answer() && call.answer()->error.code == ErrorCode::ok;
    }
    // The client library would ask again, and hide the first answer.
    ErrorCode peek_at(const std::string& queue) {
        wire::Request request;
        request.queue_name = queue;
        request.deadline_ms = 300;
        request.operation = wire::PeekRequest{};
        guest_->say(1, request);
        const std::optional<wire::Response> answer = guest_->answer(1);
        if (!answer && drill_.bed.clock().time_left())
            drill_.bed.found("L2", "a balancer does not answer by the deadline");
        return answer ? answer->error.code : ErrorCode::timed_out;
    }

    // Waits until the group's leader has applied all that the catalogue has.
    bool leader_knows() {
        const auto knows = [this] {
            const replica::ReplicaHost* catalogue = drill_.bed.cluster().leader_of(metadata_group);
            const replica::ReplicaHost* leader = drill_.bed.cluster().leader_of(drill_.group);
            return catalogue != nullptr && leader != nullptr &&
                   leader->catalogue().version() >= catalogue->catalogue().version();
        };
        return drill_.bed.clock().run_until(knows, Duration::seconds(1));
    }

    const GroupDrill& drill_;
    Administrator& administrator_;
    client::Client& client_;
    std::optional<Conversation> guest_;
    uint32_t guests_ = 0;
    bool all_judged_ = true;
    std::string user_;
    hostile::Credentials key_;
};

}  // namespace

bool drill_stale_cache(const GroupDrill& drill) {
    if (drill.bed.cluster().balancer_machines().size() <= current) return false;
    StaleCache cache(drill, drill.administrator, drill.client);
    const std::string queue = cache.calm_queue();
    const metadata::Grant allow{metadata::Effect::allow, peek_action, ""};
    const metadata::Grant deny{metadata::Effect::deny, peek_action, ""};
    if (!cache.new_guest(false)) return false;
    cache.change(wire::GrantRequest{cache.user(), allow}, queue, ErrorCode::access_denied);
    cache.change(wire::CreateQueueRequest{}, "unseen", ErrorCode::queue_does_not_exist);
    cache.change(wire::GrantRequest{cache.user(), deny}, queue, ErrorCode::ok);
    cache.change(wire::GrantRequest{cache.user(), deny, true}, queue, ErrorCode::access_denied);
    cache.change(wire::GrantRequest{cache.user(), allow, true}, queue, ErrorCode::ok);
    if (!cache.new_guest(true)) return false;
    cache.change(wire::DeleteQueueRequest{}, "unseen", ErrorCode::ok);
    cache.change(wire::RemoveKeyRequest{cache.user(), cache.key_id()}, queue, ErrorCode::ok);
    if (!cache.new_guest(true)) return false;
    cache.change(wire::DeleteUserRequest{cache.user()}, queue, ErrorCode::ok);
    return cache.all_judged();
}

}  // namespace quern::harness
