// What the leader of a data group does for couriers (balancer/tasks/courier.h): it proposes their steps, shows them the next
// work of a queue, and knows which queues have none of them.
//
// A queue has one courier at a time, until that is silent for Tuning::courier_patience. This only saves work: two would
// do no harm. Nor is there a read barrier, since a batch that is over can no longer be taken in for a second time.
//
// In a topic each subscription's backlog has a courier of its own. The response to a publish names those that need one,
// so the topic as a whole is called only for backlogs whose courier has fallen silent.
#pragma once

#include <map>
#include <set>

#include "system/replica/service/answers.h"
#include "system/replica/service/cut_service.h"
#include "system/replica/service/proposals.h"
#include "system/replica/service/space_check.h"
#include "system/wire/peer_messages.h"

namespace quern::replica {

class TransferService {
public:
    // All arguments outlive this object.
    TransferService(GroupHost& host, const queue::GroupState& state, const SpaceCheck& space, Proposals& proposals,
                    Askers& askers, Answers& answers)
        : host_(host),
          state_(state),
          space_(space),
          cuts_(state, proposals, askers, answers),
          proposals_(proposals),
          askers_(askers),
          answers_(answers) {}
    void set_replica(GroupReplica& replica) {
        replica_ = &replica;
        cuts_.set_replica(replica);
    }
    // The cut of a backup is here, since batches must wait for it.
    CutService& cuts() { return cuts_; }

    // Answers a forward of the kind `transfer`.
    void handle(uint64_t request, const wire::Forward& forward, Instant deadline);

    // Notes that the queue needs a courier, while this node leads.
    void needs_courier(QueueId queue);
    void leadership_lost();
    bool any_needs_courier() const { return !visits_.empty(); }
    // Appends some queues for which a courier has to be called, the new ones first. Each comes again after a while.
    void take_unattended(std::vector<QueueId>& queues);
    // Makes the response to a send. That to a publish asks its balancer for the couriers that the topic lacks.
    wire::SendResponse send_response(QueueId queue, std::vector<queue::SendResult> results);

    void list_work(OpenWork& work) const {
        work.add("queues that need a courier", visits_.size() + deliveries_.size());
    }

private:
    struct Visit {
        uint64_t courier = 0;  // 0: none has come since one was called
        Instant until;         // when the next one is called; zero: none was called yet
    };
    Instant now() const { return host_.env().clock.now(); }
    bool attend(QueueId queue, uint64_t courier);
    bool attend_backlog(const wire::ForwardHeader& header);
    Instant attended_until(QueueId topic) const;
    std::vector<SubscriptionId> call_for_backlogs(QueueId topic);
    void note(QueueId queue, const Visit& visit);
    void forget(QueueId queue);
    std::optional<Error> check(const wire::ForwardHeader& header, const queue::Command& command);
    using Source = std::pair<QueueId, SubscriptionId>;  // the subscription is 0 except for a topic's backlog
    void applied(uint64_t request, Source source, bool with_batch, Result<queue::Reply> reply);
    void show_work(uint64_t request, Source source, bool with_batch);

    GroupHost& host_;
    const queue::GroupState& state_;
    const SpaceCheck& space_;
    CutService cuts_;
    Proposals& proposals_;
    Askers& askers_;
    Answers& answers_;
    GroupReplica* replica_ = nullptr;
    std::map<QueueId, Visit> visits_;
    std::set<std::pair<Instant, QueueId>> due_;  // the same by `until`
    std::map<Source, Visit> deliveries_;         // of the topics in `visits_`
    LifeGuard guard_;
};

}  // namespace quern::replica
