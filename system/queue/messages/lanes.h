// Decides which message is handed out next, in a queue that has messages with labels. The messages of one group and
// priority form a lane. Those with neither form lane 0.
//
// A lane is open while it has a message to hand out: in a standard queue any ready one, in a FIFO queue only its oldest.
// Open lanes stand in a line, by priority, then by how few of their messages are leased, in steps of 16, then by their turns. A lane
// goes to the back when it opens, and in a standard queue after each delivery. So a backlog in one lane holds up no
// other, and costs no search.
//
// While any message has a label, every new message gets a mark. So messages without a mark are older than all that have one.
#pragma once

#include "system/base/shared_hash_map.h"
#include "system/base/shared_map.h"
#include "system/queue/messages/message_table.h"

#include <functional>

namespace quern::queue {

// Where a message stands in its life.
enum class Stage : uint8_t { absent, ready, delayed, leased, dead, redriven };
Stage stage_of(MessageState state, const MessageRecord& record);
Stage stage_of(const MessageTable& table, MessageSeq seq);

// What memory holds of a label.
struct Mark {
    uint64_t lane = 0;
    QueueId source{};  // of which the message is a dead letter
    uint32_t label_bytes = 0;
    uint32_t error = 0;  // see hash_error()
};
// The priority takes the place of the lowest bits of the group's hash.
constexpr uint64_t lane_of(uint64_t group, uint8_t priority) {
    return group - group % limits::priority_levels_max + priority;
}

class Lanes {
public:
    // Where an open lane stands in the line.
    struct Place {
        uint64_t rank = 0;  // by priority and leased messages
        uint64_t turn = 0;
        auto operator<=>(const Place&) const = default;
    };

    // Lanes with a few leases just take turns. Otherwise one lease that nobody ends would let its lane starve.
    static constexpr uint64_t leases_per_rank = 16;

    explicit Lanes(bool fifo) : fifo_(fifo) {}

    // Marks a message before it enters the table. `counters` are the queue's, without this message.
    void mark(MessageSeq seq, const Mark& mark, const Counters& counters);
    // Follows a change that the table shows already.
    void follow(const MessageTable& table, MessageSeq seq, Stage before, Stage after);

    // These return no_message if there is none.
    MessageSeq next(const MessageTable& table) const;
    // Returns the first head of a lane for which `suits` is true. It looks at the first `lanes_max` of the line.
    template <typename Suits>
    MessageSeq next_that(const MessageTable& table, size_t lanes_max, Suits suits) const {
        for (const auto* place = line_.first(); place != nullptr && lanes_max-- > 0; place = line_.after(place->key)) {
            if (const MessageSeq seq = head(table, place->value); suits(seq)) return seq;
        }
        return no_message;
    }
    // FIFO: the oldest message of a lane, and the nearest ones of it around `seq`. Dead letters do not count.
    MessageSeq first_of(uint64_t lane) const { return member_after(lane, MessageSeq{0}); }
    MessageSeq member_after(uint64_t lane, MessageSeq seq) const;
    MessageSeq member_before(uint64_t lane, MessageSeq seq) const;

    // These begin to load a lane, and the first ones of the line.
    void prefetch(uint64_t lane) const { lanes_.prefetch(lane); }
    void prefetch_line(size_t lanes_max) const;

    bool empty() const { return marks_.empty(); }
    size_t open_count() const { return line_.size(); }
    Mark mark_of(MessageSeq seq) const;
    // Returns its size in records of messages; see Usage.
    uint64_t weight() const { return marks_.size() + lanes_.size(); }

    // A snapshot holds the marks and the turns. All else follows from them and the table.
    const SharedMap<MessageSeq, Mark>& marks() const { return marks_; }
    const SharedMap<Place, uint64_t>& line() const { return line_; }
    uint64_t last_turn() const { return last_turn_; }
    void restore_mark(MessageSeq seq, const Mark& mark);
    // Returns false if another lane has that turn.
    bool restore_turn(uint64_t lane, uint64_t turn);
    void restore_last_turn(uint64_t turn) { last_turn_ = turn; }
    // Works out the rest. Returns false if marks, turns and table do not fit together. O(messages).
    bool rebuild(const MessageTable& table);
    // True if rebuild() would succeed and change nothing.
    bool matches(const MessageTable& table) const;

private:
    // Its members are the marked messages that are ready, or in a FIFO queue hold their place. Where lanes are many,
    // most have one member, and a second while the first is in work. These cost no search in a tree.
    struct Lane {
        uint64_t turn = 0;   // 0: it is closed
        MessageSeq first{};  // of its members; 0: it has none
        MessageSeq second{};
        uint32_t further = 0;  // members, in `further_`
        uint32_t leased = 0;   // not counted in a FIFO queue
        bool operator==(const Lane&) const = default;
    };
    struct Member {
        uint64_t lane = 0;
        MessageSeq seq;
        auto operator<=>(const Member&) const = default;
    };
    static Place place_of(uint64_t lane, const Lane& state);
    bool is_member(Stage stage) const;
    bool is_labelled(const Mark& mark) const { return fifo_ || mark.label_bytes != 0 || mark.source; }
    void add_member(uint64_t lane, Lane& state, MessageSeq seq);
    void remove_member(uint64_t lane, Lane& state, MessageSeq seq);
    MessageSeq head(const MessageTable& table, uint64_t lane) const { return head(table, lane, lanes_.get(lane)); }
    MessageSeq head(const MessageTable& table, uint64_t lane, const Lane& state) const;
    void set(uint64_t lane, const Lane& before, const Lane& after);

    bool fifo_;
    uint64_t last_turn_ = 0;
    uint64_t labelled_ = 0;
    SharedMap<MessageSeq, Mark> marks_;
    SharedHashMap<uint64_t, Lane, std::identity> lanes_;
    SharedSet<Member> further_;
    SharedMap<Place, uint64_t> line_;
};

}  // namespace quern::queue
