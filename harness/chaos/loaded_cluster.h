// Real nodes under loads at fixed rates, for the jobs that go through a script (grow_job.h, move_job.h). Unlike a
// round it keeps no history, so it bears as many messages as the nodes do. A load checks that none of its messages is
// lost, and that none comes twice: their leases outlast the job.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "harness/chaos/abilities.h"
#include "harness/chaos/member_changer.h"
#include "system/cli/job/load.h"

namespace quern::harness::chaos {

struct JobOptions {
    std::string folder;  // holds everything that the job writes
    NodeProcesses::Options nodes;
    Abilities abilities;
};

class LoadedCluster {
public:
    static constexpr uint32_t founders = 3;
    static constexpr uint32_t zones = 3;

    // Both must outlive this object.
    LoadedCluster(os::OsEnv& os, const JobOptions& options);

    // Makes so many hosts, starts the founders, and waits until they rest. Returns false after a failure.
    bool start(uint32_t hosts, uint32_t data_groups);
    // Creates the queue of `options`, and starts its producers and consumers. Returns null after a failure. Its
    // clients are not told of the host `avoided`.
    cli::Load* add_load(cli::LoadOptions options, std::optional<uint32_t> avoided = std::nullopt);
    // Stops all loads, waits until their messages are received, and judges them.
    void finish();
    // Returns the answer. Anything but ok is a failure.
    std::optional<wire::Response> ask(const std::string& queue, wire::Operation operation);

    queue::Counters counters(const std::string& queue);  // all 0 after a failure

    // Notes what went wrong, unless the result is good. Returns good().
    bool expect(const Result<void>& result);
    void failed(std::string text) { failures_.push_back(std::move(text)); }
    bool good() const { return failures_.empty() && !host_.interrupted(); }
    const std::vector<std::string>& failures() const { return failures_; }
    // Returns the time by which a change of members that begins now must have ended.
    int64_t limit_ns() const;

    RealWorkloadHost& host() { return host_; }
    Hosts& hosts() { return *hosts_; }
    NodeProcesses& nodes() { return *nodes_; }
    MemberChanger& members() { return *members_; }
    const ClusterFiles& files() const { return files_; }

private:
    const JobOptions& options_;
    ClusterFiles files_;
    RealWorkloadHost host_;
    std::vector<std::string> failures_;
    std::unique_ptr<Hosts> hosts_;
    std::unique_ptr<NodeProcesses> nodes_;
    client::Options client_options_;
    std::unique_ptr<client::Client> client_;
    std::unique_ptr<MemberChanger> members_;
    std::vector<std::pair<std::string, std::unique_ptr<cli::Load>>> loads_;  // with the names of their queues
};

}  // namespace quern::harness::chaos
