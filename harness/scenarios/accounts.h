// Two more accounts, with generated users, keys, grants, queues and policies that stay as they are during the faults.
// Every catalogue must hold exactly what was requested (Q33). Short-lived clients log in, make one call and leave, some
// with a bad key and some before the response. They must be refused exactly when the model says so (Q19).
#pragma once

#include <array>

#include "harness/model/access_model.h"
#include "harness/testbed/client_numbers.h"
#include "harness/testbed/workload.h"

namespace quern::harness {

class Accounts final : public Workload {
public:
    static constexpr std::array user_names = {"account-owner", "account-member", "account-guest"};

    using Workload::Workload;
    bool prepare() override;
    void start(Duration length) override;
    void stop() override { stopped_ = true; }
    void check(Stage stage) override;

private:
    struct User {
        metadata::UserRecord record;
        std::vector<hostile::Credentials> keys;  // with one that was removed, if the record lacks it
    };
    struct Queue {
        metadata::QueueRecord record;
        iam::Queue model;
        iam::Policy policy;
        bool has_moved = false;
    };

    bool add_user(const std::string& name, const std::string& account);
    bool add_queue(client::Client& owner, const std::string& name);
    void visit();
    void await_decisions();
    void compare(const metadata::Catalogue& catalogue);
    void count_trip(const std::string& trip, bool only_moved);

    Prng random_{draw(bed_.plan().seed, Concern::features, 4, 0)};
    Env& env_ = add_client_machine(client_numbers::accounts);
    std::vector<User> users_;
    std::vector<iam::Caller> callers_;  // one for each user
    std::vector<iam::Grant> grants_;
    std::vector<Queue> queues_;
    std::optional<CatalogueVersion> complete_at_;  // until the records are deleted
    std::array<std::unique_ptr<client::Client>, 4> visitors_;
    std::optional<AwaitedCall> move_;
    bool stopped_ = false;
};

}  // namespace quern::harness
