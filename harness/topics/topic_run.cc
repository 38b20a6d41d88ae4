#include "harness/topics/topic_run.h"

#include <fmt/format.h>

#include "harness/checkers/check_reasons.h"
#include "harness/testbed/client_numbers.h"
#include "harness/testbed/judging.h"
#include "system/metadata/validate.h"

namespace quern::harness {

namespace {

// In a whole run. Each change of a subscription adds a publish.
constexpr uint64_t publishes_per_run = 50;
constexpr uint64_t topic_changes_per_run = 50;
constexpr uint64_t topic_receives_per_run = 80;
constexpr uint64_t topic_step_ns_min = 20'000'000;  // on average, so a very short run has fewer

std::string topic_call_text(const wire::Request& request) {
    std::string text = fmt::format("{} {}", wire::operation_name(request.operation), request.queue_name);
    if (const auto* change = std::get_if<wire::ChangeSubscriptionRequest>(&request.operation)) {
        constexpr std::array steps{"subscribe", "set", "unsubscribe"};
        const metadata::Subscription& one = change->change->subscription;
        text += fmt::format(" {} {} raw={} filter={} dead_letter_queue={}",
                            steps.at(static_cast<size_t>(change->change->step)), one.queue.name, one.raw, one.filter,
                            one.dead_letter_queue);
    } else if (const auto* set = std::get_if<wire::SetAttributesRequest>(&request.operation)) {
        text += set->mask == metadata::policy_bit ? fmt::format(" forbids={}", static_cast<bool>(set->policies))
                                                  : fmt::format(" paused={}", set->attributes.paused);
    }
    return text;
}

}  // namespace

wire::Request topic_request(std::string name, wire::Operation operation) {
    wire::Request request = request_by_name(std::move(name), std::move(operation));
    request.is_topic = metadata::is_topic_name(request.queue_name);
    return request;
}

wire::Operation subscription_change(metadata::ChangeSubscription::Step step, metadata::Subscription subscription) {
    using Change = metadata::ChangeSubscription;
    constexpr uint32_t all =
        Change::raw_bit | Change::filter_bit | Change::filter_scope_bit | Change::dead_letter_queue_bit;
    return wire::ChangeSubscriptionRequest{std::make_shared<const Change>(
        Change{step, std::move(subscription), step == Change::Step::unsubscribe ? 0 : all})};
}

TopicRun::TopicRun(const Script& script) : Workload(script) {
    for (uint32_t i = 0; i < clients_.size(); ++i) {
        clients_.at(i) = std::make_unique<client::Client>(add_client_machine(client_numbers::first_of_topics + i),
                                                          planned_options());
    }
    draw_queues();
    bed_.auditor().record_topics(journal_);
    bed_.auditor().watch_catalogue(guard_.wrap([this](const metadata::Catalogue& catalogue) {
        if (catalogue.version() <= version_) return;
        version_ = catalogue.version();
        const auto note = [&](const std::string& name) {
            if (const auto* record = catalogue.find_queue(metadata::QueueName{metadata::default_account, name}))
                history_.note(*record);
        };
        for (const Topic& topic : topics_) note(topic.name);
        for (const Queue& queue : queues_) note(queue.name);
    }));
}

void TopicRun::draw_queues() {
    topics_ = {{"~fan", {"fan-a", "fan-b", "fan-c"}}, {"~fan.fifo", {"fan-d.fifo", "fan-c", "fan-e.fifo"}}};
    std::set<std::string> names{"fan-dead", "fan-dead.fifo"};
    if (has_small_catalogue(bed_.plan())) {
        topics_.erase(topics_.begin() + static_cast<ptrdiff_t>(random_.below(2)));
        topics_.front().subscribers.pop_back();
        names.clear();
    }
    for (Topic& topic : topics_) {
        names.insert(topic.subscribers.begin(), topic.subscribers.end());
        topic.attributes = metadata::default_topic_attributes();
        if (random_.chance(1, 4)) topic.attributes.queue_messages_max = random_.between(3, 20);
        if (!metadata::is_fifo_name(topic.name)) continue;
        topic.attributes.content_deduplication = 1;
        topic.attributes.group_deduplication = random_.chance(1, 3) ? 1 : 0;
    }
    for (const std::string& name : names) {
        wire::CreateQueueRequest& creation = queues_.emplace_back(Queue{name}).creation;
        QueueAttributes& attributes = creation.attributes;
        if (random_.chance(1, 4)) attributes.delay_ms = static_cast<int64_t>(random_.below(1500));
        if (name == "fan-a" && bed_.plan().partitions != 0 && !has_small_catalogue(bed_.plan())) {
            attributes.partitions = 2;
            creation.policies = metadata::QueuePolicies{.min_partitions = 2};
        } else if (random_.chance(1, 3)) {
            const bool counts_bytes = random_.chance(1, 3);
            (counts_bytes ? attributes.queue_bytes_max : attributes.queue_messages_max) =
                counts_bytes ? random_.between(1024, 3000) : random_.between(1, 5);
            if (counts_bytes) attributes.message_bytes_max = 1024;
            if (!metadata::is_fifo_name(name) && random_.chance(1, 3)) attributes.overflow = Overflow::drop_oldest;
        }
    }
}

// What fails here, as it does at an old feature level or in a full catalogue, is left to later changes.
bool TopicRun::prepare() {
    // These queues may use up the administrator's share of a small catalogue.
    if (has_small_catalogue(bed_.plan()) && bed_.plan().partitions == 0 && !crew_.create_probe_queue()) return false;
    for (Topic& topic : topics_) create(topic);
    for (Queue& queue : queues_) create(queue);
    await_calls();
    for (Topic& topic : topics_) {
        for (const std::string& queue : topic.subscribers) {
            if (topic.id) subscribe(topic, queue, metadata::ChangeSubscription::Step::subscribe);
        }
    }
    return await_calls();
}

void TopicRun::start(Duration length) {
    is_working_ = true;
    if (const RunPlan& plan = bed_.plan(); plan.uses_sqs() && has_usual_limits(plan) && plan.sessions_max == 0) {
        sdk_ = std::make_unique<SqsClient>(
            clients_.front()->env(),
            sqs_options(client_numbers::first_of_topics, {sim::admin_key_id, sim::admin_secret}, random_.next()));
    }
    // The clients of a hot queue need the other groups to be nearly idle.
    const uint64_t restraint = bed_.plan().hot_queue != 0 ? 5 : 1;
    repeat(publishes_per_run / restraint, length, &TopicRun::publish);
    repeat(topic_changes_per_run / restraint, length, &TopicRun::change);
    repeat(topic_receives_per_run / restraint, length, &TopicRun::consume);
}

void TopicRun::stop() {
    is_working_ = false;
    if (sdk_ != nullptr) sdk_->settle();
}

// Some steps follow each other so closely that their calls overlap.
void TopicRun::repeat(uint64_t count, Duration length, void (TopicRun::*step)()) {
    const auto span_ns = static_cast<uint64_t>(length.ns) + 1;
    const uint64_t close_ns = static_cast<uint64_t>(bed_.plan().latency_us + bed_.plan().sync_us) * 10'000;
    count = std::min(count, span_ns / topic_step_ns_min);
    uint64_t at_ns = 0;
    for (uint64_t i = 0; i < count; ++i) {
        at_ns = random_.chance(1, 3) ? at_ns + random_.below(close_ns) : random_.below(span_ns);
        after(Duration::nanoseconds(static_cast<int64_t>(at_ns)), i, [this, step] {
            if (is_working_) (this->*step)();
        });
    }
}

void TopicRun::call(wire::Request request, std::vector<ErrorCode> expected, TopicHistory::Call* noted, Done done) {
    client::Client& client = *clients_.at(random_.below(clients_.size()));
    client::CallOptions how;
    // A change and the next publish must often meet different balancers.
    if (is_working_ && random_.chance(1, 2)) how.endpoint = random_.below(bed_.cluster().client_endpoints().size());
    auto end = begin_call(request, std::move(expected), noted, std::move(done));
    client.call(std::move(request), std::move(end), how);
}

// After an attempt in doubt, the SDK reports the refusal of all entries as an error of the call.
void TopicRun::call_by_sdk(const wire::Request& publish, TopicHistory::Call* noted, Done done) {
    using enum ErrorCode;
    std::vector<ErrorCode> expected{queue_does_not_exist, queue_full, queue_paused, invalid_argument};
    if (!faults_.faults().empty()) expected.push_back(unauthenticated);  // a clock may be wrong
    Operation operation;
    operation.kind = OpKind::send;
    operation.protocol = Protocol::sqs_query;
    auto end = [this,
                ended = begin_call(publish, std::move(expected), noted, std::move(done))](SqsResult result) mutable {
        if (!result.details.violation.empty())
            bed_.found("Q31", result.details.action + ": " + result.details.violation);
        if (result.response) ++bed_.tallies()["topics.sdk_calls"];
        ended(std::move(result.response));
    };
    sdk_->call(operation, publish, random_.next(), std::move(end));
}

client::Client::Done<wire::Response> TopicRun::begin_call(const wire::Request& request, std::vector<ErrorCode> expected,
                                                          TopicHistory::Call* noted, Done done) {
    std::string text = topic_call_text(request);
    bed_.tell("topics", text);
    if (noted != nullptr) noted->when.from_ns = bed_.now().ns;
    ++open_calls_;
    return [this, noted, text = std::move(text), expected = std::move(expected),
            done = std::move(done)](Result<wire::Response> result) mutable {
        --open_calls_;
        wire::Response response = result ? std::move(*result) : wire::Response{};
        if (!result) response.error = result.error();
        const bool is_ok = response.error.code == ErrorCode::ok;
        bed_.tell("topics", fmt::format("{}: {}", text, is_ok ? "ok" : response.error.to_string()));
        if (noted != nullptr) {
            noted->when.until_ns = bed_.now().ns;
            noted->outcome = is_ok ? Outcome::applied : response.error.outcome;
            if (!is_ok && noted->outcome == Outcome::applied) noted->outcome = Outcome::unknown;
        }
        if (!is_ok) check_error(text, response.error, expected);
        if (done) done(response);
    };
}

void TopicRun::check_error(const std::string& call, const Error& error, const std::vector<ErrorCode>& expected) {
    using enum ErrorCode;
    const RunPlan& plan = bed_.plan();
    const ErrorCode code = error.code;
    const bool is_disturbed = !undisturbed_before_drill(plan, faults_.faults()) || !has_quick_hardware(plan) ||
                              plan.partitions != 0 || plan.hot_queue != 0 || plan.disk_mib < RunPlan{}.disk_mib;
    const bool is_transient = comes_of_faults(code) || error.outcome == Outcome::unknown ||
                              code == insufficient_storage || code == protocol_error || code == stale_catalogue;
    if (std::ranges::count(expected, code) > 0 || (is_disturbed && is_transient) ||
        (code == unsupported_operation && plan.rising_level != 0) || (code == over_limit && has_small_catalogue(plan)))
        return;
    bed_.found("Q21", fmt::format("{} fails without a cause: {}", call, error.to_string()));
}

bool TopicRun::await_calls() {
    return bed_.expect(supervisor_.await([this] { return open_calls_ == 0; }), "L2",
                       "a call about topics never returns");
}

void TopicRun::publish_to(Topic& topic) {
    TopicHistory::Publish& publish = history_.publishes.emplace_back();
    const uint64_t count = random_.chance(1, 3) ? random_.between(2, 5) : 1;
    publish.messages.reserve(count);
    std::vector<client::OutgoingMessage> contents;
    wire::SendRequest send;
    for (uint64_t i = 0; i < count; ++i) {
        const TopicMessage& message = publish.messages.emplace_back(
            draw_topic_message(++messages_, metadata::is_fifo_name(topic.name), topic.latest, random_));
        topic.latest = &message;
        const client::OutgoingMessage& one = contents.emplace_back(client::OutgoingMessage::of(
            message.body, {message.group, message.deduplication}, message.content().substr(message.body.size())));
        send.entries.push_back({one.content.span(), one.body_bytes, -1, one.label_bytes});
    }
    wire::Request request = topic_request(topic.name, std::move(send));
    auto done = [this, &topic, &publish](const wire::Response& response) { on_published(topic, publish, response); };
    publish.by_sdk = sdk_ != nullptr && random_.chance(1, 2);
    if (publish.by_sdk) return call_by_sdk(request, &publish.call, done);
    call(std::move(request), {ErrorCode::queue_does_not_exist}, &publish.call, done);
}

void TopicRun::on_published(Topic& topic, TopicHistory::Publish& publish, const wire::Response& response) {
    if (response.error.code != ErrorCode::ok) return;
    publish.topic = response.queue;
    publish.results = std::get<wire::SendResponse>(response.body).results;
    for (const queue::SendResult& result : publish.results) {
        topic.last = std::max(topic.last, result.seq);
        ++bed_.tallies()[fmt::format("topics.publishes.{}", error_name(result.error))];
    }
}

// Some messages are not deleted, and so come again.
void TopicRun::consume_from(const std::string& queue) {
    auto on_received = [this, queue](const wire::Response& response) {
        const auto* received = std::get_if<wire::ReceiveResponse>(&response.body);
        if (received == nullptr) return;
        wire::DeleteRequest deletion;
        for (const wire::ReceivedMessage& message : received->messages) {
            history_.received.push_back({bed_.now().ns, response.queue, message});
            if (!is_working_ || random_.chance(7, 8)) deletion.receipts.push_back(message.receipt);
        }
        if (!deletion.receipts.empty())
            call(request_by_name(queue, std::move(deletion)), {ErrorCode::queue_does_not_exist}, nullptr);
    };
    const wire::ReceiveRequest receive{.messages_max = is_working_ ? 10U : 100U, .wait_ms = 0, .visibility_ms = 1000};
    call(request_by_name(queue, receive), {ErrorCode::queue_does_not_exist}, nullptr, std::move(on_received));
}

}  // namespace quern::harness
