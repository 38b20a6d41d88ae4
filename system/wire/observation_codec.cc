// Looks, reports and observations (proto/observation.fbs).
#include "system/wire/records_internal.h"

namespace quern::wire {

namespace {

using metadata::ConsumerReport;
using metadata::HealthReport;
using metadata::QueueReport;
using metadata::ReplicaReport;
using metadata::TopicReport;
using StoredLine = flatbuffers::Vector<int64_t>;

// The order of these lists is part of the protocol.
constexpr std::array consumer_numbers = {&ConsumerReport::leases, &ConsumerReport::oldest_lease_ms,
                                         &ConsumerReport::deleted_per_second, &ConsumerReport::silent_ms};
constexpr std::array queue_numbers = {&QueueReport::ready,
                                      &QueueReport::leased,
                                      &QueueReport::delayed,
                                      &QueueReport::bytes,
                                      &QueueReport::oldest_ms,
                                      &QueueReport::sent_per_second,
                                      &QueueReport::deleted_per_second,
                                      &QueueReport::consumers,
                                      &QueueReport::unserved_ms,
                                      &QueueReport::alert_after_ms,
                                      &QueueReport::dead_letters,
                                      &QueueReport::dead_letters_new,
                                      &QueueReport::refused,
                                      &QueueReport::consumers_known_ms,
                                      &QueueReport::unknown,
                                      &QueueReport::shortage,
                                      &QueueReport::late_deletes,
                                      &QueueReport::stuck,
                                      &QueueReport::expired};
constexpr std::array topic_numbers = {&TopicReport::messages,  &TopicReport::percent_full, &TopicReport::refused,
                                      &TopicReport::shortage,  &TopicReport::paused,       &TopicReport::stuck,
                                      &TopicReport::backlog,   &TopicReport::oldest_ms,    &TopicReport::obstacle,
                                      &TopicReport::may_divert};
constexpr std::array replica_numbers = {&ReplicaReport::queues, &ReplicaReport::entries_per_second};
constexpr std::array node_numbers = {&HealthReport::up_ms,
                                     &HealthReport::ready,
                                     &HealthReport::leased,
                                     &HealthReport::delayed,
                                     &HealthReport::sent_per_second,
                                     &HealthReport::deleted_per_second,
                                     &HealthReport::message_bytes,
                                     &HealthReport::log_bytes,
                                     &HealthReport::free_bytes,
                                     &HealthReport::disk_state,
                                     &HealthReport::full_in_ms,
                                     &HealthReport::sync_p99_us,
                                     &HealthReport::clock_offset_us,
                                     &HealthReport::clock_allowed_us,
                                     &HealthReport::certificate_ends_ms,
                                     &HealthReport::needed,
                                     &HealthReport::spare_bytes,
                                     &HealthReport::snapshot_bytes,
                                     &HealthReport::log_keeper,
                                     &HealthReport::log_kept_for,
                                     &HealthReport::level_max,
                                     &HealthReport::descriptors_max,
                                     &HealthReport::files_exposed,
                                     &HealthReport::peers_unreached,
                                     &HealthReport::scrub_interval_ms,
                                     &HealthReport::scrub_finished_ms,
                                     &HealthReport::damage_left,
                                     &HealthReport::lacks_time,
                                     &HealthReport::disk_size_bytes,
                                     &HealthReport::data_in_memory,
                                     &HealthReport::certificate_reload_failed,
                                     &HealthReport::disk_stuck_ms,
                                     &HealthReport::time_lead_ms,
                                     &HealthReport::clock_jump_ms};

int64_t cut_down(int64_t number) {
    return std::clamp(number, -metadata::observed_number_max, metadata::observed_number_max);
}

Offset<StoredLine> make_line(FlatBufferBuilder& builder, const std::vector<int64_t>& numbers) {
    return numbers.empty() ? Offset<StoredLine>() : builder.CreateVector(numbers);
}

std::vector<int64_t> read_line(Reader& reader, const StoredLine* from) {
    std::vector<int64_t> numbers(reader.count(from, metadata::points_of(metadata::Span::five_minutes)));
    for (size_t i = 0; i < numbers.size(); ++i) numbers[i] = cut_down(from->Get(Reader::index(i)));
    return numbers;
}

template <typename Report, typename Fields>
Offset<StoredLine> make_fields(FlatBufferBuilder& builder, const Report& report, const Fields& fields) {
    std::vector<int64_t> numbers;
    for (const auto field : fields) numbers.push_back(report.*field);
    return make_line(builder, numbers);
}

template <typename Report, size_t count>
Report read_fields(Reader& reader, const StoredLine* from, const std::array<int64_t Report::*, count>& fields) {
    Report report;
    const std::vector<int64_t> numbers = read_line(reader, from);
    for (size_t i = 0; i < std::min(count, numbers.size()); ++i) report.*fields[i] = numbers[i];
    return report;
}

Offset<fb::Series> make_series(FlatBufferBuilder& builder, const metadata::Series& series) {
    const std::array lines = {make_line(builder, series.sent), make_line(builder, series.deleted),
                              make_line(builder, series.live), make_line(builder, series.commit_p50_us),
                              make_line(builder, series.commit_p99_us)};
    return fb::CreateSeries(builder, lines[0], lines[1], lines[2], lines[3], lines[4]);
}

metadata::Series read_series(Reader& reader, const fb::Series* from) {
    if (from == nullptr) return {};
    return {read_line(reader, from->sent()), read_line(reader, from->deleted()), read_line(reader, from->live()),
            read_line(reader, from->commit_p50_us()), read_line(reader, from->commit_p99_us())};
}

Offset<fb::ConsumerReport> make_consumer(FlatBufferBuilder& builder, const ConsumerReport& consumer) {
    const auto name = make_text(builder, consumer.name);
    return fb::CreateConsumerReport(builder, name, make_fields(builder, consumer, consumer_numbers));
}

ConsumerReport read_consumer(Reader& reader, const fb::ConsumerReport* from) {
    ConsumerReport consumer = read_fields(reader, from->numbers(), consumer_numbers);
    consumer.name = reader.text(from->name());
    return consumer;
}

Offset<fb::QueueReport> make_queue_report(FlatBufferBuilder& builder, const QueueReport& queue) {
    const auto account = make_text(builder, queue.name.account);
    const auto name = make_text(builder, queue.name.name);
    const auto numbers = make_fields(builder, queue, queue_numbers);
    const auto series = make_series(builder, queue.series);
    const auto consumers = make_tables<fb::ConsumerReport>(builder, queue.consumer_list, make_consumer);
    return fb::CreateQueueReport(builder, queue.id.value, account, name, numbers, series, consumers);
}

QueueReport read_queue_report(Reader& reader, const fb::QueueReport* from) {
    QueueReport queue = read_fields(reader, from->numbers(), queue_numbers);
    queue.id = QueueId(from->id());
    queue.name = {reader.text(from->account()), reader.text(from->name())};
    queue.series = read_series(reader, from->series());
    queue.consumer_list = reader.tables<ConsumerReport>(from->consumers(), read_consumer);
    return queue;
}

Offset<fb::TopicReport> make_topic_report(FlatBufferBuilder& builder, const TopicReport& topic) {
    const std::array texts = {make_text(builder, topic.name.account), make_text(builder, topic.name.name),
                              make_text(builder, topic.queue.account), make_text(builder, topic.queue.name)};
    const auto numbers = make_fields(builder, topic, topic_numbers);
    return fb::CreateTopicReport(builder, texts[0], texts[1], numbers, texts[2], texts[3]);
}

TopicReport read_topic_report(Reader& reader, const fb::TopicReport* from) {
    TopicReport topic = read_fields(reader, from->numbers(), topic_numbers);
    topic.name = {reader.text(from->account()), reader.text(from->name())};
    topic.queue = {reader.text(from->queue_account()), reader.text(from->queue())};
    return topic;
}

Offset<fb::Event> make_event(FlatBufferBuilder& builder, const metadata::Event& event) {
    const std::array texts = {make_text(builder, event.kind), make_text(builder, event.text),
                              make_text(builder, event.by)};
    return fb::CreateEvent(builder, event.time.ms, texts[0], texts[1], texts[2]);
}

metadata::Event read_event(Reader& reader, const fb::Event* from) {
    return {{cut_down(from->time())}, reader.text(from->kind()), reader.text(from->text()), reader.text(from->by())};
}

Offset<fb::ReplicaReport> make_replica_report(FlatBufferBuilder& builder, const ReplicaReport& replica) {
    return fb::CreateReplicaReport(builder, replica.group.value, make_fields(builder, replica, replica_numbers));
}

ReplicaReport read_replica_report(Reader& reader, const fb::ReplicaReport* from) {
    ReplicaReport replica = read_fields(reader, from->numbers(), replica_numbers);
    replica.group = GroupId(from->group());
    return replica;
}

Offset<fb::HealthReport> make_node_report(FlatBufferBuilder& builder, const HealthReport& report) {
    const auto version = make_text(builder, report.version);
    const auto numbers = make_fields(builder, report, node_numbers);
    const auto series = make_series(builder, report.series);
    const auto replicas = make_tables<fb::ReplicaReport>(builder, report.replicas, make_replica_report);
    const auto queues = make_tables<fb::QueueReport>(builder, report.queues, make_queue_report);
    const auto events = make_tables<fb::Event>(builder, report.events, make_event);
    const auto topics = report.topics.empty() ? Offset<flatbuffers::Vector<Offset<fb::TopicReport>>>()
                                              : make_tables<fb::TopicReport>(builder, report.topics, make_topic_report);
    return fb::CreateHealthReport(builder, report.node.value, version, numbers, series, replicas, queues, events,
                                  topics);
}

HealthReport read_node_report(Reader& reader, const fb::HealthReport* from) {
    HealthReport report = read_fields(reader, from->numbers(), node_numbers);
    report.node = NodeId(from->node());
    report.version = reader.text(from->version());
    report.series = read_series(reader, from->series());
    report.replicas = reader.tables<ReplicaReport>(from->replicas(), read_replica_report);
    report.queues = reader.tables<QueueReport>(from->queues(), read_queue_report);
    report.events = reader.tables<metadata::Event>(from->events(), read_event);
    report.topics = reader.tables<TopicReport>(from->topics(), read_topic_report);
    return report;
}

Offset<fb::Problem> make_problem(FlatBufferBuilder& builder, const metadata::Problem& problem) {
    const std::array texts = {make_text(builder, problem.code),
                              make_text(builder, problem.text),
                              make_text(builder, problem.queue.account),
                              make_text(builder, problem.queue.name),
                              make_text_if_any(builder, problem.topic.account),
                              make_text_if_any(builder, problem.topic.name)};
    return fb::CreateProblem(builder, texts[0], texts[1], problem.node.value, texts[2], texts[3], problem.urgent,
                             texts[4], texts[5]);
}

metadata::Problem read_problem(Reader& reader, const fb::Problem* from) {
    return {reader.text(from->code()),
            reader.text(from->text()),
            NodeId(from->node()),
            {reader.text(from->account()), reader.text(from->queue())},
            from->urgent(),
            {reader.text(from->topic_account()), reader.text(from->topic())}};
}

}  // namespace

Offset<fb::Look> make_look(FlatBufferBuilder& builder, const metadata::Look* look) {
    if (look == nullptr) return {};
    const auto prefix = make_text(builder, look->prefix);
    const auto account = make_text(builder, look->account);
    const auto queues = make_ids(builder, look->queues);
    return fb::CreateLook(builder, static_cast<uint8_t>(look->span), prefix, account, look->one_queue, look->events_max,
                          look->events_after.ms, queues, look->until.ms);
}

std::shared_ptr<const metadata::Look> read_look(Reader& reader, const fb::Look* from) {
    if (from == nullptr) return nullptr;
    const auto look = std::make_shared<metadata::Look>();
    look->span = reader.in_range(from->span(), metadata::Span::hour, "the span of a look is unknown");
    look->prefix = reader.text(from->prefix());
    look->account = reader.text(from->account());
    look->one_queue = from->one_queue();
    look->events_max = std::min<uint32_t>(from->events_max(), metadata::observed_events_max);
    look->events_after = {cut_down(from->events_after())};
    look->queues = reader.ids<QueueId>(from->queues());
    reader.require(look->queues.size() <= metadata::observed_queues_max * limits::parts_max,
                   "a look names too many queues");
    look->until = {cut_down(from->until())};
    return look;
}

Offset<fb::HealthReport> make_report(FlatBufferBuilder& builder, const HealthReport* report) {
    return report == nullptr ? Offset<fb::HealthReport>() : make_node_report(builder, *report);
}

std::shared_ptr<const HealthReport> read_report(Reader& reader, const fb::HealthReport* from) {
    return from == nullptr ? nullptr : std::make_shared<HealthReport>(read_node_report(reader, from));
}

Offset<fb::Evidence> make_evidence(FlatBufferBuilder& builder, const std::optional<metadata::Evidence>& evidence) {
    if (!evidence || !evidence->replicas) return {};
    std::vector<Offset<fb::ReplicaEvidence>> replicas;
    for (const auto& [group, one] : *evidence->replicas) {
        const auto voters = make_nodes(builder, one.voters);
        const auto old_voters = make_nodes(builder, one.old_voters);
        replicas.push_back(fb::CreateReplicaEvidence(builder, group.value, one.leader.value, one.stored.value,
                                                     one.committed_earlier.value, one.is_complete, voters, old_voters));
    }
    const auto reaches = make_nodes(builder, evidence->reaches);
    return fb::CreateEvidence(builder, evidence->impairments, reaches, builder.CreateVector(replicas));
}

std::optional<metadata::Evidence> read_evidence(Reader& reader, const fb::Evidence* from) {
    if (from == nullptr) return std::nullopt;
    metadata::Evidence evidence{from->impairments(), read_nodes(reader, from->reaches())};
    auto& replicas = evidence.replicas.emplace();
    for (size_t i = 0, size = reader.count(from->replicas()); i < size && reader.ok(); ++i) {
        const fb::ReplicaEvidence& one = *from->replicas()->Get(Reader::index(i));
        replicas[GroupId(one.group())] = {
            NodeId(one.leader()), LogIndex(one.stored()),           LogIndex(one.committed_earlier()),
            one.is_complete(),    read_nodes(reader, one.voters()), read_nodes(reader, one.old_voters())};
    }
    return evidence;
}

Offset<fb::Observation> make_observation(FlatBufferBuilder& builder, const metadata::Observation* seen) {
    if (seen == nullptr) return {};
    const auto sentence = make_text(builder, seen->sentence);
    const auto problems = make_tables<fb::Problem>(builder, seen->problems, make_problem);
    const auto needed = make_nodes(builder, seen->needed);
    const auto nodes = make_tables<fb::HealthReport>(builder, seen->nodes, make_node_report);
    const auto queues = make_tables<fb::QueueReport>(builder, seen->queues, make_queue_report);
    const auto series = make_series(builder, seen->series);
    const auto events = make_tables<fb::Event>(builder, seen->events, make_event);
    return fb::CreateObservation(builder, sentence, problems, seen->problems_left_out, seen->dead_letters, needed,
                                 nodes, queues, series, events);
}

std::shared_ptr<const metadata::Observation> read_observation(Reader& reader, const fb::Observation* from) {
    if (from == nullptr) return nullptr;
    return std::make_shared<metadata::Observation>(metadata::Observation{
        reader.text(from->sentence()), reader.tables<metadata::Problem>(from->problems(), read_problem),
        cut_down(from->problems_left_out()), cut_down(from->dead_letters()), read_nodes(reader, from->needed()),
        reader.tables<HealthReport>(from->nodes(), read_node_report),
        reader.tables<QueueReport>(from->queues(), read_queue_report), read_series(reader, from->series()),
        reader.tables<metadata::Event>(from->events(), read_event)});
}

}  // namespace quern::wire
