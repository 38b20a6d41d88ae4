// Shrinks the disks, fills them and purges its queue. Sends must then succeed again without an operator (L9).
#pragma once

#include "harness/testbed/workload.h"

namespace quern::harness {

class DiskFiller final : public Workload {
public:
    using Workload::Workload;
    bool prepare() override;
    void start(Duration length) override;
    void stop() override;
    void check(Stage stage) override;

private:
    void shrink_disks();
    void restore_disks();
    wire::Request large_send() const;
    void fill_during_faults();
    bool fill_disks();
    std::string fill_and_purge();
    void fill_all();
    void fill_a_needed_follower();

    // The smallest supported disk holds five log segments beside the reserve, which is two segments here.
    const uint64_t segments_ = 7 + bounded(draw(bed_.plan().seed, Concern::full_disk, 0, 0), 3);
    const std::string body_ = std::string(32U << 10U, 'x');
    std::vector<std::pair<sim::Machine*, uint64_t>> sizes_;
    size_t window_ = 0;
    std::optional<AwaitedCall> call_;
    bool stopped_ = false;
};

}  // namespace quern::harness
