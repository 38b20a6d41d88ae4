#include "system/cli/queue/attribute_options.h"

#include "system/cli/typed_options.h"
#include "system/metadata/late_deletes.h"
#include "system/metadata/validate.h"

namespace quern::cli {

namespace {

int64_t choice(const std::string& given, std::string_view second) {
    return given.empty() ? -1 : given == second ? 1 : 0;
}

}  // namespace

void AttributeOptions::add_to(CLI::App* command) {
    add_bytes(command, "--max-message-bytes", message_bytes, "maximum message size, 1KiB to 1MiB, default 1MiB");
    command->add_option("--max-messages", queue_messages, "maximum messages in the queue; 0: unlimited");
    add_bytes(command, "--max-bytes", queue_bytes, "maximum bytes in the queue; 0: unlimited");
    command->add_option("--overflow", overflow, "when the queue is full: reject sends, or drop the oldest message")
        ->check(CLI::IsMember({"reject", "drop_oldest"}));
    command->add_option("--max-leased", leased_messages, "maximum messages leased at once, default 120000")
        ->check(CLI::PositiveNumber);
    command
        ->add_option("--partitions", partitions,
                     "maximum partitions under load, default 1; order is kept only within each")
        ->check(CLI::Range(size_t{1}, limits::parts_max));
    command
        ->add_option("--min-partitions", min_partitions,
                     "partitions to create now and keep while idle, default 1; at most --partitions")
        ->check(CLI::Range(size_t{1}, limits::parts_max));
    add_duration(command, "--visibility", visibility_ms, "lease length (visibility timeout), default 30s");
    add_duration(command, "--delay", delay_ms, "delay before a message can be received, default 0s");
    add_duration(command, "--retention", retention_ms, "how long a message is kept, default 4d");
    add_duration(command, "--receive-wait", receive_wait_ms, "default long-poll time of a receive, default 0s");
    command
        ->add_option("--content-deduplication", content_deduplication,
                     "FIFO: use the body's hash when a message has no deduplication id")
        ->check(CLI::IsMember({"on", "off"}));
    command->add_option("--deduplication-scope", deduplication_scope, "FIFO: scope of deduplication ids, default queue")
        ->check(CLI::IsMember({"queue", "group"}));
    command->add_option("--priorities", priority_levels, "number of priority levels, default 1; not for FIFO")
        ->check(CLI::Range(1, int{limits::priority_levels_max}));
    command->add_option("--dead-letter-queue", dead_letter_queue, "where a message goes after --max-receives");
    command
        ->add_option("--max-receives", receives_max,
                     "receives before a message is dead-lettered; 0: unlimited, no dead-letter queue")
        ->check(CLI::Range(0, 1000));
    takes_list(command->add_option("--allow-sources", sources,
                                   "queues that may use it as their dead-letter queue: all, none, or up to 10 names"))
        ->allow_extra_args(false)
        ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
    command
        ->add_option("--late-deletes", late_deletes,
                     "whether an old receipt deletes a redelivered message, default as the cluster; not for FIFO")
        ->check(CLI::IsMember({"accept", "ignore", "default"}));
    command->add_flag("--no-policy", no_policy, "remove the queue's policy");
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
