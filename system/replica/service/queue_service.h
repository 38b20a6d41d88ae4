// What the leader of one data group does for clients: it turns their requests into commands, parks receives that wait
// for messages, and answers from the applied result. On followers it only applies. Replies leave after the entry is
// committed and applied here, so a lease or a delete that a client has heard of survives the leader (scenarios.md P27).
//
// A request's way: forward() → its user's turn → check() → handle() → a command in `proposals_`, or a receive in
// `catch_up_` and `polls_` → the entry is applied → the answer, again in the user's turn.
#pragma once

#include "system/base/cluster_keys.h"
#include "system/base/open_work.h"
#include "system/base/table_sizes.h"
#include "system/io/user_turns.h"
#include "system/queue/group_state.h"
#include "system/replica/service/answers.h"
#include "system/replica/service/askers.h"
#include "system/replica/service/catch_up.h"
#include "system/replica/service/entry_decoder.h"
#include "system/replica/service/long_polls.h"
#include "system/replica/service/proposals.h"
#include "system/replica/service/space_check.h"
#include "system/replica/service/ticks.h"
#include "system/replica/service/traffic.h"
#include "system/replica/service/transfer_service.h"
#include "system/wire/command_codec.h"
#include "system/wire/peer_messages.h"

namespace quern::replica {

class QueueService final : public StateMachine, public GroupService, private LongPollsHost {
public:
    struct Options {
        NodeId self;
        const ClusterKeys* keys = nullptr;  // outlives the service
        MessageRoom* room = nullptr;        // the node's; outlives the service
        RecentUsers* users = nullptr;       // the node's; outlives the service
        UserTurns* requests = nullptr;      // the same: users take turns to have requests read
        UserTurns* answers = nullptr;       // the same: users take turns to get answers
        Traffic* traffic = nullptr;         // the same
        TableSizes tables{};
    };
    QueueService(GroupHost& host, ClusterClock& clock, const Options& options);
    void set_replica(GroupReplica& replica);

    // Handles a request that a balancer forwards and may ask. `done` runs from the loop, once, unless cancelled.
    // Returns a number for cancel().
    uint64_t forward(const wire::Forward& request, CatalogueVersion policy_version, Responder done);
    // Forgets a request whose answer nobody wants any more: a parked poll ends, an answer under way is dropped.
    void cancel(uint64_t request);
    // True if every request was answered or cancelled.
    bool is_idle() const { return askers_.empty(); }
    // Notes that the catalogue took a permission away at this version.
    void permissions_changed(CatalogueVersion policy_version) { polls_.permissions_changed(policy_version); }

    const queue::GroupState& state() const override { return state_; }
    queue::GroupState& state() { return state_; }
    // Returns a measure of what has been applied so far: the commands, and their KiB.
    uint64_t work() const { return decoder_.work(); }
    QueueMeter& queue_meter() { return decoder_.queues(); }
    const LongPolls& polls() const { return polls_; }
    const SpaceCheck& space() const { return space_; }
    const Ticks& ticks() const { return ticks_; }
    Ticks& ticks() { return ticks_; }
    TransferService& transfers() { return transfers_; }

    // StateMachine
    void apply(const raft::Entry& entry) override;
    std::unique_ptr<SnapshotSource> freeze() override;
    Result<void> restore(const std::vector<Buffer>& chunks) override;
    LogIndex index() const override { return state_.index(); }
    uint64_t rolling_hash() const override { return state_.rolling_hash(); }

    // GroupService
    void flush() override;
    void status_changed(const raft::Status& status) override;

    void list_work(OpenWork& work) const {
        proposals_.list_work(work);
        ticks_.list_work(work);
        askers_.list_work(work);
        polls_.list_work(work);
        catch_up_.list_work(work);
        transfers_.list_work(work);
    }

private:
    // A request on its way in: where its answer goes, and the command that it may become.
    struct IncomingRequest {
        uint64_t id = 0;
        Instant deadline;
        CatalogueVersion authorised_at;
        queue::Command base;         // queue, versions, principal, token
        Buffer body;                 // of the client's request; spans refer to it
        bool first_attempt = false;  // nothing else of this request was done, or will be
        Buffer asker;                // see wire::ForwardHeader
        bool accepts_late_deletes = false;
        std::string routes;
    };
    Instant now() const { return host_.env().clock.now(); }
    std::vector<queue::Reply> apply_commands(const raft::Entry& entry);
    void leadership_lost();

    // --- queue_requests.cc ----------------------------------------------------------------------
    std::optional<Error> check(const wire::ForwardHeader& header, CatalogueVersion policy_version) const;
    std::optional<Error> check_time(const Token& token);
    void take(IncomingRequest&& call, const wire::Forward& request, CatalogueVersion policy_version);
    void handle(IncomingRequest&& call, wire::Operation& operation);
    void handle_receive(IncomingRequest&& call, const wire::ReceiveRequest& request);
    void handle_send(IncomingRequest&& call, wire::SendRequest& send);
    void handle_delete(IncomingRequest&& call, const wire::DeleteRequest& request);
    void handle_visibility(IncomingRequest&& call, const wire::ChangeVisibilityRequest& request);
    void handle_survey(IncomingRequest&& call);
    void handle_status(IncomingRequest&& call, const wire::ExplainRequest* explain);
    // Proposes the call's command. `fill` then makes the answer from its reply.
    void submit_call(IncomingRequest&& call, Callback<void(queue::Reply&, wire::Response&)> fill);

    // --- queue_records.cc -----------------------------------------------------------------------
    void handle_catalogue(IncomingRequest&& call, const wire::Forward& request);

    // --- queue_answers.cc -----------------------------------------------------------------------
    void handle_peek(IncomingRequest&& call, const wire::PeekRequest& request);
    void peek(uint64_t id, QueueId queue, UserId user, const wire::PeekRequest& request);
    storage::BodyReader reader(uint64_t id, UserId user);
    void receive_anew(PollPtr poll);

    // LongPollsHost
    bool awaited(uint64_t request) const override { return askers_.has(request); }
    void propose_receive(queue::Command command, bool reserved, Proposals::Applied applied) override;
    void read_barrier(Callback<void(Result<void>)> done) override { replica_->read_barrier(std::move(done)); }
    void deliver(PollPtr poll, std::vector<queue::Delivery> deliveries) override;
    void respond_error(uint64_t id, QueueId queue, Error error) override;
    void respond_refusal(uint64_t id, QueueId queue, Error error) override;
    void polls_parked(bool any) override { replica_->set_activity(Activity::polls_parked, any); }

    GroupHost& host_;
    const Options options_;
    GroupReplica* replica_ = nullptr;
    queue::GroupState state_;
    raft::Status status_;
    EntryDecoder decoder_;
    SpaceCheck space_;
    Proposals proposals_;
    Ticks ticks_;
    Askers askers_;
    Answers answers_;
    LongPolls polls_;
    CatchUp catch_up_;
    TransferService transfers_;
    LifeGuard guard_;
};

}  // namespace quern::replica
