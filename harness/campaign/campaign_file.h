// Keeps the results of a part of a campaign in a file, so that many machines can run parts that are merged
// afterwards. The format is JSON lines, docs/formats/campaign.md. Merged parts give the result, trace hash included,
// that one machine would have got from all seeds.
#pragma once

#include <string>
#include <vector>

#include "harness/campaign/campaign.h"
#include "system/base/result.h"

namespace quern::harness {

// Describes the runs of a part. Apart from the shard it is equal for all parts of one campaign.
struct CampaignHead {
    uint64_t first_seed = 1;
    uint64_t last_seed = 1;
    uint64_t shard = 0;
    uint64_t shards = 1;
    PlanKind kind = PlanKind::swarm;
    bool faults = true;
    uint32_t hostile = hostile_per_cent;
    std::string program;    // hash of the program that ran the part
    std::string plan;       // the text of the plan that every seed ran; empty: they generated theirs
    std::string plan_file;  // may differ between parts
    CampaignOptions options() const;
};
enum class CanaryState : uint8_t { none, caught, missed };
struct CampaignPart {
    CampaignHead head;
    std::vector<SeedReport> reports;  // in the order of seeds
    CanaryState canary = CanaryState::none;
    int64_t wall_ns = 0;
    std::vector<uint64_t> cut_off;  // seeds that the time limit ended
    bool ended = false;             // the file has its last line
};

CampaignHead head_of(const CampaignOptions& options, std::string program);
std::string head_line(const CampaignHead& head);
std::string end_line(CanaryState canary, int64_t wall_ns, const std::vector<uint64_t>& cut_off = {});
// Reads a whole file. The error invalid_argument names a line that does not fit the format.
Result<CampaignPart> read_part(const std::string& text);

struct MergedCampaign {
    CampaignResult result;
    CanaryState canary = CanaryState::none;  // missed if any shard's canary was
    std::string void_because;                // why the parts are not one whole campaign; empty: they are
};
// `naming` says how replay commands name the program.
MergedCampaign merge_parts(std::vector<CampaignPart> parts, const CampaignOptions& naming = {});

// Returns the hash of the running program's file.
std::string hash_of_this_program();

}  // namespace quern::harness
