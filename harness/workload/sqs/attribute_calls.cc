// The actions on a queue's attributes: CreateQueue, SetQueueAttributes and GetQueueAttributes.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "harness/workload/sqs/api_call.h"
#include "system/metadata/validate.h"

namespace quern::harness::aws {

namespace {

struct Setting {
    std::string_view name;
    std::string_view native;
    int64_t unit;  // native units in one of SQS
    int64_t least;
    int64_t most;
    std::array<std::string_view, 2> words{};  // for 0 and 1; only FIFO queues have such attributes

    bool is_for_fifo() const { return !words[0].empty(); }
    const metadata::AttributeInfo& info() const {
        return *std::ranges::find(metadata::attribute_table(), native, &metadata::AttributeInfo::name);
    }
};
constexpr auto queue_settings = std::to_array<Setting>({
    {"DelaySeconds", "delay_ms", 1000, 0, 900},
    {"MaximumMessageSize", "message_bytes_max", 1, 1024, 1'048'576},
    {"MessageRetentionPeriod", "retention_ms", 1000, 60, 1'209'600},
    {"ReceiveMessageWaitTimeSeconds", "receive_wait_ms", 1000, 0, 20},
    {"VisibilityTimeout", "visibility_ms", 1000, 0, 43'200},
    {"ContentBasedDeduplication", "content_deduplication", 1, 0, 1, {"false", "true"}},
    {"DeduplicationScope", "group_deduplication", 1, 0, 1, {"queue", "messageGroup"}},
});
constexpr std::array<std::string_view, 4> redrive_permissions{"", "allowAll", "denyAll", "byQueue"};  // by Sources
constexpr std::array<std::string_view, 3> late_delete_values{"default", "ignore", "accept"};          // by LateDeletes

// Clients ask for what the cluster can give, so every queue must report that.
const char* managed_encryption(const Session& session) { return session.options.encrypted_disks ? "true" : "false"; }

uint32_t redrive_policy_mask() { return metadata::dead_letter_queue_bit | metadata::attribute_bit("receives_max"); }

// A create names the attributes that are not at their defaults.
wire::SetAttributesRequest change_of(const wire::Request& request) {
    const auto* creation = std::get_if<wire::CreateQueueRequest>(&request.operation);
    if (creation == nullptr) return std::get<wire::SetAttributesRequest>(request.operation);
    wire::SetAttributesRequest change{creation->attributes, 0, creation->policies};
    for (const metadata::AttributeInfo& info : metadata::attribute_table()) {
        if (info.get(change.attributes) != info.get({})) change.mask |= info.bit;
    }
    if (!change.policies->dead_letter_queue.empty()) change.mask |= metadata::dead_letter_queue_bit;
    if (change.policies->sources != metadata::Sources::unsaid) change.mask |= metadata::sources_bit;
    if (change.policies->throughput_per_group) change.mask |= metadata::throughput_bit;
    if (!change.policies->statements.empty()) change.mask |= metadata::policy_bit;
    if (change.policies->late_deletes != metadata::LateDeletes::as_cluster) change.mask |= metadata::late_deletes_bit;
    if (change.policies->min_partitions != 1) change.mask |= metadata::min_partitions_bit;
    return change;
}

std::string redrive_policy_text(const wire::SetAttributesRequest& change, const CallSource& source) {
    if (change.attributes.receives_max == 0) return {};
    Node policy;
    policy.add_text("deadLetterTargetArn", source.session.arn_of(change.policies->dead_letter_queue));
    policy.add(source.random.chance(1, 2) ? Node::Type::text : Node::Type::number, "maxReceiveCount",
               std::to_string(change.attributes.receives_max));
    return to_json(policy);
}

std::string allow_policy_text(const metadata::QueuePolicies& policies, const Session& session) {
    if (policies.sources == metadata::Sources::unsaid) return {};
    Node policy;
    policy.add_text("redrivePermission", redrive_permissions[static_cast<size_t>(policies.sources)]);
    if (policies.listed_sources.empty()) return to_json(policy);
    Node& arns = policy.add(Node::Type::list, "sourceQueueArns");
    for (const std::string& name : policies.listed_sources) arns.add_text({}, session.arn_of(name));
    return to_json(policy);
}

Node attributes_of(const wire::SetAttributesRequest& change, const CallSource& source) {
    Node attributes{Node::Type::object, "Attributes"};
    for (const Setting& setting : queue_settings) {
        if ((change.mask & setting.info().bit) == 0) continue;
        const int64_t value = setting.info().get(change.attributes) / setting.unit;
        attributes.add_text(setting.name, setting.is_for_fifo() ? std::string(setting.words[static_cast<size_t>(value)])
                                                                : std::to_string(value));
    }
    if ((change.mask & redrive_policy_mask()) != 0)
        attributes.add_text("RedrivePolicy", redrive_policy_text(change, source));
    if ((change.mask & metadata::sources_bit) != 0)
        attributes.add_text("RedriveAllowPolicy", allow_policy_text(*change.policies, source.session));
    if ((change.mask & metadata::policy_bit) != 0) attributes.add_text("Policy", change.policies->document);
    if ((change.mask & metadata::throughput_bit) != 0) {
        attributes.add_text("FifoThroughputLimit",
                            change.policies->throughput_per_group ? "perMessageGroupId" : "perQueue");
    }
    if ((change.mask & metadata::late_deletes_bit) != 0)
        attributes.add_text("QuernLateDeletes", late_delete_values[static_cast<size_t>(change.policies->late_deletes)]);
    if ((change.mask & metadata::min_partitions_bit) != 0)
        attributes.add_text("QuernMinPartitions", std::to_string(change.policies->min_partitions));
    // Provisioning tools set these, which have no effect.
    if (source.random.chance(1, 8)) {
        attributes.add_text("SqsManagedSseEnabled", managed_encryption(source.session)).add_text("KmsMasterKeyId", "");
        attributes.add_text("KmsDataKeyReusePeriodSeconds", source.random.chance(1, 2) ? "60" : "86400");
    }
    return attributes;
}

class ChangeCall final : public ApiCall {
public:
    explicit ChangeCall(const CallSource& source) : queue_(source.request.queue_name) {
        const wire::SetAttributesRequest change = change_of(source.request);
        names_target_ = (change.mask & redrive_policy_mask()) != 0 && change.attributes.receives_max != 0;
        Node attributes = attributes_of(change, source);
        const auto* creation = std::get_if<wire::CreateQueueRequest>(&source.request.operation);
        has_result = creation != nullptr;
        request.action = has_result ? "CreateQueue" : "SetQueueAttributes";
        if (creation == nullptr) {
            request.queue = queue_;
        } else {
            request.parameters.add_text("QueueName", queue_);
            url_ = source.session.queue_url(queue_);
            if (metadata::is_fifo_name(queue_)) attributes.add_text("FifoQueue", "true");
            Node tags{Node::Type::object, "tags"};
            for (const auto& [key, value] : creation->tags) tags.add_text(key, value);
            if (!tags.children.empty()) request.parameters.children.push_back(std::move(tags));
        }
        if (!attributes.children.empty()) request.parameters.children.push_back(std::move(attributes));
    }

    void on_result(const Reader& result, SqsResult& into) override {
        if (has_result) result.expect_text("QueueUrl", url_);
        into.response->body = wire::QueueResponse{};
    }

    bool on_error(const ApiError& error, SqsResult& into) override {
        if (error.code.ends_with("QueueDeletedRecently")) return has_result;
        if (!names_target_ || error.code != "InvalidParameterValue" || !error.says("RedrivePolicy"))
            return ApiCall::on_error(error, into);
        if (error.says("target does not exist")) into.response.error().code = ErrorCode::not_found;
        // These would be complaints about the policy's text, which is valid.
        return !error.says("Reason: Invalid value") && !error.says("Redrive policy") && !error.says("Only following");
    }

private:
    const std::string queue_;
    std::string url_;
    bool names_target_ = false;
};

class StatusCall final : public ApiCall {
public:
    explicit StatusCall(const CallSource& source)
        : session_(source.session), is_fifo_(metadata::is_fifo_name(source.request.queue_name)) {
        request.action = "GetQueueAttributes";
        request.queue = source.request.queue_name;
        Node& names = request.parameters.add(Node::Type::list, "AttributeNames");
        if (source.random.chance(1, 2)) {
            names.add_text({}, "All");
            return;
        }
        // The history needs all but the optional ones.
        for (const Setting& setting : queue_settings) {
            if (is_fifo_ || !setting.is_for_fifo()) names.add_text({}, setting.name);
        }
        for (const char* name :
             {"ApproximateNumberOfMessages", "ApproximateNumberOfMessagesDelayed",
              "ApproximateNumberOfMessagesNotVisible", "Policy", "RedriveAllowPolicy", "RedrivePolicy"})
            names.add_text({}, name);
        names.add_text({}, is_fifo_ ? "FifoThroughputLimit" : "QuernLateDeletes");
        for (const char* name : {"CreatedTimestamp", "LastModifiedTimestamp", "QueueArn", "SqsManagedSseEnabled"})
            source.random.chance(1, 2) ? void(names.add_text({}, name)) : omitted_.push_back(name);
        omitted_.emplace_back("FifoQueue");
    }

    void on_result(const Reader& result, SqsResult& into) override {
        // As the members of an object, the attributes can be read like any others.
        Node values;
        for (const auto& [name, value] : result.map("Attributes", "Attribute", "Name"))
            values.add_text(name, value.own_text());
        const Reader attributes = result.nested(values);
        wire::QueueStatusResponse status;
        status.record.name = {std::string(account_id), request.queue};
        const auto count = [&](const char* name) {
            return static_cast<uint64_t>(attributes.member(name).own_integer());
        };
        status.counters.ready = count("ApproximateNumberOfMessages");
        status.counters.delayed = count("ApproximateNumberOfMessagesDelayed");
        status.counters.leased = count("ApproximateNumberOfMessagesNotVisible");
        read_settings(attributes, status.record.attributes);
        status.record.policies = read_policies(attributes, status.record.attributes);
        read_optional(attributes, status.record);
        if (session_.options.shares_queues) {
            attributes.optional_text("Policy");
        } else {
            read_document(attributes, "Policy",
                          [&](const Reader& policy) { into.names = read_permissions(policy, request.queue); });
        }
        attributes.expect_nothing_else();
        into.response->body = std::move(status);
    }

private:
    bool wants(std::string_view name) const { return std::ranges::count(omitted_, name) == 0; }

    // Reads an attribute whose value is JSON, if the queue has it.
    template <typename Read>
    static void read_document(const Reader& attributes, std::string_view name, const Read& read) {
        const std::string_view text = attributes.optional_text(name);
        if (text.empty()) return;
        const std::optional<Node> document = from_json(text);
        if (!attributes.expect(document.has_value(), "a policy is not JSON")) return;
        read(attributes.nested(*document));
        attributes.nested(*document).expect_nothing_else();
    }

    void read_settings(const Reader& attributes, QueueAttributes& into) const {
        for (const Setting& setting : queue_settings) {
            if (setting.is_for_fifo() && !is_fifo_) continue;
            const Reader value = attributes.member(setting.name);
            if (!setting.is_for_fifo()) {
                setting.info().set(into, value.own_integer() * setting.unit);
            } else if (value.own_text() == setting.words[1]) {
                setting.info().set(into, 1);
            } else {
                attributes.expect_text(setting.name, setting.words[0]);
            }
        }
    }

    metadata::QueuePolicies read_policies(const Reader& attributes, QueueAttributes& settings) const {
        metadata::QueuePolicies policies;
        const auto queue_of = [&](std::string_view arn) {
            attributes.expect(session_.queue_of(arn).has_value(), "a policy has the wrong ARN");
            return std::string(session_.queue_of(arn).value_or(""));
        };
        read_document(attributes, "RedrivePolicy", [&](const Reader& policy) {
            policies.dead_letter_queue = queue_of(policy.text("deadLetterTargetArn"));
            settings.receives_max = static_cast<uint16_t>(policy.number("maxReceiveCount"));
        });
        read_document(attributes, "RedriveAllowPolicy", [&](const Reader& policy) {
            const auto* found = std::ranges::find(redrive_permissions, policy.text("redrivePermission"));
            if (policy.expect(found != redrive_permissions.end(), "redrivePermission is unknown"))
                policies.sources = static_cast<metadata::Sources>(found - redrive_permissions.begin());
            for (const Reader& arn : policy.list("sourceQueueArns", {}))
                policies.listed_sources.push_back(queue_of(arn.own_text()));
        });
        if (const std::string_view word = attributes.optional_text("QuernLateDeletes"); !word.empty()) {
            const auto* found = std::ranges::find(late_delete_values, word);
            if (attributes.expect(found != late_delete_values.end(), "QuernLateDeletes is unknown"))
                policies.late_deletes = static_cast<metadata::LateDeletes>(found - late_delete_values.begin());
        }
        // "All" has these only if they are above 1.
        const auto count = [&attributes](std::string_view name) {
            return attributes.optional_text(name).empty() ? 1 : attributes.member(name).own_integer();
        };
        policies.min_partitions = static_cast<uint8_t>(count("QuernMinPartitions"));
        attributes.expect(policies.min_partitions <= count("QuernPartitions"),
                          "QuernMinPartitions exceeds QuernPartitions");
        if (is_fifo_) {
            policies.throughput_per_group = attributes.text("FifoThroughputLimit") == "perMessageGroupId";
            if (!policies.throughput_per_group) attributes.expect_text("FifoThroughputLimit", "perQueue");
        }
        return policies;
    }

    void read_optional(const Reader& attributes, metadata::QueueRecord& record) const {
        attributes.expect_text("QueueArn", wants("QueueArn") ? session_.arn_of(request.queue) : "");
        attributes.expect_text("SqsManagedSseEnabled",
                               wants("SqsManagedSseEnabled") ? managed_encryption(session_) : "");
        attributes.expect_text("FifoQueue", is_fifo_ && wants("FifoQueue") ? "true" : "");
        const auto read_time = [&](std::string_view name, ClusterTime& time) {
            if (!wants(name)) return;
            const int64_t seconds = attributes.member(name).own_integer();
            const int64_t now_seconds = session_.time().ms / 1000;
            if (attributes.expect(seconds > now_seconds / 2 && seconds < now_seconds * 2,
                                  "a timestamp is not in seconds"))
                time.ms = seconds * 1000;
        };
        read_time("CreatedTimestamp", record.created);
        read_time("LastModifiedTimestamp", record.modified);
        attributes.expect(record.modified.ms == 0 || record.created <= record.modified,
                          "the queue was modified before it was created");
    }

    const Session& session_;
    const bool is_fifo_;
    std::vector<std::string_view> omitted_;
};

}  // namespace

bool can_express_attributes(const wire::Request& request) {
    const wire::SetAttributesRequest change = change_of(request);
    const bool is_fifo = metadata::is_fifo_name(request.queue_name);
    uint32_t left = change.mask & ~metadata::sources_bit &
                    ~(is_fifo ? metadata::throughput_bit : metadata::late_deletes_bit | metadata::min_partitions_bit);
    for (const Setting& setting : queue_settings) {
        const int64_t value = setting.info().get(change.attributes);
        const bool fits = value % setting.unit == 0 && value >= setting.least * setting.unit &&
                          value <= setting.most * setting.unit && (is_fifo || !setting.is_for_fifo());
        if (fits) left &= ~setting.info().bit;
    }
    const uint16_t receives_max = change.attributes.receives_max;
    const bool is_policy = receives_max <= 1000 && (receives_max == 0) == change.policies->dead_letter_queue.empty();
    if (left == redrive_policy_mask() && is_policy) left = 0;
    const bool creates = std::holds_alternative<wire::CreateQueueRequest>(request.operation);
    return left == 0 && !change.expected && !change.attributes.fifo && (creates || change.mask != 0);
}

std::unique_ptr<ApiCall> make_attributes_change(const CallSource& source) {
    return std::make_unique<ChangeCall>(source);
}

std::unique_ptr<ApiCall> make_status(const CallSource& source) { return std::make_unique<StatusCall>(source); }

}  // namespace quern::harness::aws
