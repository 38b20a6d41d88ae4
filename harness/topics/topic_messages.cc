#include "harness/topics/topic_messages.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "harness/workload/sqs/encoding.h"
#include "harness/workload/sqs/reader.h"

namespace quern::harness {

namespace {

using Traits = const MessageTraits&;

bool has_colour(Traits traits, std::initializer_list<std::string_view> wanted) {
    return std::ranges::find_first_of(traits.colours, wanted) != traits.colours.end();
}

struct FilterCondition {
    std::string_view json;
    bool (*holds)(Traits);
};

constexpr std::array<std::string_view, 5> drawn_colours = {"red", "Red", "green", "grey", "blue"};
constexpr size_t colour_conditions = 7;  // the others are about the size
constexpr auto filter_conditions = std::to_array<FilterCondition>({
    {R"("red")", [](Traits t) { return has_colour(t, {"red"}); }},
    {R"({"prefix":"gre"})",
     [](Traits t) {
         return has_colour(t, {"green", "grey"});
     }},
    {R"({"suffix":"ed"})",
     [](Traits t) {
         return has_colour(t, {"red", "Red"});
     }},
    {R"({"equals-ignore-case":"BLUE"})", [](Traits t) { return has_colour(t, {"blue"}); }},
    {R"({"anything-but":["red","blue"]})",
     [](Traits t) {
         return has_colour(t, {"Red", "green", "grey"});
     }},
    {R"({"exists":true})", [](Traits t) { return !t.colours.empty(); }},
    {R"({"exists":false})", [](Traits t) { return t.colours.empty(); }},
    {"3", [](Traits t) { return t.size == 3; }},
    {R"({"numeric":[">=",2,"<",5]})", [](Traits t) { return t.size && *t.size >= 2 && *t.size < 5; }},
    {R"({"numeric":[">",1.5]})", [](Traits t) { return t.size && *t.size >= 2; }},
    {R"({"anything-but":4})", [](Traits t) { return t.size && *t.size != 4; }},
    {R"({"exists":false})", [](Traits t) { return !t.size; }},
});

MessageTraits draw_traits(Prng& random) {
    MessageTraits traits;
    const uint64_t count = random.chance(1, 5) ? 2 * random.below(2) : 1;
    while (traits.colours.size() < count)
        traits.colours.emplace_back(drawn_colours.at(random.below(drawn_colours.size())));
    if (random.chance(4, 5)) traits.size = static_cast<int64_t>(random.below(6));
    return traits;
}

std::string colours_as_array(Traits traits) { return fmt::format(R"(["{}"])", fmt::join(traits.colours, R"(",")")); }

void draw_attributes(TopicMessage& message, Prng& random) {
    MessageTraits& traits = message.in_attributes = draw_traits(random);
    wire::AttributeList& all = message.publication.attributes.user;  // sorted by name
    if (random.chance(1, 8)) all.push_back({"blob", "Binary", std::string("\0\xff\"", 3)});
    if (traits.colours.size() == 1) all.push_back({"colour", "String", traits.colours.front()});
    if (traits.colours.size() > 1) all.push_back({"colour", "String.Array", colours_as_array(traits)});
    if (random.chance(1, 16)) {
        for (size_t i = 0; i < wire::message_attributes_max; ++i)
            all.push_back({fmt::format("pad{}", i), "String", "x"});
    }
    if (traits.size) all.push_back({"size", "Number", std::to_string(*traits.size)});
    traits.is_visible = !std::ranges::all_of(all, &wire::MessageAttribute::is_binary);
    if (!traits.is_visible) all.clear();  // SNS does not say whether a binary attribute counts as present
}

// An envelope has to escape parts of each body.
void draw_body(TopicMessage& message, uint64_t number, Prng& random) {
    const std::string padding(random.below(random.chance(1, 10) ? 3000 : 20), 'x');
    if (random.chance(1, 6)) {
        message.body = fmt::format("\"{}\"\\\n<\u00e9&{}", number, padding);
        return;
    }
    MessageTraits& traits = message.in_body = draw_traits(random);
    traits.is_visible = true;
    message.body = fmt::format(R"({{"number":{},"box":{{"pad":"{}")", number, padding);
    message.body += traits.size ? fmt::format(R"(,"size":{}}})", *traits.size) : "}";
    if (traits.colours.size() == 1) message.body += fmt::format(R"(,"colour":"{}")", traits.colours.front());
    if (traits.colours.size() > 1) message.body += R"(,"colour":)" + colours_as_array(traits);
    message.body += '}';
}

TopicFilter::Key draw_filter_key(size_t first, size_t last, Prng& random) {
    TopicFilter::Key key{random.between(first, last)};
    if (const size_t second = random.between(first, last); second != key.front()) key.push_back(second);
    return key;
}

std::string branch_text(const TopicFilter::Branch& branch, metadata::FilterScope scope) {
    std::vector<std::string> keys;
    for (const TopicFilter::Key& key : branch) {
        std::vector<std::string_view> values;
        for (const size_t condition : key) values.push_back(filter_conditions.at(condition).json);
        const bool is_size = key.front() >= colour_conditions;
        keys.push_back(fmt::format(R"("{}":[{}])", is_size ? "size" : "colour", fmt::join(values, ",")));
        if (is_size && scope == metadata::FilterScope::body) keys.back() = fmt::format(R"("box":{{{}}})", keys.back());
    }
    return fmt::format("{{{}}}", fmt::join(keys, ","));
}

void read_envelope(const aws::Reader& envelope, const CopySource& source) {
    const TopicMessage& message = source.message;
    envelope.expect_text("Type", "Notification");
    envelope.expect(aws::to_message_id(envelope.text("MessageId"), source.cluster) == source.id,
                    "MessageId is not the publisher's");
    const std::string_view arn = envelope.text("TopicArn");
    envelope.expect(arn.starts_with("arn:aws:sns:") &&
                        arn.ends_with(fmt::format(":{}:{}", metadata::default_account, source.topic)),
                    "TopicArn names another topic");
    envelope.expect_text("Subject", message.publication.subject);
    envelope.expect_text("Message", message.body);
    envelope.expect(envelope.text("Timestamp").ends_with('Z'), "Timestamp is not in UTC");
    envelope.expect(envelope.text("UnsubscribeURL").find(arn) != std::string_view::npos,
                    "UnsubscribeURL names another topic");
    if (metadata::is_fifo_name(source.topic)) {
        envelope.expect_text("SequenceNumber", fmt::format("1{:019}", source.id.seq.value));
    } else {
        envelope.expect_text("SignatureVersion", "1");
        envelope.expect_text("Signature", aws::to_base64("unsigned"));
        envelope.expect_text("SigningCertURL", "https://quern.invalid/unsigned.pem");
    }
    const wire::AttributeList& attributes = message.publication.attributes.user;
    if (attributes.empty()) return;
    const aws::Reader all = envelope.member("MessageAttributes");
    for (const wire::MessageAttribute& attribute : attributes) {
        const aws::Reader one = all.member(attribute.name);
        one.expect_text("Type", attribute.type);
        one.expect_text("Value", attribute.is_binary() ? aws::to_base64(attribute.value) : attribute.value);
    }
}

}  // namespace

TopicMessage draw_topic_message(uint64_t number, bool fifo, const TopicMessage* earlier, Prng& random) {
    TopicMessage message;
    draw_attributes(message, random);
    draw_body(message, number, random);
    if (fifo || random.chance(1, 4)) message.group = fmt::format("group{}", random.below(3));
    if (fifo && random.chance(1, 2)) message.deduplication = fmt::format("id{}", number);
    const bool repeats = fifo && earlier != nullptr && random.chance(1, 6);
    if (repeats) message.deduplication = earlier->deduplication;
    if (repeats && message.deduplication.empty()) {
        message.body = earlier->body;
        message.in_body = earlier->in_body;
    }
    if (repeats || random.chance(1, 3)) message.publication.subject = fmt::format("Message \"{}\"", number);
    return message;
}

bool TopicFilter::matches(const TopicMessage& message) const {
    const MessageTraits& traits = scope == metadata::FilterScope::body ? message.in_body : message.in_attributes;
    const auto key_matches = [&traits](const Key& key) {
        return std::ranges::any_of(key, [&traits](size_t one) { return filter_conditions.at(one).holds(traits); });
    };
    const auto branch_matches = [&](const Branch& branch) { return std::ranges::all_of(branch, key_matches); };
    return branches.empty() || (traits.is_visible && std::ranges::any_of(branches, branch_matches));
}

TopicFilter draw_topic_filter(Prng& random) {
    TopicFilter filter;
    if (random.chance(1, 2)) filter.scope = metadata::FilterScope::body;
    const TopicFilter::Key colour = draw_filter_key(0, colour_conditions - 1, random);
    const TopicFilter::Key size = draw_filter_key(colour_conditions, filter_conditions.size() - 1, random);
    const uint64_t shape = random.below(4);
    filter.branches.emplace_back().push_back(shape == 0 ? size : colour);
    if (shape == 1) filter.branches.back().push_back(size);
    if (shape == 2) filter.branches.emplace_back().push_back(size);
    filter.text = branch_text(filter.branches.front(), filter.scope);
    if (filter.branches.size() > 1)
        filter.text = fmt::format(R"({{"$or":[{},{}]}})", filter.text, branch_text(filter.branches[1], filter.scope));
    return filter;
}

std::string flaw_of_copy(const wire::ReceivedMessage& copy, const CopySource& source) {
    const TopicMessage& message = source.message;
    std::string deduplication;
    if (source.in_fifo_queue)
        deduplication = message.deduplication.empty() ? aws::sha256_hex(message.body) : message.deduplication;
    const bool keeps_group = source.in_fifo_queue || !metadata::is_fifo_name(source.topic);
    if (copy.label() != queue::Label{keeps_group ? message.group : "", deduplication})
        return "its group, deduplication id or other metadata is wrong";
    const wire::MessageAttributes attributes = source.raw ? message.publication.attributes : wire::MessageAttributes{};
    if (wire::decode_message_attributes(copy.attributes()) != attributes) return "its attributes are wrong";
    if (source.raw) return copy.body() == message.body ? "" : "its body is not the published one";
    const std::optional<aws::Node> root = aws::from_json(copy.body());
    if (!root) return "its envelope is not JSON";
    std::string flaw;
    const aws::Reader envelope(*root, true, flaw);
    read_envelope(envelope, source);
    envelope.expect_nothing_else();
    return flaw.empty() ? "" : "in its envelope " + flaw;
}

}  // namespace quern::harness
