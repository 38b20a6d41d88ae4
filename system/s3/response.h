// What the responses of S3 mean.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "system/backup/store.h"
#include "system/s3/request.h"

namespace quern::s3 {

struct Response {
    long status = 0;
    int64_t length = -1;  // Content-Length
    Headers headers{};
    std::string body{};

    std::string header(const std::string& name) const { return headers.contains(name) ? headers.at(name) : ""; }
};

// The fields of an error document, as the store sent them. Each may be empty.
struct Fault {
    std::string code;
    std::string message;
    std::string region;
    std::string server_time;
};
Fault parse_fault(std::string_view body);

struct ListingPage {
    std::vector<backup::StoredFile> files;  // named by their keys
    std::string next_token;                 // empty on the last page
};
// Reads the result of ListObjectsV2. Fails with protocol_error unless it is complete.
Result<ListingPage> parse_listing(std::string_view body);

// Reads "2026-12-31T03:00:02.114Z", or the same with an offset such as +01:00, to the second.
std::optional<ClusterTime> parse_time(const std::string& text);
// Reads the XML of AssumeRoleWithWebIdentity, or the JSON of a container agent. Returns nothing unless they are usable.
std::optional<Credentials> parse_credentials(std::string_view body);

// True if the same request may succeed later.
bool is_transient(const Response& response);
// True if the store has refused temporary credentials as too old.
bool has_expired_token(const Response& response);
// True if the response to HEAD shows an object that cannot be read, or only through a temporary copy.
bool is_archived(const Response& response);
// Returns status and code as safe text: "503 SlowDown".
std::string status_text(const Response& response);
// Makes the error for a refused request, with the store's own words and what to do. `action` is like "read s3://b/k",
// and `region` is the one for which the request was signed.
Error refusal(const std::string& action, const Response& response, const std::string& region);

}  // namespace quern::s3
