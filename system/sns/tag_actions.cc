// The actions on the tags of a topic.
#include "system/base/telemetry/log.h"
#include "system/metadata/validate.h"
#include "system/sns/actions.h"

namespace quern::sns {

namespace {

constexpr Collection tag_list = member_list("Tags");

Fault refusal_of_tags(const Error& error) {
    if (error.code == ErrorCode::queue_does_not_exist) return no_such_resource(error.code);
    if (error.code != ErrorCode::invalid_argument) return translated(error);
    if (error.limit != static_cast<int64_t>(limits::tags_max))
        return invalid("Tags Reason: " + printable(error.detail), error.code);
    return fault_with(codes::tag_limit_exceeded, "Could not complete request: tag quota of per resource exceeded",
                      error.code);
}

class TagAction : public TopicAction {
public:
    using TopicAction::TopicAction;
    Step refused(const Error& error) override { return refusal_of_tags(error); }
};

class TagResource final : public TagAction {
public:
    using TagAction::TagAction;
    Step begin(const Input& input) override {
        wire::TagQueueRequest request{tags_in(input), {}};
        if (request.set.empty()) return invalid("Tags Reason: no value for required parameter");
        return ask(queue_, std::move(request));
    }
};

class UntagResource final : public TagAction {
public:
    using TagAction::TagAction;
    Step begin(const Input& input) override {
        const std::vector<std::string_view> keys = input.texts(member_list("TagKeys"));
        if (keys.empty()) return invalid("TagKeys Reason: no value for required parameter");
        return ask(queue_, wire::TagQueueRequest{{}, {keys.begin(), keys.end()}});
    }
};

class ListTagsForResource final : public TagAction {
public:
    using TagAction::TagAction;

    Step begin(const Input&) override { return ask(queue_, wire::queue_record_request); }
    Step answered(const wire::Response& response) override {
        const metadata::QueueRecord* topic = record_in(response);
        if (topic == nullptr) return misunderstood();
        output_.begin(tag_list);
        for (const auto& [key, value] : topic->tags) {
            output_.begin_item();
            output_.text("Key", sqs::readable_text(key));
            output_.text("Value", sqs::readable_text(value));
            output_.end();
        }
        output_.end();
        return Done{};
    }
};

}  // namespace

std::map<std::string, std::string> tags_in(const Input& input) {
    std::map<std::string, std::string> tags;
    for (const Input& tag : input.list(tag_list)) {
        if (!tags.emplace(tag.text("Key").value_or(""), tag.text("Value").value_or("")).second)
            input.complain(invalid("Duplicated keys are not allowed."));
    }
    if (const Result<void> valid = metadata::validate_tags(tags); !valid)
        input.complain(refusal_of_tags(valid.error()));
    return tags;
}

Fault no_such_resource(ErrorCode native) {
    return fault_with(codes::resource_not_found, "Resource does not exist", native);
}

std::unique_ptr<sqs::Action> tag_resource(const Scope& scope) { return std::make_unique<TagResource>(scope); }
std::unique_ptr<sqs::Action> untag_resource(const Scope& scope) { return std::make_unique<UntagResource>(scope); }
std::unique_ptr<sqs::Action> list_tags_for_resource(const Scope& scope) {
    return std::make_unique<ListTagsForResource>(scope);
}

}  // namespace quern::sns
