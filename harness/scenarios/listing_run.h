// A client that lists queues and users in small pages while others create and delete them. Each page is compared with
// the catalogue (invariants/listing_rules.h). The plan must have no attacks, whose queues and users it does not know.
#pragma once

#include "harness/invariants/listing_rules.h"
#include "harness/testbed/client_numbers.h"
#include "harness/testbed/workload.h"

namespace quern::harness {

class ListingRun final : public Workload {
public:
    static constexpr uint32_t client_number = client_numbers::listings;

    explicit ListingRun(const Script& script);
    // Creates a few queues and users, so that there are several pages. Returns false if that failed.
    bool prepare() override;
    void start(Duration /*length*/) override { ask(); }
    void stop() override;

private:
    void note(const metadata::Catalogue& catalogue);
    void ask();
    void on_page(const Result<wire::Response>& response);
    ListingRules& rules() { return lists_users_ ? users_ : queues_; }

    client::Client client_;
    Prng random_;
    ListingRules queues_;
    ListingRules users_;
    bool lists_users_ = false;
    ListedPage page_;
    client::Client::CallId call_ = 0;
    OwnedTimer timer_;
};

}  // namespace quern::harness
