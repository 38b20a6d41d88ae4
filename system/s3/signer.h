// Signs requests to S3, and renews temporary credentials before they expire.
#pragma once

#include "system/s3/transfers.h"

namespace quern::s3 {

class Signer {
public:
    // `settings` and `caller` outlive this object.
    Signer(const Curl& curl, const Settings& settings, const Caller& caller);

    // May wait for new credentials. If there are none, it uses the old ones as long as they are valid.
    Result<Headers> sign(const Request& request);
    // Gives up the credentials that were in use at that time. Returns false if there is no source of new ones.
    bool give_up(Instant signed_at);

private:
    Result<Credentials> fetch();
    // The margin is for the request's way to the store, whose clock may be ahead.
    bool has_valid_credentials() const {
        return credentials_.are_usable() && now().plus_ms(margin_ms_) < credentials_.expires;
    }
    ClusterTime now() const { return {caller_.clock.wall().earliest.ns / 1'000'000}; }

    const Settings& settings_;
    const Caller& caller_;
    Transfers transfers_;
    Credentials credentials_;
    Instant fetched_;
    ClusterTime renewal_;
    int64_t margin_ms_ = 0;
};

}  // namespace quern::s3
