#include "system/topic/router.h"

#include <algorithm>

#include "system/base/limits.h"
#include "system/queue/label.h"
#include "system/topic/envelope.h"
#include "system/topic/filter.h"
#include "system/topic/json_tree.h"

namespace quern::topic {

namespace {

// The URLs in an envelope are those of the delivery, and may be longer by then. They are bounded by
// metadata::subscription_text_bytes_max and the configuration.
constexpr size_t envelope_bytes_max = limits::message_bytes_max - 8 * size_t{1024};

queue::SendResult refused(ErrorCode code, size_t limit, size_t actual) {
    return {code, {}, static_cast<int64_t>(limit), static_cast<int64_t>(actual)};
}

bool is_publishable(const queue::SendEntry& entry) {
    if (uint64_t{entry.body_bytes} + entry.label_bytes > entry.content.size()) return false;
    const std::optional<queue::Label> label = queue::decode_label(entry.content, entry.label_bytes);
    return label && label->priority == 0 && !label->origin && (entry.delay_ms == -1 || entry.delay_ms == 0);
}

struct Subscriber {
    const metadata::Subscription* subscription = nullptr;
    Filter filter{};
    size_t empty_envelope_bytes = 0;  // 0 if it is raw
};

// The recipients of a message, and what their copies demand of it.
struct Audience {
    std::vector<queue::Recipient> recipients{};
    bool has_raw = false;
    const Subscriber* largest_envelope = nullptr;

    void add(const Subscriber& one) {
        recipients.push_back({one.subscription->id, one.subscription->raw});
        if (one.subscription->raw) {
            has_raw = true;
        } else if (largest_envelope == nullptr || one.empty_envelope_bytes > largest_envelope->empty_envelope_bytes) {
            largest_envelope = &one;
        }
    }
};

}  // namespace

struct Router::Impl {
    Impl(metadata::QueueRecord record, std::string_view url) : topic(std::move(record)), signing_cert_url(url) {
        for (const metadata::Subscription& subscription : topic.policies->subscriptions) {
            if (subscription.closed_at) continue;
            Result<Filter> filter = Filter::parse(subscription.filter, subscription.filter_scope);
            if (!filter) {
                has_unreadable_filter = true;
                continue;
            }
            has_filters = has_filters || !filter->matches_everything();
            const size_t bytes = subscription.raw ? 0 : envelope_of(sender(subscription), {}, {}, {}).size();
            subscribers.push_back({&subscription, std::move(*filter), bytes});
        }
        for (const Subscriber& one : subscribers) everybody.add(one);
    }

    Sender sender(const metadata::Subscription& subscription) const {
        return {topic.name, topic.id, subscription, {}, 0, signing_cert_url};
    }

    queue::Route route(const queue::SendEntry& entry, int64_t& steps) const {
        const queue::SendResult malformed{ErrorCode::invalid_argument, {}};
        if (has_unreadable_filter || !is_publishable(entry)) return {{}, malformed};
        const std::string_view stored = as_text(entry.content.first(entry.content.size() - entry.label_bytes));
        const std::string_view body = stored.substr(0, entry.body_bytes);
        const std::optional<wire::Publication> publication = wire::decode_publication(stored.substr(body.size()));
        if (!publication) return {{}, malformed};
        const size_t counted = body.size() + wire::counted_bytes(*publication);
        if (counted > topic.attributes.message_bytes_max) {
            return {{}, refused(ErrorCode::message_too_large, topic.attributes.message_bytes_max, counted)};
        }
        // A raw copy is never larger than this.
        if (stored.size() > limits::message_bytes_max) {
            return {{}, refused(ErrorCode::message_too_large, limits::message_bytes_max, stored.size())};
        }
        const bool has_all_steps = steps == filter_steps_max;
        Audience audience = has_filters ? matching(body, publication->attributes.user, steps) : everybody;
        if (steps < 0)
            return {{}, {has_all_steps ? ErrorCode::invalid_argument : ErrorCode::overloaded, {}, filter_steps_max}};
        const size_t attributes = publication->attributes.user.size();
        if (audience.has_raw && attributes > wire::message_attributes_max) {
            return {{}, refused(ErrorCode::invalid_argument, wire::message_attributes_max, attributes)};
        }
        if (const Subscriber* largest = audience.largest_envelope) {
            if (!is_utf8(body)) return {{}, malformed};
            const size_t bound = largest->empty_envelope_bytes + enveloped_bytes_bound(stored.size());
            const size_t bytes = bound > envelope_bytes_max ? copy_bytes(*largest, body, *publication) : bound;
            if (bytes > envelope_bytes_max)
                return {{}, refused(ErrorCode::message_too_large, envelope_bytes_max, bytes)};
        }
        return {std::move(audience.recipients)};
    }

    Audience matching(std::string_view body, const wire::AttributeList& attributes, int64_t& steps) const {
        const FilterInput message(body, attributes, steps);
        Audience audience;
        for (const Subscriber& one : subscribers) {
            if (one.filter.matches(message)) audience.add(one);
        }
        steps = message.steps_left();
        return audience;
    }

    // Returns the size of an enveloped copy without its label.
    size_t copy_bytes(const Subscriber& one, std::string_view body, const wire::Publication& publication) const {
        std::string content = envelope_of(sender(*one.subscription), {}, body, publication);
        wire::encode({{}, publication.attributes.system}, content);
        return content.size();
    }

    const metadata::QueueRecord topic;
    const std::string signing_cert_url;
    std::vector<Subscriber> subscribers;  // the open ones, by id
    Audience everybody;
    bool has_filters = false;
    bool has_unreadable_filter = false;
};

Router::Router(const metadata::QueueRecord& topic, std::string_view signing_cert_url)
    : impl_(std::make_unique<const Impl>(topic, signing_cert_url)) {}
Router::~Router() = default;

std::vector<queue::Route> Router::route(std::span<const queue::SendEntry> entries) const {
    std::vector<queue::Route> routes;
    routes.reserve(entries.size());
    int64_t steps = filter_steps_max;
    for (const queue::SendEntry& entry : entries) routes.push_back(impl_->route(entry, steps));
    return routes;
}

const metadata::QueueRecord& Router::topic() const { return impl_->topic; }

}  // namespace quern::topic
