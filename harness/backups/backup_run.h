// An operator who backs up the run's cluster while clients work and faults strike, and at the end restores the backup
// into a new cluster (Q34). The operator also owns a user and three small queues, whose names begin with "backup". They
// hold what the workload may lack: last errors, dead letters in transit at the backup point, and FIFO messages.
#pragma once

#include "harness/backups/backup_location.h"
#include "harness/backups/backup_points.h"
#include "harness/backups/site.h"
#include "harness/testbed/workload.h"

namespace quern::harness {

class BackupRun final : public Workload {
public:
    explicit BackupRun(const Script& script);

    bool prepare() override;
    sim::SimTime ask_for_turn() override;
    // Takes one or two backups from `start` on. At `end` the command is interrupted.
    void work(sim::SimTime end, sim::SimTime start) override;
    void check(Stage stage) override;
    sim::Cluster* new_cluster() override { return site_ ? &site_->cluster() : nullptr; }

private:
    // After the heal: takes a backup if faults have prevented it, ends abandoned backup points, and deletes the queues.
    void settle();
    // Stops the run's cluster for good, and restores one of the backups into a new one.
    void restore();
    bool is_fault_free() const;
    uint64_t live_bytes() const;
    void wait(Callback<bool()> done, Duration within);
    Result<void> fill_queues();
    void back_up();
    void prune();
    Result<void> check(const backup::Created& created, const backup::CreateOptions& options, Duration took);

    Prng prng_;
    BackupPoints points_;
    BackupLocation location_;
    client::Client client_;
    sim::SimTime end_ = sim::SimTime::never();  // calls are interrupted from then on
    backup::Calls calls_;
    hostile::Credentials sender_;    // empty if the operator has no queues
    std::vector<ClusterTime> cuts_;  // of complete backups
    std::string last_error_;         // why the last attempt failed, if any did
    std::unique_ptr<RestoreSite> site_;
};

}  // namespace quern::harness
