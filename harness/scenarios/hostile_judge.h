// Follows what hostile clients ask and get. It records in the history what they may do to queues of honest clients,
// and judges answers that they should not have got (H1, H4, Q19).
#pragma once

#include <array>
#include <set>
#include <string>

#include "harness/hostile/attacker.h"
#include "harness/testbed/client_numbers.h"
#include "harness/testbed/fault_injector.h"

namespace quern::harness {

class HostileJudge final : public hostile::Audience {
public:
    // The number of the first hostile client in the history. Honest clients have lower numbers.
    static constexpr uint32_t first_client = client_numbers::first_hostile;
    // For this long after its revocation a permission may still work (docs/operating/security.md), with some allowance for
    // clocks.
    static constexpr Duration revocation_time = Duration::seconds(2) + Duration::seconds(1);

    // Both must outlive this object.
    HostileJudge(TestBed& bed, const FaultInjector& faults) : bed_(bed), faults_(faults) {}

    // Notes that this role has just lost all its permissions.
    void rights_end(hostile::Role role) { revoked_ns_[static_cast<size_t>(role)] = bed_.now().ns; }
    bool has_rights(hostile::Role role) const { return revoked_ns_[static_cast<size_t>(role)] == 0; }

private:
    uint64_t asked(hostile::Role role, const wire::Request& request) override;
    void on_answer(uint64_t number, const Result<wire::Response>& response) override;
    void mark_genuine(Operation& op, const wire::Request& request) const;
    void check_rights(hostile::Role role, const wire::Response& response);
    void check_size(const wire::Response& response) const;

    TestBed& bed_;
    const FaultInjector& faults_;
    std::array<int64_t, hostile::role_count> revoked_ns_{};  // when the answer said that it has none; 0: not yet
    uint32_t ordinals_ = 0;
    bool receive_told_ = false;
    std::set<wire::ReceiptBytes> receipts_;  // all that were handed out
};

}  // namespace quern::harness
