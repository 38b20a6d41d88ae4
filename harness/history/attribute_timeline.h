// What the catalogue may have said about each queue name during any interval of a history: whether the queue existed,
// and its attributes, tags and permission labels. Each of these is a register of its own. A change that succeeded is in
// effect when it returns; one of unknown outcome may take effect at any later time; a deletion ends all values.
//
// Reads are not used, so that they can be checked against it. Queries take logarithmic time for each distinct value.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/history/history.h"
#include "harness/history/register.h"

namespace quern::harness {

// The fields of QueueAttributes, numbered like the bits of Operation::attribute_mask.
enum class Attribute : uint8_t {
    message_bytes_max,
    queue_messages_max,
    queue_bytes_max,
    overflow,  // 1: drop_oldest
    visibility_ms,
    delay_ms,
    retention_ms,
    receive_wait_ms,
    leased_messages_max,
    partitions,
    content_deduplication,
    group_deduplication,
    priority_levels,
    paused,  // the bits sends_paused and receives_paused
    receives_max,
    count
};
constexpr size_t attribute_count = static_cast<size_t>(Attribute::count);
constexpr uint32_t mask_of(Attribute attribute) { return 1u << static_cast<unsigned>(attribute); }
constexpr uint32_t dead_letter_queue_mask = 1u << 24;
constexpr uint32_t late_deletes_mask = 1u << 23;
constexpr uint32_t min_partitions_mask = 1u << 22;
std::string_view attribute_name(Attribute attribute);
int64_t value_of(const QueueAttributes& attributes, Attribute attribute);
// Returns what a create or set asks for, or what a status reports.
int64_t value_of(const Operation& op, Attribute attribute);

inline bool is_fifo_queue(std::string_view name) { return name.ends_with(".fifo"); }

// Returns when an operation that did not definitely fail may have changed the catalogue.
Interval effect_of(const Operation& op);

// All queues that had one name.
class QueueTimeline {
public:
    using TagValue = std::optional<std::string>;  // nothing: the queue has no such tag

    QueueTimeline() = default;
    // `changes` are the operations on the name that change the catalogue and did not definitely fail.
    explicit QueueTimeline(std::vector<const Operation*> changes);

    // False if the history does not create the queue. Then everything is possible, and the registers are empty.
    bool known() const { return known_; }
    bool may_exist(Interval when) const { return !known_ || exists_.may_be(true, when); }
    bool may_be_absent(Interval when) const { return !known_ || exists_.may_be(false, when); }
    // True if a queue of this name may have been deleted at this time or earlier.
    bool may_be_deleted_by(int64_t time_ns) const;

    // These bound an attribute during `when`. If the queue is not known or cannot exist then, they return 0 and
    // `unbounded`, which is small enough to be converted from milliseconds to nanoseconds and added to a time.
    static constexpr int64_t unbounded = INT64_MAX / 2'000'000;
    int64_t least(Attribute attribute, Interval when) const;
    int64_t most(Attribute attribute, Interval when) const;
    bool may_be(Attribute attribute, int64_t value, Interval when) const {
        return !known_ || of(attribute).may_be(value, when);
    }
    // `what` is sends_paused or receives_paused.
    bool may_be_paused(uint8_t what, Interval when) const;

    const std::vector<const Operation*>& changes() const { return changes_; }
    const Register<bool>& existence() const { return exists_; }
    const Register<int64_t>& of(Attribute attribute) const { return attributes_[static_cast<size_t>(attribute)]; }
    // The empty name stands for none.
    const Register<std::string>& dead_letter_queue() const { return dead_letter_queue_; }
    const Register<uint8_t>& late_deletes() const { return late_deletes_; }
    const Register<uint8_t>& min_partitions() const { return min_partitions_; }
    // These have each key and label that a change names.
    const std::map<std::string, Register<TagValue>>& tags() const { return tags_; }
    const std::map<std::string, Register<bool>>& labels() const { return labels_; }

private:
    template <typename Visit>
    void for_each_register(Visit visit);
    void find_existence();
    void add_creation(const Operation& op);
    void add_change(const Operation& op);

    bool known_ = false;
    std::vector<const Operation*> changes_;
    Register<bool> exists_;
    std::array<Register<int64_t>, attribute_count> attributes_;
    Register<std::string> dead_letter_queue_;
    Register<uint8_t> late_deletes_;
    Register<uint8_t> min_partitions_;
    std::map<std::string, Register<TagValue>> tags_;
    std::map<std::string, Register<bool>> labels_;
};

class AttributeTimeline {
public:
    // `history` must outlive this object.
    explicit AttributeTimeline(const History& history);

    // Takes any name.
    const QueueTimeline& queue(const std::string& name) const;
    // The queues that are known.
    const std::map<std::string, QueueTimeline>& queues() const { return queues_; }

private:
    std::map<std::string, QueueTimeline> queues_;
    QueueTimeline unknown_;
};

}  // namespace quern::harness
