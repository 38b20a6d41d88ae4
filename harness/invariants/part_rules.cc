#include "harness/invariants/part_rules.h"

#include <fmt/format.h>

#include <algorithm>

namespace quern::harness {

uint64_t PartRules::sends() {
    messages_.emplace_back().may_be_gone = purges_open_ > 0;
    return messages_.size() - 1;
}

void PartRules::is_at(uint64_t number, Place place) {
    Message& message = messages_.at(number);
    if (message.refused) found_(fmt::format("message {} was refused, and part {} has it", number, place.part.value));
    if (message.place && *message.place != place) {
        found_(fmt::format("message {} was sent once, and is {}/{} as well as {}/{}", number, message.place->part.value,
                           message.place->seq.value, place.part.value, place.seq.value));
    }
    message.place = place;
}

void PartRules::acknowledged(uint64_t number, Place place) {
    is_at(number, place);
    messages_[number].acknowledged = moment();
}

uint64_t PartRules::acknowledged_since(Moment began) const {
    const auto counts = [began](const Message& one) { return one.acknowledged != never && one.acknowledged > began; };
    return static_cast<uint64_t>(std::ranges::count_if(messages_, counts));
}

void PartRules::refused(uint64_t number) {
    Message& message = messages_.at(number);
    message.refused = true;
    if (message.place) is_at(number, *message.place);
}

void PartRules::received(uint64_t number, Place place, uint32_t receive_count, Moment began) {
    is_at(number, place);
    const Message& message = messages_[number];
    if (message.purged < began || (message.deleted < began && receive_count <= message.deleted_delivery + 1)) {
        found_(fmt::format("message {} comes from part {} after it was deleted or purged", number, place.part.value));
    }
}

void PartRules::deleted(uint64_t number, uint32_t receive_count) {
    Message& message = messages_.at(number);
    if (receive_count <= message.deleted_delivery) return;
    message.deleted = moment();
    message.deleted_delivery = receive_count;
}

PartRules::Moment PartRules::purges() {
    ++purges_open_;
    for (Message& message : messages_) message.may_be_gone = true;
    return moment();
}

void PartRules::purged(Moment began, const Error& error) {
    if (error.code == ErrorCode::ok || error.outcome == Outcome::not_applied) --purges_open_;
    if (error.code != ErrorCode::ok) return;
    const Moment now = moment();
    for (Message& message : messages_) {
        if (message.acknowledged < began) message.purged = std::min(message.purged, now);
    }
}

void PartRules::counted(uint64_t live, Moment began) {
    const auto must_be_there = [began](const Message& message) {
        return message.acknowledged < began && !message.may_be_gone;
    };
    const auto least = static_cast<uint64_t>(std::ranges::count_if(messages_, must_be_there));
    if (live < least) found_(fmt::format("the parts count {} messages, and {} must be there", live, least));
}

}  // namespace quern::harness
