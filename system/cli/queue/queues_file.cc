#include "system/cli/queue/queues_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "system/base/telemetry/log.h"
#include "system/cli/queue/attribute_errors.h"
#include "system/cli/queue/attribute_options.h"
#include "system/cli/suggestion.h"
#include "system/cli/typed_options.h"
#include "system/client/topics.h"
#include "system/metadata/problems.h"
#include "system/metadata/topics.h"
#include "system/metadata/validate.h"
#include "system/os/text_file.h"
#include "system/os/toml.h"
#include "system/topic/filter.h"

namespace quern::cli {

namespace {

Failure wrong_declaration(std::string text) { return fail(ErrorCode::invalid_argument, std::move(text)); }

Failure wrong_line(const std::string& file, const toml::node& at, std::string_view text) {
    return fail(
        Error(ErrorCode::invalid_argument, fmt::format("{}:{}: {}", file, at.source().begin.line, text)).with_advice());
}

std::string key_of_option(std::string name) {
    std::ranges::replace(name, '-', '_');
    return name;
}

Result<std::string> scalar_text(const toml::node& value) {
    if (const auto* text = value.as_string()) return text->get();
    if (const auto* number = value.as_integer()) return std::to_string(number->get());
    if (const auto* flag = value.as_boolean()) return std::string(flag->get() ? "true" : "false");
    return wrong_declaration("must be a quoted string, a whole number, true or false");
}

// Sets attributes through the options of `quern queue create` or `quern topic create`, so that a file takes the
// same names and values.
class OptionTable {
public:
    explicit OptionTable(bool of_topics) : of_topics_(of_topics) {
        of_topics ? values_.add_for_topic(&app_) : values_.add_to(&app_);
        accept_typed_values(app_);
        for (CLI::Option* option : app_.get_options()) {
            if (option->get_expected_min() == 0) continue;
            for (const std::string& name : option->get_lnames()) options_[key_of_option(name)] = option;
        }
    }
    void reset() { values_ = {}; }
    wire::SetAttributesRequest given() const { return values_.given(); }
    std::string main_name(const std::string& key) const {
        const auto found = options_.find(key);
        return found == options_.end() ? key : key_of_option(main_option(*found->second).get_lnames().front());
    }

    Result<void> set(const std::string& key, const toml::node& value) {
        const auto found = options_.find(key);
        if (found == options_.end()) return wrong_declaration(unknown(key));
        CLI::Option& option = *found->second;
        option.clear();
        Result<void> added;
        if (const toml::array* list = value.as_array(); list != nullptr && option.get_delimiter() != '\0') {
            for (const toml::node& item : *list) added = added ? add(option, item) : added;
        } else {
            added = add(option, value);
        }
        if (!added) return added;
        if (option.count() == 0) return wrong_declaration("must not be empty");
        try {
            option.run_callback();
        } catch (const CLI::Error& error) {
            return wrong_declaration(without_name(printable(error.what(), 400), option.get_name() + ": "));
        }
        Result<void> valid = metadata::validate_attributes(given().attributes);
        if (valid) return valid;
        Error error = in_typed_units(valid.error());
        error.detail = without_name(error.detail, main_option(option).get_name() + " ");
        return fail(std::move(error));
    }

private:
    static const CLI::Option& main_option(const CLI::Option& option) {
        return option.get_description() == alias_description ? **option.get_excludes().begin() : option;
    }
    static Result<void> add(CLI::Option& option, const toml::node& value) {
        const Result<std::string> text = scalar_text(value);
        if (!text) return fail(text.error());
        if (text->empty()) return wrong_declaration("must not be empty");
        option.add_result(*text);
        return {};
    }
    static std::string without_name(const std::string& text, const std::string& name) {
        return text.starts_with(name) ? text.substr(name.size()) : text;
    }
    std::string unknown(const std::string& key) const {
        if (to_lower_ascii(key).starts_with("fifo"))
            return fmt::format("unknown key; {}", of_topics_ ? fifo_topic_advice : fifo_advice);
        std::vector<std::string> keys{"name", "tags", "policy"};
        std::string listed = "name, tags, policy";
        if (of_topics_) listed += ", " + keys.emplace_back("subscriptions");
        for (const auto& known : options_) {
            keys.push_back(known.first);
            if (main_name(known.first) == known.first) listed += ", " + known.first;
        }
        const std::string meant = likely_meant(key, keys);
        return meant.empty() ? "unknown key; the keys are " + listed : "unknown key; did you mean " + meant + "?";
    }

    bool of_topics_;
    AttributeOptions values_;
    CLI::App app_;
    std::map<std::string, CLI::Option*> options_;
};

Result<void> declare_tags(const toml::node& value, DeclaredQueue& queue) {
    const toml::table* tags = value.as_table();
    if (tags == nullptr) return wrong_declaration("must be a table such as { team = \"billing\" }");
    for (const auto& [key, tag] : *tags) {
        const Result<std::string> text = scalar_text(tag);
        if (!text) {
            const char* hint = tag.is_table() ? ", and a key with a dot needs quotes" : "";
            return wrong_declaration(fmt::format("the tag {} {}{}", printable(key.str()), text.error().detail, hint));
        }
        queue.tags.emplace(key.str(), *text);
    }
    if (!metadata::tagged_alert_after_ms(queue.tags))
        return wrong_declaration("the tag alert-after must be a time such as 90s, 30m, 2h or 1d, or never");
    return metadata::validate_tags(queue.tags);
}

// Handles the last of the queue's keys.
Result<void> declare_key(const toml::node& value, OptionTable& options, DeclaredQueue& queue) {
    DeclaredQueue::Key& key = queue.keys.back();
    if (queue.key(key.name) != &key) return wrong_declaration("is given twice");
    const auto first = std::ranges::find(queue.keys, key.main_name, &DeclaredQueue::Key::main_name);
    if (&*first != &key) return wrong_declaration("is given twice, also as " + first->name);
    if (key.name == "name" || (queue.is_topic && key.name == "subscriptions")) return {};
    if (key.name == "tags") return declare_tags(value, queue);
    if (key.name == "policy") {
        queue.policy = value.value_exact<std::string>();
        key.mask = metadata::policy_bit;
        return queue.policy ? Result<void>() : wrong_declaration("must be a string that holds the policy's JSON");
    }
    if (Result<void> set = options.set(key.name, value); !set) return set;
    const uint32_t before = queue.given.mask;
    queue.given = options.given();
    if (queue.is_topic) {
        queue.given.attributes =
            metadata::merge_attributes(metadata::default_topic_attributes(), queue.given.attributes, queue.given.mask);
    }
    key.mask = queue.given.mask & ~before;
    if (Result<void> valid = metadata::validate_policies(*queue.given.policies); !valid) return valid;
    // The other of the two keys for dead letters may still follow, and so may the maximum of partitions.
    QueueAttributes attributes = queue.given.attributes;
    metadata::QueuePolicies policies = *queue.given.policies;
    attributes.receives_max = 0;
    policies.dead_letter_queue.clear();
    policies.min_partitions = 1;
    return metadata::validate_kind(metadata::resolve_queue_name(queue.request_name(), {}).name, attributes, policies)
        .map_error(in_typed_units);
}

Result<DeclaredQueue> declare_queue(const toml::node& item, const QueuesFile& file, OptionTable& options,
                                    bool is_topic) {
    const char* kind = is_topic ? "topic" : "queue";
    const toml::table* table = item.as_table();
    if (table == nullptr) return wrong_line(file.name, item, fmt::format("each {0} must be a [[{0}s]] table", kind));
    const std::optional<std::string> name = (*table)["name"].value_exact<std::string>();
    if (!name) return wrong_line(file.name, item, fmt::format("this {} needs a name, such as name = \"jobs\"", kind));
    DeclaredQueue queue;
    queue.name = *name;
    queue.is_topic = is_topic;
    if (is_topic) queue.given.attributes = metadata::default_topic_attributes();
    queue.line = table->get("name")->source().begin.line;
    const metadata::QueueName full = metadata::resolve_queue_name(*name, {});
    const std::string& own = full.has_region() ? full.name : *name;
    const Result<void> valid =
        is_topic ? metadata::validate_topic_name(metadata::topic_mark + own) : metadata::validate_queue_name(own);
    if (!valid) return fail(file.locate(queue, "name", valid.error()));

    std::vector<std::pair<std::string, const toml::node*>> entries;
    for (const auto& [key, value] : *table) entries.emplace_back(key_of_option(std::string(key.str())), &value);
    std::ranges::stable_sort(entries, {}, [](const auto& entry) { return entry.second->source().begin.line; });
    options.reset();
    for (const auto& [key, value] : entries) {
        queue.keys.push_back({key, value->source().begin.line, 0, options.main_name(key)});
        if (Result<void> done = declare_key(*value, options, queue); !done)
            return fail(file.locate(queue, key, std::move(done.error())));
    }
    const bool has_target = !queue.given.policies->dead_letter_queue.empty();
    if (has_target == (queue.given.attributes.receives_max > 0)) return queue;
    const char* lack = has_target ? "needs max_receives of 1 or more" : "needs dead_letter_queue";
    return fail(
        file.locate(queue, has_target ? "dead_letter_queue" : "max_receives", {ErrorCode::invalid_attribute, lack}));
}

Result<void> declare_subscription_key(const std::string& key, const toml::node& value, DeclaredSubscription& declared) {
    using Change = metadata::ChangeSubscription;
    metadata::Subscription& given = declared.given;
    const Result<std::string> text = scalar_text(value);
    if (key == "queue") return {};
    if (key == "filter") {
        if (!value.is_string())
            return wrong_declaration(R"(must be a string that holds JSON, such as '{"event": ["paid"]}')");
        given.filter = trim_blanks(*text);
        declared.mask |= Change::filter_bit | Change::filter_scope_bit;  // a filter is written for one scope
    } else if (key == "filter_scope") {
        const std::string word = folded_word(text.value_or(""));
        if (word == "body" || word == "messagebody") {
            given.filter_scope = metadata::FilterScope::body;
        } else if (word != "attributes" && word != "messageattributes") {
            return wrong_declaration(R"(must be "attributes" or "body")");
        }
    } else if (key == "raw") {
        const Result<bool> raw = parse_switch(text.value_or(""));
        if (!raw) return wrong_declaration("must be true or false");
        given.raw = *raw;
        declared.mask |= Change::raw_bit;
    } else if (key == "dead_letter_queue") {
        if (!value.is_string()) return wrong_declaration(R"(must be a queue's name, or "" for none)");
        given.dead_letter_queue = *text;
        declared.mask |= Change::dead_letter_queue_bit;
    } else {
        const std::string meant = likely_meant(key, {"queue", "raw", "filter", "filter_scope", "dead_letter_queue"});
        return wrong_declaration(meant.empty()
                                     ? "unknown key; the keys are queue, raw, filter, filter_scope, dead_letter_queue"
                                     : "unknown key; did you mean " + meant + "?");
    }
    return {};
}

// Checks that the subscription's queues fit each other and the topic.
Result<void> check_subscription(const DeclaredTopic& topic, metadata::Subscription subscription) {
    const metadata::QueueName name = metadata::resolve_queue_name(topic.request_name(), metadata::default_account);
    if (subscription.queue.account.empty()) subscription.queue.account = name.account;
    return metadata::validate_subscription(name, subscription);
}

Result<DeclaredSubscription> declare_subscription(const toml::node& item, const QueuesFile& file,
                                                  const DeclaredTopic& owner) {
    const toml::table* table = item.as_table();
    const std::optional<std::string> queue =
        table != nullptr ? (*table)["queue"].value_exact<std::string>() : std::nullopt;
    if (!queue) return wrong_line(file.name, item, "each subscription needs a queue, such as queue = \"billing\"");
    DeclaredSubscription declared{*queue, table->get("queue")->source().begin.line, client::subscription_of(*queue)};
    std::map<std::string, uint32_t> lines;
    const auto wrong_key = [&](const std::string& key, Error error) {
        declared.line = lines.at(key);
        error.detail.insert(0, printable(key) + ": ");
        return fail(file.locate(owner, declared, std::move(error)));
    };
    for (const auto& [typed, value] : *table) {
        const std::string key = key_of_option(std::string(typed.str()));
        const bool is_first = lines.emplace(key, value.source().begin.line).second;
        if (!is_first) return wrong_key(key, {ErrorCode::invalid_argument, "is given twice"});
        if (Result<void> done = declare_subscription_key(key, value, declared); !done)
            return wrong_key(key, done.error());
    }
    if (lines.contains("filter_scope") && !lines.contains("filter"))
        return wrong_key("filter_scope", {ErrorCode::invalid_argument, "needs filter"});
    const Result<topic::Filter> filter = topic::Filter::parse(declared.given.filter, declared.given.filter_scope);
    if (!filter) return wrong_key("filter", filter.error());
    if (filter->matches_everything()) declared.given.filter.clear();  // as the cluster stores it
    if (Result<void> valid = check_subscription(owner, declared.given); !valid)
        return fail(file.locate(owner, declared, std::move(valid.error())));
    return declared;
}

Result<DeclaredTopic> declare_topic(const toml::node& item, const QueuesFile& file, OptionTable& options) {
    Result<DeclaredQueue> common = declare_queue(item, file, options, true);
    if (!common) return fail(std::move(common.error()));
    DeclaredTopic topic{std::move(*common), {}};
    const toml::node* value = item.as_table()->get("subscriptions");
    if (value == nullptr) return topic;
    const auto wrong_list = [&](std::string text) {
        return fail(file.locate(topic, "subscriptions", {ErrorCode::invalid_argument, std::move(text)}));
    };
    const toml::array* list = value->as_array();
    if (list == nullptr) return wrong_list("begin each subscription with [[topics.subscriptions]]");
    if (list->size() > limits::subscriptions_max)
        return wrong_list(fmt::format("a topic has at most {}", limits::subscriptions_max));
    for (const toml::node& one : *list) {
        Result<DeclaredSubscription> subscription = declare_subscription(one, file, topic);
        if (!subscription) return fail(std::move(subscription.error()));
        if (std::ranges::count(topic.subscriptions, subscription->queue, &DeclaredSubscription::queue) > 0)
            return fail(file.locate(topic, *subscription, {ErrorCode::invalid_argument, "is declared twice"}));
        topic.subscriptions.push_back(std::move(*subscription));
    }
    return topic;
}

// Fills `all` from `list`, which may be null.
template <typename Declared, typename Declare>
Result<void> declare_all(const toml::array* list, const QueuesFile& file, std::vector<Declared>& all, Declare declare) {
    std::set<std::string> names;
    for (size_t i = 0; list != nullptr && i < list->size(); ++i) {
        Result<Declared> one = declare((*list)[i]);
        if (!one) return fail(std::move(one.error()));
        if (!names.insert(one->name).second)
            return fail(file.locate(*one, "name", {ErrorCode::invalid_argument, "is declared twice"}));
        all.push_back(std::move(*one));
    }
    return {};
}

// The usual advice on these codes is about options.
Error without_advice_on_options(Error error) {
    error.advises =
        error.advises || error.code == ErrorCode::invalid_argument || error.code == ErrorCode::invalid_attribute;
    return error;
}

// For a text that is not TOML: true if it has one of the sections of ElasticMQ's HOCON.
bool is_of_elasticmq(std::string_view text) {
    constexpr std::array<std::string_view, 5> marks{"include classpath", "node-address", "rest-sqs", "queues {",
                                                    "queues{"};
    return std::ranges::any_of(marks, [text](std::string_view mark) { return text.find(mark) != text.npos; });
}

Error not_a_queue_file(const std::string& name) {
    return Error(ErrorCode::invalid_argument,
                 name +
                     " is a configuration of ElasticMQ, but a queue file is TOML. Write each queue as [[queues]], "
                     "followed by name = \"...\"; defaultVisibilityTimeout becomes visibility, receiveMessageWait "
                     "becomes receive_wait, and deadLettersQueue becomes dead_letter_queue and max_receives")
        .with_advice();
}

}  // namespace

std::string DeclaredQueue::request_name() const { return is_topic ? client::marked_topic(name) : name; }

const DeclaredQueue::Key* DeclaredQueue::key(std::string_view wanted) const {
    auto found = std::ranges::find(keys, wanted, &Key::name);
    if (found == keys.end()) found = std::ranges::find(keys, wanted, &Key::main_name);
    return found == keys.end() ? nullptr : &*found;
}

Error QueuesFile::locate(const DeclaredQueue& queue, std::string_view key, Error error) const {
    const DeclaredQueue::Key* given = queue.key(key);
    if (queue.is_topic) error = client::topic_error(queue.request_name(), std::move(error));
    error.detail = fmt::format("{}:{}: {} {}: {}{}{}", name, given != nullptr ? given->line : queue.line,
                               queue.is_topic ? "topic" : "queue", printable(queue.name),
                               printable(given != nullptr ? given->name : key), key.empty() ? "" : ": ", error.detail);
    return without_advice_on_options(std::move(error));
}

Error QueuesFile::locate(const DeclaredTopic& topic, const DeclaredSubscription& subscription, Error error) const {
    error = client::topic_error(topic.request_name(), std::move(error));
    error.detail = fmt::format("{}:{}: topic {}: subscription of {}: {}", name, subscription.line,
                               printable(topic.name), printable(subscription.queue), error.detail);
    return without_advice_on_options(std::move(error));
}

Result<QueuesFile> parse_queues_file(std::string_view text, const std::string& name) {
    const Result<toml::table> table = os::parse_toml(text, name);
    if (!table) return fail(is_of_elasticmq(text) ? not_a_queue_file(name) : table.error());
    constexpr std::string_view form =
        "begin each queue with [[queues]] and each topic with [[topics]], followed by name = \"...\"";
    for (const auto& [key, value] : *table) {
        if (key.str() == "subscriptions")
            return wrong_line(name, value, "subscriptions: put each below its topic, as [[topics.subscriptions]]");
        if (key.str() != "queues" && key.str() != "topics")
            return wrong_line(name, value, fmt::format("{}: unknown key; {}", printable(key.str()), form));
        if (!value.is_array()) return wrong_line(name, value, fmt::format("{}: {}", key.str(), form));
    }
    if (table->empty())
        return fail(Error(ErrorCode::invalid_argument, fmt::format("{} has no queues; {}", name, form)).with_advice());
    QueuesFile file{name, {}};
    OptionTable of_queues(false);
    OptionTable of_topics(true);
    const auto queue_of = [&](const toml::node& item) { return declare_queue(item, file, of_queues, false); };
    const auto topic_of = [&](const toml::node& item) { return declare_topic(item, file, of_topics); };
    Result<void> done = declare_all((*table)["queues"].as_array(), file, file.queues, queue_of);
    if (done) done = declare_all((*table)["topics"].as_array(), file, file.topics, topic_of);
    if (!done) return fail(std::move(done.error()));
    return file;
}

Result<QueuesFile> read_queues_file(const std::string& path) {
    const bool is_input = path == "-";
    const Result<std::string> text =
        is_input ? os::read_text_input(os::toml_bytes_max) : os::read_text_file(path, os::toml_bytes_max);
    if (!text) return fail(text.error());
    return parse_queues_file(*text, is_input ? "stdin" : path);
}

}  // namespace quern::cli
