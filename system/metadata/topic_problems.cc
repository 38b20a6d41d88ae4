// Puts the problems of topics into words.
#include <fmt/format.h>

#include "system/base/number_text.h"
#include "system/metadata/problems.h"

namespace quern::metadata {

namespace {

struct DeliveryObstacle {
    ErrorCode code;
    std::string_view cause;  // {} stands for the queue
    std::string_view advice;
};

constexpr DeliveryObstacle delivery_obstacles[] = {
    {ErrorCode::queue_does_not_exist, "{} does not exist", "Create it"},
    {ErrorCode::queue_full, "{} is full", "Let its consumers catch up, or raise its limit"},
    {ErrorCode::queue_paused, "{} is paused", "Resume it"},
    {ErrorCode::access_denied, "{} does not allow this topic to send", "Allow the topic in its policy"},
    {ErrorCode::insufficient_storage, "{} has no room on its nodes", "Free disk space or memory"},
    {ErrorCode::corrupt, "the oldest message cannot be read", "Remove it with `quern topic discard`"},
};

const DeliveryObstacle* find_delivery_obstacle(ErrorCode code) {
    const auto* found = std::ranges::find(delivery_obstacles, code, &DeliveryObstacle::code);
    return found == std::end(delivery_obstacles) ? nullptr : found;
}

// A newer node may report a code that this one does not know.
ErrorCode reported_obstacle(const TopicReport& topic) {
    for (const DeliveryObstacle& known : delivery_obstacles) {
        if (static_cast<int64_t>(known.code) == topic.obstacle) return known.code;
    }
    return ErrorCode::ok;
}

std::string reported_count(int64_t count, std::string_view noun) {
    return counted_text(static_cast<uint64_t>(std::max<int64_t>(count, 0)), noun);
}

std::string refused_publishes_text(const TopicReport& topic) {
    return topic.refused > 0 ? ": " + reported_count(topic.refused, "publish attempt") + " refused in 5 min" : "";
}

Shortage reported_shortage(const TopicReport& topic) {
    return static_cast<Shortage>(
        std::clamp(topic.shortage, int64_t{uint8_t(Shortage::none)}, int64_t{uint8_t(Shortage::disk_full)}));
}

}  // namespace

std::string delivery_obstacle_text(ErrorCode obstacle, bool has_dead_letter_queue) {
    if (obstacle == ErrorCode::ok) return {};
    // A backlog notes the obstacle, but not which of the two queues has it.
    const char* target = has_dead_letter_queue ? "the queue or its dead-letter queue" : "the queue";
    const DeliveryObstacle* known = find_delivery_obstacle(obstacle);
    return known != nullptr ? fmt::format(fmt::runtime(known->cause), target)
                            : fmt::format("{} accepts nothing ({})", target, error_name(obstacle));
}

std::optional<std::string> topic_shortage_text(const TopicReport& topic) {
    if (topic.refused <= 0 || reported_shortage(topic) == Shortage::none) return std::nullopt;
    return fmt::format("Topic {} refuses publishes because {}{}.", shown_name(topic.name),
                       shortage_text(reported_shortage(topic)), refused_publishes_text(topic));
}

std::optional<std::string> topic_filling_text(const TopicReport& topic) {
    const bool refuses = topic.refused > 0 && reported_shortage(topic) == Shortage::none;
    if (!refuses && topic.percent_full < topic_filling_percent) return std::nullopt;
    const std::string state = refuses ? "full" + refused_publishes_text(topic)
                                      : fmt::format("at {}% of its backlog limit, with {}", topic.percent_full,
                                                    reported_count(topic.messages, "message"));
    const std::string cause = topic.paused != 0          ? "; its deliveries are paused"
                              : topic.queue.name.empty() ? ""
                                                         : "; the slowest subscriber is " + shown_name(topic.queue);
    return fmt::format("Topic {} is {}{}.", shown_name(topic.name), state, cause);
}

std::optional<std::string> subscription_stuck_text(const TopicReport& topic) {
    if (topic.stuck <= 0) return std::nullopt;
    const DeliveryObstacle* known = find_delivery_obstacle(reported_obstacle(topic));
    std::string text =
        fmt::format("Topic {} has {} waiting for {}, the oldest for {}", shown_name(topic.name),
                    reported_count(topic.backlog, "message"),
                    topic.queue.name.empty() ? "a queue" : shown_name(topic.queue), age_text(topic.oldest_ms));
    text += known != nullptr
                ? fmt::format(": {}. {}.", delivery_obstacle_text(known->code, topic.may_divert != 0), known->advice)
                : ". Check that the queue's group has a leader and keeps up.";
    if (topic.stuck == 1) return text;
    return fmt::format("{} {} stuck, too.", text,
                       reported_count(topic.stuck - 1, "other subscription") + (topic.stuck == 2 ? " is" : " are"));
}

}  // namespace quern::metadata
