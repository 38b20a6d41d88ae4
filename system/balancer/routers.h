// Keeps the parsed filters of the topics that were used lately, so that a publish parses none.
#pragma once

#include <map>
#include <memory>

#include "system/balancer/context.h"
#include "system/base/tuning.h"
#include "system/topic/delivery.h"
#include "system/topic/router.h"

namespace quern::balancer {

inline std::string_view signing_cert_url(const Options& options) {
    return options.signing_cert_url.empty() ? topic::default_signing_cert_url : options.signing_cert_url;
}

class Routers {
public:
    // Returns the router for this version of the record. Beyond the size of the catalogue cache, it starts again.
    std::shared_ptr<const topic::Router> of(const metadata::QueueRecord& record, const Context& context) {
        if (const auto found = kept_.find(record.id); found != kept_.end()) {
            if (found->second->topic().version == record.version) return found->second;
            bytes_ -= bytes_of(found->second->topic());
            kept_.erase(found);
        }
        if (bytes_ > context.env.tuning.cached_bytes_max) *this = {};
        bytes_ += bytes_of(record);
        return kept_[record.id] = std::make_shared<const topic::Router>(record, signing_cert_url(context.options));
    }

private:
    // An estimate.
    static size_t bytes_of(const metadata::QueueRecord& record) {
        constexpr size_t record_bytes = 32 * size_t{1024};  // with the most tags and the longest policy
        constexpr size_t subscription_bytes = 1024;
        constexpr size_t bytes_per_filter_byte = 32;
        size_t bytes = record_bytes;
        for (const metadata::Subscription& subscription : record.policies->subscriptions)
            bytes += subscription_bytes + bytes_per_filter_byte * subscription.filter.size();
        return bytes;
    }

    std::map<QueueId, std::shared_ptr<const topic::Router>> kept_;
    size_t bytes_ = 0;
};

}  // namespace quern::balancer
