// Fuzzes the subject and attributes of a published message. What is accepted is written again as the same bytes, and its
// envelope is JSON that SQS can carry, within the bound on which the router relies.
#include <algorithm>
#include <cstdlib>

#include "system/topic/envelope.h"
#include "system/topic/json_tree.h"
#include "system/wire/characters.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    using namespace quern;
    const std::string_view bytes = as_text({data, size});
    const std::optional<wire::Publication> publication = wire::decode_publication(bytes);
    if (publication && wire::encode_publication(*publication).value_or("refused") != bytes) std::abort();
    // Other bytes serve as a body.
    const std::string_view body = !publication && topic::is_utf8(bytes) ? bytes : std::string_view();
    const metadata::QueueName name{metadata::default_account, "~topic"};
    const metadata::Subscription subscription;
    const topic::Sender sender{name, QueueId{1}, subscription, {}};
    const std::string envelope = topic::envelope_of(sender, {}, body, publication.value_or(wire::Publication{}));
    if (envelope.size() > topic::envelope_of(sender, {}, {}, {}).size() + topic::enveloped_bytes_bound(size))
        std::abort();
    const Result<topic::JsonTree> tree = topic::JsonTree::parse(envelope);
    if (!tree || !wire::is_text(envelope)) std::abort();
    const auto is_body = [body](const topic::JsonNode* node) { return node->key == "Message" && node->text == body; };
    if (std::ranges::none_of(tree->root().children(), is_body)) std::abort();
    return 0;
}
