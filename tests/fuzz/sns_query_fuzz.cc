// Fuzzes the parameters of all actions of SNS. The input is the form. Whatever it is, the response is text, and the
// cluster is asked only about topics, in requests that it can decode.
#include "system/metadata/validate.h"
#include "system/sns/api.h"
#include "system/wire/publication.h"
#include "tests/fuzz/sqs_exchange.h"

namespace {

// Plays a cluster that has one topic, with one subscription.
quern::wire::Response answer_about_topic(const quern::wire::Request& request) {
    using namespace quern;
    if (!request.is_topic) std::abort();
    wire::Response response = fuzz::answer_to(request);
    metadata::QueueRecord record;
    record.name = {"000000000000", "~t"};
    record.attributes = metadata::default_topic_attributes();
    record.policies = metadata::QueuePolicies{
        .subscriptions = {{.id = SubscriptionId(1), .serial = CatalogueVersion(1), .queue = {"000000000000", "q"}}}};
    if (auto* page = std::get_if<wire::ListQueuesResponse>(&response.body)) page->names = {"~t"};
    if (auto* status = std::get_if<wire::QueueStatusResponse>(&response.body)) status->record = record;
    if (const auto* publish = std::get_if<wire::SendRequest>(&request.operation)) {
        for (const queue::SendEntry& entry : publish->entries) {
            const ByteSpan stored = entry.content.first(entry.content.size() - entry.label_bytes);
            if (!wire::decode_publication(as_text(stored.subspan(entry.body_bytes)))) std::abort();
        }
    }
    return response;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    quern::http::Request request;
    request.path = "/";
    request.body = quern::as_text({data, size});
    quern::fuzz::exchange_all(request, &quern::sns::api, answer_about_topic);
    return 0;
}
