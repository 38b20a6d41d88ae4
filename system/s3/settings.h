// Where a bucket is and how to sign requests for it, from the variables that the tools of AWS read.
#pragma once

#include <functional>
#include <string>

#include "system/base/result.h"
#include "system/s3/request.h"

namespace quern::s3 {

// A service that hands out temporary credentials: STS for a web identity, or else the agent of a container platform.
struct CredentialService {
    std::string url;       // empty: the credentials are static
    std::string role_arn;  // only for STS
    std::string session_name;
    std::string token_file;  // is read for each request, since the platform replaces it
    std::string token;       // if there is no file
};

struct Settings {
    std::string address;     // s3://BUCKET/PATH
    std::string bucket_url;  // without a final '/'
    bool is_virtual_host = false;
    std::string prefix;  // of all keys: empty, or it ends with '/'
    std::string region;
    Credentials credentials;
    CredentialService service;
    Headers upload_headers;
    std::string ca_file;  // empty: libcurl's default
    uint64_t attempts_max = 12;

    std::string object_url(const std::string& name) const;
    // Returns the URL for a page of the names that begin with `start`. `token` is empty for the first page.
    std::string listing_url(const std::string& start, const std::string& token) const;
};

struct Host {
    std::function<std::string(const char* name)> variable;  // empty if it is not set
    std::function<bool(const char* path)> has_file;
};

// Fails with invalid_argument.
Result<Settings> parse_settings(const std::string& address, const Host& host);

}  // namespace quern::s3
