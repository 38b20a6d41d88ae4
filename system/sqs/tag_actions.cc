// The actions on the tags of a queue.
#include <fmt/format.h>

#include "system/base/telemetry/log.h"
#include "system/metadata/validate.h"
#include "system/sqs/actions.h"

namespace quern::sqs {

namespace {

constexpr Collection tag_map{"Tags", "Tag", "Key"};

Fault tag_fault(const Error& error, std::string_view queue) {
    Fault fault = fault_of(error);
    if (fault.kind != FaultKind::invalid_parameter_value) return fault;
    if (error.limit == static_cast<int64_t>(limits::tags_max)) {
        fault.message =
            fmt::format("Too many tags added for queue {}. A queue can have {} tags, and this one would have {}.",
                        printable(queue), error.limit, error.actual);
    } else {
        fault.message = fmt::format("Value for parameter Tags is invalid. Reason: {}.", printable(error.detail, 200));
    }
    return fault;
}

class TagQueue final : public Action {
public:
    using Action::Action;
    Step begin(const Input& input) override {
        wire::TagQueueRequest request{read_tags(input, tag_map, queue_), {}};
        if (request.set.empty()) return missing("Tags");
        return ask(queue_, std::move(request));
    }
    Step refused(const Error& error) override { return tag_fault(error, queue_); }
};

class UntagQueue final : public Action {
public:
    using Action::Action;
    Step begin(const Input& input) override {
        const std::vector<std::string_view> keys = input.texts({"TagKeys", "TagKey"});
        if (keys.empty()) return missing("TagKeys");
        return ask(queue_, wire::TagQueueRequest{{}, {keys.begin(), keys.end()}});
    }
};

class ListQueueTags final : public Action {
public:
    using Action::Action;

    Step begin(const Input&) override { return ask(queue_, wire::queue_record_request); }
    Step answered(const wire::Response& response) override {
        const auto* status = std::get_if<wire::QueueStatusResponse>(&response.body);
        if (status == nullptr) return misunderstood();
        if (status->record.tags.empty()) return Done{};
        output_.begin(tag_map);
        for (const auto& [key, value] : status->record.tags) output_.item(readable_text(value), readable_text(key));
        output_.end();
        return Done{};
    }
};

}  // namespace

std::map<std::string, std::string> read_tags(const Input& input, const Collection& names, std::string_view queue) {
    std::map<std::string, std::string> tags;
    for (const auto& [key, value] : input.map(names)) tags.emplace(key, value.own_text(key));
    if (Result<void> valid = metadata::validate_tags(tags); !valid) input.complain(tag_fault(valid.error(), queue));
    return tags;
}

std::unique_ptr<Action> tag_queue(const Scope& scope) { return std::make_unique<TagQueue>(scope); }
std::unique_ptr<Action> untag_queue(const Scope& scope) { return std::make_unique<UntagQueue>(scope); }
std::unique_ptr<Action> list_queue_tags(const Scope& scope) { return std::make_unique<ListQueueTags>(scope); }

}  // namespace quern::sqs
