// A simulated cluster under a drawn plan of faults, whose stopped nodes are started again.
#pragma once

#include "sim/cluster.h"
#include "sim/faults/fault_run.h"
#include "system/backup/calls.h"
#include "system/backup/store.h"

namespace quern::harness {

class BackupSite {
public:
    BackupSite(uint64_t seed, const sim::ClusterShape& shape);

    sim::World& world() { return world_; }
    sim::Cluster& cluster() { return cluster_; }
    // Makes a client on a machine of its own, which no fault strikes. It ends with this object.
    client::Client& add_client(const std::string& key = sim::admin_key_id,
                               const std::string& secret = sim::admin_secret);
    backup::Calls calls_of(client::Client& client);

    // Lets faults strike for so long from now, or in some runs none.
    void strike(Duration length);
    void heal();
    bool is_quiet() const { return faults_ == nullptr || faults_->plan().faults.empty(); }
    // True if no fault can have put the leaders' times far apart.
    bool keeps_time() const;
    bool fills_disks() const;
    // True if a node refuses to start, since a fault has damaged its disk. Nobody here brings a new one.
    bool lacks_a_disk() const;

private:
    void restart_stopped();

    sim::World world_;
    sim::Cluster cluster_;
    std::unique_ptr<sim::Atlas> atlas_;
    std::unique_ptr<sim::FaultRun> faults_;
    size_t stops_seen_ = 0;
    std::set<std::string> bad_disks_;  // the machines whose disks a plan may have damaged
    size_t failures_seen_ = 0;
    OwnedTimer timer_;
    std::vector<std::unique_ptr<client::Client>> clients_;
};

// Keeps backups in memory.
class MemoryStore final : public backup::Store {
public:
    std::string place() const override { return "memory"; }
    Result<std::string> get(const std::string& name) override {
        return files.contains(name) ? Result<std::string>(files.at(name)) : fail(ErrorCode::not_found, name);
    }
    Result<bool> add(const std::string& name, std::string_view bytes) override {
        return files.emplace(name, bytes).second;
    }
    Result<void> publish(const std::string& name, std::string_view bytes) override {
        files[name] = bytes;
        return {};
    }

    std::map<std::string, std::string> files;
};

}  // namespace quern::harness
