#include "system/s3/protection.h"

#include <fmt/format.h>

namespace quern::s3 {

namespace {

constexpr const char* algorithm_header = "x-amz-server-side-encryption";
constexpr const char* kms_key_header = "x-amz-server-side-encryption-aws-kms-key-id";

}  // namespace

Headers ServerEncryption::headers() const {
    if (!kms_key_id.empty())
        return {{algorithm_header, algorithm.empty() ? "aws:kms" : algorithm}, {kms_key_header, kms_key_id}};
    return algorithm.empty() ? Headers{} : Headers{{algorithm_header, algorithm}};
}

Protection::Protection(const Response& head)
    : encryption_{head.header(algorithm_header), head.header(kms_key_header)},
      mode_(head.header("x-amz-object-lock-mode")),
      until_text_(head.header("x-amz-object-lock-retain-until-date")),
      until_(parse_time(until_text_).value_or(ClusterTime{})) {}

bool Protection::is_encrypted_like(const Protection& wanted) const {
    return encryption_.headers() == wanted.encryption_.headers();
}

bool Protection::is_locked_like(const Protection& wanted) const {
    return !wanted.is_locked() || (until_ >= wanted.until_ && (mode_ == wanted.mode_ || mode_ == "COMPLIANCE"));
}

std::string Protection::retention_document() const {
    return fmt::format(R"(<Retention xmlns="http://s3.amazonaws.com/doc/2006-03-01/">)"
                       "<Mode>{}</Mode><RetainUntilDate>{}</RetainUntilDate></Retention>",
                       mode_, until_text_);
}

}  // namespace quern::s3
