// A request to S3 or to a source of credentials, and its signature.
#pragma once

#include <map>
#include <string>

#include "system/base/time.h"

namespace quern::s3 {

using Headers = std::map<std::string, std::string>;  // by their names in lower case

struct Request {
    std::string method;
    std::string url;     // its path is percent-encoded, and its query in the canonical form of a signature
    std::string body{};  // only PUT and POST send it
    Headers headers{};
    bool skips_proxy = false;
    bool is_retried = true;

    bool sends_body() const { return method == "PUT" || method == "POST"; }
};

struct Credentials {
    std::string key_id{};
    std::string secret{};
    std::string session_token{};
    ClusterTime expires = ClusterTime::never();

    // True if they are complete, and fit into headers.
    bool are_usable() const;
};

// Returns the request's headers with its checksums and its Signature Version 4. The signer of libcurl 7.88 cannot be used:
// it misorders headers if one name begins with another, as those of server-side encryption do.
Headers signed_headers(const Request& request, const Credentials& credentials, const std::string& region,
                       ClusterTime now);

}  // namespace quern::s3
