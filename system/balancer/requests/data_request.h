// A request on one queue's messages: send, receive, delete, change visibility, purge, peek, status, explain, redrive.
// A send to a topic is a publish, whose recipients are found anew with each permit (data_publish.cc).
//
// States: permitting → asking (a GroupCall at the queue's group) → answered. On the way back from asking:
//   stale_catalogue, or a queue asked for by name is gone  → permitting anew, on a fresh catalogue
//   needs_attributes                                       → recording (ensure_queue) → asking
//   queue_moving                                           → pausing until the queue is open again → permitting anew
//   no leader, for a status that wants only the record      → permitting anew, on a fresh catalogue → answered
// Such turns are bounded for each version of the record (see Tuning), with a pause before each from the second on. The
// leader's answer is passed on as it came; only the answer to `status` gets the queue's record added.
// A first attempt by name whose queue may be newer than the request is not passed on: the client is referred to the id.
// Nor is a request whose client does not know the queue's parts: it is told them (data_parts.cc).
//
// A long poll may wait for days, and permissions may be taken away any number of times meanwhile. Each time it is
// judged anew (permit_renewals.h), and parked again if the leader sent it back: asking → renewing → asking.
// Messages are handed out only by a permit that is as new as the last such change: asking → delivering → answered.
#pragma once

#include "system/balancer/permit.h"
#include "system/balancer/permit_renewals.h"
#include "system/balancer/requests/active_request.h"
#include "system/balancer/tasks/mover.h"

namespace quern::balancer {

class DataRequest final : public ActiveRequest, private PermitHolder, private Yielding {
public:
    DataRequest(const Context& context, AnswerSink& sink, Identity& identity, Arrived arrived);
    ~DataRequest() override;
    void start() override;
    void end_poll() override;
    bool may_take_effect() const override { return asked_; }

private:
    enum class State : uint8_t { permitting, asking, recording, pausing, renewing, delivering };
    using OnPermit = void (DataRequest::*)(Result<Granted>);

    Instant patience() const;
    void judge(OnPermit on_permit);
    void permitted(Result<Granted> granted);
    bool made_since_begun(const Granted& granted) const;
    std::optional<Error> may_be_another(const Granted& granted) const;
    void refer_to(QueueId queue);
    void ask();
    bool check_parts();
    static void mark_empty_receive_in_doubt(Answer& answer);
    Duration leader_patience() const;
    void plan_poll();
    void follow_queue_wait(const Granted& newer);
    wire::ForwardHeader header() const;
    void replied(Result<GroupReply> result);
    void refresh_catalogue(const Error& cause);
    void forget_record();
    void await_move(const Error& cause);
    void await_renewal(CatalogueVersion policy_version);
    void renew_permit() override;
    void judged_while_parked(Result<Granted> granted);
    bool permission_taken_since() const;
    bool outdated(const Answer& answer) const;
    void judged_before_delivery(Result<Granted> granted);
    void send_record();
    void record_replied(Result<GroupReply> result);
    bool count_correction(const Error& cause);
    void pause_then(void (DataRequest::*next)());
    void ask_permit();
    void deliver(Answer answer);
    void deliver_status(const Answer& answer);
    void deliver_record_from_catalogue();
    void deliver_with_record(wire::Response response);
    void deliver_after_courier(Answer answer);
    bool is_publish() const;
    void route_publish(CatalogueVersion version_before);
    void deliver_published(const Answer& answer);
    void await_deliveries(const wire::Response& response);
    bool was_displaced(const Answer& answer) const;
    void deliver_after_pause(Answer answer);
    void refuse(Error error);
    void refuse_in_doubt(Error error);
    bool park();
    void unpark();
    void send_elsewhere();
    void yield(const Error& why) override;

    State state_ = State::permitting;
    Permit permit_;
    Granted granted_;
    GroupCall call_;
    std::unique_ptr<GroupCall> record_call_;
    std::unique_ptr<Mover::Wait> move_wait_;
    OwnedTimer pause_timer_;
    bool asked_ = false;         // the call to the group was started
    bool looked_again_ = false;  // the queue was gone, and its name was looked up once more
    bool ending_ = false;        // the balancer drains, so polls end now
    uint64_t place_ = 0;         // its number among the polls that wait; 0: none
    unsigned corrections_ = 0;
    bool poll_ = false;
    Duration poll_wait_;
    uint64_t renewal_ = 0;            // its number among those whose permits are renewed
    std::unique_ptr<Answer> answer_;  // while delivering
    std::unique_ptr<LifeGuard> awaits_courier_;
    std::unique_ptr<std::string> routes_;  // of a publish
};

// Checks what can be refused without asking anybody: empty or too large batches, counts out of range.
Result<void> check_bounds(const wire::Request& request);
// Checks what depends on the queue, on the asker, or on the cluster's level.
Result<void> check_granted(const wire::Request& request, const Granted& granted, uint32_t level);

}  // namespace quern::balancer
