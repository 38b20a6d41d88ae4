// Asks all storage nodes for their evidence, as a balancer does for `quern cluster status`. Requests that come meanwhile
// share the result.
#pragma once

#include "system/io/env.h"
#include "system/metadata/health.h"
#include "system/replica/host/host.h"
#include "system/wire/peer_messages.h"

namespace quern::node {

class FreshSurvey {
public:
    using Done = Callback<void(const metadata::Survey&)>;
    // `done` runs from the loop, within the time in which a node must respond.
    void take(replica::ReplicaHost& host, Done done);

private:
    void finish(const replica::ReplicaHost& host);

    std::map<NodeId, std::optional<wire::GroupStatusAnswer>> reports_;
    std::vector<Done> waiting_;
    LifeGuard guard_;
};

}  // namespace quern::node
