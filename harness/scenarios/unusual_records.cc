#include "harness/scenarios/unusual_records.h"

#include "system/metadata/validate.h"

namespace quern::harness {

namespace {

std::vector<std::string_view> unequal_ones(std::initializer_list<std::pair<std::string_view, bool>> fields) {
    std::vector<std::string_view> names;
    for (const auto& [name, is_equal] : fields) {
        if (!is_equal) names.push_back(name);
    }
    return names;
}

}  // namespace

void draw_unusual_settings(metadata::QueueRecord& queue, bool may_have_partitions, bool encrypted_disks, Prng& random) {
    const bool fifo = metadata::is_fifo_name(queue.name.name);
    QueueAttributes& attributes = queue.attributes;
    // The table has every attribute, so a new one gets unusual values too. Some formats leave out what is usual.
    const uint64_t of_four = random.between(1, 4);
    const auto is_set = [&] { return random.chance(of_four, 4); };
    for (const metadata::AttributeInfo& info : metadata::attribute_table()) {
        const auto any = static_cast<int64_t>(
            random.between(static_cast<uint64_t>(info.minimum), static_cast<uint64_t>(info.maximum)));
        if (is_set()) info.set(attributes, random.chance(1, 3) ? info.maximum : any);
    }
    if (fifo) attributes.priority_levels = 1;
    if (!fifo) attributes.content_deduplication = attributes.group_deduplication = 0;
    if (fifo || !may_have_partitions) attributes.partitions = 1;
    if (attributes.partitions > 1) attributes.queue_messages_max = attributes.queue_bytes_max = 0;
    attributes.leased_messages_max = std::max(attributes.leased_messages_max, attributes.partitions);
    attributes.delay_ms %= attributes.retention_ms;

    if (is_set())
        queue.tags = {{"empty", ""}, {"Größe", "大"}, {std::string(128, 'k'), std::string(random.below(257), 'v')}};
    metadata::QueuePolicies policies;
    if (attributes.receives_max != 0) policies.dead_letter_queue = queue.name.name;
    if (is_set()) policies.sources = static_cast<metadata::Sources>(random.between(1, 3));
    for (size_t left = policies.sources == metadata::Sources::listed ? random.between(1, 10) : 0; left > 0; --left)
        policies.listed_sources.push_back("source-" + std::to_string(left));
    if (!policies.takes_dead_letters_of(policies.dead_letter_queue)) {
        policies.dead_letter_queue.clear();
        attributes.receives_max = 0;
    }
    policies.throughput_per_group = attributes.group_deduplication != 0 && is_set();
    if (encrypted_disks && is_set())
        policies.encryption.managed = static_cast<metadata::Encryption::Managed>(random.between(1, 2));
    if (is_set()) policies.encryption.kms_key = "alias/" + std::to_string(random.next());
    if (is_set()) policies.encryption.key_reuse_seconds = static_cast<uint32_t>(random.between(60, 86'400));
    if (!fifo && is_set()) policies.late_deletes = static_cast<metadata::LateDeletes>(random.between(1, 2));
    if (attributes.partitions > 1 && is_set()) policies.min_partitions = 2;
    queue.policies = policies;
}

std::vector<std::string_view> differing_fields(const metadata::QueueRecord& a, const metadata::QueueRecord& b) {
    // This names all fields, so that it does not compile with a new one.
    const auto& [target, sources, listed, statements, document, throughput, encryption, late_deletes, minimum,
                 subscriptions, topic_settings] = *a.policies;
    const metadata::QueuePolicies& other = *b.policies;
    std::vector<std::string_view> names = unequal_ones({
        {"region", a.name.has_region() == b.name.has_region()},
        {"owner", a.owner == b.owner},
        {"tags", a.tags == b.tags},
        {"dead_letter_queue", target == other.dead_letter_queue},
        {"sources", sources == other.sources},
        {"listed_sources", listed == other.listed_sources},
        {"policy", statements == other.statements && document == other.document},
        {"throughput_per_group", throughput == other.throughput_per_group},
        {"encryption", encryption == other.encryption},
        {"late_deletes", late_deletes == other.late_deletes},
        {"min_partitions", minimum == other.min_partitions},
        {"subscriptions", subscriptions == other.subscriptions},
        {"topic_settings", topic_settings == other.topic_settings},
    });
    for (const metadata::AttributeInfo& info : metadata::attribute_table()) {
        if (info.get(a.attributes) != info.get(b.attributes)) names.push_back(info.name);
    }
    return names;
}

std::vector<std::string_view> differing_fields(const metadata::UserRecord& a, const metadata::UserRecord& b) {
    return unequal_ones({
        {"account", a.account == b.account},
        {"keys", std::ranges::is_permutation(a.keys, b.keys, {}, &metadata::AccessKey::id, &metadata::AccessKey::id)},
        {"grants", std::ranges::is_permutation(a.grants, b.grants)},
        {"share", a.share == b.share},
    });
}

}  // namespace quern::harness
