// Reads every file of a stopped node and checks it, without changing any. It judges the log as a start would, and applies
// it, so that it knows which bodies are needed.
#pragma once

#include <string>
#include <vector>

#include "system/disk/reader/node_files.h"

namespace quern::disk {

struct Findings {
    NodeId node;
    uint64_t files = 0;
    uint64_t bytes = 0;
    uint64_t groups = 0;
    uint64_t messages = 0;
    std::vector<std::string> damage;  // one sentence each; the node repairs these from its peers
    std::vector<std::string> notes;   // what is harmless
};

// An error means that the node cannot start on this directory.
Result<Findings> check_directory(NodeFiles& files);

}  // namespace quern::disk
