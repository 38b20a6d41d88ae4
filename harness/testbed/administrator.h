// Makes and deletes users, grants and queues by the first client of a run: it asks until the answer is the one that is
// wanted, whatever faults there are.
#pragma once

#include <initializer_list>
#include <optional>
#include <string>

#include "harness/hostile/raw_connection.h"
#include "harness/testbed/supervisor.h"
#include "harness/workload/client_crew.h"

namespace quern::harness {

class Administrator {
public:
    // All must outlive this object. The crew is prepared.
    Administrator(TestBed& bed, Supervisor& supervisor, ClientCrew& crew)
        : bed_(bed), supervisor_(supervisor), crew_(crew) {}

    // Returns the answer once it is ok or one of `done`, which say that there is nothing left to do. Returns nothing
    // if that takes longer than half a minute.
    std::optional<wire::Response> ask(const wire::Request& request, std::initializer_list<ErrorCode> done = {});

    bool create_user(const std::string& name, hostile::Credentials& made);
    bool delete_user(const std::string& name);
    bool create_queue(const std::string& name);
    // Deletes all queues whose names begin so.
    bool delete_queues(const std::string& prefix);
    // Allows the actions on queues whose names begin with `prefix`.
    bool grant(const std::string& user, const std::string& prefix, metadata::ActionSet actions);
    // Returns the request that takes such a grant away.
    static wire::Request revocation(const std::string& user, const std::string& prefix, metadata::ActionSet actions);

private:
    TestBed& bed_;
    Supervisor& supervisor_;
    ClientCrew& crew_;
};

}  // namespace quern::harness
