#include "system/console/topic_sample.h"

#include "system/json/topics.h"
#include "system/topic/filter.h"
#include "system/wire/publication.h"

namespace quern::console {

namespace {

topic::Filter::Verdict verdict_on_sample(const metadata::Subscription& subscription, const topic::FilterInput& sample) {
    if (subscription.closed_at) return {false, {"It is closing, so it gets no new messages."}};
    const Result<topic::Filter> filter = topic::Filter::parse(subscription.filter, subscription.filter_scope);
    if (!filter) return {false, {"This version cannot read its filter: " + filter.error().detail}};
    if (filter->matches_everything()) return {true, {"It has no filter, so it gets every message."}};
    return filter->explain(sample);
}

}  // namespace

Result<TopicSample> make_topic_sample(std::string body, wire::AttributeList attributes) {
    wire::Publication publication;
    publication.attributes.user = std::move(attributes);
    const Result<std::string> encoded = wire::encode_publication(std::move(publication));
    if (!encoded) return fail(encoded.error());
    return TopicSample{std::move(body), wire::decode_publication(*encoded).value().attributes.user};
}

json::Json match_topic_sample(const metadata::QueueRecord& topic, const TopicSample& sample) {
    const topic::FilterInput input(sample.body, sample.attributes);
    json::Json list = json::Json::array();
    for (const metadata::Subscription& subscription : topic.policies->subscriptions) {
        const topic::Filter::Verdict verdict = verdict_on_sample(subscription, input);
        list.push_back({{"id", subscription.id.value},
                        {"queue", json::subscribed_queue(topic.name, subscription)},
                        {"matches", verdict.matches},
                        {"reasons", verdict.reasons}});
    }
    return {{"subscriptions", std::move(list)}};
}

}  // namespace quern::console
