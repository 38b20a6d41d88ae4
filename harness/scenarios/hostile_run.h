// Owns the hostile clients of a run: creates their users and queues, starts their attacks, and deletes them in the
// end.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "harness/scenarios/hostile_judge.h"
#include "harness/testbed/workload.h"
#include "harness/workload/newcomers.h"

namespace quern::harness {

class HostileRun final : public Workload {
public:
    explicit HostileRun(const Script& script);

    // Creates users and queues. There must be no faults yet. Returns false if that failed.
    bool prepare() override;
    // Starts each attack at its own time.
    void start(Duration /*length*/) override;
    // Starts all attacks now, each for that long.
    void begin_at_once(Duration length);
    // Lets no attack do anything new.
    void stop() override;
    // Lets an administrator delete the users and all that they made (H2). The cluster must be sound.
    void evict();
    void check(Stage stage) override {
        if (stage == Stage::led && bed_.clock().time_left()) evict();
    }
    void count(RunResult& result) const override;

private:
    using Role = hostile::Role;
    bool create_users();
    bool prepare_newcomers();
    void newcomer_refused(const Error& error);
    void begin(const std::vector<hostile::Attack>& attacks);
    void take_rights(const hostile::Attack& attack);
    void take(Role role, std::vector<wire::Request> requests);
    void break_links(const hostile::Attack& attack);
    bool end_rights();
    bool tempt();

    HostileJudge judge_;
    hostile::Ground ground_;
    std::vector<std::unique_ptr<hostile::Attacker>> attackers_;
    std::optional<Newcomers> newcomers_;
    bool links_broke_ = false;  // broken on purpose, so the outcome of what they carried is unknown
    bool all_is_well_ = false;  // nothing is wrong except the attacks, so newcomers are judged
    size_t disturbance_ = 0;    // the window in which the attacks excuse calls
};

}  // namespace quern::harness
