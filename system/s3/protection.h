// How a bucket protects an object: its Object Lock and its server-side encryption.
#pragma once

#include "system/s3/response.h"

namespace quern::s3 {

// What uploads ask for. Empty fields leave the choice to the bucket.
struct ServerEncryption {
    std::string algorithm;
    std::string kms_key_id;

    Headers headers() const;
};

class Protection {
public:
    // Takes a response to HEAD. It shows a lock only to a key that may read the retention.
    explicit Protection(const Response& head);

    bool is_locked() const { return until_.ms != 0; }
    bool is_encrypted_like(const Protection& wanted) const;
    bool is_locked_like(const Protection& wanted) const;
    bool has_other_mode_than(const Protection& wanted) const { return is_locked() && mode_ != wanted.mode_; }
    // Returns the headers with which an upload keeps the KMS key; none if there is no key.
    Headers kms_headers() const { return encryption_.kms_key_id.empty() ? Headers{} : encryption_.headers(); }
    // Returns the body of a PutObjectRetention that gives another object this lock.
    std::string retention_document() const;

private:
    ServerEncryption encryption_;
    std::string mode_;
    std::string until_text_;
    ClusterTime until_;
};

}  // namespace quern::s3
