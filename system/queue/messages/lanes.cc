#include "system/queue/messages/lanes.h"

#include "system/base/planted/planted_bug.h"

namespace quern::queue {

namespace {

template <typename Map>
bool same_items(const Map& one, const Map& other) {
    for (const auto* item = one.first(); item != nullptr; item = one.after(item->key)) {
        const auto* value = other.find(item->key);
        if (value == nullptr || !(*value == item->value)) return false;
    }
    return one.size() == other.size();
}

}  // namespace

Stage stage_of(MessageState state, const MessageRecord& record) {
    if (is_leaving(record)) return record.due_ms == dead_due_ms ? Stage::dead : Stage::redriven;
    return state == MessageState::ready ? Stage::ready : state == MessageState::leased ? Stage::leased : Stage::delayed;
}

Stage stage_of(const MessageTable& table, MessageSeq seq) {
    const MessageRecord* record = table.find(seq);
    return record == nullptr ? Stage::absent : stage_of(table.state(seq), *record);
}

Lanes::Place Lanes::place_of(uint64_t lane, const Lane& state) {
    const uint64_t below_highest = limits::priority_levels_max - 1 - lane % limits::priority_levels_max;
    return {(PLANTED(priority_ignored) ? 0 : below_highest << 56) |
                (PLANTED(leases_do_not_count) ? 0 : state.leased / leases_per_rank),
            state.turn};
}

bool Lanes::is_member(Stage stage) const {
    if (fifo_ && stage == Stage::leased && PLANTED(lease_opens_group)) return false;
    return fifo_ ? stage != Stage::absent && stage != Stage::dead : stage == Stage::ready;
}

Mark Lanes::mark_of(MessageSeq seq) const {
    const Mark* mark = marks_.find(seq);
    return mark == nullptr ? Mark{} : *mark;
}

MessageSeq Lanes::member_after(uint64_t lane, MessageSeq seq) const {
    const Lane state = lanes_.get(lane);
    if (state.first > seq) return state.first;
    if (state.second > seq) return state.second;
    const auto* member = state.further == 0 ? nullptr : further_.after({lane, seq});
    return member != nullptr && member->key.lane == lane ? member->key.seq : no_message;
}

MessageSeq Lanes::member_before(uint64_t lane, MessageSeq seq) const {
    const auto* member = further_.before({lane, seq});
    if (member != nullptr && member->key.lane == lane) return member->key.seq;
    const Lane state = lanes_.get(lane);
    if (state.second && state.second < seq) return state.second;
    return state.first && state.first < seq ? state.first : no_message;
}

void Lanes::add_member(uint64_t lane, Lane& state, MessageSeq seq) {
    if (!state.first || seq < state.first) std::swap(seq, state.first);
    if (!state.second || seq < state.second) std::swap(seq, state.second);
    if (!seq) return;
    further_.edit({lane, seq});
    ++state.further;
}

void Lanes::remove_member(uint64_t lane, Lane& state, MessageSeq seq) {
    if (seq == state.first) seq = state.first = state.second;
    if (seq == state.second) {
        seq = state.second = state.further == 0 ? MessageSeq{} : further_.after({lane, seq})->key.seq;
    }
    if (!seq) return;
    further_.erase({lane, seq});
    --state.further;
}

// Returns the message that the lane would hand out; no_message if it is closed.
MessageSeq Lanes::head(const MessageTable& table, uint64_t lane, const Lane& state) const {
    if (lane == 0) {
        const MessageSeq oldest = table.next_ready(MessageSeq{0});
        if (oldest < marks_.first()->key) return oldest;
    }
    return state.first && table.state(state.first) == MessageState::ready ? state.first : no_message;
}

void Lanes::prefetch_line(size_t lanes_max) const {
    for (const auto* place = line_.first(); place != nullptr && lanes_max-- > 0; place = line_.after(place->key)) {
        lanes_.prefetch(place->value);
    }
}

MessageSeq Lanes::next(const MessageTable& table) const {
    return line_.empty() ? no_message : head(table, line_.first()->value);
}

void Lanes::set(uint64_t lane, const Lane& before, const Lane& after) {
    if (before != after) lanes_.set(lane, after);
    if (place_of(lane, before) == place_of(lane, after)) return;
    if (before.turn != 0) line_.erase(place_of(lane, before));
    if (after.turn != 0) line_.edit(place_of(lane, after)) = lane;
}

void Lanes::mark(MessageSeq seq, const Mark& mark, const Counters& counters) {
    if (empty()) {
        set(0, {}, {.turn = counters.ready > 0 ? ++last_turn_ : 0, .leased = static_cast<uint32_t>(counters.leased)});
    }
    marks_.edit(seq) = mark;
    if (is_labelled(mark)) ++labelled_;
}

void Lanes::follow(const MessageTable& table, MessageSeq seq, Stage before, Stage after) {
    if (empty()) return;
    const Mark* mark = marks_.find(seq);
    const uint64_t lane = mark == nullptr ? 0 : mark->lane;
    const Lane was = lanes_.get(lane);
    Lane is = was;
    if (mark != nullptr && is_member(after) && !is_member(before)) add_member(lane, is, seq);
    if (mark != nullptr && is_member(before) && !is_member(after)) remove_member(lane, is, seq);
    if (mark != nullptr && after == Stage::absent) {
        if (is_labelled(*mark)) --labelled_;
        marks_.erase(seq);
    }
    if (labelled_ == 0) {
        *this = Lanes(fifo_);
        return;
    }
    const bool served = !fifo_ && after == Stage::leased;
    if (served) ++is.leased;
    if (!fifo_ && before == Stage::leased) --is.leased;
    if (head(table, lane, is) == no_message) {
        is.turn = 0;
    } else if (is.turn == 0 || (served && !PLANTED(tenant_keeps_its_turn))) {
        is.turn = ++last_turn_;
    }
    set(lane, was, is);
}

// A snapshot may also name closed lanes.
bool Lanes::restore_turn(uint64_t lane, uint64_t turn) {
    if (line_.find({0, turn}) != nullptr) return false;
    if (turn != 0) line_.edit({0, turn}) = lane;
    return true;
}

bool Lanes::rebuild(const MessageTable& table) {
    const SharedMap<Place, uint64_t> turns = std::exchange(line_, {});
    lanes_ = {};
    further_ = {};
    labelled_ = 0;
    if (empty()) return turns.empty() && last_turn_ == 0 && (!fifo_ || table.size() == 0);
    for (const auto* one = turns.first(); one != nullptr; one = turns.after(one->key)) {
        lanes_.set(one->value, {one->key.turn});
    }
    if (lanes_.size() != turns.size()) return false;
    size_t marked = 0;
    for (MessageSeq seq = table.next(MessageSeq{0}); seq != no_message; seq = table.next(seq.next())) {
        const Mark* mark = marks_.find(seq);
        const MessageRecord& record = *table.find(seq);
        if (mark == nullptr ? fifo_ || marked > 0 : mark->label_bytes > record.size_bytes - record.body_bytes) {
            return false;
        }
        const uint64_t lane = mark == nullptr ? 0 : mark->lane;
        const Stage stage = stage_of(table, seq);
        if (mark != nullptr) ++marked;
        if (mark != nullptr && is_labelled(*mark)) ++labelled_;
        Lane state = lanes_.get(lane);
        if (mark != nullptr && is_member(stage)) add_member(lane, state, seq);
        if (!fifo_ && stage == Stage::leased) ++state.leased;
        lanes_.set(lane, state);
        if (state.turn == 0 && head(table, lane, state) == seq) return false;
    }
    SharedSet<uint64_t> given;
    for (const auto* one = turns.first(); one != nullptr; one = turns.after(one->key)) {
        const uint64_t lane = one->value;
        const uint64_t turn = one->key.turn;
        if (turn > last_turn_ || given.find(turn) != nullptr || head(table, lane) == no_message) return false;
        given.edit(turn);
        line_.edit(place_of(lane, lanes_.get(lane))) = lane;
    }
    return marked == marks_.size() && labelled_ > 0;
}

bool Lanes::matches(const MessageTable& table) const {
    Lanes anew = *this;
    return anew.rebuild(table) && labelled_ == anew.labelled_ && same_items(further_, anew.further_) &&
           lanes_ == anew.lanes_ && same_items(line_, anew.line_);
}

void Lanes::restore_mark(MessageSeq seq, const Mark& mark) { marks_.edit(seq) = mark; }

}  // namespace quern::queue
