// What `run` and `merge` make of a campaign's result: text or JSON on stdout, files, and the exit status.
#pragma once

#include <string>

#include "harness/campaign/campaign.h"

namespace CLI {
class App;
}

namespace quern::harness {

struct CampaignOutput {
    bool json = false;
    bool verbose = false;
    std::string report_file;
    std::string junit_file;

    void add_options(CLI::App& command);
    // Empties the files. Returns false, after saying why on stderr, if one cannot be written.
    bool prepare_files() const;
    // Prints the first failures, unless the output is JSON.
    void print_failures(const CampaignResult& result) const;
    // Prints the rest and writes the files. Returns the exit status. `plan` is the campaign's own, or null.
    int finish(CampaignResult& result, const RunPlan* plan) const;
};

}  // namespace quern::harness
