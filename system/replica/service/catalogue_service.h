// The service of the metadata group at its leader. It takes catalogue commands and answers linearizable queries, for
// balancers and nodes.
#pragma once

#include <map>

#include "system/base/fair_queue.h"
#include "system/base/open_work.h"
#include "system/base/shares.h"
#include "system/io/user_turns.h"
#include "system/metadata/catalogue.h"
#include "system/replica/group/group_replica.h"
#include "system/replica/group/proposed_entries.h"
#include "system/replica/peers/cluster_clock.h"
#include "system/replica/service/catalogue_cut.h"
#include "system/replica/service/event_book.h"
#include "system/replica/service/key_book.h"
#include "system/replica/service/refusals.h"
#include "system/wire/command_codec.h"
#include "system/wire/peer_messages.h"

namespace quern::replica {

using QueryDone = Callback<void(wire::QueryReply)>;

class CatalogueService final : public StateMachine, public GroupService {
public:
    // `changed` runs after entries that raised the catalogue's version. `turns` are the node's, in which users take
    // turns; they outlive this object.
    CatalogueService(GroupHost& host, ClusterClock& clock, UserTurns& turns, const CatalogueBounds& bounds,
                     EventBook& events, Callback<void()> changed);
    void set_replica(GroupReplica& replica) { replica_ = &replica; }
    // Notes that the replica is erased, and empties the catalogue. All that is asked is refused with not_leader until
    // there is another one.
    void forget_replica();

    const metadata::Catalogue& catalogue() const { return catalogue_; }
    // Answers all queries but GroupStatus, TransferLeader and Meet, which the host answers. `done` runs once, from the loop.
    // Its error is not_leader, with a hint, if this node cannot answer.
    void query(wire::Query query, QueryDone done);
    // Answers a forward of the kind `cut`.
    wire::Response read_cut(const wire::Forward& forward);
    using Applied = Callback<void(Result<metadata::Reply>)>;
    // Proposes a command. `applied` gets its reply, once, from the loop, and never inside this call.
    void submit(metadata::Command command, Applied applied);

    // StateMachine
    void apply(const raft::Entry& entry) override;
    std::unique_ptr<SnapshotSource> freeze() override;
    Result<void> restore(const std::vector<Buffer>& chunks) override;
    LogIndex index() const override { return catalogue_.index(); }
    uint64_t rolling_hash() const override { return catalogue_.rolling_hash(); }

    // GroupService
    void flush() override;
    void status_changed(const raft::Status& status) override;

    void list_work(OpenWork& work) const {
        work.add("listings that wait", lists_.waiting.size());
        work.add("commands that wait for the catalogue", !pending_.empty() + pending_shares_.total());
        proposed_.list_work(work);
        refusals_.list_work(work);
    }

private:
    struct Pending {
        metadata::Command command;
        size_t bytes = 0;  // encoded
        Applied applied;
    };
    // What lists of queues and users need.
    struct Lists {
        UserTurns& turns;
        std::map<UserId, size_t> waiting{};  // for their user's turn
        KeyBook keys{};
    };
    void read(wire::Query query, QueryDone done);
    void answer_now(const wire::Query& query, QueryDone& done) const;
    void answer(const wire::Query& query, wire::QueryReply& reply) const;
    wire::QueryReply reply_at_now() const;
    void refuse_newest(UserId user);
    void fail_pending();
    void finish(QueryDone done, Error error);

    GroupHost& host_;
    ClusterClock& clock_;
    EventBook& events_;
    CatalogueBounds bounds_;
    Lists lists_;
    Callback<void()> changed_;
    GroupReplica* replica_ = nullptr;
    metadata::Catalogue catalogue_{bounds_};
    CatalogueCut cut_;
    raft::Status status_;
    FairQueue<UserId, Pending> pending_;  // users take turns
    Shares<UserId> pending_shares_;
    ProposedEntries<metadata::Reply> proposed_;
    Refusals refusals_;
    LifeGuard guard_;
};

}  // namespace quern::replica
