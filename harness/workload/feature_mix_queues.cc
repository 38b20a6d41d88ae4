// The features of operations that manage queues.
#include <algorithm>
#include <array>

#include "harness/workload/feature_mix.h"
#include "harness/workload/queues.h"

namespace quern::harness {

namespace {

// The first five are those that every queue of SQS has.
constexpr std::array<const char*, 9> basic_setting_names = {
    "visibility_ms",       "delay_ms", "retention_ms",       "receive_wait_ms", "message_bytes_max",
    "leased_messages_max", "overflow", "queue_messages_max", "queue_bytes_max"};
constexpr size_t basic_settings_of_sqs = 5;
constexpr size_t basic_settings_without_size_limits = 7;

bool is_setting_of_sqs(const std::string& name) {
    const auto end = basic_setting_names.begin() + basic_settings_of_sqs;
    return std::find(basic_setting_names.begin(), end, name) != end || name.ends_with("_deduplication") ||
           name == "receives_max" || name == dead_letter_setting || name == late_deletes_setting;
}

}  // namespace

void FeatureMix::add_to_creation(PlannedOperation& planned) {
    if (may_perform(plan_, OpKind::tag) && random_.chance(1, 2)) add_tags(planned);
    // A program that creates its queue at each start, whatever an operator has changed since.
    const bool plain = !is_fifo_queue(planned.queue) && random_.chance(1, 3);
    if (plain && has_partitions(plan_, planned.queue)) set_protocol(planned, Protocol::native);
    planned.defaults = plain || planned.protocol != Protocol::native;
    if (plain || !planned.defaults) return;
    PlannedSettings defaults = QueueSettings{}.all();
    defaults.emplace(late_deletes_setting, late_deletes_as_cluster);
    for (const auto& [name, value] : usual_settings(plan_, planned.queue).all()) {
        if (is_setting_of_sqs(name) && value != defaults.at(name)) planned.settings.emplace(name, value);
    }
}

// Mostly the queue comes back soon, and gets its features even if another client has created it without them.
void FeatureMix::add_to_deletion(const PlannedOperation& planned) {
    if (random_.chance(1, 4)) return;
    follow_up(planned, OpKind::create_queue, 1, 4);
    if (PlannedOperation* change = follow_up(planned, OpKind::set_attributes, 5, 8)) {
        change->settings = usual_settings(plan_, planned.queue).all();
    }
}

void FeatureMix::add_to_change(PlannedOperation& planned) {
    planned.settings = random_.chance(3, 4) ? feature_change(planned.queue) : PlannedSettings{};
    const bool of_feature = !planned.settings.empty();
    if (!of_feature) planned.settings = basic_change(planned);
    planned.like_queue = 0;
    planned.mask = 0;
    if (random_.chance(1, 2)) follow_up(planned, OpKind::status, 1, 1);
    // A pause or a missing feature must not use up the rest of the run.
    PlannedOperation* undo =
        of_feature && random_.chance(4, 5) ? follow_up(planned, OpKind::set_attributes, 2, 10) : nullptr;
    if (undo == nullptr) return;
    PlannedSettings usual = usual_settings(plan_, planned.queue).all();
    usual.emplace(late_deletes_setting, late_deletes_as_cluster);
    usual.emplace(min_partitions_setting, 1);
    for (const auto& setting : planned.settings) {
        undo->settings[setting.first] = setting.first == "paused" ? 0 : usual.at(setting.first);
    }
}

// Returns a change to one of the queue's features; nothing if it has none.
PlannedSettings FeatureMix::feature_change(uint64_t queue) {
    std::vector<PlannedSettings> changes;
    const auto offer = [&](const char* name, std::initializer_list<int64_t> values) {
        changes.emplace_back().emplace(name, one_of(values));
    };
    if (plan_.pauses != 0) offer("paused", {0, sends_paused, receives_paused, sends_paused | receives_paused});
    if (plan_.dead_letters != 0 && (!is_dead_letter_queue(queue) || random_.chance(1, 10))) {
        changes.push_back(dead_letter_change(queue));
    }
    if (has_partitions(plan_, queue)) {
        offer("partitions", {1, 1, 2, 3});
        if (random_.chance(2, 3))
            changes.back()[min_partitions_setting] = one_of<int64_t>({1, 1, changes.back()["partitions"]});
        if (random_.chance(1, 2)) offer(min_partitions_setting, {1, 2, 2, 3});
    } else if (plan_.size_limits != 0) {
        offer("queue_messages_max", {0, 1, 2, 4, 20});
        if (random_.chance(1, 3))
            changes.back()["queue_bytes_max"] = one_of<int64_t>({0, 100, 2 * plan_.body_bytes_max});
        if (random_.chance(1, 2)) changes.back()["overflow"] = one_of<int64_t>({0, 1, 1});
    }
    if (is_fifo_queue(queue)) {
        offer(one_of<const char*>({"content_deduplication", "group_deduplication", "group_deduplication"}), {0, 1});
    } else if (plan_.priorities != 0) {
        offer("priority_levels", {1, 2, 4, limits::priority_levels_max});
    }
    if (plan_.late_deletes != 0 && !is_fifo_queue(queue)) {
        offer(late_deletes_setting, {late_deletes_as_cluster, late_deletes_ignore, late_deletes_accept});
    }
    return changes.empty() ? PlannedSettings{} : changes[random_.below(changes.size())];
}

PlannedSettings FeatureMix::dead_letter_change(uint64_t queue) {
    const auto receives = one_of<int64_t>({0, 1, 1, 2, 3, 5, 1000});
    // Another source may be the queue itself, or close a cycle.
    const std::optional<uint64_t> usual = usual_settings(plan_, queue).dead_letter_queue;
    const uint64_t target = usual && random_.chance(5, 6) ? *usual : choose_source(is_fifo_queue(queue));
    return {{"receives_max", receives}, {dead_letter_setting, receives == 0 ? no_queue : static_cast<int64_t>(target)}};
}

// Takes a few attributes from a random queue.
PlannedSettings FeatureMix::basic_change(const PlannedOperation& planned) {
    const PlannedSettings other = usual_settings(plan_, planned.like_queue).all();
    const size_t choices = planned.protocol != Protocol::native   ? basic_settings_of_sqs
                           : has_partitions(plan_, planned.queue) ? basic_settings_without_size_limits
                                                                  : basic_setting_names.size();
    PlannedSettings change;
    for (uint64_t count = random_.between(1, 4); count > 0; --count) {
        const char* name = basic_setting_names[random_.below(choices)];
        change[name] = other.at(name);
    }
    return change;
}

void FeatureMix::add_tags(PlannedOperation& planned) {
    // Now and then a queue gets as many tags as it may have. The key 0 is then one too many.
    const bool all = random_.chance(1, 40);
    for (uint32_t i = 1, count = all ? limits::tags_max : one_of<uint32_t>({1, 1, 2, 3}); i <= count; ++i) {
        const uint32_t key = all ? i : one_of<uint32_t>({0, 1, 1, 2, 5, 6});
        const bool empty = planned.kind == OpKind::untag || random_.chance(1, 10);
        planned.tags[key] = empty ? 0 : static_cast<uint32_t>(random_.between(1, 9'999));
    }
}

void FeatureMix::add_to_redrive(PlannedOperation& planned) {
    const bool fifo = is_fifo_queue(planned.queue);
    if (random_.chance(is_dead_letter_queue(planned.queue) ? 2 : 4, 5)) {
        planned.destination = choose_source(plan_.fifo != 0 && random_.chance(1, 20) ? !fifo : fifo);
        if (planned.destination == planned.queue) planned.destination = choose_source(fifo);
    }
    planned.per_second = one_of<uint32_t>({0, 0, 1, 2, 10, 500});
    follow_up(planned, OpKind::list_redrives, 1, 6);
}

}  // namespace quern::harness
