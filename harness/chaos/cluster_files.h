// Writes the files that the nodes of a round need, all in one folder: secrets, and for each node nodeN.toml,
// nodeN.log (its output) and nodeN.clock (how far its wall clock is off; clock_file.h).
#pragma once

#include <string>

#include "harness/chaos/hosts.h"
#include "harness/plan/run_plan.h"

namespace quern::harness::chaos {

constexpr const char* admin_key_id = "admin";
// The same in every run: nobody but the round's own clients can reach the nodes.
constexpr const char* admin_secret = "c0ffee00c0ffee00c0ffee00c0ffee00c0ffee00c0ffee00c0ffee00c0ffee00";

struct ClusterFiles {
    std::string folder;

    std::string config_file(uint32_t node) const { return named(node, ".toml"); }
    std::string log_file(uint32_t node) const { return named(node, ".log"); }
    std::string clock_file(uint32_t node) const { return named(node, ".clock"); }
    // Returns the folder of the node's disk, which may be a mount point.
    std::string disk_folder(uint32_t node) const { return named(node, ""); }
    std::string data_folder(uint32_t node) const { return named(node, "/data"); }

private:
    std::string named(uint32_t node, const char* ending) const {
        return folder + "/node" + std::to_string(node) + ending;
    }
};

// Returns how many of the plan's nodes begin the cluster. The others may join.
uint32_t founders_of(const RunPlan& plan);

// True if the round's nodes get segments and snapshots as small as the plan's, so that both come and go within
// seconds. That is every other seed. The others keep the whole log, so that it can be judged afterwards.
bool small_storage(const RunPlan& plan);

// Writes all files. The error io_failed names one that could not be written.
Result<void> write_cluster_files(const ClusterFiles& files, const Hosts& hosts, const RunPlan& plan);

Result<void> write_file(const std::string& path, const std::string& text);
// Returns the last lines of a file, for reports.
std::string last_lines(const std::string& path, size_t count);

}  // namespace quern::harness::chaos
