#include "system/cli/queue/attribute_options.h"

#include "system/cli/queue/attribute_errors.h"
#include "system/cli/typed_options.h"
#include "system/metadata/late_deletes.h"
#include "system/metadata/validate.h"

namespace quern::cli {

namespace {

int64_t choice(const std::string& given, std::string_view second) {
    return given.empty() ? -1 : given == second ? 1 : 0;
}

// Returns names for CLI11, with `shown` in both spellings: "--max-bytes,--queue-bytes-max,--queue_bytes_max".
std::string with_shown_name(const std::string& option, const std::string& shown) {
    std::string dashed = "--" + shown;
    std::ranges::replace(dashed, '_', '-');
    return (option.empty() || option == dashed ? "" : option + ",") + dashed + ",--" + shown;
}

// Makes `alias` a hidden option that reads another form of the value of `option`.
CLI::Option* stands_for(CLI::Option* alias, CLI::Option* option) {
    alias->excludes(option);
    option->remove_excludes(alias);  // or --help would show it
    return alias;
}

// Adds a duration, and an alias such as --delay_ms in which a number alone means milliseconds.
CLI::Option* add_timing(CLI::App* command, const std::string& name, int64_t& milliseconds,
                        const std::string& description) {
    const std::string shown = folded_word(name.substr(2));
    CLI::Option* option =
        add_duration(command, "--" + shown == name ? name : with_shown_name(name, shown), milliseconds, description);
    takes_duration(
        stands_for(command->add_option(with_shown_name("", shown + "_ms"), milliseconds, alias_description), option),
        1);
    return option;
}

std::string none_as_zero(const std::string& text) { return folded_word(text) == "none" ? "0" : text; }

// The cluster checks the upper limit.
CLI::Option* takes_count_from(CLI::Option* option, uint64_t least) {
    return rewrite_option(option->type_name(count_range(least, INT64_MAX)), [least](const std::string& text) {
        return plain_digits(parse_count(text, least, INT64_MAX));
    });
}

Result<std::string> paused_bits(const std::string& text) {
    constexpr std::pair<std::string_view, int> words[] = {{"none", 0},
                                                          {"sends", sends_paused},
                                                          {"receives", receives_paused},
                                                          {"both", sends_paused | receives_paused},
                                                          {"sends and receives", sends_paused | receives_paused}};
    for (const auto& [word, bits] : words) {
        if (folded_word(text) == word || text == std::to_string(bits)) return std::to_string(bits);
    }
    return fail(ErrorCode::invalid_argument, "must be none, sends, receives or both");
}

Result<std::string> scope_of_switch(const std::string& text) {
    const Result<bool> on = parse_switch(text);
    if (!on) return fail(on.error());
    return std::string(*on ? "group" : "queue");
}

}  // namespace

void AttributeOptions::add_to(CLI::App* command) {
    add_bytes(command, with_shown_name("--max-message-bytes", "message_bytes_max"), message_bytes,
              "maximum message size, default 1MiB")
        ->type_name(attribute_range("message_bytes_max"));
    takes_count_from(command->add_option(with_shown_name("--max-messages", "queue_messages_max"), queue_messages,
                                         "maximum messages in the queue; 0: unlimited"),
                     0)
        ->transform(none_as_zero);
    add_bytes(command, with_shown_name("--max-bytes", "queue_bytes_max"), queue_bytes,
              "maximum bytes in the queue; 0: unlimited")
        ->transform(none_as_zero);
    command->add_option("--overflow", overflow, "when the queue is full: reject sends, or drop the oldest message")
        ->check(CLI::IsMember({"reject", "drop_oldest"}));
    takes_count_from(command->add_option(with_shown_name("--max-leased", "leased_messages_max"), leased_messages,
                                         "maximum messages leased at once, default 120000"),
                     1)
        ->type_name(attribute_range("leased_messages_max"));
    command
        ->add_option("--partitions", partitions,
                     "maximum partitions under load, default 1; order is kept only within each")
        ->check(CLI::Range(size_t{1}, limits::parts_max));
    command
        ->add_option(with_shown_name("--min-partitions", "min_partitions"), min_partitions,
                     "partitions to create now and keep while idle, default 1; at most --partitions")
        ->check(CLI::Range(size_t{1}, limits::parts_max));
    add_timing(command, "--visibility", visibility_ms, "lease length (visibility timeout), default 30s")
        ->type_name(attribute_range("visibility_ms"));
    add_timing(command, "--delay", delay_ms, "delay before a message can be received, default 0s");
    add_timing(command, "--retention", retention_ms, "how long a message is kept, default 4d")
        ->type_name(attribute_range("retention_ms"));
    add_timing(command, "--receive-wait", receive_wait_ms, "default long-poll time of a receive, default 0s")
        ->type_name(attribute_range("receive_wait_ms"));
    command
        ->add_option(with_shown_name("--content-deduplication", "content_deduplication"), content_deduplication,
                     "FIFO: use the body's hash when a message has no deduplication id")
        ->check(CLI::IsMember({"on", "off"}));
    CLI::Option* scope = command
                             ->add_option("--deduplication-scope", deduplication_scope,
                                          "FIFO: scope of deduplication ids, default queue")
                             ->check(CLI::IsMember({"queue", "group"}));
    rewrite_option(stands_for(command->add_option(with_shown_name("", "group_deduplication"), deduplication_scope,
                                                  alias_description),
                              scope),
                   scope_of_switch);
    command
        ->add_option(with_shown_name("--priorities", "priority_levels"), priority_levels,
                     "number of priority levels, default 1; not for FIFO")
        ->check(CLI::Range(1, int{limits::priority_levels_max}));
    command->add_option(with_shown_name("--dead-letter-queue", "dead_letter_queue"), dead_letter_queue,
                        "where a message goes after --max-receives");
    command
        ->add_option(with_shown_name("--max-receives", "receives_max"), receives_max,
                     "receives before a message is dead-lettered; 0: unlimited, no dead-letter queue")
        ->check(CLI::Range(0, 1000));
    takes_list(command->add_option(with_shown_name("--allow-sources", "allowed_sources"), sources,
                                   "queues that may use it as their dead-letter queue: all, none, or up to 10 names"))
        ->allow_extra_args(false)
        ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
    command
        ->add_option(with_shown_name("--late-deletes", "late_deletes"), late_deletes,
                     "whether an old receipt deletes a redelivered message, default as the cluster; not for FIFO")
        ->transform(
            [](const std::string& text) { return text.ends_with("(the cluster's default)") ? "default" : text; })
        ->check(CLI::IsMember({"accept", "ignore", "default"}));
    rewrite_option(
        command->add_option("--paused", paused, "what is paused, default none; see also `quern queue pause`"),
        paused_bits)
        ->type_name("none|sends|receives|both");
    command->add_flag("--no-policy", no_policy, "remove the queue's policy");
}

void AttributeOptions::add_for_topic(CLI::App* command) {
    add_bytes(command, with_shown_name("--max-message-bytes", "message_bytes_max"), message_bytes,
              "maximum size of a message with its attributes, default 256KiB")
        ->type_name(attribute_range("message_bytes_max"));
    takes_count_from(command->add_option(with_shown_name("--max-messages", "queue_messages_max"), queue_messages,
                                         "maximum undelivered messages, default 100000; 0: unlimited"),
                     0)
        ->transform(none_as_zero);
    add_bytes(command, with_shown_name("--max-bytes", "queue_bytes_max"), queue_bytes,
              "maximum bytes of undelivered messages, default 1GiB; 0: unlimited")
        ->transform(none_as_zero);
    command
        ->add_option(with_shown_name("--content-deduplication", "content_deduplication"), content_deduplication,
                     "FIFO: use the body's hash when a message has no deduplication id")
        ->check(CLI::IsMember({"on", "off"}));
    command->add_option("--deduplication-scope", deduplication_scope, "FIFO: scope of deduplication ids, default topic")
        ->check(CLI::IsMember({"topic", "group"}));
    command->add_flag("--no-policy", no_policy, "remove the topic's policy");
}

wire::SetAttributesRequest AttributeOptions::given() const {
    const std::pair<std::string_view, int64_t> values[] = {
        {"message_bytes_max", message_bytes},
        {"queue_messages_max", queue_messages},
        {"queue_bytes_max", queue_bytes},
        {"leased_messages_max", leased_messages},
        {"partitions", partitions},
        {"visibility_ms", visibility_ms},
        {"delay_ms", delay_ms},
        {"retention_ms", retention_ms},
        {"receive_wait_ms", receive_wait_ms},
        {"overflow", choice(overflow, "drop_oldest")},
        {"content_deduplication", choice(content_deduplication, "on")},
        {"group_deduplication", choice(deduplication_scope, "group")},
        {"priority_levels", priority_levels},
        {"receives_max", receives_max},
        {"paused", paused},
    };
    wire::SetAttributesRequest set;
    for (const metadata::AttributeInfo& info : metadata::attribute_table()) {
        for (const auto& [name, value] : values) {
            if (name != info.name || value < 0) continue;
            metadata::set_attribute_value(set.attributes, info, value);
            set.mask |= info.bit;
        }
    }
    metadata::QueuePolicies policies{dead_letter_queue};
    if (!dead_letter_queue.empty() || receives_max == 0) set.mask |= metadata::dead_letter_queue_bit;
    if (deduplication_scope == "queue") set.mask |= metadata::throughput_bit;
    if (no_policy) set.mask |= metadata::policy_bit;
    if (!sources.empty()) {
        using metadata::Sources;
        const std::string word = sources.size() == 1 ? sources[0] : "";
        policies.sources = word == "all" ? Sources::all : word == "none" ? Sources::none : Sources::listed;
        if (policies.sources == Sources::listed) policies.listed_sources = sources;
        set.mask |= metadata::sources_bit;
    }
    for (size_t i = 0; i < metadata::late_deletes_words.size(); ++i) {
        if (late_deletes != metadata::late_deletes_words[i]) continue;
        policies.late_deletes = static_cast<metadata::LateDeletes>(i);
        set.mask |= metadata::late_deletes_bit;
    }
    if (min_partitions > 0) {
        policies.min_partitions = static_cast<uint8_t>(min_partitions);
        set.mask |= metadata::min_partitions_bit;
    }
    set.policies = std::move(policies);
    return set;
}

}  // namespace quern::cli
